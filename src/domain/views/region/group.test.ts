import { expect, it } from 'vitest';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { ago, NOW } from '../../../../test/support/overview/fixtures.ts';
import { app } from '../../../../test/support/overview/region.ts';
import { instant } from '../../base/time.ts';
import { applyControl } from '../../records/journal/control.ts';
import { orderScenarios } from '../../records/scenario/order.ts';
import {
  dueMembers,
  groupMembers,
  groupSteps,
  isDueFor,
  isStartingAlone,
  isStartingOthers,
  knownNamespaces,
  namedWhileMoving,
  unknownPattern,
  withPredictions,
} from './group.ts';

it.each([
  ['Failover', 10, []],
  ['Failover', 40, ['dr/b', 'dr/c']],
  ['Failback', 40, []],
] as const)('a %s, %i seconds after its only slot was taken, starts %j', (kind, age, expected) => {
  const order = orderScenarios([app('a'), app('b', ['c']), app('c', ['b']), app('d')]);
  const steps = groupSteps('Failover', order).map((step) => ({
    ...step,
    phase: 'Running' as const,
    ...(step.id.endsWith('/a') && { appliedAt: ago(age) }),
  }));

  expect(
    [
      ...dueMembers(
        steps,
        new Map(order.map((one) => [one.key, one])),
        { kind, group: { region: 'west', atOnce: 1 } },
        NOW,
      ),
    ].toSorted(),
  ).toEqual(expected);
});

it('rejects a mistyped exception', () => {
  expect(
    unknownPattern({ kind: 'Failover', namespace: 'dr', group: { region: 'west', except: ['shpo'] } }, [
      app('shop'),
    ]),
  ).toContain('shpo');
});

it.each([
  ['while it starts others', 'dr/a', 100, 10, true],
  ['not if it only waits', 'dr/a', 100, 90, false],
  ['not beyond ten minutes', 'dr/a', 700, 10, false],
  ["not another team's", 'hr/a', 100, 10, false],
])("a group delays a member's new protection: %s", (_, key, age, sinceLastStart, expected) => {
  const steps = groupSteps('Failover', orderScenarios([app('a'), app('b')])).map((step) => ({
    ...step,
    appliedAt: ago(sinceLastStart),
  }));

  expect(isStartingOthers(key, { phase: 'Running', startedAt: ago(age), steps }, NOW)).toBe(expected);
});

it.each([
  ['Failover', 'Partial', true],
  ['Failover', 'Whole', false],
  ['Switchover', 'Partial', false],
  ['Test', 'Partial', false],
] as const)(
  'a %s of the region that a %s move has left includes its scenario: %s',
  (kind, state, expected) => {
    const { activeRegion, placement } = reversedStatus();
    const scenario = app('shop', [], {}, { activeRegion, placement: { ...placement, state } });

    expect(isDueFor({ kind, group: { region: placement.left.region } }, scenario)).toBe(expected);
  },
);

it.each([
  ['Failback', ['a', 'b'], 'FailingOver', true],
  ['Failback', ['a', 'b'], 'Moving', true],
  ['Failback', ['a', 'b'], 'Protected', false],
  ['Failback', ['a'], 'FailingOver', false],
  ['Failback', undefined, 'FailingOver', false],
  ['Failover', ['a', 'b'], 'FailingOver', false],
] as const)('a %s of %j is refused while b, which has not left, is %s: %s', (kind, only, phase, expected) => {
  const { activeRegion, placement } = reversedStatus();
  const scenarios = [app('a', [], {}, { activeRegion, placement }), app('b', [], {}, { phase })];
  const group = { region: placement.active.region, only: only && [...only] };

  expect(namedWhileMoving({ kind, namespace: 'dr', group }, scenarios)?.includes('dr/b') ?? false).toBe(
    expected,
  );
});

it("names another team's namespace only if the application calls it", () => {
  const shop = app('shop', ['login', 'untested']);
  const others = ['login', 'payroll'].map((name) => ({ ...app(name), namespace: 'hr' }));

  expect(knownNamespaces(shop, [shop, app('wiki'), ...others])).toEqual(['shop', 'wiki', 'login']);
});

const request = {
  kind: 'Failover',
  namespace: 'dr',
  group: { region: app('db').spec.source.region, atOnce: 1 },
} as const;
const optional = { calls: [{ namespace: 'shop', evidence: 'a metric', isOptional: true }] };
const members = groupMembers(request, [app('db'), app('shop', ['db']), app('worker', [], {}, optional)]);
const steps = withPredictions(groupSteps('Failover', members), members, request);

it('records the times of each scenario, and the dependencies that its step does not need', () => {
  expect(steps.map(({ predicted }) => predicted)).toEqual([
    undefined,
    { startMillis: 0, readyMillis: 18_500 },
    { startMillis: 18_500, readyMillis: 37_000 },
    { startMillis: 37_000, readyMillis: 55_500, alsoAfter: ['dr/shop'] },
  ]);
});

it('keeps the prediction through a retry', () => {
  const failed = steps.map((step) => ({ ...step, phase: 'Failed' as const }));

  expect(applyControl(failed, { isRetry: true }, instant(0))).toEqual(steps);
});

it.each([
  ['has just started', 5, 5, true],
  ['is stuck', 61, 61, false],
  ['has queued for ten minutes', 601, 5, false],
])('reprotection waits for a failover that %s', (_, created, started, waits) => {
  const before = (age: number) => new Date(NOW - age * 1000).toISOString();
  const execution = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRExecution',
    metadata: { name: 'other', creationTimestamp: before(created) },
    spec: { kind: 'Failover' },
    status: { phase: 'Running', startedAt: before(started) },
  };

  expect(isStartingAlone(execution, instant(NOW))).toBe(waits);
});
