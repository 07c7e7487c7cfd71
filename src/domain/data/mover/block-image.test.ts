import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { extend, type Range, without } from './block-image.ts';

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
