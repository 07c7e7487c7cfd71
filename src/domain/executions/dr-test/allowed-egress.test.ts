import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { type EgressFacts, egressRule, hostAddressesIn, pinnedHosts } from './allowed-egress.ts';

const facts: EgressFacts = {
  service: undefined,
  hosts: new Map(),
  apiServers: ['192.0.2.1'],
  ownNamespaces: ['shop', 'default'],
};
const ports = [{ port: 443, targetPort: 6443 }];
const toService = (service: string, spec: object, port = 443) =>
  egressRule({ service, port }, { ...facts, service: anObject('Service', service, { spec }) });
const selector = { app: 'vault' };

test('a Service is allowed by its Pods and their port, and the API server by its addresses', () => {
  expect(toService('vault/vault', { selector, ports })).toMatchObject({
    rule: { to: [{ podSelector: { matchLabels: selector } }], ports: [{ port: 6443 }] },
  });
  expect(toService('default/kubernetes', { ports })).toMatchObject({
    rule: { to: [{ ipBlock: { cidr: '192.0.2.1/32' } }], ports: [{ port: 6443 }] },
  });
});

test.each([
  ['does not exist', egressRule({ service: 'vault/vault', port: 443 }, facts)],
  ['no selector', toService('vault/vault', { ports })],
  ['no TCP port 80', toService('vault/vault', { selector, ports }, 80)],
  ['namespace of the application', toService('shop/db', { selector, ports })],
  ['no address', egressRule({ host: 'vault.test', port: 443 }, facts)],
])('a destination gets no rule: %s', (problem, result) => {
  expect(result).toEqual({ kind: 'invalid', problem: expect.stringContaining(problem) });
});

test.each([
  ['[["192.0.2.7","127.0.0.1","169.254.0.1","fe80::1"]]', '192.0.2.7\tvault.test\n'],
  ['[["192.0.2.7 other.test"]]', ''],
  ['[["192.0', ''],
])('only well-formed outside addresses are taken from %s', (output, lines) => {
  expect(pinnedHosts(hostAddressesIn(output, ['vault.test']))).toBe(lines);
});
