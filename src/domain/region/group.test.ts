import { expect, it } from 'vitest';
import { ago, NOW } from '../../../test/support/overview/fixtures.ts';
import { app } from '../../../test/support/overview/region.ts';
import { dueMembers, groupSteps, unknownPattern } from './group.ts';
import { orderScenarios } from './order.ts';

it.each([
  [10, []],
  [40, ['dr/b', 'dr/c']],
])('%i seconds after the only slot was taken, starts %j: a cycle is never split', (age, expected) => {
  const order = orderScenarios([app('a'), app('b', ['c']), app('c', ['b']), app('d')]);
  const steps = groupSteps('Failover', order).map((step) => ({
    ...step,
    phase: 'Running' as const,
    ...(step.id.endsWith('/a') && { appliedAt: ago(age) }),
  }));

  expect([...dueMembers(steps, new Map(order.map((one) => [one.key, one])), 1, NOW)].toSorted()).toEqual(
    expected,
  );
});

it('rejects a mistyped exception', () => {
  expect(
    unknownPattern({ kind: 'Failover', namespace: 'dr', group: { region: 'west', except: ['shpo'] } }, [
      app('shop'),
    ]),
  ).toContain('shpo');
});
