import { expect, it } from 'vitest';
import { seconds } from '../../../src/domain/base/time.ts';
import { remaining } from './progress.tsx';

const predicted = { predictedP50Millis: 40_000, predictedP95Millis: 95_000 };

it.each([
  [10, 'about 30 s, probably at most 1 min 25 s'],
  [60, 'probably at most 35 s'],
  [95, 'unknown: the predicted 1 min 35 s has passed'],
])('%i seconds after the start: %s', (took, words) => {
  expect(remaining(predicted, seconds(took))).toBe(words);
});

it('returns nothing without a prediction', () => {
  expect(remaining({}, seconds(1))).toBeUndefined();
});
