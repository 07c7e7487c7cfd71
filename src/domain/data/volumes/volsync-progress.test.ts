import { expect, test } from 'vitest';
import { minutes, tick } from '../../base/time.ts';
import { initialSyncProgress, syncOverdue, updateSyncProgress } from './volsync-progress.ts';

const at = (minute: number) => tick(minutes(minute));
const waiting = (turn: 'origin' | 'destination', moving: boolean) =>
  ({ kind: 'waiting', turn, moving, problem: undefined }) as const;
const initial = initialSyncProgress(at(0));

test('a sync that does not start is overdue after the timeout', () => {
  const idle = waiting('origin', false);
  expect(syncOverdue(initial, idle, minutes(5), at(4))).toBeUndefined();
  expect(syncOverdue(initial, idle, minutes(5), at(5))).toEqual({ kind: 'idle' });
});

test('the idle timeout of a briefly paused sync excludes the time it has already run', () => {
  const active = updateSyncProgress(initial, waiting('origin', true), true, at(60));
  const idle = waiting('origin', false);
  const paused = updateSyncProgress(active, idle, false, at(61));
  expect(syncOverdue(paused, idle, minutes(5), at(61))).toBeUndefined();
  expect(syncOverdue(paused, idle, minutes(5), at(65))).toEqual({ kind: 'idle' });
});

test('a sync without a mover is stuck after 30 minutes, or after the snapshot timeout if that is longer', () => {
  const active = waiting('origin', true);
  const since = updateSyncProgress(initial, active, false, at(29));
  expect(syncOverdue(since, active, minutes(5), at(29))).toBeUndefined();
  expect(syncOverdue(since, active, minutes(5), at(30))).toEqual({ kind: 'stuck', after: minutes(30) });
  expect(syncOverdue(since, active, minutes(90), at(30))).toBeUndefined();
  expect(syncOverdue(since, active, minutes(90), at(90))).toEqual({ kind: 'stuck', after: minutes(90) });
});

test('the timeouts restart when the sync passes to the other end', () => {
  const switched = updateSyncProgress(initial, waiting('destination', true), false, at(300));
  expect(syncOverdue(switched, waiting('destination', true), minutes(5), at(329))).toBeUndefined();
  expect(syncOverdue(switched, waiting('destination', false), minutes(5), at(304))).toBeUndefined();
});
