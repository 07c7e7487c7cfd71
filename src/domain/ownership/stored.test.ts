import { expect, it } from 'vitest';
import { storedRetirement, storedWarnings } from './stored.ts';

const day = (number: number): string => `2026-01-0${number}T00:00:00Z`;
const deleted = { deletedAt: day(3) };

it('offers a deleted scenario, unless it had been taken over', () => {
  const ownership = { state: 'TakenOver', since: day(2), message: 'taken over' } as const;

  expect(storedRetirement(deleted, day(1))).toMatchObject({ isDeleted: true });
  expect(storedRetirement({ ...deleted, ownership }, day(1))).toMatchObject({ isDeleted: false });
});

it('ignores a retirement before the newest point, or after the requested time', () => {
  expect(storedRetirement(deleted, day(4))).toBeUndefined();
  expect(storedRetirement(deleted, day(1), Date.parse(day(2)))).toBeUndefined();
});

it('warns of a record that cannot be read', () => {
  expect(storedWarnings('unreadable', day(1))).toEqual([expect.stringContaining('damaged')]);
});
