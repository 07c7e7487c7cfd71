import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { recordTiming } from '../../../test/support/timing.ts';
import { millis, seconds } from '../../domain/base/time.ts';
import type { ProbeOutcome } from '../../domain/executions/health/probe-history.ts';
import { systemClock } from '../clock.ts';
import { proberFor } from './prober.ts';
import { resolveHost, systemNetwork } from './system-network.ts';

const cleanups: (() => void | Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

const never = new AbortController().signal;
const probe = proberFor(systemClock, systemNetwork(systemClock));

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const open = new Set<{ destroy(): void }>();
  server.on('connection', (socket) => open.add(socket));
  cleanups.push(() => {
    for (const socket of open) socket.destroy();
    return new Promise((resolve) => server.close(() => resolve()));
  });
  return (server.address() as AddressInfo).port;
}

async function http(handler: RequestListener): Promise<URL> {
  return new URL(`http://127.0.0.1:${await listen(createServer(handler))}/healthz`);
}

const probeUrl = (url: URL, expectedStatus = [200]): Promise<ProbeOutcome> =>
  probe({ kind: 'http', url, expectedStatus }, seconds(5), never);

const reasonOf = (outcome: ProbeOutcome): string =>
  outcome.kind === 'passed' ? 'passed' : `${outcome.reason}: ${outcome.message}`;

