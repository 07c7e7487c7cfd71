import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { type FenceFacts, inheritedPlacement, obstacleOf } from './fences.ts';

const { spec } = app('shop');
const [home, away] = [spec.source.region, spec.recovery.region];
const placed = (region: string, epoch: number, day: number, side = {}): Placement => ({
  epoch,
  state: 'Whole',
  startedAt: `2026-01-0${day}T00:00:00Z`,
  active: { region, namespaces: ['shop'], ...side },
  left: { region: region === home ? away : home, namespaces: ['shop'], ...side },
});

it('follows the later move, whichever scenario has counted further', () => {
  expect(inheritedPlacement(placed(away, 3, 2), placed(home, 9, 1), spec)).toEqual(placed(away, 10, 2));
  expect(inheritedPlacement(placed(home, 9, 1), placed(away, 3, 2), spec)).toEqual(placed(home, 2, 1));
});

it('does not follow the move of a part of the application', () => {
  expect(inheritedPlacement(placed(away, 3, 1, { members: [] }), undefined, spec)).toBeUndefined();
  expect(inheritedPlacement(placed(away, 3, 1, { namespaces: ['data'] }), undefined, spec)).toBeUndefined();
});

it('joins the fences of two predecessors once', () => {
  const second = placed(home, 6, 2, { namespaces: ['data'] });

  const both = inheritedPlacement(second, placed(home, 6, 1), spec);

  expect(both).toEqual(placed(home, 7, 2, { namespaces: ['data', 'shop'] }));
  expect(inheritedPlacement(second, both, spec)).toBe(both);
});

const some = { region: away, namespaces: ['shop'], members: ['Deployment/shop/web'] };

it.each<[Partial<FenceFacts>, string | undefined]>([
  [{}, 'RunsElsewhere'],
  [{ namespaces: ['shop', 'wiki'] }, undefined],
  [{ namespaces: ['shop', 'wiki'], holder: 'Leaving' }, 'Blocked'],
  [{ closed: some }, 'Blocked'],
  [{ closed: some, selectsEveryWorkload: false }, undefined],
  [{ closed: { ...some, members: [] } }, undefined],
])("another scenario's fence with %j is the obstacle %s", (facts, expected) => {
  const closed = { region: home, namespaces: ['shop'] };

  expect(
    obstacleOf({
      closed,
      active: home,
      namespaces: ['shop'],
      selectsEveryWorkload: true,
      holder: 'Other',
      ...facts,
    }),
  ).toBe(expected);
});
