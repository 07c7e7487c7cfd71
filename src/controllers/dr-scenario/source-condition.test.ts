import { expect, test } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { instant, toRfc3339 } from '../../domain/base/time.ts';
import { scenarioNotifications } from '../../domain/notify/scenario-notifications.ts';
import { protectionGaps } from '../../domain/protection/verdict.ts';
import type { RegionView } from './inputs.ts';
import { sourceCondition } from './source-condition.ts';

const now = instant(1_800_000_000_000);
const unreachableFor = (seconds: number) =>
  ({ verdict: 'Unreachable', since: instant(now - seconds * 1000) }) as const;

function conditionFor(source: Partial<RegionView>, status: DRScenarioStatus = {}, activeRegion = 'eu-west') {
  const inputs = aScenarioInputs({ status, regions: new Map([['eu-west', aRegion('west', source)]]) });
  const update = sourceCondition(inputs, { activeRegion, running: undefined }, shopSpec, now);
  return update && { ...update, lastTransitionTime: toRfc3339(now) };
}

const statusFor = (source: Partial<RegionView>): DRScenarioStatus => ({
  conditions: [conditionFor(source) ?? []].flat(),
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

  expect(conditionFor(source)?.reason).toBe(reason);
  expect(gaps.some(({ kind }) => kind === 'SourceLost')).toBe(reason !== undefined);
});

test('it lasts until the source answers or the application has left', () => {
  const lost = statusFor({ verdict: 'Failed' });

  expect(conditionFor(unreachableFor(1), lost)?.reason).toBe('SourceUnreachable');
  expect(conditionFor({}, lost)).toBeUndefined();
  expect(conditionFor({ verdict: 'Failed' }, lost, 'eu-north')).toBeUndefined();
});

test('an outage is notified once, also if the region is marked Failed later', () => {
  const notified = (source: Partial<RegionView>, replicated: string) => {
    const others = [
      { type: 'Replicated', reason: replicated, lastTransitionTime: '2030-01-01T00:00:00Z' },
      { type: 'AutomaticFailover', reason: 'ManualMode' },
    ];
    const status = { conditions: [conditionFor(source), ...others] };
    return scenarioNotifications({ ...aScenarioInputs().object, spec: shopSpec, status });
  };

  const first = notified(unreachableFor(71), 'CaptureSucceeded');

  expect(first).toMatchObject([
    { event: 'FailoverWaiting', action: expect.stringContaining('kubectl dr failover shop -n dr') },
  ]);
  expect(notified({ verdict: 'Failed' }, 'SourceFailed').map(({ id }) => id)).toEqual([first[0]?.id]);
});
