import { expect, it } from 'vitest';
import { shopRecord } from '../../../test/support/graph/render/shop.ts';
import { unitFinder } from './find-units.ts';

const find = unitFinder(shopRecord);

it.each([
  ['CART', ['Deployment.apps/shop/cart']],
  ['web ingress', []],
  ['configmap web', ['Deployment.apps/shop/web']],
  ['secret', ['Secret/shop/db-credentials']],
])('%j is found in the names of objects', (text, units) => {
  expect([...(find(text) ?? [])]).toEqual(units);
});

it('does not filter for an empty search', () => {
  expect(find('  ')).toBeUndefined();
});
