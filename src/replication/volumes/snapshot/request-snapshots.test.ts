import { expect, test } from 'vitest';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Millis, minutes, tick } from '../../../domain/base/time.ts';
import { ownerMetadataFor } from '../kinds.ts';
import { createDriverKnowledge } from './driver-knowledge.ts';
import { possibleGroups } from './groups.ts';
import { requestAllSnapshots } from './request-snapshots.ts';

const SNAPSHOTS = 'snapshot.storage.k8s.io';
const GROUPS = 'groupsnapshot.storage.k8s.io';
const DRIVER = 'csi.example.com';
const TIMEOUT = minutes(5);
const signal = new AbortController().signal;
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u1' }, store: 'a store' };
const claims = ['log', 'table'].map((name) =>
  anObject('PersistentVolumeClaim', `shop/${name}`, { metadata: { labels: { app: 'db' } } }),
);
const groupClass = anObject('VolumeGroupSnapshotClass', 'fast', {
  apiVersion: `${GROUPS}/v1`,
  driver: DRIVER,
});

/** @param react simulates how the source's controllers and sidecar handle a created object */
function setup(react: (object: KubeObject, cluster: MemoryCluster) => void) {
  const kinds = ['VolumeGroupSnapshot', 'VolumeGroupSnapshotClass', 'VolumeGroupSnapshotContent'];
  const served = {
    '': ['PersistentVolumeClaim'],
    [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotContent'],
    [GROUPS]: kinds,
  };
  const source = memoryCluster('eu-west', served, (key, cluster) => {
    const object = cluster.objects.get(key);
    if (object !== undefined) react(object, cluster);
  });
  source.put(...claims, groupClass);
  let now = 0;
  const clock = {
    tick: () => tick(now),
    sleep: async (delay: Millis) => {
      now += delay;
    },
  };
  const trials = createDriverKnowledge(clock);
  const wanted = claims.map((claim) => ({ claim, snapshotClass: 'fast', driver: DRIVER }));
  const regions = { source: source.cluster, recovery: memoryCluster('eu-north', served).cluster };
  const request = async (point: string) => {
    const since = clock.tick();
    const input = { wanted, point, creator, regions, trials, since, timeout: TIMEOUT, clock, log: silent };
    return requestAllSnapshots(
      { ...input, possibleGroups: await possibleGroups(wanted, input, signal) },
      signal,
    );
  };
  const namesOf = (kind: string) =>
    [...source.objects.values()]
      .filter((object) => object.kind === kind)
      .map(({ metadata }) => metadata.name);
  return { ask: request, there: namesOf, clock, source };
}

test('uses a group snapshot if the storage takes it', async () => {
  const {
    ask: request,
    there: namesOf,
    clock,
  } = setup(({ kind, metadata }, cluster) => {
    if (kind !== 'VolumeGroupSnapshot') return;
    for (const { metadata: claim } of claims)
      cluster.put(
        anObject('VolumeSnapshot', `shop/member-${claim.name}`, {
          spec: { source: { persistentVolumeClaimName: claim.name } },
          status: { volumeGroupSnapshotName: metadata.name, creationTime: '2026-11-23T12:00:00Z' },
        }),
      );
  });

  const { requested, refused } = await request('p1');

  expect(requested).toMatchObject({ groups: [{ name: `p1-${DRIVER}` }], singles: [] });
  expect(refused.size).toBe(0);
  expect(namesOf('VolumeSnapshot')).toEqual(['member-log', 'member-table']);
  expect(clock.tick()).toBe(0);
});

test('requests no group while an earlier one is stuck terminating, even after a restart', async () => {
  const { ask: request, there: namesOf, clock, source } = setup(() => {});
  const { labels, annotations } = ownerMetadataFor(creator, 'point', 'p0');
  const stuck = { labels, annotations, deletionTimestamp: '2026-11-23T12:00:00Z' };
  const spec = { volumeGroupSnapshotClassName: 'fast' };
  source.put(
    anObject('VolumeGroupSnapshot', 'shop/p0', { apiVersion: `${GROUPS}/v1`, metadata: stuck, spec }),
  );

  const { requested } = await request('p1');

  expect(requested.groups).toEqual([]);
  expect(requested.singles.map(({ claim }) => claim.metadata.name)).toEqual(['log', 'table']);
  expect(clock.tick()).toBe(0);
  expect(namesOf('VolumeGroupSnapshot')).toEqual(['p0']);
});

test.each([
  ['no controller handles the group', () => {}],
  [
    'the driver cannot snapshot the group',
    ({ kind, metadata }: KubeObject, cluster: MemoryCluster) => {
      if (kind === 'VolumeGroupSnapshot')
        cluster.setStatus(`VolumeGroupSnapshot.${GROUPS}/shop/${metadata.name}`, {
          error: { message: 'unimplemented' },
        });
    },
  ],
] satisfies readonly (readonly [string, (object: KubeObject, cluster: MemoryCluster) => void])[])(
  'falls back to single snapshots in the same capture when %s, and requests no group for an hour',
  async (_, react) => {
    const { ask: request, there: namesOf, clock } = setup(react);

    const first = await request('p1');
    const waited = clock.tick();
    const second = await request('p2');

    expect(first.requested.groups).toEqual([]);
    expect(first.requested.singles.map(({ claim }) => claim.metadata.name)).toEqual(['log', 'table']);
    expect(waited).toBeLessThan(TIMEOUT / 2);
    expect(second.requested.groups).toEqual([]);
    expect(clock.tick()).toBe(waited);
    expect(namesOf('VolumeSnapshot')).toEqual(['log-p1', 'table-p1', 'log-p2', 'table-p2']);
    expect(namesOf('VolumeGroupSnapshot')).toEqual([]);

    await clock.sleep(minutes(60));
    await request('p3');
    expect(clock.tick()).toBeGreaterThan(waited + minutes(60));
  },
);
