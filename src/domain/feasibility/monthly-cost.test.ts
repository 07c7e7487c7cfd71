import { expect, test } from 'vitest';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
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

test('a new scenario has counts but no bytes, and an excluded PVC costs nothing', () => {
  const hourly = specWith('1m', { minSnapshotInterval: '1h' });
  expect(monthlyCost(hourly, [claim])).toMatchObject({ snapshots: 720, pods: 3 * 720, bytes: undefined });
  expect(monthlyCost(specWith('1m', { strategy: 'Exclude' }), [claim])).toBeUndefined();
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
  expect(cost?.pods).toBeGreaterThan(12 * 720);
});
