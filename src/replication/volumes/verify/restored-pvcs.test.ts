import { beforeEach, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { type ManualClock, manualClock } from '../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import { millis } from '../../../domain/base/time.ts';
import {
  DATA_ANNOTATION,
  type PvcDataState,
  WAITED_FOR_LABEL,
} from '../../../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { pvcDataSources } from '../fill/pvc-data-sources.ts';
import { CONTENT, SNAPSHOT } from '../kinds.ts';
import { verifyRestoredPvcs } from './restored-pvcs.ts';
import { type SharedLists, sharedLists } from './shared-lists.ts';

const signal = new AbortController().signal;
const NAMES = Array.from({ length: 100 }, (_, index) => `db-${index}`);
const keyOf = (name: string) => `PersistentVolumeClaim/shop/${name}`;
const manifest: PointManifest = {
  ...manifestOf(),
  volumes: NAMES.map((name) => ({
    claim: keyOf(name),
    strategy: 'SnapshotHandle',
    reason: 'read by their handle',
    snapshot: { driver: 'csi.example.com', handle: `snap-${name}`, name: `shop/${name}` },
  })),
};
const creator = { owner: manifest.scenario, store: 'file:///points' };

let region: MemoryCluster;
let clock: ManualClock;
let lists: SharedLists;
beforeEach(() => {
  clock = manualClock();
  region = memoryCluster('eu-north', SERVED, settle);
  lists = sharedLists(region.cluster, clock);
});

/** Simulates the snapshot controller. PVCs stay Pending. */
function settle(key: string): void {
  const object = region.objects.get(key);
  if (object === undefined || object['status'] !== undefined) return;
  if (object.kind === PVCS.kind) region.setStatus(key, { phase: 'Pending' });
  if (object.kind !== SNAPSHOT.kind) return;
  const [content] = region
    .all(CONTENT)
    .filter(({ metadata }) => metadata.name.includes(object.metadata.name));
  region.setStatus(key, { readyToUse: true, boundVolumeSnapshotContentName: content?.metadata.name });
}

/** Restores the PVCs, each as its own unit. */
async function restoreAll(): Promise<void> {
  const data = pvcDataSources(manifest, creator, region.cluster);
  const restoreOne = async (name: string): Promise<void> => {
    await data.provide(keyOf(name), signal);
    await region.cluster.create(
      data.filled(keyOf(name), anObject('PersistentVolumeClaim', `shop/${name}`)),
      signal,
    );
  };
  await Promise.all(NAMES.map(restoreOne));
}

/** Returns each unit's result in one poll of an execution. */
async function poll(): Promise<readonly (PvcDataState['kind'] | undefined)[]> {
  await clock.advance(millis(500));
  const context = { target: region.cluster, lists };
  const results = await Promise.all(
    NAMES.map((name) => verifyRestoredPvcs(manifest, [keyOf(name)], context, signal)),
  );
  return results.map((evidence, index) => evidence.get(keyOf(NAMES[index] ?? ''))?.kind);
}

const all = (kind: PvcDataState['kind']) => NAMES.map(() => kind);

const bind = (name: string): void => {
  const claim = region.all(PVCS).find(({ metadata }) => metadata.name === name);
  if (claim !== undefined) region.put({ ...claim, status: { phase: 'Bound' } });
};

test('restoring the PVCs of 100 units lists each kind once', async () => {
  await restoreAll();
  const listed = region.calls.filter((call) => call.startsWith('list'));
  expect(listed.toSorted()).toEqual([
    'list VolumeSnapshot',
    'list VolumeSnapshotClass',
    'list VolumeSnapshotContent',
  ]);
});

test('checking the pending PVCs of 100 units takes a few fresh lists for each poll', async () => {
  await restoreAll();
  for (const _ of [1, 2]) {
    region.calls.length = 0;
    expect(await poll()).toEqual(all('pending'));
    expect(region.calls.length).toBeLessThanOrEqual(5);
  }
});

test('a bound PVC is read individually and annotated, and its imported snapshot is deleted', async () => {
  await restoreAll();
  await poll();
  bind('db-7');
  expect(await poll()).toEqual(all('pending').toSpliced(7, 1, 'proven'));
  const claim = region.all(PVCS).find(({ metadata }) => metadata.name === 'db-7');
  expect(claim?.metadata.annotations?.[DATA_ANNOTATION]).toBe('csi.example.com/snap-db-7');
  expect(region.all(SNAPSHOT)).toHaveLength(99);
});

test('a list cached before the PVC existed does not fail its verification', async () => {
  const context = { target: region.cluster, lists };
  await lists.list(SNAPSHOT, { namespace: 'shop' }, signal);
  await restoreAll();
  const evidence = await verifyRestoredPvcs(manifest, [keyOf('db-1')], context, signal);
  expect(evidence.get(keyOf('db-1'))?.kind).toBe('pending');
});

test.each([
  ['eu-north', 'refuted'],
  ['eu-west', 'pending'],
])('a PVC from %s whose static volume is missing in eu-north is %s', async (sourceRegion, kind) => {
  const spec = { storageClassName: '', selector: { matchLabels: { [WAITED_FOR_LABEL]: 'share' } } };
  region.put(anObject('PersistentVolumeClaim', 'shop/share', { spec, status: { phase: 'Pending' } }));
  const context = { target: region.cluster, lists };

  const states = await verifyRestoredPvcs({ ...manifest, sourceRegion }, [keyOf('share')], context, signal);

  expect(states.get(keyOf('share'))?.kind).toBe(kind);
});
