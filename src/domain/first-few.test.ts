import { expect, test } from 'vitest';
import { firstFew } from './first-few.ts';

test.each([
  [[], ''],
  [['a', 'b'], 'a, b'],
  [['a', 'b', 'c', 'd'], 'a, b and 2 more'],
])('lists two of %j and counts the rest', (texts, expected) => {
  expect(firstFew(texts, 2)).toBe(expected);
});
