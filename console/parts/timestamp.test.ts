import { expect, it } from 'vitest';
import { millis } from '../../src/domain/base/time.ts';
import { span } from './timestamp.ts';

it.each([
  [-5000, '0 s'],
  [0, '0 s'],
  [420, '0.4 s'],
  [16_400, '16 s'],
  [59_700, '1 min'],
  [125_000, '2 min 5 s'],
  [1_500_000, '25 min'],
  [3_599_000, '1 h'],
  [11_280_000, '3 h 8 min'],
  [3 * 86_400_000 + 7_200_000, '3 d 2 h'],
  [31 * 86_400_000, '31 days'],
])('formats %d milliseconds as %s', (duration, words) => {
  expect(span(millis(duration))).toBe(words);
});
