import { expect, test } from 'vitest';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { ServerView } from '../../../domain/graph/dns/classify-answers.ts';
import type { PublishedRecord } from '../../../recovery/dns/external-dns.ts';
import { createDnsChecks, dnsCheckRequestOf } from './dns-checks.ts';

const { signal } = new AbortController();
const key = { namespace: 'dr', name: 'shop' };
const hostname = 'shop.example.com';
const record = { hostname, source: { addresses: ['192.0.2.1'] }, recovery: { addresses: ['198.51.100.1'] } };

function answering(first: string) {
  const served = { address: first };
  let asked = 0;
  const clock = manualClock();
  const checks = createDnsChecks({
    queue: { add: () => undefined },
    callers: { add: () => undefined },
    authority: {
      ask: async (): Promise<ServerView[]> => {
        asked += 1;
        const records = { A: [served.address], AAAA: [], CNAME: [] };
        return [{ server: 'ns1', reply: { kind: 'answers', records, ttl: 30 } }];
      },
      claims: async () => [{ record: `a-${hostname}`, owner: 'ours', resource: 'service/dr/antipode-shop' }],
    },
    resolveHost: async () => ({ kind: 'unresolved', message: 'this test resolves no hosts' }),
    clock,
  });
  /** Checks a record that is published with `address`, and returns the resulting states. */
  const look = async (address: string, region = 'eu-west') => {
    const name: PublishedRecord = {
      hostname,
      service: 'antipode-shop',
      region,
      targets: [{ type: 'A', value: address }],
    };
    const inputs = aScenarioInputs({
      spec: { dns: { records: [record] } },
      names: new Map([[hostname, name]]),
    });
    if (inputs.parsed.kind !== 'valid') throw new Error('the spec of the test is valid');
    const request = dnsCheckRequestOf(inputs, { effectiveSpec: inputs.parsed.spec, running: undefined });
    checks.start(key, request);
    await checks.reconcile(key, signal);
    return checks.start(key, request)?.map(({ state }) => state);
  };
  return { look, clock, served, asked: () => asked };
}

test('DNS servers are queried once a minute while records are ready, and sooner while they are not', async () => {
  const { look, clock, served, asked } = answering('192.0.2.1');
  expect(await look('192.0.2.1')).toEqual(['ready']);
  await clock.advance(seconds(20));
  await look('192.0.2.1');
  expect(asked()).toBe(1);

  served.address = '203.0.113.9';
  await clock.advance(seconds(41));
  expect(await look('192.0.2.1')).toEqual(['not-served']);
  served.address = '192.0.2.1';
  await clock.advance(seconds(11));
  expect(await look('192.0.2.1')).toEqual(['ready']);
  expect(asked()).toBe(3);
});

test('a result from before a record was switched is not reused', async () => {
  const { look, served, asked } = answering('192.0.2.1');
  await look('192.0.2.1');
  served.address = '198.51.100.1';

  expect(await look('198.51.100.1', 'eu-north')).toEqual(['ready']);
  expect(asked()).toBe(2);
});
