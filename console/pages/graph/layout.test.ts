import { expect, it } from 'vitest';
import { shopRecord } from '../../../test/support/graph/render/shop.ts';
import type { Area } from './drawing.ts';
import { draw } from './layout.ts';
import { sketchOf } from './sketch.ts';

const overlap = (a: Area, b: Area): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

const settings = Array.from({ length: 9 }, (_, i) => `ConfigMap/shop/settings-${i}`);
const record = {
  ...shopRecord,
  units: [...shopRecord.units, ...settings.map((id) => ({ id, objects: [id] }))],
  edges: [...shopRecord.edges, ...settings.map((from) => ({ from, to: 'Namespace/shop', because: [] }))],
};

it('places the first units on the left, without overlaps', () => {
  const { boxes, frames, width, height } = draw(sketchOf({ record, open: undefined }));
  const leftOf = new Map(boxes.map(({ units, x }) => [units[0], x]));

  const path = record.longestPath.map((unit) => leftOf.get(unit) ?? 0);
  expect(path).toEqual(path.toSorted((a, b) => a - b));
  expect(boxes).toHaveLength(record.units.length);
  expect(frames).toHaveLength(1);
  for (const [i, box] of boxes.entries()) {
    expect(boxes.slice(i + 1).filter((other) => overlap(box, other))).toEqual([]);
    expect(overlap(box, { x: 0, y: 0, width, height })).toBe(true);
  }
});

it('draws namespaces that depend on each other', () => {
  const both = {
    units: ['Service/a/x', 'Service/a/y', 'Service/b/x', 'Service/b/y'].map((id) => ({ id, objects: [] })),
    edges: [
      { from: 'Service/a/x', to: 'Service/b/x', because: [] },
      { from: 'Service/b/y', to: 'Service/a/y', because: [] },
    ],
    longestPath: [],
  };

  const { boxes, lines } = draw(sketchOf({ record: both, open: new Set() }));

  expect(boxes.map(({ title }) => title)).toEqual(['a', 'b']);
  expect(lines).toHaveLength(2);
});
