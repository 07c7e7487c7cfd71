import { expect, test } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { parseTarget } from './address.ts';
import { addressChecks } from './address-check.ts';
import type { DnsRecord } from './desired.ts';
import { frontendAddresses } from './frontend.ts';

const gateway = (addresses: readonly object[], listeners = [{ port: 8443, protocol: 'HTTPS' }]) => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'Gateway',
  metadata: { name: 'edge' },
  spec: { listeners },
  status: { addresses },
});
const HOST = { type: 'Hostname', value: 'lb.example.com' };

test.each([
  [[{ value: '192.0.2.1' }, HOST], ['192.0.2.1']],
  [[HOST], ['lb.example.com']],
  [[{ type: 'NamedAddress', value: 'reserved' }], []],
])('a Gateway with the addresses %j has the targets %j', (addresses, targets) => {
  expect(frontendAddresses(gateway(addresses))).toEqual(targets);
});

function requests(
  addresses: string[],
  frontend?: KubeObject,
  check?: DnsRecord['check'],
  hostname = 'shop.example.com',
) {
  const record = { hostname, ttl: 30, source: {}, recovery: {}, check };
  const targets = addresses.flatMap((address) => parseTarget(address) ?? []);
  return addressChecks(record, targets, frontend)
    .flatMap((each) => each.requests)
    .map((request) => `${request.kind === 'tcp' ? request.port : request.url.href} ${request.host}`);
}

test('fixed addresses and Services are checked only on request', () => {
  const service = { ...gateway([]), kind: 'Service', spec: { ports: [{ port: 5432 }] } };
  expect(requests(['192.0.2.1'], undefined)).toEqual([]);
  expect(requests(['192.0.2.1'], service)).toEqual([]);
  expect(requests(['192.0.2.1'], service, { protocol: 'TCP' })).toEqual(['5432 192.0.2.1']);
});

test('Ingresses and Gateways are checked on their TCP ports, over IPv4 if they have it', () => {
  expect(requests(['192.0.2.1', '2001:db8::1'], gateway([]))).toEqual(['8443 192.0.2.1']);
  expect(requests(['2001:db8::1'], { ...gateway([]), kind: 'Ingress' })).toEqual([
    '443 2001:db8::1',
    '80 2001:db8::1',
  ]);
  expect(requests(['192.0.2.1'], gateway([], [{ port: 53, protocol: 'UDP' }]))).toEqual([]);
  expect(requests(['192.0.2.1'], gateway([]), { protocol: 'None' })).toEqual([]);
});

test("an HTTP check asks the new address for the record's hostname, whatever the path", () => {
  expect(requests(['2001:db8::1'], undefined, { protocol: 'HTTPS', port: 8443 }, '*.example.com')).toEqual([
    'https://[2001:db8::1]:8443/ antipode-check.example.com:8443',
  ]);
  expect(requests(['192.0.2.1'], undefined, { protocol: 'HTTP', path: '//other.example/@x' })).toEqual([
    'http://192.0.2.1//other.example/@x shop.example.com',
  ]);
});
