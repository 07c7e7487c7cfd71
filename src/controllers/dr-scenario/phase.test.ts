import { describe, expect, test } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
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
import { protectionGaps } from '../../domain/executions/protection/verdict.ts';
import { gatherScenarioFacts } from '../../domain/records/scenario/facts.ts';
import { withTimes } from '../../domain/records/scenario/observed-problems.ts';
import { scenarioNotifications } from '../../domain/views/notify/from-status.ts';
import { gapsOf } from '../../domain/views/overview/assess.ts';
import { decide } from './decide.ts';
import type { RegionView } from './inputs.ts';
import { sourceProblem, withVerdict } from './phase.ts';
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

describe('source problem', () => {
  const now = instant(1_800_000_000_000);
  const unreachableFor = (seconds: number) =>
    ({ verdict: 'Unreachable', since: instant(now - seconds * 1000) }) as const;

  function problemFor(source: Partial<RegionView>, status: DRScenarioStatus = {}, activeRegion = 'eu-west') {
    const inputs = aScenarioInputs({ status, regions: new Map([['eu-west', aRegion('west', source)]]) });
    return sourceProblem(inputs, { activeRegion, running: undefined }, shopSpec, now);
  }

  const statusWith = (source: Partial<RegionView>): DRScenarioStatus => ({
    observedProblems: withTimes([problemFor(source)], {}, now),
  });

  test.for<[string, string | undefined, Partial<RegionView>]>([
    ['is healthy', undefined, {}],
    ['restarts its API server', undefined, unreachableFor(30)],
    ['stays unreachable', 'SourceUnreachable', unreachableFor(71)],
    ['was found unreachable by a clock that was ahead', 'SourceUnreachable', unreachableFor(-200)],
    ['rejects the operator while it starts', undefined, { ...unreachableFor(5), isRejected: true }],
    ['keeps rejecting the operator', 'SourceRejects', { ...unreachableFor(25), isRejected: true }],
    ['is Failed', 'SourceFailed', { verdict: 'Failed' }],
  ])('a source that %s has the reason %s', ([, reason, source]) => {
    const gaps = protectionGaps({ spec: shopSpec, status: statusWith(source), recovery: undefined, now });

    expect(problemFor(source)?.reason).toBe(reason);
    expect(gaps.some(({ kind }) => kind === 'SourceLost')).toBe(reason !== undefined);
  });

  test('it lasts until the source answers or the application has left', () => {
    const lost = statusWith({ verdict: 'Failed' });

    expect(problemFor(unreachableFor(1), lost)?.reason).toBe('SourceUnreachable');
    expect(problemFor({}, lost)).toBeUndefined();
    expect(problemFor({ verdict: 'Failed' }, lost, 'eu-north')).toBeUndefined();
  });

  test('an outage is notified once, also if the region is marked Failed later', () => {
    const notified = (source: Partial<RegionView>, replicated: string) => {
      const others = [
        { ...aCondition('Replicated', 'Unknown', replicated), lastTransitionTime: '2030-01-01T00:00:00Z' },
        aCondition('AutomaticFailover', 'False', 'ManualMode'),
      ];
      const status = { ...statusWith(source), conditions: others };
      return scenarioNotifications({ ...aScenarioInputs().object, spec: shopSpec, status });
    };

    const first = notified(unreachableFor(71), 'CaptureSucceeded');

    expect(first).toMatchObject([
      { event: 'FailoverWaiting', action: expect.stringContaining('kubectl dr failover shop -n dr') },
    ]);
    expect(notified({ verdict: 'Failed' }, 'SourceFailed').map(({ id }) => id)).toEqual([first[0]?.id]);
  });
});
