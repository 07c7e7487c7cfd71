import { expect, it } from 'vitest';
import { nearest } from './drawing.ts';

/** Two columns, the second a little lower. */
const spots = [
  { x: 0, y: 0 },
  { x: 0, y: 50 },
  { x: 200, y: 10 },
  { x: 200, y: 60 },
];

it.each([
  ['ArrowDown', 0, 1],
  ['ArrowRight', 0, 2],
  ['ArrowRight', 1, 3],
  ['ArrowLeft', 3, 1],
  ['ArrowUp', 3, 2],
  ['ArrowUp', 0, undefined],
  ['Enter', 0, undefined],
])('%s leads from %i to %s', (key, from, to) => {
  expect(nearest(spots, from, key)).toBe(to);
});
