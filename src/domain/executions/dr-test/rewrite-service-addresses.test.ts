import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { serviceAddressRewriter } from './rewrite-service-addresses.ts';

const services = [
  { namespace: 'shop', name: 'web' },
  { namespace: 'shop-data', name: 'db' },
];
const namespaces = new Map([
  ['shop', 'drill-x1-shop'],
  ['shop-data', 'drill-x1-shop-data'],
]);
const readdress = serviceAddressRewriter(services, namespaces);
const textIn = (text: string): unknown => {
  const changed = readdress(anObject('ConfigMap', 'shop/settings', { data: { text } }));
  return Object(changed['data']).text;
};

test.each([
  ['postgres://shop:pw@db.shop-data:5432/orders', 'postgres://shop:pw@db.drill-x1-shop-data:5432/orders'],
  ['db-0.db.shop-data.svc.cluster.local', 'db-0.db.drill-x1-shop-data.svc.cluster.local'],
  ['http://web.shop/, db.shop-data', 'http://web.drill-x1-shop/, db.drill-x1-shop-data'],
  ['web.shop-old db.shop my-web.shop web.shops', 'web.shop-old db.shop my-web.shop web.shops'],
  ['shop web', 'shop web'],
  ['web.web.shop, db.shop.db.shop-data', 'web.web.drill-x1-shop, db.shop.db.drill-x1-shop-data'],
])('%s becomes %s', (text, expected) => {
  expect(textIn(text)).toBe(expected);
});

test('an address in a Secret is rewritten, and all other bytes are preserved', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), (before, after) => {
      const framed = (host: string) =>
        Buffer.concat([before, Buffer.from(` ${host} `), after]).toString('base64');
      const secret = anObject('Secret', 'shop/dsn', { data: { dsn: framed('db.shop-data') } });
      expect(readdress(secret)['data']).toEqual({ dsn: framed('db.drill-x1-shop-data') });
    }),
  );
});
