import { expect, test } from 'vitest';
import { commonItems, missingData, withoutIgnored } from './fingerprint.ts';

const of = (sizes: Readonly<Record<string, number>>) =>
  Object.entries(sizes).map(([name, size]) => ({ name, size }));

test.each([
  ['has grown', { orders: 50 }, { orders: 60, more: 1 }, 0],
  ['has worked off a few jobs', { orders: 50, jobs: 3 }, { orders: 49, jobs: 0 }, 0],
  ['started empty', { identity: 0, orders: 50 }, {}, 2],
  ['was recreated by migrations', { orders: 50, migrations: 90 }, { orders: 2, migrations: 90 }, 1],
  ['lost the little that it had', { orders: 1, unused: 0 }, { orders: 0, unused: 0 }, 1],
])('counts the missing items of a database that %s', (_what, source, restored, count) => {
  expect(missingData(of(source), of(restored))).toHaveLength(count);
});

test('only what existed before and after the copy is expected in it', () => {
  expect(commonItems(of({ dropped: 5, a: 90, b: 1 }), of({ a: 2, b: 70, created: 5 }))).toEqual(
    of({ a: 2, b: 1 }),
  );
});

test('a long fingerprint keeps its first item and the largest ones', () => {
  const long = Array.from({ length: 900 }, (_, size) => ({ name: `t${size}`, size }));

  const kept = commonItems(long, long);

  expect([kept.length, kept[0]?.name, kept[1]?.name]).toEqual([200, 't0', 't899']);
});

test('ignored items are not expected', () => {
  expect(withoutIgnored(of({ 'table a.jobs': 50, 'table a.b': 1 }), ['*.jobs'])).toEqual(
    of({ 'table a.b': 1 }),
  );
});
