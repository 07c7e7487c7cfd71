import { expect, test } from 'vitest';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { abandonedTarget, attemptedAfter, unfencedSides, withoutRetired } from './unfenced-regions.ts';

const AT = '2026-03-01T11:00:00.000Z';
const side = (region: string) => ({ region, namespaces: ['shop'] });
const placement: Placement = {
  epoch: 6,
  state: 'Whole',
  startedAt: AT,
  active: side('south'),
  left: side('north'),
  earlier: [side('west')],
};
const attempted = { epoch: 9, execution: 'failed', startedAt: AT, active: side('east'), left: side('south') };
const regionsOf = (...args: Parameters<typeof unfencedSides>) =>
  unfencedSides(...args)
    .map(({ region }) => region)
    .toSorted();

test('every region counts as unfenced until it is fenced, including the target of a failed failover', () => {
  expect(regionsOf(placement, attempted)).toEqual(['east', 'north', 'south', 'west']);
  expect(regionsOf({ ...placement, closedAt: AT }, undefined)).toEqual(['south', 'west']);
});

test('a retired region is dropped, whether the last move or an earlier one left it', () => {
  expect(regionsOf(withoutRetired(placement, ['west']), undefined)).toEqual(['north', 'south']);
  expect(regionsOf(withoutRetired(placement, ['north']), undefined)).toEqual(['south', 'west']);
});

test('a failed failover is remembered without its execution, until a later placement replaces it', () => {
  expect(attemptedAfter({ attemptedPlacement: attempted, placement }, [], 'uid')).toEqual(attempted);
  expect(
    attemptedAfter({ attemptedPlacement: attempted, placement: { ...placement, epoch: 12 } }, [], 'uid'),
  ).toBeUndefined();
});

test.each([
  ['was being cleared', 8, 'Closed', 'east'],
  ['was withdrawn from', 10, 'Closing', 'east'],
  ['was unfenced', 9, 'Open', undefined],
  ['was completed by antipode recover', 10, 'Open', undefined],
  ['was fenced by a later move', 12, 'Closed', undefined],
] as const)('the fence shows whether a target that %s is abandoned', (_, epoch, state, expected) => {
  const gates = [{ region: 'east', epoch, state }];

  expect(abandonedTarget({ attemptedPlacement: attempted, gates })?.region).toBe(expected);
});
