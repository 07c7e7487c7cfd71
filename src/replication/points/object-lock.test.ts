import { expect, test } from 'vitest';
import { instant } from '../../domain/time.ts';
import type { Version, Versions } from '../../store/store.ts';
import { lockPoints, versionsAt } from './object-lock.ts';

const version = (key: string, at: number, isDeleteMarker = false): Version => ({
  key,
  id: `${at}`,
  at: instant(at),
  isDeleteMarker,
  isLatest: false,
});

test.each([
  ['written before', [version('k', 5)], '5'],
  ['deleted and written again in one second', [version('k', 5), version('k', 2), version('k', 5, true)], '5'],
  ['written in the same second', [version('k', 10)], '10'],
  ['written later', [version('k', 11)], undefined],
  ['overwritten later', [version('k', 11), version('k', 5)], '5'],
  ['deleted later', [version('k', 5), version('k', 11, true)], '5'],
  ['deleted in the same second', [version('k', 5), version('k', 10, true)], '5'],
  ['deleted before', [version('k', 5), version('k', 7, true)], undefined],
  ['deleted and written again before', [version('k', 8), version('k', 5), version('k', 7, true)], '8'],
])('the version at 10 of a key that was %s', (_, versions, id) => {
  expect(versionsAt(versions, instant(10)).get('k')?.id).toBe(id);
});

test("shared data is locked again before less than the period remains, and other scenarios' files never", async () => {
  const pack = 'antipode/volumes/dr.shop/shop.db/data/ab/abc';
  const manifest = 'antipode/points/dr-shop-1.json';
  const all = [
    manifest,
    pack,
    'antipode/points/dr-shop-2-1.json',
    'antipode/volumes/dr.shop/shop.db/locks/a',
  ];
  const locked: [string, number][] = [];
  const versions = {
    list: async (prefix: string) => all.filter((key) => key.startsWith(prefix)).map((key) => version(key, 0)),
    lock: async ({ key }: Version, _mode: string, until: number) => void locked.push([key, until / 60_000]),
  } as unknown as Versions;
  const request = {
    scenario: { namespace: 'dr', name: 'shop' },
    settings: { period: '100m', mode: 'Compliance' as const },
    points: ['dr-shop-1'],
  };
  const known = new Map();
  const lockAt = async (minute: number) =>
    (await lockPoints(versions, request, known, instant(minute * 60_000), new AbortController().signal)) /
    60_000;

  expect([await lockAt(0), await lockAt(25), await lockAt(26)]).toEqual([125, 125, 151]);
  expect(locked).toEqual([
    [manifest, 125],
    [pack, 125],
    [manifest, 151],
    [pack, 151],
  ]);
});

test('an overwritten pack file is locked and brought back in its original version', () => {
  const key = `antipode/volumes/dr.shop/shop.db/data/aa/${'a'.repeat(64)}`;
  const versions = [2000, 1000].map((at) => ({
    key,
    id: `${at}`,
    at: instant(at),
    isDeleteMarker: false,
    isLatest: at === 2000,
  }));
  expect(versionsAt(versions, instant(3000)).get(key)?.id).toBe('1000');
});
