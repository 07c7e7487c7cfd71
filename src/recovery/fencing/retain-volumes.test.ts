import { expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { aScenario, NOW } from '../../../test/support/overview/fixtures.ts';
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { retainVolumes } from '../../controllers/settle-left-region.ts';
import { instant } from '../../domain/base/time.ts';
import { retainPvc, retirePvc, sweepRetained } from '../../replication/volumes/kept-volumes.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { withVolumesRetained } from './retain-volumes.ts';

const { signal } = new AbortController();
const PAST = '2020-01-01T00:00:00Z';
const podWith = (volume: object) => anObject('Pod', 'shop/web', { spec: { volumes: [volume] } });
const pod = podWith({ name: 'data', persistentVolumeClaim: { claimName: 'web-data' } });

const plain = anObject('Pod', 'shop/plain');
const refuse = () => Promise.reject(new KubeError('Forbidden', 'no', { cluster: 'west' }));

/** @returns the names of the stopped Pods, and then the error */
async function stop(
  place: Parameters<typeof withVolumesRetained>[0],
  pods: readonly KubeObject[],
  which: 'all' | 'endangered' = 'all',
) {
  const seen: string[] = [];
  const note = async (safe: readonly KubeObject[]) =>
    void seen.push(...safe.map(({ metadata }) => metadata.name));
  await withVolumesRetained(place, { pods, which }, note, signal).catch((error: KubeError) =>
    seen.push(error.code),
  );
  return seen;
}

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
    const refusing = { ...place, cluster: { ...place.cluster, mergePatch: refuse } };

    expect(await stop(refusing, [user, plain])).toEqual(['plain', 'Forbidden']);
    expect(await stop(place, [user], 'endangered')).toEqual(['web']);

    expect(policy()).toBe('Retain');
  },
);

test('Pods stop although PVCs cannot be listed, unless theirs cannot be read either', async () => {
  const { place, policy } = aRegion();
  const cluster = { ...place.cluster, list: refuse };

  expect(await stop({ ...place, cluster: { ...cluster, get: refuse } }, [pod, plain])).toEqual([
    'plain',
    'Forbidden',
  ]);
  expect([await stop({ ...place, cluster }, [pod, plain]), policy()]).toEqual([['web', 'plain'], 'Retain']);
});

test('a Job is not suspended while one of its Pods must keep running', async () => {
  const { place } = aRegion({ deletionTimestamp: PAST });
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid: 'j', controller: true }];
  const pods = [pod, plain].map((one) => ({ ...one, metadata: { ...one.metadata, ownerReferences } }));

  expect(await stop({ ...place, cluster: { ...place.cluster, mergePatch: refuse } }, pods)).toEqual([
    'Forbidden',
  ]);
});

test('a fenced volume gets its policy back once the application uses it again', async () => {
  const { place, policy, sweep } = aRegion();
  await stop(place, [pod]);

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
  await stop(place, [pod]);
  await retirePvc(place, pvc, signal);
  release();

  expect([(await sweep(true)).length, policy()]).toEqual([1, 'Retain']);
});

test.each([
  ['on shared storage is neither deleted nor offered for release', { strategy: 'Shared' }, true, 0],
  ['that is excluded stays after a failover', { strategy: 'Exclude', onPurpose: true }, undefined, 1],
] as const)('a volume %s', async (_, copy, lossless, listed) => {
  const { place, policy, sweep, release } = aRegion();
  const departure = { recoveryPoint: 'p1', ...(lossless && { lossless }) };
  const placement = { epoch: 1, startedAt: PAST, departure };
  const left = { region: 'west', namespaces: ['shop'] };
  const volume = { name: 'disk', spec: {} };
  const volumes = [{ ...copy, claim: 'PersistentVolumeClaim/shop/web-data', reason: '', volume }];
  await stop(place, [pod]);

  await retainVolumes({ spec: aScenario().spec, placement, left, place }, { volumes }, instant(0), signal);
  release();

  expect([(await sweep(false)).length, policy()]).toEqual([listed, 'Retain']);
});
