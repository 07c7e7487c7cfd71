import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readList } from './list-stream.ts';

function inChunks(text: string, size: number): Readable {
  const bytes = Buffer.from(text);
  const count = Math.ceil(bytes.length / size);
  return Readable.from(
    Array.from({ length: count }, (_, index) => bytes.subarray(index * size, (index + 1) * size)),
  );
}

test('any list is split into its items and the rest, wherever its chunks end', async () => {
  const awkward = fc.constantFrom('\\', '\\"', '"items":[', '],{', 'ü😀');
  const item = fc.record({ items: fc.array(awkward), value: fc.jsonValue({ maxDepth: 2 }) });
  await fc.assert(
    fc.property(
      fc.array(item, { maxLength: 4 }),
      fc.integer({ min: 1, max: 40 }),
      fc.nat(2),
      async (items, size, indent) => {
        const list = {
          before: [1, { items: [2] }],
          items,
          metadata: { continue: '],', items: [3] },
          after: [4],
        };
        const found: string[] = [];
        const body = inChunks(JSON.stringify(list, undefined, indent), size);
        const rest = await readList(body, (json) => found.push(JSON.stringify(JSON.parse(json))) > 0, 10);
        expect(found).toEqual(items.map((value) => JSON.stringify(value)));
        expect(JSON.parse(rest)).toEqual({ ...list, items: [] });
      },
    ),
  );
});

test('a small list is returned whole', async () => {
  expect(await readList(inChunks('{"items":[1,2]}', 3), () => false)).toBe('{"items":[1,2]}');
});

test('a truncated list is not valid JSON', async () => {
  const rest = await readList(inChunks('{"metadata":{},"items":[{},{"a', 3), () => true, 0);
  expect(() => JSON.parse(rest)).toThrow(SyntaxError);
});
