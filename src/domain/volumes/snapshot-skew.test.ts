import { expect, test } from 'vitest';
import type { PointVolume } from '../protection/point.ts';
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
