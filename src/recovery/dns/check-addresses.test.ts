import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import type { AddressCheck } from '../../domain/graph/dns/address-check.ts';
import type { Network } from '../../system/probes/network.ts';
import { checkAddresses } from './check-addresses.ts';

const network: Network = {
  request: async ({ url }, _signal, read) =>
    read({
      statusCode: Number(url.pathname.slice(1)),
      headers: {},
      body: { text: async () => '', async *[Symbol.asyncIterator]() {} },
    }),
  connect: async ({ host, port }) => {
    if (host !== '192.0.2.1' || port !== 443)
      throw Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  },
};

const tcp = (host: string, ...ports: number[]): AddressCheck => ({
  address: host,
  requests: ports.map((port) => ({ kind: 'tcp', host, port })),
});

const http = (status: number): AddressCheck => ({
  address: '192.0.2.1',
  requests: [{ kind: 'http', url: new URL(`http://192.0.2.1/${status}`), host: 'shop.example.com' }],
});

const check = (checks: AddressCheck[], allowedUrls?: string[]) =>
  checkAddresses(checks, { clock: manualClock(), allowedUrls, network }, new AbortController().signal);

test('an address serves if any of its ports accepts a connection', async () => {
  expect(await check([tcp('192.0.2.1', 80, 443)])).toBeUndefined();
});

test('an address that refuses connections is named, even if another one serves', async () => {
  expect(await check([tcp('192.0.2.1', 443), tcp('192.0.2.2', 443)])).toMatch(/^192\.0\.2\.2 .*port 443/);
});

test('an HTTP check passes only with a status below 400', async () => {
  expect(await check([http(302)])).toBeUndefined();
  expect(await check([http(400)])).toContain('status 400');
});

test('a URL that the access rules do not allow is not a pass', async () => {
  expect(await check([http(200)], ['https://pager.example.com/'])).toContain('access.receivers');
});
