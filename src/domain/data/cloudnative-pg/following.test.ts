import { expect, test } from 'vitest';
import { instant } from '../../base/time.ts';
import { measureLag, parseLsn } from './following.ts';

const samplesOf = (...positions: number[]) =>
  positions.map((lsn, second) => ({ at: instant(second), lsn: BigInt(lsn) }));

test('data is safe as of the newest sample that the replica has received', () => {
  expect(measureLag(samplesOf(10, 20, 30), 29n)).toEqual({ safeAsOf: 1, pending: [{ at: 2, lsn: 30n }] });
  expect(measureLag(samplesOf(10, 20), 9n).safeAsOf).toBeUndefined();
});

test('an idle database has no lag', () => {
  expect(measureLag(samplesOf(10, 10, 10), 10n)).toEqual({ safeAsOf: 2, pending: [] });
});

test('WAL positions compare as numbers', () => {
  expect(parseLsn('1/0')).toBe((parseLsn('0/FFFFFFFF') ?? 0n) + 1n);
  expect(parseLsn('')).toBeUndefined();
});
