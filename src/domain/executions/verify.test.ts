import { expect, test } from 'vitest';
import { worldOf } from '../../../test/support/dr-execution/world.ts';
import { seconds } from '../base/time.ts';
import type { HealthState } from '../data/databases/cluster-health.ts';
import type { ExecutionPlan } from '../records/journal/plan-kind.ts';
import { pendingStep, STEP_KINDS } from '../records/journal/step-kinds.ts';
import { concludeVerification } from './verify.ts';

const { plan: failover } = worldOf([]);
const side = { region: 'eu-west', namespaces: [] };
const planned: ExecutionPlan = { ...failover, move: { epoch: 1, planned: true, from: side, to: side } };

function conclude(state: HealthState, plan: ExecutionPlan, waited: number, coversAllData = true) {
  const result = concludeVerification(
    { findings: [{ state, message: '' }], coversAllData },
    plan,
    seconds(waited),
  );
  return result.kind === 'done' ? result.token : result.kind;
}

test.each([
  ['healthy', 'Served', 'Served', 'Served'],
  ['degraded', 'waiting', 'Doubtful', 'waiting'],
  ['unreachable', 'waiting', 'Doubtful', 'waiting'],
  ['unknown', 'Doubtful', 'Doubtful', 'Doubtful'],
  ['changed', 'waiting', 'Doubtful', 'Doubtful'],
  ['remark', 'Served', 'Served', 'Served'],
  ['broken', 'waiting', 'waiting', 'waiting'],
] as const)('%s: a failover is first %s and then %s, and a planned move stays %s', (state, ...expected) => {
  expect([conclude(state, failover, 0), conclude(state, failover, 30), conclude(state, planned, 30)]).toEqual(
    expected,
  );
});

test('a healthy database does not vouch for other software with data', () => {
  expect(conclude('healthy', failover, 0, false)).toBe('Ready');
});

test('DNS waits for the step unless it is aside', () => {
  const step = pendingStep('Verify');

  expect(STEP_KINDS.DNS.needs(pendingStep('DNS', 'shop.test'), [step, { ...step, aside: true }])).toEqual([
    step,
  ]);
});

test('a DR test does not require the cluster that an omitted operator forms, and records that it was needed', () => {
  expect([0, 30].map((waited) => conclude('unjoined', planned, waited))).toEqual([
    'waiting',
    'NeedsOperator',
  ]);
});
