import { expect, it } from 'vitest';
import { specWith } from '../../../../test/support/replicators.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, toRfc3339 } from '../../base/time.ts';
import { copiesIn, currentCopies } from './copies.ts';
import { describeLossFully, describeLossLastingly, lossOf } from './loss.ts';

const now = instant(Date.parse('2026-03-01T12:00:00Z'));
const ago = (seconds: number) => instant(now - seconds * 1000);
const at = (seconds: number): string => toRfc3339(ago(seconds));
const point = {
  name: 'p',
  capturedAt: at(40),
  objects: 1,
  bytes: 1,
  digest: '',
  claims: 1,
  claimsWithData: 1,
};
const db = {
  claim: 'PersistentVolumeClaim/shop/db',
  strategy: 'Mover',
  reason: '',
  instant: at(39),
} as const;
const replicator = {
  name: 'orders',
  method: 'Webhook',
  primary: '',
  state: 'Replicating',
  message: '',
} as const;
const copiesOf = (status: DRScenarioStatus) =>
  currentCopies({ spec: specWith([]), status: { recoveryPoint: point, volumes: [db], ...status } });

it.for<[string, DRScenarioStatus, string]>([
  ['a whole point', {}, '40s'],
  ['no point', { recoveryPoint: undefined }, 'everything'],
  ['a carried volume', { volumes: [{ ...db, copyError: 'full', instant: at(600) }] }, '10m'],
  ['a lagging replicator', { replicators: [{ ...replicator, safeAsOf: at(120) }] }, '2m'],
  ['an unknown lag', { replicators: [replicator] }, 'an unknown amount'],
  ['a PVC without a copy', { volumes: [{ ...db, strategy: 'Exclude' }] }, 'everything in 1 volume (shop/db)'],
  [
    'a PVC that the point lacks',
    { recoveryPoint: { ...point, claimsWithData: 0 } },
    'everything in 1 volume',
  ],
  [
    'a damaged copy',
    { volumes: [{ ...db, readBack: { problem: 'Damaged' } }] },
    'everything in 1 volume (shop/db)',
  ],
  ['damage that names no PVC', { recoveryPoint: { ...point, damage: 'lost' } }, 'everything in 1 volume'],
  [
    'data outside PVCs',
    { uncopiedData: [{ workload: 'Deployment.apps/shop/mysql', volume: 'tables', kind: 'HostPath' }] },
    'everything in 1 volume (shop/mysql/tables)',
  ],
])('the loss with %s', ([, status, expected]) => {
  expect(describeLossFully(lossOf(copiesOf(status), { endedAt: undefined, now }))).toBe(expected);
});

it('a stored loss does not change as time passes', () => {
  for (const later of [now, ago(-3600)]) {
    const stored = (endedAt?: typeof now) => describeLossLastingly(copiesOf({}), { endedAt, now: later });
    expect([stored(), stored(ago(10))]).toEqual([
      'since 2026-03-01T11:59:20Z',
      '30s until 2026-03-01T11:59:50Z',
    ]);
  }
});

it('an earlier point still lacks the data that has since moved to a PVC', () => {
  const scenario = { spec: specWith([]), status: { recoveryPoint: point, volumes: [db] } };
  const earlier = { ...point, name: 'earlier', uncopiedVolumes: 1 };

  expect(lossOf(copiesIn(earlier, scenario), { endedAt: now, now })).toMatchObject({
    kind: 'Everything',
    count: 1,
  });
});
