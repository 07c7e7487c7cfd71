import { expect, it } from 'vitest';
import { forgottenDeletion, isStoredRelease, storedRetirement, storedWarnings } from './stored.ts';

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

it('recovers a scenario whose successor has no bucket, and warns of its age', () => {
  const ownership = {
    state: 'TakenOver',
    since: day(2),
    message: 'taken over',
    hasOnlyBucket: true,
  } as const;

  expect(storedRetirement({ ownership }, day(1))).toBeUndefined();
  expect(
    storedWarnings({ version: 1, scenario: { namespace: 'dr', name: 'shop' }, ownership }, day(1)),
  ).toEqual([expect.stringContaining(day(2))]);
  expect(storedRetirement({ ...deleted, ownership }, day(1))).toMatchObject({ isDeleted: true });
});

it('warns of a record that cannot be read', () => {
  expect(storedWarnings('unreadable', day(1))).toEqual([expect.stringContaining('damaged')]);
});

it('releases the objects of a deleted or replaced scenario, unless it has captured since', () => {
  const ownership = { state: 'TakenOver', since: day(2), message: '' } as const;

  expect(isStoredRelease(deleted, undefined)).toBe(true);
  expect(isStoredRelease({ ownership }, day(1))).toBe(true);
  expect(isStoredRelease({ ownership }, day(4))).toBe(false);
  expect(isStoredRelease({ ownership: { ...ownership, state: 'Duplicate' } }, day(1))).toBe(false);
  expect(isStoredRelease({}, day(1))).toBe(false);
});

it("believes a namespace's deletion unless the application was seen later, or its scenario is new", () => {
  const ownership = { state: 'NamespaceDeleted', since: day(2), message: '' } as const;
  const recoveryPoint = {
    name: 'p',
    capturedAt: day(1),
    verifiedAt: day(1),
    objects: 1,
    bytes: 1,
    digest: '',
  };

  expect(forgottenDeletion({ ownership }, { recoveryPoint })).toBe(ownership);
  expect(forgottenDeletion({ ownership }, {})).toBe(ownership);
  expect(
    forgottenDeletion({ ownership }, { recoveryPoint: { ...recoveryPoint, confirmedAt: day(3) } }),
  ).toBeUndefined();
  expect(forgottenDeletion({ ...deleted, ownership }, { recoveryPoint })).toBeUndefined();
});
