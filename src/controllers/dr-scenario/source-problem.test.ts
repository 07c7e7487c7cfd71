import { expect, test } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { aCondition } from '../../../test/support/moves.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../domain/base/time.ts';
import { protectionGaps } from '../../domain/executions/protection/verdict.ts';
import { withTimes } from '../../domain/records/scenario/observed-problems.ts';
import { scenarioNotifications } from '../../domain/views/notify/from-status.ts';
import type { RegionView } from './inputs.ts';
import { sourceProblem } from './source-problem.ts';

const now = instant(1_800_000_000_000);
const unreachableFor = (seconds: number) =>
  ({ verdict: 'Unreachable', since: instant(now - seconds * 1000) }) as const;

function problemFor(source: Partial<RegionView>, status: DRScenarioStatus = {}, activeRegion = 'eu-west') {
  const inputs = aScenarioInputs({ status, regions: new Map([['eu-west', aRegion('west', source)]]) });
  return sourceProblem(inputs, { activeRegion, running: undefined }, shopSpec, now);
}

const statusFor = (source: Partial<RegionView>): DRScenarioStatus => ({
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
  const gaps = protectionGaps({ spec: shopSpec, status: statusFor(source), recovery: undefined, now });

  expect(problemFor(source)?.reason).toBe(reason);
  expect(gaps.some(({ kind }) => kind === 'SourceLost')).toBe(reason !== undefined);
});

test('it lasts until the source answers or the application has left', () => {
  const lost = statusFor({ verdict: 'Failed' });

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
    const status = { ...statusFor(source), conditions: others };
    return scenarioNotifications({ ...aScenarioInputs().object, spec: shopSpec, status });
  };

  const first = notified(unreachableFor(71), 'CaptureSucceeded');

  expect(first).toMatchObject([
    { event: 'FailoverWaiting', action: expect.stringContaining('kubectl dr failover shop -n dr') },
  ]);
  expect(notified({ verdict: 'Failed' }, 'SourceFailed').map(({ id }) => id)).toEqual([first[0]?.id]);
});
