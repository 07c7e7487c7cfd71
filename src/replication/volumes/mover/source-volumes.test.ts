import { expect, test } from 'vitest';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import { driverProperties } from '../../../domain/data/volumes/drivers.ts';
import { PERSISTENT_VOLUMES } from '../../../system/kube/resource-types.ts';
import { removeAbandonedClones } from './cleanup.ts';
import { removeClaim } from './remove.ts';
import { cloneClaim, whyNotCloneable, whyNotTheClone, whyViewIsOrphaned } from './source-volumes.ts';

const { signal } = new AbortController();
const claim = anObject('PersistentVolumeClaim', 'antipode-data/clone', {
  metadata: { creationTimestamp: '2026-01-02T00:00:00Z' },
  spec: { storageClassName: 'fast', volumeName: 'spare' },
});

const cloneOf = (driver: string, cloneStorageClass?: string) => ({
  claim,
  driver,
  properties: driverProperties(driver, { drivers: [{ name: driver, cloneStorageClass }] }),
});

function withVolume(creationTimestamp: string, spec: object) {
  const source = memoryCluster('eu-west', SERVED);
  const metadata = { creationTimestamp, annotations: { 'pv.kubernetes.io/provisioned-by': 'disks' } };
  source.put(
    claim,
    anObject('PersistentVolume', 'spare', { metadata, spec: { storageClassName: 'fast', ...spec } }),
  );
  return { ...source, region: source.cluster, name: 'clone', marks: { labels: {}, annotations: {} } };
}

test('no clone is created while an unused volume would be bound to it', async () => {
  expect(await whyNotCloneable(cloneOf('disks'), withVolume('', {}), signal)).toContain('spare');
  expect(
    await whyNotCloneable(cloneOf('disks'), withVolume('', { claimRef: { name: 'other' } }), signal),
  ).toBeUndefined();
});

test('an existing volume that a clone was bound to is neither accepted nor deleted', async () => {
  const source = withVolume('2026-01-01T00:00:00Z', { persistentVolumeReclaimPolicy: 'Delete' });

  expect(await whyNotTheClone(source, signal)).toContain('spare');
  await removeClaim(claim, source.region, signal);
  expect(source.all(PERSISTENT_VOLUMES)).toMatchObject([
    { spec: { persistentVolumeReclaimPolicy: 'Retain' } },
  ]);
});

test('a volume that was provisioned for the clone is accepted, and deleted with it', async () => {
  const source = withVolume('2026-01-02T00:00:00Z', { persistentVolumeReclaimPolicy: 'Retain' });

  expect(await whyNotTheClone(source, signal)).toBeUndefined();
  await removeClaim(claim, source.region, signal);
  expect(source.all(PERSISTENT_VOLUMES)).toMatchObject([
    { spec: { persistentVolumeReclaimPolicy: 'Delete' } },
  ]);
});

test('a clone class must exist and belong to the driver of the snapshot', async () => {
  const source = withVolume('', {});
  source.put(anObject('StorageClass', 'single', { apiVersion: 'storage.k8s.io/v1', provisioner: 'disks' }));

  expect(await whyNotCloneable(cloneOf('disks', 'single'), source, signal)).toBeUndefined();
  expect(await whyNotCloneable(cloneOf('disks', 'typo'), source, signal)).toContain('typo');
  expect(await whyNotCloneable(cloneOf('files', 'single'), source, signal)).toContain('single');
});

test('a CephFS clone is ReadOnlyMany', () => {
  expect(cloneClaim(cloneOf('rook-ceph.cephfs.csi.ceph.com'), withVolume('', {}))).toMatchObject({
    spec: { accessModes: ['ReadOnlyMany'], storageClassName: 'fast' },
  });
});

test.for([
  ['cephfs.csi.ceph.com', 'Bound', 'Delete', true],
  ['cephfs.csi.ceph.com', 'Released', 'Retain', true],
  ['cephfs.csi.ceph.com', 'Released', 'Delete', false],
  ['cephfs.csi.ceph.com', 'gone', 'Delete', false],
  ['disks', 'gone', 'Delete', true],
] as const)(
  'a clone by %s of a volume that is %s with the policy %s counts: %s',
  async ([driver, phase, persistentVolumeReclaimPolicy, counts]) => {
    const source = memoryCluster('eu-west', SERVED);
    const volume = anObject('PersistentVolume', 'pvc-1', {
      spec: { persistentVolumeReclaimPolicy },
      status: { phase },
    });
    if (phase !== 'gone') source.put(volume);

    const objection = await whyViewIsOrphaned(cloneOf(driver), volume, source.cluster, signal);

    expect(objection === undefined).toBe(counts);
  },
);

test.each([
  ['a clone that was provisioned too late', 'Released', {}, 'Delete'],
  ['a clone that is being read', 'Bound', {}, 'Retain'],
  ['a pre-filled volume during its hand-over', 'Released', { name: 'shop-db-a1' }, 'Retain'],
  ['an older volume that a clone was bound to', 'Released', { uid: '2' }, 'Retain'],
  ["an application's volume", 'Released', { namespace: 'shop' }, 'Retain'],
])('the sweep deletes only abandoned clones: %s', async (_what, phase, ref, policy) => {
  const source = memoryCluster('eu-west', SERVED);
  const claimRef = { namespace: 'antipode-data', name: 'shop-db-a1-snapclone', uid: '1', ...ref };
  source.put(
    anObject('PersistentVolume', 'pvc-1', {
      metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disks' } },
      spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain' },
      status: { phase },
    }),
  );

  await removeAbandonedClones(source.cluster, signal);

  expect(source.all(PERSISTENT_VOLUMES)).toMatchObject([{ spec: { persistentVolumeReclaimPolicy: policy } }]);
});

test.for([
  ['key', 'storage', true],
  ['copied', '{pvc.namespace}', true],
  ['key', '{pvc.namespace}', false],
  ['{pvc.name}', 'storage', false],
  ["{pvc.annotations['example.com/key']}", 'storage', false],
] as const)('a class with the Secret %s in %s can be cloned: %s', async ([name, namespace, expected]) => {
  const source = memoryCluster('eu-west', { '': ['Secret'], 'storage.k8s.io': ['StorageClass'] });
  const parameters = {
    'csi.storage.k8s.io/node-stage-secret-name': name.replace('{', '${'),
    'csi.storage.k8s.io/node-stage-secret-namespace': namespace.replace('{', '${'),
  };
  source.put(anObject('Secret', 'antipode-data/copied'), {
    ...anObject('StorageClass', 'fast', { apiVersion: 'storage.k8s.io/v1' }),
    parameters,
  });
  const workspace = { ...withVolume('', {}), region: source.cluster };

  const problem = await whyNotCloneable(cloneOf('disks'), workspace, signal);

  expect(problem ?? '').toMatch(expected ? /^$/ : /node-stage-secret/);
});
