import { request } from 'node:http';
import { networkInterfaces } from 'node:os';
import { afterEach, expect, test } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { createMetrics } from '../reporting/metrics/metrics.ts';
import { parseListen } from '../system/server/listen.ts';
import { listenHttp } from '../system/server/system-listener.ts';
import { type RunningServer, serve } from './endpoints.ts';

const running: RunningServer[] = [];
afterEach(async () => {
  for (const server of running.splice(0)) await server.close();
});

async function listenOn(text: string): Promise<RunningServer> {
  const listen = parseListen(text);
  if (listen === undefined) throw new Error(`${text} is no address`);
  const server = await serve(listenHttp, listen, () => [], createMetrics(manualClock()));
  running.push(server);
  return server;
}

function statusAt(host: string, { address }: RunningServer): Promise<number | undefined> {
  const port = Number(address.slice(address.lastIndexOf(':') + 1));
  return new Promise((resolve, reject) => {
    request({ host, port, path: '/healthz', agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode);
    })
      .on('error', reject)
      .end();
  });
}

/** The result or error as text, so that the assertion can depend on whether the machine has IPv6. */
const outcomeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(String, (error: unknown) => `refused: ${String(error)}`);

const hasIpv6 = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
);

test.each([
  ['127.0.0.1:0', { host: '127.0.0.1', port: 0 }],
  ['localhost:8080', { host: 'localhost', port: 8080 }],
  ['[::1]:8080', { host: '::1', port: 8080 }],
  ['[fe80::1%eth0]:8080', { host: 'fe80::1%eth0', port: 8080 }],
  [':8080', { host: undefined, port: 8080 }],
])('parses %s', (text, address) => {
  expect(parseListen(text)).toEqual(address);
});

test.each(['8080', '::1:8080', '[::1]', '[]:8080', 'localhost:', 'localhost:http', 'localhost:65536', ''])(
  'rejects "%s"',
  (text) => {
    expect(parseListen(text)).toBeUndefined();
  },
);

test('listens on an IPv4 address and reports it', async () => {
  const server = await listenOn('127.0.0.1:0');
  expect(server.address).toMatch(/^127\.0\.0\.1:\d+$/);
  expect(await statusAt('127.0.0.1', server)).toBe(200);
});

test('listens on an IPv6 address and reports it, or fails without IPv6', async () => {
  const listened = listenOn('[::1]:0').then(
    async (server) => `${await statusAt('::1', server)} ${server.address}`,
  );
  expect(await outcomeOf(listened)).toMatch(hasIpv6 ? /^200 \[::1\]:\d+$/ : /^refused: .*::1/);
});

test('listens on all IPv4 addresses if no host is given', async () => {
  expect(await statusAt('127.0.0.1', await listenOn(':0'))).toBe(200);
});

test('also listens on all IPv6 addresses if no host is given and IPv6 is available', async () => {
  const asked = statusAt('::1', await listenOn(':0'));
  expect(await outcomeOf(asked)).toMatch(hasIpv6 ? /^200$/ : /^refused: .*::1/);
});
