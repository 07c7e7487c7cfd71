import { expect, test } from 'vitest';
import { app } from '../../../../../test/support/overview/region.ts';
import { missingWarnings, providerFinder } from './other-scenarios.ts';

const shop = app('shop');
const providersOf = providerFinder([shop, app('keys'), app('far', [], { recovery: { region: 'east' } })])(
  shop,
);
const lack = (object: string, providedBy?: string) => ({
  object,
  providedBy,
  message: 'a cause',
  remedy: 'a fix',
});

test.each([
  ['an object of any kind', lack('Secret/keys/a', 'keys'), ['dr/keys']],
  ['a Service in an older point', lack('Service/keys/a'), ['dr/keys']],
  ['a denied object', lack('Secret/keys/a'), []],
  ['an object that recovers elsewhere', lack('Service/far/a', 'far'), []],
  ['an object of the same scenario', lack('Service/shop/a'), []],
])('finds the scenarios that provide %s', (_what, dependency, expected) => {
  expect(providersOf(dependency)).toEqual(expected);
});

test('a move warns about a protected dependency only if it is not on its way', () => {
  const missing = [lack('Service/keys/a', 'keys')];
  expect(missingWarnings(missing, providersOf, new Set(['dr/keys']))).toEqual([]);
  expect(missingWarnings(missing, providersOf, new Set())).toEqual([
    expect.stringContaining('move that scenario'),
  ]);
});

test('a move always reports a denial', () => {
  expect(missingWarnings([lack('Service/keys/a')], providersOf, new Set(['dr/keys']))).toEqual([
    'Missing: Service/keys/a: a cause (a fix).',
  ]);
});
