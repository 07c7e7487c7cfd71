import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { areIndexesDue, extend, LAYER_BLOCKS, planMerge, type Range, without } from './block-image.ts';

function rangesOf(blocks: readonly number[]): readonly Range[] {
  const ranges: Range[] = [];
  for (const start of blocks.toSorted((a, b) => a - b)) extend(ranges, { start, end: start + 1 });
  return ranges;
}

test('subtracting ranges leaves exactly the other blocks', async () => {
  const blocks = fc.array(fc.nat(15));
  await fc.assert(
    fc.property(blocks, blocks, (all, holes) => {
      expect(without(rangesOf(all), rangesOf(holes))).toEqual(
        rangesOf(all.filter((block) => !holes.includes(block))),
      );
    }),
  );
});

const layer = (id: number, current: number, blocks = 100) => ({ id, zone: 0, blocks, current });

test('the emptiest layers are merged first, with half as many blocks as have changed', () => {
  const layers = [layer(1, 40), layer(2, 10), layer(3, 0), layer(4, 51)];
  expect([...planMerge(layers, 60)]).toEqual([
    [2, 10],
    [1, 20],
  ]);
  expect([...planMerge(layers, 10_000).keys()]).toEqual([2, 1]);
  expect(planMerge(layers, 1).size).toBe(0);
});

test('too many layers are merged although nothing overwrites them, up to one full layer', () => {
  const layers = (blocks: number) =>
    Array.from({ length: 513 }, (_, index) => layer(index + 1, blocks, blocks));
  expect(areIndexesDue(layers(1000), 1)).toBe(true);
  expect(areIndexesDue(layers(1000).slice(1), 1)).toBe(false);
  expect(planMerge(layers(1), 1).size).toBe(256);
  expect([...planMerge(layers(1000), 1).values()].reduce((a, b) => a + b)).toBe(LAYER_BLOCKS);
});