describe('an HTTP probe', () => {
  test('passes on an expected status and measures the time to the headers', async () => {
    const url = await http((_request, response) => response.end('ok'));
    const outcome = await probeUrl(url);
    expect(outcome.kind).toBe('passed');
    expect(outcome.latency).toBeGreaterThan(0);
  });

  test('fails on another status and names it', async () => {
    const url = await http((_request, response) => response.writeHead(503).end());
    expect(reasonOf(await probeUrl(url))).toBe('error: HTTP status 503');
  });

  test('follows a redirect on the same host, even to another port, and evaluates that response', async () => {
    const page = await http((request, response) =>
      response.writeHead(request.url === '/home' ? 200 : 404).end(),
    );
    const to = (location: string) =>
      http((_request, response) => response.writeHead(301, { location }).end());
    expect(reasonOf(await probeUrl(await to(new URL('/home', page).href)))).toBe('passed');
    expect(reasonOf(await probeUrl(await to(new URL('/gone', page).href)))).toBe('status: HTTP status 404');
  });

  test('does not follow an expected redirect, one without a location, or a loop', async () => {
    const cycle = await http((_request, response) => response.writeHead(302, { location: '/other' }).end());
    expect(reasonOf(await probeUrl(cycle, [302]))).toBe('passed');
    expect(reasonOf(await probeUrl(cycle))).toBe('status: stopped after 10 redirects');
    const nowhere = await http((_request, response) => response.writeHead(302).end());
    expect(reasonOf(await probeUrl(nowhere))).toBe('status: HTTP status 302');
  });

  test('does not follow a redirect to another host', async () => {
    const location = 'https://login.example/?next=secret';
    const url = await http((_request, response) => response.writeHead(302, { location }).end());
    expect(reasonOf(await probeUrl(url))).toBe('elsewhere: HTTP status 302, a redirect to another host');
  });

  test('does not wait for a body that never ends', async () => {
    const url = await http((_request, response) => {
      response.writeHead(200).write('first of many');
    });
    expect(reasonOf(await probeUrl(url))).toBe('passed');
  });

  test('opens a new connection for every probe, to detect a server that accepts none', async () => {
    let connections = 0;
    const server = createServer((_request, response) => response.end('ok'));
    server.on('connection', () => {
      connections += 1;
    });
    const url = new URL(`http://127.0.0.1:${await listen(server)}/`);
    await probeUrl(url);
    await probeUrl(url);
    expect(connections).toBe(2);
  });

  test('fails with refused when nothing listens', async () => {
    const url = await http((_request, response) => response.end());
    for (const cleanup of cleanups.splice(0)) await cleanup();
    expect(reasonOf(await probeUrl(url))).toBe('refused: connection refused');
  });

  test('fails with a protocol error when response is not valid HTTP', async () => {
    const port = await listen(createTcpServer((socket) => socket.write('SSH-2.0-OpenSSH\r\n\r\n')));
    const outcome = await probeUrl(new URL(`http://127.0.0.1:${port}/`));
    expect(reasonOf(outcome)).toBe('protocol: response is not valid HTTP');
  });

  test('fails with tls when the certificate is not signed by a known authority', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'antipode-probe-'));
    cleanups.push(() => rmSync(directory, { recursive: true }));
    const [key, cert] = [join(directory, 'key'), join(directory, 'cert')];
    const subject = ['-subj', '/CN=localhost', '-days', '1', '-nodes'];
    execFileSync(
      'openssl',
      [
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        ...subject,
        '-keyout',
        key,
        '-out',
        cert,
      ],
      { stdio: 'ignore' },
    );
    const server = createTlsServer(
      { key: readFileSync(key), cert: readFileSync(cert) },
      (_request, response) => response.end(),
    );
    const url = new URL(`https://localhost:${await listen(server)}/`);
    expect(reasonOf(await probeUrl(url))).toBe('tls: certificate is self-signed');
  });

  test('fails exactly at the timeout when the server accepts but never responds', async () => {
    const clock = manualClock();
    const server = createTcpServer();
    const connected = once(server, 'connection');
    const port = await listen(server);
    const url = new URL(`http://127.0.0.1:${port}/`);
    const pending = proberFor(clock, systemNetwork(clock))(
      { kind: 'http', url, expectedStatus: [200] },
      seconds(2),
      never,
    );
    await connected;
    await clock.advance(millis(1999));
    expect(clock.sleeping()).toBe(1);
    await clock.advance(millis(1));
    expect(await pending).toEqual({
      kind: 'failed',
      latency: 2000,
      reason: 'timeout',
      message: 'timed out after 2s',
    });
  });

  test('times out during connection setup and leaves no connection open', async () => {
    const clock = manualClock();
    const server = createTcpServer();
    const connected = once(server, 'connection');
    const url = new URL(`https://127.0.0.1:${await listen(server)}/`);
    const pending = proberFor(clock, systemNetwork(clock))(
      { kind: 'http', url, expectedStatus: [200] },
      seconds(2),
      never,
    );
    const [socket] = (await connected) as [Socket];
    const closed = once(socket.on('error', () => undefined).resume(), 'close');
    const begin = performance.now();
    await clock.advance(seconds(2));
    expect(reasonOf(await pending)).toBe('timeout: timed out after 2s');
    await closed;
    // After ten seconds undici would abandon the connection anyway.
    recordTiming('connection closed after a probe timeout', performance.now() - begin);
  });

  test('aborts immediately with the abort reason when the operator stops', async () => {
    const stop = new AbortController();
    const port = await listen(createTcpServer(() => stop.abort(new Error('shutting down'))));
    const target = {
      kind: 'http',
      url: new URL(`http://127.0.0.1:${port}/`),
      expectedStatus: [200],
    } as const;
    await expect(probe(target, seconds(30), stop.signal)).rejects.toThrow('shutting down');
  });
});

describe('a TCP probe', () => {
  test('passes when the connection opens', async () => {
    const port = await listen(createTcpServer());
    const outcome = await probe({ kind: 'tcp', host: 'localhost', port }, seconds(5), never);
    expect(reasonOf(outcome)).toBe('passed');
  });

  test('fails with refused when nothing listens', async () => {
    const port = await listen(createTcpServer());
    for (const cleanup of cleanups.splice(0)) await cleanup();
    const outcome = await probe({ kind: 'tcp', host: '127.0.0.1', port }, seconds(5), never);
    expect(reasonOf(outcome)).toBe('refused: connection refused');
  });
});

/** An address, a response code without any, or no answer at all. */
type NameAnswer = 'address' | number | 'silent';

