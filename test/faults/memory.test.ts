import { expect, it } from 'vitest';
import { judgeMemory } from './memory.ts';

const series = (at: (index: number) => number): number[] =>
  Array.from({ length: 90 }, (_, index) => at(index));

it.each([
  ['garbage collection', series((index) => 200 + (index % 10) * 5), true],
  ['growth during warm-up', series((index) => 100 + Math.min(index, 30) * 4), true],
  ['steady growth', series((index) => 200 + index), false],
  ['a peak above the limit', series((index) => (index === 5 ? 600 : 200)), false],
  ['too few samples', [200, 200], false],
])('memory with %s', (_name, samples, isFlat) => {
  expect(judgeMemory(samples).isFlat).toBe(isFlat);
});
