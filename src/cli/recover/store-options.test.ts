import { expect, test } from 'vitest';
import { parseStore, scenarioNamed } from './store-options.ts';

test.each([
  [
    { store: 's3://dr-points' },
    {},
    { s3: { bucket: 'dr-points', region: 'us-east-1', forcePathStyle: false } },
  ],
  [
    { store: 's3://dr-points/a/b/' },
    { AWS_REGION: 'eu-north-1', AWS_ENDPOINT_URL: 'http://127.0.0.1:9000/' },
    { s3: { prefix: 'a/b', region: 'eu-north-1', endpoint: 'http://127.0.0.1:9000', forcePathStyle: true } },
  ],
  [{ store: 'az://acme/points/dr' }, {}, { azure: { account: 'acme', container: 'points', prefix: 'dr' } }],
  [
    { store: 'gs://dr_points' },
    { AWS_ENDPOINT_URL: 'http://127.0.0.1:9000' },
    { gcs: { bucket: 'dr_points', endpoint: undefined } },
  ],
  [{ store: '/mnt/my points/' }, {}, { filesystem: { path: '/mnt/my points' } }],
  [{ store: 'file:///mnt/points' }, {}, { filesystem: { path: '/mnt/points' } }],
])('%o with %o is understood', (options, environment, spec) => {
  expect(parseStore(options, environment)).toMatchObject(spec);
});

test.each([
  ['https://s3.example.com/points', '--endpoint'],
  ['constructor://points', '--endpoint'],
  ['s3://', 'bucket'],
  ['s3://points/../other', 'prefix'],
  ['az://acme', 'container'],
])('%s is refused with a hint at %s', (store, hint) => {
  expect(parseStore({ store }, {})).toContain(hint);
});

test('a scenario needs one namespace', () => {
  const shop = { namespace: 'dr', name: 'shop' };

  expect([scenarioNamed('dr/shop', undefined), scenarioNamed('shop', 'dr')]).toEqual([shop, shop]);
  expect([scenarioNamed('shop', undefined), scenarioNamed('dr/shop', 'other')]).toEqual(
    Array(2).fill(expect.stringContaining('NAMESPACE/NAME')),
  );
});
