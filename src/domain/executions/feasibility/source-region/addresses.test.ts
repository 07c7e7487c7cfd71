import { expect, test } from 'vitest';
import { loadFixtures } from '../../../../../test/precision/fixture.ts';
import { anObject, aWorkload } from '../../../../../test/support/objects.ts';
import type { KubeObject } from '../../../../api/object.ts';
import type { TransformSpec } from '../../../../api/v1alpha1/dr-scenario-transforms.ts';
import { addressesOf, describeAddressUses, remainingUses } from './addresses.ts';

const ingress = [{ ip: '10.0.0.1' }, { ip: 'fd00:0:0::A' }, { hostname: 'lb.example' }, { ip: '127.0.0.1' }];
const balancer = anObject('Service', 'shop/lb', {
  spec: { clusterIP: '10.96.0.5', clusterIPs: ['10.96.0.5'] },
  status: { loadBalancer: { ingress } },
});
const settings = (value: string): KubeObject => anObject('ConfigMap', 'shop/a', { data: { value } });

function notes(objects: readonly KubeObject[], transforms: readonly TransformSpec[] = []) {
  const all = [balancer, ...objects];
  const uses = remainingUses(all, addressesOf(all), transforms);
  return describeAddressUses(uses, { source: 'west', recovery: 'north' });
}
const found = (...given: Parameters<typeof notes>) => notes(...given).map(({ object }) => object);

test.each([
  ['10.0.0.1', '10.0.0.1'],
  ['10.0.0.12,10.0.0.1', '10.0.0.1'],
  ['postgres://a:b@10.0.0.1:5432/shop', '10.0.0.1'],
  ['10.0.0.1/32', '10.0.0.1'],
  ['https://shop.10.0.0.1.nip.io', '10.0.0.1'],
  ['next=http%3A%2F%2F10.0.0.1', '10.0.0.1'],
  ['{"hosts":"a\\n10.0.0.1"}', '10.0.0.1'],
  ['::ffff:10.0.0.1', '10.0.0.1'],
  ['http://[FD00::000a]:80', 'fd00::a'],
  ['node:fd00:0:0:0:0:0:0:a', 'fd00::a'],
  ['https://LB.example./v1', 'lb.example'],
  ['--dns=10.96.0.5', '10.96.0.5'],
])('%s contains %s', (text, address) => {
  expect(found([settings(text)])).toEqual([address]);
});

test.each([
  '10.0.0.12',
  '110.0.0.1',
  '1.10.0.0.1',
  '10.0.0.1.5',
  'v10.0.0.1',
  'fd00::ab',
  'fd00::a:1',
  'my-lb.example',
  'lb.example.com',
  '127.0.0.1',
])('%s contains no address of the source', (text) => {
  expect(found([settings(text)])).toEqual([]);
});

test('an address has one note, with every place that contains it', () => {
  const objects = [
    aWorkload('Deployment', 'shop/web', { containers: [{ name: 'a', args: ['--to=10.0.0.1'] }] }),
    anObject('Db', 'shop/db', { apiVersion: 'a.example/v1', spec: { peers: [{ name: '10.0.0.1' }] } }),
  ];
  expect(notes(objects)).toMatchObject([{ message: expect.stringMatching(/args\[0\].*peers\[0\]\.name/) }]);
});

test('the note for a Secret names the key and not the value', () => {
  const result = notes([anObject('Secret', 'shop/db', { data: { url: btoa('a:hunter2@10.0.0.1') } })]);
  expect(result).toMatchObject([{ object: 'Secret/shop/db', message: expect.stringContaining('data.url') }]);
  expect(JSON.stringify(result)).not.toMatch(/10\.0|hunter2/);
});

const requesting = anObject('Service', 'shop/web', {
  metadata: { annotations: { 'a.example/ips': '192.0.2.1, 2001:db8::1', 'a.example/allow': '192.0.2.0/24' } },
  spec: { type: 'LoadBalancer', externalIPs: ['192.0.2.2'] },
});

test('a load balancer requests an address with any annotation', () => {
  expect(found([requesting]).toSorted()).toEqual(['192.0.2.1', '192.0.2.2', '2001:db8::1']);
});

test('an address that a transform has set or confirmed is not reported', () => {
  const text = [
    { from: '198.51.100.1', to: '192.0.2.1' },
    { from: '10.0.0.1', to: '10.0.0.1' },
  ];
  const patch = [{ op: 'add' as const, path: '/spec/externalIPs', value: '["192.0.2.2"]' }];
  expect(found([requesting, settings('10.0.0.1')], [{ name: 'a', text, patch }])).toEqual(['2001:db8::1']);
});

test('nothing is reported for the public charts', () => {
  expect(found(loadFixtures().flatMap(({ objects }) => objects))).toEqual([]);
});
