import { expect, test } from 'vitest';
import { aScenarioInputs } from '../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { aCondition } from '../../../test/support/moves.ts';
import {
  ago,
  aScenario,
  type ConditionShorthand,
  NOW,
  point,
} from '../../../test/support/overview/fixtures.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { conditionReasons } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { type Instant, instant } from '../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../domain/executions/protection/past-captures.ts';
import { gatherScenarioFacts } from '../../domain/records/scenario/facts.ts';
import { gapsOf } from '../../domain/views/overview/assess.ts';
import { decide } from './decide.ts';
import { withVerdict } from './phase.ts';
import { statusFor } from './status.ts';

const recoveryPoint = { ...point, confirmedAt: ago(1) };
const at = (time: Instant) => ({ instant: time, tick: manualClock().tick() });

function publish(
  conditions: readonly ConditionShorthand[],
  fields: DRScenarioStatus = {},
  before: DRScenarioStatus = {},
  now = NOW,
) {
  const inputs = aScenarioInputs({ status: before });
  const { status } = aScenario({ recoveryPoint, ...fields }, conditions);
  return withVerdict(status, inputs, decide(inputs, NO_PAST_CAPTURES, at(now)), now);
}

const glance = ({ phase, conditions }: DRScenarioStatus) => [
  phase,
  ...['Protected', 'Ready'].map((type) => findCondition(conditions, type)?.status),
];
const observed = (reason: string): DRScenarioStatus => ({
  observedProblems: [{ reason, message: 'seen', since: ago(5) }],
});

test.for<[string, readonly ConditionShorthand[], DRScenarioStatus]>([
  ['a failed DR test', [['Proven', 'ProofFailed']], {}],
  ['a predicted time above the RTO', [['Feasible', 'RTOTooShort']], {}],
  ['a record that would not switch', [['DNSReady', 'RecordsNotOwned']], {}],
  ['an unhealthy database', [], observed('HealthCheckFailed')],
])('%s is a risk that blocks neither a deployer nor a move', ([, conditions, fields]) => {
  const status = publish(conditions, fields);
  const world = { now: NOW, regions: [], scenarios: [], executions: [] };

  expect(glance(status)).toEqual(['AtRisk', 'False', 'True']);
  expect(gapsOf(gatherScenarioFacts({ ...aScenario(), status }, world))).toEqual([]);
  expect(glance(publish([], {}, status))).toEqual(['Protected', 'True', 'True']);
});

test('a lost source is neither protected nor ready', () => {
  expect(glance(publish([], observed('SourceFailed')))).toEqual(['AtRisk', 'False', 'False']);
});

test('a lasting risk does not change the status again', () => {
  const first = publish([['Proven', 'ProofFailed']]);
  const second = publish([['Proven', 'ProofFailed']], {}, first, instant(NOW + 5000));

  expect(findCondition(second.conditions, 'Protected')).toEqual(findCondition(first.conditions, 'Protected'));
});

test('a scenario has at most 19 conditions, and loses those that are no longer set', () => {
  const conditions = [aCondition('Encrypted', 'True', 'PointsEncrypted')];
  const inputs = aScenarioInputs({ status: { conditions } });

  const status = statusFor(
    inputs,
    decide(inputs, NO_PAST_CAPTURES, at(NOW)),
    {
      capture: undefined,
      announcements: undefined,
      replication: { kind: 'idle' as const },
    },
    NOW,
  );

  expect(findCondition(status.conditions, 'Encrypted')).toBeUndefined();
  expect(Object.keys(conditionReasons).length).toBeLessThanOrEqual(19);
});
