import { expect, test } from 'vitest';
import { instant, laterBy, minutes } from '../../base/time.ts';
import {
  afterFill,
  afterRejection,
  beforeFill,
  COMPARED_ANNOTATION,
  type FillGoal,
  handOverRecord,
  handOverWarnings,
  isFilled,
} from './fill-journal.ts';

const now = instant(1_800_000_000_000);
const prefill = { snapshot: 'a', isForHandOver: false };
const handOver = { snapshot: 'a', isForHandOver: true };
const applied = (patch: Record<string, string | null>): Record<string, string> =>
  Object.fromEntries(Object.entries(patch).flatMap(([key, value]) => (value === null ? [] : [[key, value]])));
const filled = (startedFor: FillGoal, endedFor = startedFor) =>
  applied(afterFill(applied(beforeFill({}, startedFor)), endedFor, now));

test('a background refresh does not count as the comparison before a hand-over', () => {
  expect(isFilled(filled(prefill), prefill, now)).toBe(true);
  expect(isFilled(filled(prefill), handOver, now)).toBe(false);
  expect(isFilled(filled(prefill, handOver), handOver, now)).toBe(false);
});

test('a comparison expires', () => {
  expect(isFilled(filled(handOver), handOver, now)).toBe(true);
  expect(isFilled(filled(handOver), handOver, laterBy(now, minutes(3)))).toBe(false);
});

test('a volume whose comparison did not succeed is refreshed again', () => {
  expect(isFilled(applied(beforeFill(filled(prefill), handOver)), prefill, now)).toBe(false);
});

test('an administrator can skip a comparison, but not a download', () => {
  const skipping = (goal: FillGoal) =>
    isFilled({ ...applied(beforeFill(filled(prefill), goal)), [COMPARED_ANNOTATION]: 'skip' }, goal, now);
  expect(skipping(handOver)).toBe(true);
  expect(skipping({ ...handOver, snapshot: 'b' })).toBe(false);
});

test('with an image that cannot compare, a current volume is handed over with a warning', () => {
  const started = applied(beforeFill(filled(prefill), handOver));
  const rejected = applied({ ...started, ...afterRejection(started, handOver) });

  expect(isFilled(rejected, handOver, now)).toBe(true);
  expect(handOverWarnings(applied(handOverRecord(rejected)))).toHaveLength(1);
  expect(afterRejection(applied(beforeFill({}, handOver)), handOver)).toBeUndefined();
});
