import { expect, test } from 'vitest';
import { aCondition } from '../../../../test/support/moves.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { monthlyCost } from './monthly-cost.ts';

const claim = 'PersistentVolumeClaim/shop/db';
const specWith = (rpo: string, volumes: object = {}) =>
  drScenarioSpec.parse({
    source: { region: 'a' },
    recovery: { region: 'b' },
    objectives: { rpo, rto: '1h' },
    resources: { namespaces: ['shop'] },
    replication: { store: { s3: { bucket: 'points', region: 'eu-central-1' } }, volumes },
  });

test('a new scenario has counts but no bytes, and an excluded PVC adds nothing', () => {
  const hourly = specWith('1m', { minSnapshotInterval: '1h' });
  expect(monthlyCost(hourly, [claim])).toMatchObject({ snapshots: 720, pods: 3 * 720, bytes: undefined });
  expect(monthlyCost(specWith('1m', { strategy: 'Exclude' }), [claim])).toEqual(
    monthlyCost(specWith('1m'), []),
  );
});

test('a scenario without PVCs still makes requests, and far fewer if nothing changes', () => {
  const { requests, writes, reads, unchanged, pods } = monthlyCost(specWith('5m'), []);
  expect([pods, requests]).toEqual([0, writes + reads]);
  expect(unchanged.writes).toBeGreaterThan(0);
  expect(unchanged.writes).toBeLessThan(writes);
});

test('more copies between two prunes make each one read more', () => {
  const readsPerCapture = (pruneInterval: string): number => {
    const { reads, captures } = monthlyCost(specWith('1m', { mover: { pruneInterval } }), [claim]);
    return reads / captures;
  };
  expect(readsPerCapture('4h')).toBeGreaterThan(2 * readsPerCapture('1h'));
});

test('a PVC without a copy counts as full, with a spare as two idle disks', () => {
  const spec = specWith('1h', { mover: { spare: ['shop/db'] } });
  expect(monthlyCost(spec, [claim], {}, new Map([[claim, 1000]]))).toMatchObject({
    idleDisks: 2,
    bytes: { uploaded: 300, stored: 1070, onIdleDisks: 2000 },
  });
});

test('a shorter RPO needs more Pods for the same bytes', () => {
  const acceptedSpec = specWith('1m', { minSnapshotInterval: '1h' });
  const volume = {
    claim,
    strategy: 'Mover',
    reason: '',
    instant: '2026-01-01T00:00:00Z',
    bytes: 7000,
    bytesUploaded: 10,
    copyMillis: 1,
  } as const;
  const cost = monthlyCost(specWith('10m'), [claim], { acceptedSpec, volumes: [volume] });
  expect(cost).toMatchObject({ snapshots: 0, bytes: { uploaded: 7200, downloaded: 7200 + 30_000 } });
  expect(cost.pods).toBeGreaterThan(12 * 720);
});

test('the default lock costs listings every 15 minutes, and requests for each stored pack', () => {
  const locked = { conditions: [aCondition('Immutable', 'True', 'PointsLocked')] };
  const added = (bytes: number): number => {
    const costWith = (status: object) =>
      monthlyCost(specWith('1h'), [claim], status, new Map([[claim, bytes]]));
    return costWith(locked).writes - costWith({}).writes;
  };

  expect(added(0)).toBeGreaterThan(40_000);
  expect(added(1000 * 2 ** 24) - added(0)).toBeGreaterThan(1000 * 40);
});
