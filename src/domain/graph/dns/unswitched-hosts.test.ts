import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { dns } from '../../../api/v1alpha1/dr-scenario-dns.ts';
import { unswitchedHostNotes, unswitchedHosts, unswitchedHostWarnings } from './unswitched-hosts.ts';

const ingress = (...hosts: (string | undefined)[]) =>
  anObject('Ingress', 'shop/web', {
    apiVersion: 'networking.k8s.io/v1',
    spec: { rules: hosts.map((host) => ({ host })) },
  });
const annotations = { 'external-dns.kubernetes.io/hostname': 'api.example.com' };
const objects = [
  ingress('shop.example.com', 'a.tenants.example.com', 'web.shop.svc', 'web', undefined),
  anObject('Service', 'shop/api', { metadata: { annotations } }),
];
const record = (hostname: string) => ({
  hostname,
  source: { addresses: ['192.0.2.1'] },
  recovery: { addresses: ['192.0.2.2'] },
});

test.each([
  [{}, ['shop.example.com', 'a.tenants.example.com', 'api.example.com']],
  [{ records: ['shop.example.com', '*.tenants.example.com'].map(record) }, ['api.example.com']],
  [{ switchedElsewhere: ['a*'] }, ['shop.example.com']],
  [{ switchedElsewhere: ['*'] }, []],
])('with %j, no move switches %j', (spec, hosts) => {
  expect([...unswitchedHosts(objects, dns.parse(spec)).keys()]).toEqual(hosts);
});

test('every host is named, with its address if it has one', () => {
  const hosts = Array.from({ length: 25 }, (_, index) => `h${index}.example.com`);
  const notes = unswitchedHostNotes([ingress(...hosts)], dns.parse({}));
  expect(notes.flatMap(({ message }) => message.match(/h\d+\.example\.com/g))).toEqual(hosts.toSorted());
  const addresses = new Map([
    ['a.example.com', ['192.0.2.2']],
    ['b.example.com', []],
  ]);
  expect(unswitchedHostWarnings(addresses, 'west', 'north')).toEqual([
    expect.stringMatching(/a\.example\.com.*192\.0\.2\.2/),
    expect.stringMatching(/b\.example\.com.*not known/),
  ]);
});
