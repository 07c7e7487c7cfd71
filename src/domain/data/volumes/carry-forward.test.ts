import { expect, test } from 'vitest';
import { minutes } from '../../base/time.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { carriedForward, oldestDataOf, shortWaits } from './carry-forward.ts';

const instant = '2026-03-01T12:00:00Z';
const copy: PointVolume = { claim: 'db', strategy: 'Mover', reason: '', instant };
const after = (last: PointVolume, copiedBefore = ['db'], claim = 'db') =>
  carriedForward(claim, 'no node', {
    previousPoint: 'p2',
    previous: [last],
    copiedBefore: new Set(copiedBefore),
  });

test('a copy keeps its time and its first point however often it is carried forward', () => {
  expect(after(copy)).toMatchObject({ instant, carriedFrom: 'p2', copyError: 'no node' });
  expect(after({ ...copy, carriedFrom: 'p1' })).toMatchObject({ instant, carriedFrom: 'p1' });
  expect(oldestDataOf({ volumes: [copy] })).toBeUndefined();
  expect(
    oldestDataOf({
      volumes: [
        { ...copy, carriedFrom: 'p2', instant: '2026-03-02T00:00:00Z' },
        { ...copy, carriedFrom: 'p1' },
      ],
    }),
  ).toBe(instant);
});

test('a PVC that was never copied is listed without data', () => {
  expect(after(copy, ['db'], 'new')).toMatchObject({ strategy: 'Exclude', reason: 'no node' });
});

test('after a move only a copy in the bucket is carried forward, and no data is dropped', () => {
  expect(after(copy, [])?.carriedFrom).toBe('p2');
  expect(after({ ...copy, strategy: 'SnapshotHandle' }, [])).toBeUndefined();
  expect(after(copy, [], 'renamed')).toBeUndefined();
});

test('a PVC that keeps failing delays the others only in every tenth capture', () => {
  const waits = (failures: number, claims = ['db', 'other']) => [
    ...shortWaits(
      new Set(claims),
      [
        { ...copy, failures },
        { ...copy, claim: 'other' },
      ],
      minutes(4),
    ),
  ];
  expect(after({ ...copy, failures: 1 })?.failures).toBe(2);
  expect(waits(1)).toEqual([['db', minutes(1)]]);
  expect(waits(10)).toEqual([]);
  expect(waits(1, ['db'])).toEqual([]);
});
