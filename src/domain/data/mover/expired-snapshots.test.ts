import { expect, test } from 'vitest';
import { minutes } from '../../base/time.ts';
import { expiredSnapshots } from './expired-snapshots.ts';

const stored = [
  { id: 'manual', time: 1, point: undefined, owner: undefined },
  { id: 'foreign', time: 1, point: 'theirs', owner: 'other' },
  ...['old', 'kept', 'later'].map((id, index) => ({ id, time: 2 + index, point: id, owner: 'u' })),
];
const task = { keep: ['kept'], owner: 'u', snapshots: ['manual', 'foreign', 'old', 'kept'] };

test('a snapshot that the task does not name is kept', () => {
  expect(expiredSnapshots(stored, { ...task, kind: 'Forget', asOf: 10 })).toEqual(['old']);
});

test("another owner's snapshot expires if it was a day old when the task was made", () => {
  expect(expiredSnapshots(stored, { ...task, kind: 'Forget', asOf: minutes(25 * 60) })).toEqual([
    'foreign',
    'old',
  ]);
});

test.each([
  [['kept'], ['old']],
  [['elsewhere'], []],
])('the task of an earlier operator that keeps %j deletes %j', (keep, deleted) => {
  expect(expiredSnapshots(stored, { kind: 'Prune', keep, owner: 'u', endedHosts: [] })).toEqual(deleted);
});
