import { expect, test } from 'vitest';
import { INVOICES, LEDGER, ORDERS, specWith } from '../../../../test/support/replicators.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { replicatorsOf } from '../../records/scenario/replicator-subjects.ts';
import { clientUnits } from './clients.ts';

const deployment = (name: string, value: string): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name },
  spec: { template: { spec: { containers: [{ name, env: [{ name: 'SETTING', value }] }] } } },
});
const objects = [
  deployment('api', 'host:\norders-rw.shop'),
  deployment('billing', 's3://north/2026'),
  deployment('other', 'back-orders-rw northern'),
  {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'shop', name: 'url' },
    data: { url: btoa('postgres://a:b@orders-ro/app') },
  },
];
const point = {
  manifest: {
    units: objects.map((object) => ({ id: object.metadata.name, objects: [objectKey(object)] })),
    edges: [],
  },
  object: (key: string) => objects.find((object) => objectKey(object) === key),
};
const ALL = ['api', 'billing', 'other'];

test.each([
  ['name its Services, also in a Secret', ORDERS, ['api', 'url']],
  ['name the bucket', INVOICES, ['billing']],
  ['are all workloads if nothing identifies them', LEDGER, ALL],
  [
    'are all workloads if none names the Cluster',
    { ...ORDERS, cloudNativePG: { cluster: 'shop/users' } },
    ALL,
  ],
  ['are the listed ones', { ...ORDERS, clients: ['deployment/shop/other'] }, ['other']],
  [
    'are all workloads if a listed one is misspelled',
    { ...LEDGER, clients: ['Deployment/shop/api', 'Deployment/shop/othr'] },
    ALL,
  ],
])('the clients of a replicator %s', (_, replicator, expected) => {
  expect(replicatorsOf(specWith([replicator])).flatMap((parsed) => clientUnits(parsed, point))).toEqual(
    expected,
  );
});
