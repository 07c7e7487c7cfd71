import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { LEDGER, ORDERS, specWith } from '../../../test/support/replicators.ts';
import { pendingStep, STEP_KINDS } from '../records/journal/step-kinds.ts';
import { planSteps, replicatorSteps } from './plan.ts';

describe('planSteps', () => {
  test('plans a step per unit and per DNS record, between prepare and report', () => {
    const result = planSteps(manifestOf({ units: ['db', 'web'], edges: [['web', 'db']] }), ['shop.test']);
    expect(result.kind === 'planned' && result.steps).toEqual([
      { id: 'prepare', kind: 'Prepare', phase: 'Pending' },
      { id: 'restore/db', kind: 'Restore', phase: 'Pending', needs: ['prepare'], objects: 1 },
      { id: 'restore/web', kind: 'Restore', phase: 'Pending', needs: ['prepare', 'restore/db'], objects: 1 },
      { id: 'dns/shop.test', kind: 'DNS', phase: 'Pending' },
      { id: 'report', kind: 'Report', phase: 'Pending' },
    ]);
  });

  test('gives the same steps for the same point', async () => {
    const units = fc.uniqueArray(fc.stringMatching(/^[a-z]{1,4}$/), { maxLength: 8 });
    await fc.assert(
      fc.property(units, (names) => {
        const edges = names.slice(1).map((name, index) => [name, names[index] ?? ''] as const);
        const plan = () => planSteps(manifestOf({ units: names, edges }), ['a.test']);
        expect(plan()).toEqual(plan());
      }),
    );
  });

  test('refuses a dependency cycle, and names its units', () => {
    const edges = [
      ['a', 'b'],
      ['b', 'a'],
    ] as const;
    const result = planSteps(manifestOf({ units: ['a', 'b', 'c'], edges }), []);
    expect(result).toMatchObject({
      kind: 'unplannable',
      object: 'a',
      message: 'dependency cycle between units a, b: choose another recovery point',
    });
  });

  test('refuses an edge to a unit that is not in the point', () => {
    const result = planSteps(manifestOf({ units: ['a'], edges: [['a', 'ghost']] }), []);
    expect(result).toMatchObject({ kind: 'unplannable', message: expect.stringContaining('ghost') });
  });

  test('refuses more steps than the status of an execution can hold', () => {
    const units = Array.from({ length: 2047 }, (_, index) => `u${index}`);
    expect(planSteps(manifestOf({ units }), [])).toMatchObject({
      kind: 'unplannable',
      object: 'spec.resources',
      message: expect.stringContaining('2049 steps, more than the limit of 2048: split the scenario'),
    });
    expect(planSteps(manifestOf({ units: units.slice(1) }), [])).toMatchObject({ kind: 'planned' });
  });

  test('takes 1,250 workloads of a namespace, and refuses as many that all wait for each other', () => {
    const units = Array.from({ length: 1250 }, (_, index) => `Deployment.apps/mixed/app-${index}`);
    const inNamespace = units.map((unit) => [unit, 'Namespace/mixed'] as const);
    const chained = units.flatMap((unit, at) =>
      units.slice(at + 1, at + 31).map((to) => [unit, to] as const),
    );
    const planOf = (edges: readonly (readonly [string, string])[]) =>
      planSteps(manifestOf({ units: ['Namespace/mixed', ...units], edges }), ['shop.test']);

    expect(planOf(inNamespace).kind).toBe('planned');
    expect(planOf([...inNamespace, ...chained])).toMatchObject({
      kind: 'unplannable',
      cause: expect.stringContaining('1.5 MiB'),
    });
  });
});

function dependencies(isPlanned: boolean, isUrgent: boolean) {
  const own = replicatorSteps(specWith([ORDERS, LEDGER]), { isPlanned }, isUrgent);
  const steps = [pendingStep('Prepare'), pendingStep('Clear'), pendingStep('Open'), ...own];
  return Object.fromEntries(
    own.map((step) => [step.id, STEP_KINDS[step.kind].needs(step, steps).map(({ id }) => id)]),
  );
}

test('after the loss of a region, only CloudNativePG starts its promotion before the target is unfenced', () => {
  expect(dependencies(false, true)).toEqual({
    'start-promotion/orders': ['prepare'],
    'promote/orders': ['prepare', 'open', 'start-promotion/orders'],
    'promote/ledger': ['prepare', 'open'],
  });
});

test.each([
  [false, false],
  [true, true],
])('no promotion starts early while the old primary may be running (planned: %s)', (isPlanned, isUrgent) => {
  expect(Object.keys(dependencies(isPlanned, isUrgent))).not.toContain('start-promotion/orders');
});
