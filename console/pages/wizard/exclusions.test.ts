import { expect, it } from 'vitest';
import { leftOut, withObjects } from './exclusions.ts';

it('recognises exclusions written in kubectl notation', () => {
  const isOut = leftOut(['secrets/shop/old', 'deploy/shop/web']);

  expect(isOut('Secret/shop/old')).toBe(true);
  expect(isOut('Deployment.apps/shop/web')).toBe(true);
  expect(isOut('Secret/crm/old')).toBe(false);
});

it('adds and removes exclusions without changing other entries', () => {
  const web = ['Deployment.apps/shop/web', 'Service/shop/web'];
  const without = withObjects(['secrets/shop/old'], web, true);

  expect(without).toEqual(['secrets/shop/old', ...web]);
  expect(withObjects(without, web, true)).toEqual(without);
  expect(withObjects(without, web, false)).toEqual(['secrets/shop/old']);
  expect(withObjects(['deploy/shop/web'], web, false)).toEqual([]);
});
