import { expect, test } from 'vitest';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { snapshotSkewWarnings } from './snapshot-skew.ts';

const volume = (name: string, instant?: string): PointVolume => ({
  claim: `PersistentVolumeClaim/shop/${name}`,
  strategy: instant === undefined ? 'Exclude' : 'SnapshotHandle',
  reason: '',
  ...(instant === undefined ? {} : { instant }),
});

const DB = 'StatefulSet.apps/shop/db';
const own = {
  units: [{ id: DB, objects: [DB, 'PersistentVolumeClaim/shop/log', 'PersistentVolumeClaim/shop/table'] }],
  edges: [],
};

test('reports how far apart the PVCs of one unit were captured', () => {
  const volumes = [volume('log', '2026-11-23T12:00:00.100Z'), volume('table', '2026-11-23T12:00:00.350Z')];

  expect(snapshotSkewWarnings(volumes, own)).toEqual([
    `the PVCs of ${DB} were captured 250 ms apart (log, table): data written across them may be inconsistent`,
  ]);
});

test('does not warn about simultaneous snapshots, a single PVC, or PVCs without data', () => {
  const at = '2026-11-23T12:00:00.100Z';

  expect(snapshotSkewWarnings([volume('log', at), volume('table', at)], own)).toEqual([]);
  expect(snapshotSkewWarnings([volume('log', at)], own)).toEqual([]);
  expect(snapshotSkewWarnings([volume('log', at), volume('table')], own)).toEqual([]);
});

test('a shared PVC counts for every unit that uses it', () => {
  const shared = 'PersistentVolumeClaim/shop/table';
  const units = [
    { id: shared, objects: [shared] },
    { id: DB, objects: [DB, 'PersistentVolumeClaim/shop/log'] },
    { id: 'Deployment.apps/shop/web', objects: ['Deployment.apps/shop/web'] },
  ];
  const edges = [
    { from: DB, to: shared, because: [] },
    { from: 'Deployment.apps/shop/web', to: shared, because: [] },
  ];
  const volumes = [volume('log', '2026-11-23T12:00:01Z'), volume('table', '2026-11-23T12:00:00Z')];

  expect(snapshotSkewWarnings(volumes, { units, edges })).toEqual([
    expect.stringContaining(`${DB} were captured 1000 ms`),
  ]);
});

test('the units that only depend on the owner of the PVCs do not repeat its warning', () => {
  const dependents = ['Service/shop/db-rw', 'PodDisruptionBudget.policy/shop/db'];
  const units = [...dependents.map((id) => ({ id, objects: [id] })), ...own.units];
  const edges = dependents.map((from) => ({ from, to: DB, because: [] }));
  const volumes = [volume('log', '2026-11-23T12:00:01Z'), volume('table', '2026-11-23T12:00:00Z')];

  expect(snapshotSkewWarnings(volumes, { units, edges })).toEqual([expect.stringContaining(DB)]);
});

test.each([
  ['ordered members of one database', {}, 0],
  ['two PVCs of one member', { pod: 'db-0' }, 1],
  ['two databases', { health: { isHealthy: true, cluster: 'b' } }, 1],
  ['members without an order', { order: undefined }, 1],
  ['a member whose profile failed', { problem: 'timed out' }, 1],
])('counts the warnings for %s', (_, change, count) => {
  const health = { isHealthy: true, cluster: 'a' };
  const first = { profile: 'mysql', pod: 'db-0', container: 'db', mounts: [], paths: [], health, order: 0 };
  const volumes = [
    { ...volume('log', '2026-11-23T12:00:00Z'), databases: [first] },
    {
      ...volume('table', '2026-11-23T12:00:09Z'),
      databases: [{ ...first, pod: 'db-1', order: 1, ...change }],
    },
  ];

  expect(snapshotSkewWarnings(volumes, own)).toHaveLength(count);
});

test('the members of a StatefulSet with one PVC each are told apart from one writer with several', () => {
  const volumes = [volume('data-db-0', '2026-11-23T12:00:01Z'), volume('data-db-1', '2026-11-23T12:00:00Z')];
  const units = [{ id: DB, objects: [DB, ...volumes.map(({ claim }) => claim)] }];

  expect(snapshotSkewWarnings(volumes, { units, edges: [] })).toEqual([
    expect.stringContaining('replicas catch up'),
  ]);
});