/** A DNS server that answers every question of a type in one way. */
async function nameServer(v4: NameAnswer, v6: NameAnswer = v4): Promise<string> {
  const socket = createSocket('udp4');
  socket.on('message', (question, from) => {
    const endOfName = question.indexOf(0, HEADER_BYTES) + 1;
    const type = question.readUInt16BE(endOfName);
    const answer = type === AAAA ? v6 : v4;
    if (answer === 'silent') return;
    const head = Buffer.from(question.subarray(0, endOfName + 4));
    head.writeUInt16BE(0x8180 | (answer === 'address' ? 0 : answer), 2);
    // One question, as many answers, and none of the additional records that the question carried.
    head.writeBigUInt64BE(answer === 'address' ? 0x0001_0001_0000_0000n : 0x0001_0000_0000_0000n, 4);
    const records = answer === 'address' ? [recordOf(type)] : [];
    socket.send(Buffer.concat([head, ...records]), from.port, from.address);
  });
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
  cleanups.push(() => new Promise((resolve) => socket.close(() => resolve())));
  return `127.0.0.1:${socket.address().port}`;
}

const HEADER_BYTES = 12;
const AAAA = 28;
/** The response code of a name that has no record of the type asked for. */
const NO_DATA = 0;

/** 192.0.2.7 or 2001:db8::7 for the name in the question. */
function recordOf(type: number): Buffer {
  const address = Buffer.from(type === AAAA ? '20010db8000000000000000000000007' : 'c0000207', 'hex');
  const head = Buffer.from('c00c000000010000003c0000', 'hex');
  head.writeUInt16BE(type, 2);
  head.writeUInt16BE(address.length, 10);
  return Buffer.concat([head, address]);
}

const resolve = (host: string, server: string, signal = never, clock = manualClock()): Promise<string> =>
  resolveHost(host, clock, signal, [server]);

describe('resolving a host', () => {
  test('leaves addresses as they are, IPv6 in brackets too', async () => {
    expect(await resolve('192.0.2.7', '127.0.0.1:1')).toBe('192.0.2.7');
    expect(await resolve('[2001:db8::1]', '127.0.0.1:1')).toBe('2001:db8::1');
  });

  test('returns an IPv4 address without waiting for IPv6', async () => {
    const begin = performance.now();
    expect(await resolve('shop.example', await nameServer('address', 'silent'))).toBe('192.0.2.7');
    // After five seconds the resolver would ask again.
    recordTiming('IPv4 lookup while IPv6 is unanswered', performance.now() - begin);
  });

  test.each([
    ['no IPv4 address', NO_DATA],
    ['an error for IPv4', 2],
  ])('an IPv6 address is enough where there is %s', async (_, v4) => {
    expect(await resolve('shop.example', await nameServer(v4, 'address'))).toBe('2001:db8::7');
  });

  test('an IPv6 address is taken when the IPv4 one does not come within half a second', async () => {
    const clock = manualClock();
    const server = await nameServer('silent', 'address');
    const pending = resolve('shop.example', server, never, clock);
    while (clock.sleeping() === 0) await new Promise(setImmediate);
    await clock.advance(millis(499));
    expect(clock.sleeping()).toBe(1);
    await clock.advance(millis(1));
    expect(await pending).toBe('2001:db8::7');
  });

  test('a name that does not exist is the failure of the target', async () => {
    const server = await nameServer(3);
    await expect(resolve('gone.example', server)).rejects.toMatchObject({ reason: 'dns' });
  });

  test.each([
    ['fails', 2, 2],
    ['fails for IPv4 only', 2, NO_DATA],
    ['fails for IPv6 only', NO_DATA, 2],
  ])('a resolver that %s is not held against the target', async (_, v4, v6) => {
    const server = await nameServer(v4, v6);
    await expect(resolve('shop.example', server)).rejects.toMatchObject({ reason: 'resolver' });
  });

  test.each([
    ['nothing', 'silent', 'silent'],
    ['only that there is no IPv4 address', NO_DATA, 'silent'],
  ] as const)(
    'a resolver that had returned %s at the timeout is not held against the target',
    async (_, v4, v6) => {
      const stop = new AbortController();
      const pending = resolve('shop.example', await nameServer(v4, v6), stop.signal);
      stop.abort();
      await expect(pending).rejects.toMatchObject({ reason: 'resolver' });
    },
  );

  test('a timeout before an address is chosen is not held against the target', async () => {
    const stop = new AbortController();
    const clock = manualClock();
    const pending = resolve('shop.example', await nameServer('silent', 'address'), stop.signal, clock);
    while (clock.sleeping() === 0) await new Promise(setImmediate);
    stop.abort();
    await expect(pending).rejects.toMatchObject({ reason: 'resolver' });
  });
});
