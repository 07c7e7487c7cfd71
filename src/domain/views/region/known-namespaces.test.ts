import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import { knownNamespaces } from './known-namespaces.ts';

it("names another team's namespace only if the application calls it", () => {
  const shop = app('shop', ['login', 'untested']);
  const others = ['login', 'payroll'].map((name) => ({ ...app(name), namespace: 'hr' }));

  expect(knownNamespaces(shop, [shop, app('wiki'), ...others])).toEqual(['shop', 'wiki', 'login']);
});
