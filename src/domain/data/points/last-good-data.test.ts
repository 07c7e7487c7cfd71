import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import {
  damagedKeptPoints,
  failoverPointUpTo,
  indispensablePoints,
  intactPointUpTo,
  mayGiveWay,
} from './last-good-data.ts';

const TIME = '2026-03-01T12:00:00Z';

/** The points p0, p1, … with these damaged PVCs. */
const pointsWith = (...damaged: string[][]): PointStatus[] =>
  damaged.map((damagedClaims, sequence) => ({
    name: `p${sequence}`,
    sequence,
    capturedAt: TIME,
    verifiedAt: TIME,
    objects: 1,
    bytes: 1,
    digest: '',
    ...(damagedClaims.length > 0 && { damage: 'packs are missing', damagedClaims }),
  }));

test('retention keeps the last undamaged point of every PVC', async () => {
  const pvcs = ['shop/a', 'shop/b', 'shop/c'];
  await fc.assert(
    fc.property(fc.array(fc.subarray(pvcs), { minLength: 1 }), (damaged) => {
      const points = pointsWith(...damaged);
      const needed = pvcs.flatMap(
        (pvc) => points.findLast(({ damagedClaims = [] }) => !damagedClaims.includes(pvc))?.name ?? [],
      );
      expect([...indispensablePoints([], points), points.at(-1)?.name]).toEqual(
        expect.arrayContaining(needed),
      );
    }),
  );
});

test('the intact point before a damaged kept one is advised and kept, and repositories are not pruned', () => {
  const points = pointsWith([], [], ['shop/a'], []);
  expect(intactPointUpTo('p2', points)).toBe('p1');
  expect(intactPointUpTo('p2', points, 'PersistentVolumeClaim/shop/b')).toBe('p2');
  expect(indispensablePoints(['p2'], points)).toEqual(new Set(['p1', 'p2']));
  expect(['p1', 'p2'].map((point) => damagedKeptPoints({ vanished: { point } }, points))).toEqual([
    [],
    ['p2'],
  ]);
});

test('a point from after the loss never stands in for a missing one', () => {
  expect(intactPointUpTo('p0', pointsWith([], []).slice(1))).toBeUndefined();
});

const withBytes = (bytes: number) => ({
  volumes: [{ claim: 'PersistentVolumeClaim/shop/a', strategy: 'Mover' as const, reason: '', bytes }],
});

test('a takeover waits while a loss is unconfirmed or not judged yet', () => {
  expect(mayGiveWay(withBytes(9000), withBytes(5000))).toBe(true);
  expect(mayGiveWay(withBytes(9000), withBytes(0))).toBe(false);
  expect(mayGiveWay({ ...withBytes(0), vanished: { point: 'p1' } }, withBytes(0))).toBe(false);
});

test('a damaged point is advised for a failover only to the region that has its volume', () => {
  const volume = {
    region: 'north',
    volume: 'v',
    claim: 'PersistentVolumeClaim/shop/a',
    point: 'p1',
    state: 'OnlyCopy',
  } as const;
  const advised = (target: string) =>
    failoverPointUpTo('p1', pointsWith([], ['shop/a']), { setAside: [volume] }, target);
  expect(['north', 'west'].map(advised)).toEqual(['p1', 'p0']);
});
