import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { fitsPlanned } from '../../records/journal/journal-size.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import { orderScenarios } from '../../records/scenario/order.ts';
import { checkedBy, describeSeparated, dueChecks, neededInSource, withAdmissionChecks } from './connected.ts';
import { groupSteps } from './group.ts';

const members = orderScenarios([
  app('blog'),
  app('vault'),
  app('db', ['vault']),
  app('login'),
  app('shop', ['login', 'db']),
  app('x', ['y']),
  app('y', ['x']),
]);
const order = new Map(members.map((one) => [one.key, one]));
const planned = withAdmissionChecks(groupSteps('Switchover', members), members);
const journal = (phases: Record<string, StepStatus['phase']>) =>
  planned.map((step) => ({ ...step, phase: phases[subjectOf(step).slice(3)] ?? step.phase }));

it('admits each set of connected scenarios in one step, and an unconnected one in none', () => {
  const sets = planned
    .filter(({ kind }) => kind === 'Check')
    .map((check) => checkedBy(check, planned).map(subjectOf).toSorted());

  expect(sets).toEqual([
    ['dr/db', 'dr/login', 'dr/shop', 'dr/vault'],
    ['dr/x', 'dr/y'],
  ]);
});

it('postpones a check while the scenarios before it take all slots', () => {
  const steps = journal({ blog: 'Running' }).map(
    (step): StepStatus => (step.kind === 'Check' ? { ...step, phase: 'Running' } : step),
  );

  expect([1, 2, 3].map((atOnce) => dueChecks(steps, atOnce).length)).toEqual([0, 1, 2]);
});

it('keeps all dependencies of a scenario that stays behind', () => {
  const steps = journal({ login: 'Failed', shop: 'Skipped' });

  expect(Object.fromEntries(neededInSource(steps, order))).toEqual({
    'dr/db': 'dr/shop',
    'dr/vault': 'dr/db',
  });
  expect(describeSeparated(steps, order)).toBeUndefined();
});

it('lets a scenario follow a dependency that has moved', () => {
  expect(neededInSource(journal({ vault: 'Succeeded', login: 'Failed', shop: 'Skipped' }), order).size).toBe(
    0,
  );
});

it('keeps nothing for a scenario that the user has skipped', () => {
  const steps = journal({ shop: 'Skipped' }).map((step) =>
    step.phase === 'Skipped' ? { ...step, waived: 'later' } : step,
  );

  expect(neededInSource(steps, order).size).toBe(0);
});

it('names both halves of a separated cycle', () => {
  expect(describeSeparated(journal({ x: 'Succeeded', y: 'Failed' }), order)).toMatch(
    /dr\/y stayed .* dr\/x; dr\/x has moved .* dr\/y/,
  );
});

it.for(['dr/shop', 'dr/login'])('names a separation after the deletion of %s', (deleted) => {
  const left = orderScenarios(members.flatMap(({ key, scenario }) => (key === deleted ? [] : scenario)));

  expect(
    describeSeparated(
      journal({ login: 'Succeeded', shop: 'Failed' }),
      new Map(left.map((one) => [one.key, one])),
    ),
  ).toMatch(/dr\/shop stayed .* dr\/login/);
});

it('fits a thousand scenarios in pairs into one journal', () => {
  const many = orderScenarios(
    Array.from({ length: 1000 }, (_, index) => app(`app-${index}`, [`app-${index - (index % 2)}`])),
  );

  expect(fitsPlanned(withAdmissionChecks(groupSteps('Switchover', many), many))).toBe(true);
});
