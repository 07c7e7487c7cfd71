/** Sends single HTTP requests and TCP probes over real sockets. */

import type { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { Agent, buildConnector, type Dispatcher, request as httpRequest } from 'undici';
import { textAt } from '../../api/fields.ts';
import { classifyNetworkError } from '../../domain/base/network-errors.ts';
import { bareHost, type ProxyFor } from '../../domain/base/proxy.ts';
import { type Clock, millis } from '../../domain/base/time.ts';
import { isLoopbackName, withNewResolver } from '../dns/resolver.ts';
import { openTunnel } from '../kube/client/tunnel.ts';
import { orAborted, waitAtMost } from '../runtime/deadline.ts';
import { ProbeFailure } from './failure.ts';
import type { GetLocal, Network, SingleRequest } from './network.ts';

/** True if the error is about the name. Every other error is a failure of the resolver. */
const isNameNotFound = (code: string): boolean => classifyNetworkError(code)?.category === 'dns-not-found';

/**
 * How long to wait for an IPv4 address once an IPv6 address is known. This is much longer than in RFC 8305 because only
 * one address is tried: an observer without IPv6 must not mistake a slow DNS answer for an endpoint without IPv4.
 */
const IPV4_GRACE_PERIOD = millis(500);

/**
 * Resolves a probe's host by querying the DNS servers directly. The system lookup (getaddrinfo) shares a small thread
 * pool with file I/O, so during a DNS outage a few probes would block the whole operator. As a result, /etc/hosts and
 * search domains are ignored: probe hosts must be fully qualified names or IP addresses.
 * @param host a name or an address; an IPv6 address may be in brackets, as in URLs
 * @param servers DNS servers to use instead of the system's, as `address` or `address:port`
 * @returns an IPv4 address if there is one, otherwise an IPv6 address. It does not wait for both, because some DNS
 *   servers never answer AAAA queries.
 * @throws ProbeFailure with reason `dns` or `resolver`; the latter also if `signal` aborts before an address is found
 */
export async function resolveHost(
  host: string,
  clock: Clock,
  signal: AbortSignal,
  servers?: readonly string[],
): Promise<string> {
  const bare = bareHost({ hostname: host });
  if (isIP(bare) !== 0) return bare;
  if (isLoopbackName(bare)) return '127.0.0.1';
  return withNewResolver({ servers }, signal, async (resolver) => {
    const address = await firstAddress(resolver, bare, clock);
    if (!signal.aborted) return address;
    throw new ProbeFailure('resolver', `the operator's DNS resolver timed out resolving ${bare}`);
  });
}

type Answer =
  { readonly kind: 'address'; readonly address: string } | { readonly kind: 'none'; readonly code: string };

async function firstAddress(resolver: Resolver, host: string, clock: Clock): Promise<string> {
  const v4 = answerOf(resolver.resolve4(host));
  const v6 = answerOf(resolver.resolve6(host));
  const first = await Promise.race([
    v4.then((answer) => (answer.kind === 'address' ? answer : v6)),
    v6.then((answer) => (answer.kind === 'address' ? preferIpv4(v4, answer, clock) : v4)),
  ]);
  if (first.kind === 'address') return first.address;
  const codes = (await Promise.all([v4, v6])).flatMap((answer) =>
    answer.kind === 'none' ? answer.code : [],
  );
  if (codes.every(isNameNotFound)) throw new ProbeFailure('dns', `no DNS address for ${host}`);
  throw new ProbeFailure(
    'resolver',
    `the operator's DNS resolver failed to resolve ${host}: ${[...new Set(codes)].join(', ')}`,
  );
}

/** Returns the IPv4 answer if it has an address and arrives in time, otherwise the IPv6 answer. */
async function preferIpv4(v4: Promise<Answer>, v6: Answer, clock: Clock): Promise<Answer> {
  await waitAtMost(clock, IPV4_GRACE_PERIOD, v4, new AbortController().signal);
  // A promise that has settled wins the race against a later value.
  const answer = await Promise.race([v4, Promise.resolve(v6)]);
  return answer.kind === 'address' ? answer : v6;
}

function answerOf(lookup: Promise<readonly string[]>): Promise<Answer> {
  return lookup.then(
    ([address]): Answer =>
      address === undefined ? { kind: 'none', code: 'ENODATA' } : { kind: 'address', address },
    (error: unknown): Answer => ({ kind: 'none', code: textAt(error, 'code') ?? 'UNKNOWN' }),
  );
}

/** Bounds memory use. A response with larger headers is a failure. */
const MAX_HEADER_BYTES = 16 * 1024;

/**
 * Sends one HTTP request over a new connection, without following redirects. A reused connection could hide that the
 * server is gone or no longer accepts new connections.
 * The request is cancelled when `signal` aborts.
 * @param read extracts the result from the response; anything it leaves unread is discarded
 * @throws ProbeFailure, ProxyError, or what the socket, TLS or HTTP parser threw
 */
async function requestOnce<T>(
  { url, proxyFor, ca, address, ...request }: SingleRequest & { readonly proxyFor: ProxyFor | undefined },
  clock: Clock,
  signal: AbortSignal,
  read: (response: Dispatcher.ResponseData) => T | Promise<T>,
): Promise<T> {
  const proxy = proxyFor?.(url);
  const resolve = (host: string) => resolveHost(host, clock, signal);
  const tunnel = proxy === undefined ? undefined : await openTunnel(proxy, url, { signal, resolve });
  // The signal aborts a pending connection attempt, which undici would otherwise keep for its 10 s timeout.
  // The limit on headers applies only to HTTP/1.1.
  const options: ConnectOptions = { signal, allowH2: false, ...(ca !== undefined && { ca }) };
  const connector =
    tunnel === undefined
      ? toAddress(address ?? (await resolve(url.hostname)), options)
      : overTunnel(tunnel, options);
  const agent = new Agent({ pipelining: 0, maxHeaderSize: MAX_HEADER_BYTES, connect: connector });
  try {
    // undici honours a request's signal only once connected, which never happens if packets are dropped.
    const response = await orAborted(
      agent.request({ origin: url.origin, path: `${url.pathname}${url.search}`, ...request, signal }),
      signal,
    );
    // Destroying the agent below aborts the body. That error is expected.
    response.body.on('error', () => undefined);
    return await read(response);
  } finally {
    // Not awaited: a pending connection attempt must not delay a result that is already known.
    agent.destroy().catch(() => undefined);
    tunnel?.destroy();
  }
}

interface ConnectOptions {
  readonly signal: AbortSignal;
  readonly allowH2: false;
  readonly ca?: string;
}

const toAddress = (address: string, connection: ConnectOptions): buildConnector.connector =>
  buildConnector({
    ...connection,
    lookup: (_host, options, callback) =>
      options.all === true
        ? callback(null, [{ address, family: isIP(address) }])
        : callback(null, address, isIP(address)),
  });

const overTunnel =
  (httpSocket: Socket, connection: ConnectOptions): buildConnector.connector =>
  (to, done) =>
    buildConnector({ ...connection, port: Number(to.port) })({ ...to, httpSocket }, done);

/** @param proxyFor applies to HTTP requests. TCP probes always connect directly */
export const systemNetwork = (clock: Clock, proxyFor?: ProxyFor): Network => ({
  request: (request, signal, read) => requestOnce({ ...request, proxyFor }, clock, signal, read),
  connect: async ({ host, port }, signal) => {
    const socket = connect({ host: await resolveHost(host, clock, signal), port, signal });
    await once(socket, 'connect').finally(() => socket.destroy());
  },
});

export const getLocal: GetLocal = async (port, path, signal) => {
  const { statusCode, body } = await httpRequest(`http://127.0.0.1:${port}${path}`, { signal });
  return { status: statusCode, body };
};
