import { expect, test } from 'vitest';
import { instant, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import { dryRunTime, isRecentDryRun } from './view.ts';

const at = (minute: number) => instant(minutes(minute));

test.each([
  ['recent', toRfc3339(at(80)), true],
  ['stale', toRfc3339(at(60)), false],
  ['in the future', toRfc3339(at(200)), false],
  ['missing', undefined, false],
  ['damaged', 'yesterday', false],
])('a restart postpones the dry run only after a recent one: %s', (_, recorded, expected) => {
  expect(isRecentDryRun(recorded, at(100))).toBe(expected);
});

test('the recorded time advances only with a dry run, at most every ten minutes', () => {
  const first = dryRunTime(undefined, at(0));
  expect([undefined, at(9), at(10)].map((ended) => dryRunTime(first, ended))).toEqual(
    [at(0), at(0), at(10)].map(toRfc3339),
  );
});
