import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { instant, millis, toRfc3339 } from '../../base/time.ts';
import { STEP_KINDS } from '../../records/journal/step-kinds.ts';
import { planSteps } from '../plan.ts';
import { criticalPath, describePath, MAX_CRITICAL_STEPS } from './critical-path.ts';

/** Builds a journal in which each step starts when its dependencies end, and takes the given time. */
function ran(planned: readonly StepStatus[], tookOf: (id: string) => number): readonly StepStatus[] {
  const ends = new Map<string, number>();
  const endOf = (step: StepStatus): number => {
    const known = ends.get(step.id) ?? startOf(step) + tookOf(step.id);
    ends.set(step.id, known);
    return known;
  };
  const startOf = (step: StepStatus): number =>
    Math.max(0, ...STEP_KINDS[step.kind].needs(step, planned).map(endOf));
  return planned.map((step) => ({
    ...step,
    phase: 'Succeeded',
    startedAt: toRfc3339(instant(startOf(step))),
    finishedAt: toRfc3339(instant(endOf(step))),
  }));
}

/** Returns the time until all units are ready and all DNS records are switched. */
const wholeOf = (steps: readonly StepStatus[]): number =>
  Math.max(
    ...steps
      .filter(({ kind }) => kind === 'Restore' || kind === 'DNS')
      .map(({ finishedAt }) => Date.parse(finishedAt ?? '')),
  );

const plans = fc.integer({ min: 1, max: 9 }).chain((size) => {
  const units = Array.from({ length: size }, (_, index) => `unit-${index}`);
  // A unit needs only those before it, so there is no cycle.
  const pairs = units.flatMap((from, index) => units.slice(0, index).map((to) => [from, to] as const));
  return fc.record({
    units: fc.constant(units),
    edges: fc.subarray(pairs),
    hostnames: fc.subarray(['a.test', 'b.test']),
    durations: fc.array(fc.nat(9), { minLength: size + 4, maxLength: size + 4 }),
  });
});

test('the path is connected, sums to the total, and no other step could shorten the total', async () => {
  const property = fc.property(plans, ({ units, edges, hostnames, durations }) => {
    const planned = planSteps(manifestOf({ units, edges }), hostnames);
    if (planned.kind !== 'planned') throw new Error(planned.message);
    const tookOf = (id: string) => durations[planned.steps.findIndex((step) => step.id === id)] ?? 0;
    const steps = ran(planned.steps, tookOf);
    const path = criticalPath(steps);
    const onPath = new Set(path.map(({ id }) => id));

    for (const [index, { id }] of path.entries()) {
      const [step] = steps.filter((one) => one.id === id);
      const needs = step === undefined ? [] : STEP_KINDS[step.kind].needs(step, steps);
      const before = path[index - 1]?.id;
      expect(before === undefined ? needs.length === 0 : needs.some((need) => need.id === before)).toBe(true);
    }
    expect(path.reduce((sum, { took }) => sum + took, 0)).toBe(wholeOf(steps));
    for (const { id: outside } of steps.filter(({ id }) => !onPath.has(id)))
      expect(wholeOf(ran(planned.steps, (id) => (id === outside ? 0 : tookOf(id))))).toBe(wholeOf(steps));
  });
  await fc.assert(property, { numRuns: 300 });
});

test('checks, cleanup, the report and steps that never started are not on the path', () => {
  const at = (second: number) => toRfc3339(instant(second * 1000));
  const steps: readonly StepStatus[] = [
    { id: 'prepare', kind: 'Prepare', phase: 'Succeeded', startedAt: at(0), finishedAt: at(1) },
    {
      id: 'restore/db',
      kind: 'Restore',
      phase: 'Succeeded',
      needs: ['prepare'],
      startedAt: at(1),
      finishedAt: at(9),
    },
    { id: 'restore/web', kind: 'Restore', phase: 'Skipped', needs: ['restore/db'], finishedAt: at(10) },
    { id: 'check/it answers', kind: 'Check', phase: 'Succeeded', startedAt: at(9), finishedAt: at(20) },
    { id: 'cleanup', kind: 'Cleanup', phase: 'Succeeded', startedAt: at(20), finishedAt: at(30) },
    { id: 'report', kind: 'Report', phase: 'Succeeded', startedAt: at(30), finishedAt: at(31) },
  ];

  expect(describePath(criticalPath(steps))).toEqual([
    { id: 'prepare', took: '1s' },
    { id: 'restore/db', took: '8s' },
  ]);
  expect(criticalPath([])).toEqual([]);
});

test('a clock that was set back does not cause a cycle', () => {
  const [early, late] = [toRfc3339(instant(0)), toRfc3339(instant(5000))];
  const one = { kind: 'Restore', phase: 'Succeeded', startedAt: late, finishedAt: early } as const;
  const path = criticalPath([
    { ...one, id: 'restore/a', needs: ['restore/b'] },
    { ...one, id: 'restore/b', needs: ['restore/a'] },
  ]);

  expect(path).toEqual([
    { id: 'restore/b', took: 0 },
    { id: 'restore/a', took: 0 },
  ]);
});

test('a path that is too long is reduced to its slowest steps, in order', () => {
  const path = Array.from({ length: MAX_CRITICAL_STEPS + 1 }, (_, index) => ({
    id: `restore/${index}`,
    took: millis(index === 5 ? 0 : 1000),
  }));
  const listed = describePath(path).map(({ id }) => id);

  expect(listed).toEqual(path.map(({ id }) => id).filter((id) => id !== 'restore/5'));
});
