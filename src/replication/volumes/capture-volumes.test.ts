import { beforeEach, expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { moverWithoutBucket } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { SERVED } from '../../../test/support/volumes/served.ts';
import type { KubeObject } from '../../api/object.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { REPLICATION_SOURCE } from '../../domain/objects/method-kinds.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { captureVolumes } from './capture-volumes.ts';
import { regionPairOf } from './choose/choose.ts';
import { SNAPSHOT, SNAPSHOT_API } from './kinds.ts';
import { planVolumeCapture } from './plan-capture.ts';
import { createDriverKnowledge } from './snapshot/driver-knowledge.ts';

const signal = new AbortController().signal;
const KEY = 'PersistentVolumeClaim/shop/db';
const DRIVER = 'csi.example.com';
const claim = anObject('PersistentVolumeClaim', 'shop/db', {
  metadata: { uid: 'db' },
  spec: { volumeName: 'pv-db', storageClassName: 'fast' },
  status: { phase: 'Bound' },
});
const gone = async (): Promise<never> => {
  throw new KubeError('Unreachable', 'eu-north: no answer', { cluster: 'eu-north' });
};
/** A region that is down. */
const recovery = partialCluster('eu-north', { discover: gone, get: gone, list: gone, create: gone });

let source: MemoryCluster;
beforeEach(() => {
  source = memoryCluster(
    'eu-west',
    { ...SERVED, [REPLICATION_SOURCE.group]: [REPLICATION_SOURCE.kind] },
    settle,
  );
  source.put(
    anObject('PersistentVolume', 'pv-db', {
      spec: { claimRef: { uid: claim.metadata.uid }, csi: { driver: DRIVER } },
    }),
  );
  source.put(
    anObject('VolumeSnapshotClass', 'snapshots', {
      apiVersion: SNAPSHOT_API,
      driver: DRIVER,
      deletionPolicy: 'Delete',
    }),
  );
});

/** Simulates the snapshot controller and the driver. */
function settle(key: string): void {
  const object = source.objects.get(key);
  if (object?.kind !== SNAPSHOT.kind || object['status'] !== undefined) return;
  const content = `content-of-${object.metadata.name}`;
  source.put(
    anObject('VolumeSnapshotContent', content, {
      apiVersion: SNAPSHOT_API,
      status: { snapshotHandle: 'snap-1', creationTime: 1_800_000_000_000_000_000 },
    }),
  );
  source.setStatus(key, {
    readyToUse: true,
    creationTime: '2027-01-15T08:00:00Z',
    boundVolumeSnapshotContentName: content,
  });
}

const specWith = (strategy: string): DRScenarioSpec =>
  drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { volumes: { strategy } },
  });

/** Captures PVCs while the recovery region is down. @param known whether it has read the driver's snapshots before */
async function capture(claims: readonly KubeObject[], strategy: string, known: boolean) {
  const spec = specWith(strategy);
  const regions = { source: source.cluster, recovery };
  const clock = manualClock();
  const trials = createDriverKnowledge(clock);
  if (known) trials.learn(regionPairOf(spec, regions), DRIVER, { kind: 'yes' });
  const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u1' }, store: 'file:///points' };
  const copiedBefore = new Set<string>();
  const request = { point: 'dr-shop-1', claims, spec, regions, copiedBefore };
  const mover = moverWithoutBucket({ clock, log: silent });
  const planned = await planVolumeCapture(request, { clock, log: silent, trials, creator, mover }, signal);
  return planned.kind === 'planned' ? captureVolumes(planned, signal) : planned;
}

async function captureAndSettle(strategy: string, known: boolean) {
  const result = await capture([claim], strategy, known);
  return result.kind === 'cut' ? result.cut.settle(signal) : result;
}

test('an unreachable recovery region does not block a capture that excludes the data', async () => {
  const volume = {
    claim: KEY,
    strategy: 'Exclude',
    reason: 'spec.replication.volumes excludes it',
    onPurpose: true,
    volume: { name: 'pv-db', spec: { csi: { driver: 'csi.example.com' } } },
  };
  expect(await captureAndSettle('Exclude', false)).toEqual({
    kind: 'settled',
    data: { volumes: [volume], sharingFiles: [], warnings: [], withoutData: [KEY] },
  });
});

test('snapshots of a tested driver are still taken while the recovery region is down', async () => {
  expect(await captureAndSettle('Auto', true)).toMatchObject({
    kind: 'settled',
    data: { volumes: [{ claim: KEY, strategy: 'SnapshotHandle' }], withoutData: [] },
  });
});

test('a capture that needs the unreachable recovery region fails and leaves no snapshots', async () => {
  const messages = [expect.stringContaining('eu-north cannot be reached')];
  expect(await captureAndSettle('VolSync', false)).toEqual({
    kind: 'incomplete',
    messages,
    copyErrors: new Map([[KEY, messages[0]]]),
  });
  expect(await captureAndSettle('Auto', false)).toEqual({ kind: 'incomplete', messages });
  expect(source.all(SNAPSHOT)).toEqual([]);
});

test('a PVC that had no volume at planning time is not counted as captured', async () => {
  const pending = anObject('PersistentVolumeClaim', 'shop/log', { status: { phase: 'Pending' } });
  const result = await capture([claim, pending], 'Auto', true);
  expect(result).toMatchObject({ kind: 'cut', cut: { claims: new Set([KEY]) } });
});

test('a volume that is bound to another PVC is neither copied nor recorded', async () => {
  const other = { ...claim, metadata: { ...claim.metadata, uid: 'another' } };

  const result = await capture([other], 'Auto', true).then((taken) =>
    taken.kind === 'cut' ? taken.cut.settle(signal) : taken,
  );

  const volumes = [{ claim: KEY, strategy: 'Exclude', reason: expect.stringContaining('pv-db') }];
  expect(result).toEqual({
    kind: 'settled',
    data: { volumes, sharingFiles: [], warnings: [], withoutData: [KEY] },
  });
  expect(source.all(SNAPSHOT)).toEqual([]);
});
