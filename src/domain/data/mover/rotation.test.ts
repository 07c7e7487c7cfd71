import { expect, test } from 'vitest';
import { instant, minutes } from '../../base/time.ts';
import { afterSlice, dueAt, dueSlice, firstRotation, WHOLE } from './rotation.ts';
import { afterRestored, sliceToReread } from './volume-evidence.ts';

const [WEEK, GIB, start] = [minutes(7 * 24 * 60), 2 ** 30, instant(1_800_000_000_000)];
const fresh = (bytes: number) => afterSlice(firstRotation(start), WHOLE, bytes, start);

test.for([
  [0, 1],
  [3.5, 4],
  [100, 100],
  [5000, 128],
] as const)('%d GiB are read once in %d slices within the period', ([size, count]) => {
  let state = fresh(size * GIB);
  const read: object[] = [];
  while (state.readAt === start) {
    const at = dueAt(state, WEEK);
    expect(dueSlice(state, size * GIB, WEEK, instant(at - 1))).toBeUndefined();
    // Growth during a pass does not change how it is divided.
    const slice = dueSlice(state, (size + read.length) * GIB, WEEK, at) ?? WHOLE;
    read.push(slice);
    state = afterSlice(state, slice, size * GIB, at);
  }
  expect(read).toEqual(Array.from({ length: count }, (_, index) => ({ index, count })));
  expect(state.readAt).toBeLessThanOrEqual(start + WEEK);
});

test('the result of a late Pod does not complete a pass', () => {
  const state = fresh(4 * GIB);
  expect(afterSlice(state, { index: 3, count: 4 }, 4 * GIB, start)).toBe(state);
});

test('data that was never read, or whose record is dated in the future, is due at once', () => {
  expect(dueSlice(firstRotation(start), 2 * GIB, WEEK, start)).toEqual({ index: 0, count: 2 });
  expect(dueSlice(fresh(1), 1, WEEK, instant(start - WEEK))).toEqual(WHOLE);
});

test('an image that compares no content is asked once, and gives no evidence', () => {
  const before = { rotation: firstRotation(start), startedAt: start };
  const after = afterRestored(
    before,
    { kind: 'Restored', snapshot: 'a', bytesWritten: 0 },
    { snapshot: 'a', bytes: 1 },
  );
  expect(sliceToReread(before, { since: start }, 1, start)).toEqual(WHOLE);
  expect(sliceToReread(after, { since: start }, 1, start)).toBeUndefined();
  expect(after.rotation.readAt).toBeUndefined();
});
