import { expect, it } from 'vitest';
import {
  describeFault,
  describeStep,
  generateSequence,
  interventionsOf,
  sparingOperator,
} from './sequence.ts';
import type { Sequence } from './sequence-types.ts';

const sequences = Array.from({ length: 500 }, (_, index) => generateSequence(index + 1));

/** Special incidents have few variants, so the variety of the others is checked separately. */
const ordinary = Array.from({ length: 125 }, (_, tens) =>
  [2, 3, 8, 9].map((digit) => generateSequence(10 * tens + digit)),
).flat();

/** Pairs each step with the faults that are active before it. */
function walk({ steps }: Sequence) {
  const active = new Set<string>();
  return steps.map((step) => {
    const faults = [...active];
    if (step.kind === 'begin') active.add(describeFault(step.fault));
    if (step.kind === 'end') active.delete(describeFault(step.fault));
    return { step, faults };
  });
}

it('a seed always gives the same sequence, and other seeds give others', () => {
  expect(generateSequence(7)).toEqual(sequences[6]);
  expect(new Set(sequences.map(({ steps }) => JSON.stringify(steps))).size).toBeGreaterThan(300);
  expect(new Set(ordinary.map(({ steps }) => JSON.stringify(steps))).size).toBeGreaterThan(490);
});

it('every sequence is short, and ends with a checkpoint', () => {
  expect(Math.max(...sequences.map(({ steps }) => steps.length))).toBeLessThan(35);
  expect(new Set(sequences.map(({ steps }) => steps.at(-1)?.kind))).toEqual(new Set(['settle']));
});

it('a checkpoint has no fault other than the lost region', () => {
  const faultsAt = (kind: string) =>
    new Set(sequences.flatMap(walk).flatMap(({ step, faults }) => (step.kind === kind ? faults.join() : [])));
  expect(faultsAt('settle')).toEqual(new Set(['']));
  expect(faultsAt('recover')).toEqual(new Set(['active region lost', 'active region rebuilt']));
});

it('faults overlap in most of the first fifty sequences, which include every kind of fault', () => {
  const first = sequences.slice(0, 50);
  const overlapping = first.filter((sequence) => walk(sequence).some(({ faults }) => faults.length > 1));
  expect(overlapping.length).toBeGreaterThan(35);
  expect(new Set(first.flatMap(walk).flatMap(({ faults }) => faults)).size).toBe(13);
  expect(new Set(first.slice(0, 10).flatMap(interventionsOf)).size).toBe(5);
});

it('a soak test keeps the operator and its cluster running', () => {
  const steps = (all: readonly Sequence[]) => all.flatMap((one) => one.steps.map(describeStep)).join();
  expect(steps(sequences)).toContain('killed');
  expect(steps(sequences.map(sparingOperator))).not.toContain('killed');
});
