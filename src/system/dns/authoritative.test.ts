import { expect, test } from 'vitest';
import { nameServers } from './authoritative.ts';

const NS: Readonly<Record<string, readonly string[]>> = {
  'example.com': ['ns2.example.net', 'ns1.example.net'],
  // What a resolver answers for an alias into the zone of a cloud.
  'www.example.com': ['ns-1.cloud.test'],
  'eu.example.com': ['ns1.eu.example.com'],
};
const CNAME: Readonly<Record<string, readonly string[]>> = { 'www.example.com': ['elb.cloud.test'] };

const from = (records: typeof NS) => (name: string) => {
  const found = records[name];
  return found === undefined ? Promise.reject(new Error('ENODATA')) : Promise.resolve(found);
};
const lookups = { resolveNs: from(NS), resolveCname: from(CNAME) };

test.each([
  ['of the parent zone', 'shop.example.com', ['ns1.example.net', 'ns2.example.net']],
  ['of the closest zone', 'shop.eu.example.com', ['ns1.eu.example.com']],
  ['of a wildcard', '*.eu.example.com', ['ns1.eu.example.com']],
  [
    'of the zone that holds a CNAME, not of its target',
    'www.example.com',
    ['ns1.example.net', 'ns2.example.net'],
  ],
  ['of an unknown zone as an empty list', 'shop.example.org', []],
])('finds the servers %s', async (_, hostname, servers) => {
  expect(await nameServers(hostname, lookups)).toEqual(servers);
});
