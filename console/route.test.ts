import { expect, it } from 'vitest';
import { executionHref, routeOf, scenarioHref } from './route.ts';

it.each([
  ['', { page: 'overview' }],
  ['#/', { page: 'overview' }],
  ['#/new', { page: 'new', step: 0 }],
  ['#/new/x', { page: 'new', step: 0 }],
  ['#/change/dr/shop/3', { page: 'change', namespace: 'dr', name: 'shop', step: 2 }],
  ['#/scenario/dr', { page: 'overview' }],
  ['#/scenario/dr/%E0%A4', { page: 'scenario', namespace: 'dr', name: '%E0%A4' }],
  [scenarioHref({ namespace: 'dr', name: 'shop' }), { page: 'scenario', namespace: 'dr', name: 'shop' }],
  [executionHref({ namespace: 'dr', name: 'a/b' }), { page: 'execution', namespace: 'dr', name: 'a/b' }],
])('%j', (hash, route) => {
  expect(routeOf(hash)).toEqual(route);
});
