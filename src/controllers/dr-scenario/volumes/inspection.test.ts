import { expect, test } from 'vitest';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { type InspectedCopy, withVolumeDamage } from './inspection.ts';

const TIME = '2026-03-01T12:00:00Z';
const point: PointStatus = {
  name: 'p1',
  digest: 'd1',
  capturedAt: TIME,
  verifiedAt: TIME,
  historyOnly: true,
  objects: 1,
  bytes: 1,
};
const copy = { claim: 'PersistentVolumeClaim/shop/data', repository: 'r', snapshot: 's', trackedAt: 5 };
const found = (state: Partial<InspectedCopy>) =>
  new Map([['d1', [{ ...copy, health: {}, damage: undefined, ...state }]]]);

test('a point from before a move is marked as damaged until a repair', () => {
  const marked = withVolumeDamage(point, found({ damage: 'a pack is missing' }));
  expect(marked.damagedClaims).toEqual(['shop/data']);
  expect(withVolumeDamage(marked, found({}))).toEqual(point);
});

test("a point that lacks blocks keeps its mark when the repository's record is lost", () => {
  const marked = withVolumeDamage(
    point,
    found({ damage: 'omitted', health: { omissions: [{ from: 1, until: 9 }] } }),
  );
  expect(withVolumeDamage(marked, found({})).damage).toContain('omitted');
});
