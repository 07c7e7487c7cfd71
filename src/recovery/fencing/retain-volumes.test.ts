import { expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { aScenario, NOW } from '../../../test/support/overview/fixtures.ts';
import { textAt } from '../../api/fields.ts';
import { retainPvc, retirePvc, sweepRetained } from '../../replication/volumes/kept-volumes.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { retainVolumesOf } from './retain-volumes.ts';

const { signal } = new AbortController();
const PAST = '2020-01-01T00:00:00Z';
const podWith = (volume: object) => anObject('Pod', 'shop/web', { spec: { volumes: [volume] } });
const pod = podWith({ name: 'data', persistentVolumeClaim: { claimName: 'web-data' } });

function aRegion(metadata = {}) {
  const region = memoryCluster('west', { '': ['PersistentVolumeClaim', 'PersistentVolume'] });
  const pvc = anObject('PersistentVolumeClaim', 'shop/web-data', {
    metadata: { uid: 'u1', ...metadata },
    spec: { volumeName: 'disk' },
  });
  region.put(
    pvc,
    anObject('PersistentVolume', 'disk', {
      metadata: {
        annotations: { 'pv.kubernetes.io/provisioned-by': 'csi', 'antipode.dev/kept-until': PAST },
      },
      spec: { persistentVolumeReclaimPolicy: 'Delete', claimRef: { namespace: 'shop', name: 'web-data' } },
      status: { phase: 'Bound' },
    }),
  );
  const place = { cluster: region.cluster, scenario: { namespace: 'dr', name: 'shop' } };
  const { spec, status } = aScenario();
  return {
    pvc,
    place,
    policy: () =>
      textAt(region.objects.get('PersistentVolume/disk'), 'spec', 'persistentVolumeReclaimPolicy'),
    release: () => region.setStatus('PersistentVolume/disk', { phase: 'Released' }),
    sweep: async (isActive: boolean, changed = {}) =>
      (
        await sweepRetained(
          { ...place, isActive },
          { spec, status: { ...status, ...changed }, now: NOW },
          signal,
        )
      ).volumes,
  };
}

const ENDANGERED = [
  ['is terminating', { deletionTimestamp: PAST }, pod],
  [
    'is ephemeral',
    { ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'web', uid: 'p' }] },
    podWith({ name: 'data', ephemeral: {} }),
  ],
] as const;

test.each(ENDANGERED)(
  'a Pod is not stopped before the volume of a PVC that %s is retained',
  async (_, metadata, user) => {
    const { place, policy } = aRegion(metadata);
    const mergePatch = () => Promise.reject(new KubeError('Forbidden', 'no', { cluster: 'west' }));
    const refusing = { ...place, cluster: { ...place.cluster, mergePatch } };

    await expect(retainVolumesOf(refusing, [user], 'all', signal)).rejects.toThrow('no');
    await retainVolumesOf(place, [user], 'endangered', signal);

    expect(policy()).toBe('Retain');
  },
);

test('a fenced volume gets its policy back once the application uses it again', async () => {
  const { place, policy, sweep } = aRegion();
  await retainVolumesOf(place, [pod], 'all', signal);

  expect([await sweep(false), policy()]).toEqual([
    [{ region: 'west', volume: 'disk', claim: 'shop/web-data' }],
    'Retain',
  ]);
  expect([await sweep(true), policy()]).toEqual([[], 'Delete']);
});

test('a duplicate expires once its PVC is gone, and while the store has good data', async () => {
  const { place, pvc, policy, sweep, release } = aRegion();
  await retainPvc(place, pvc, signal, PAST);
  expect([await sweep(false), policy()]).toEqual([[], 'Retain']);

  await retirePvc(place, pvc, signal);
  release();

  expect([await sweep(true, { vanished: { point: 'p1' } }), policy()]).toEqual([[], 'Retain']);
  expect([await sweep(true), policy()]).toEqual([[], 'Delete']);
});

test('a volume that a Pod has used again is no duplicate, whatever expiry it had', async () => {
  const { place, pvc, policy, sweep, release } = aRegion();
  await retainPvc(place, pvc, signal, PAST);
  await retainVolumesOf(place, [pod], 'all', signal);
  await retirePvc(place, pvc, signal);
  release();

  expect([(await sweep(true)).length, policy()]).toEqual([1, 'Retain']);
});
