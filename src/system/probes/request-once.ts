/**
 * Sends one HTTP request over a new connection, without following redirects. A reused connection could hide that the
 * server is gone or no longer accepts new connections.
 */

import { isIP, type Socket } from 'node:net';
import { Agent, buildConnector, type Dispatcher } from 'undici';
import type { ProxyFor } from '../../domain/base/proxy.ts';
import type { Clock } from '../../domain/base/time.ts';
import { openTunnel } from '../kube/client/tunnel.ts';
import { orAborted } from '../runtime/deadline.ts';
import type { SingleRequest } from './network.ts';
import { resolveHost } from './resolve.ts';

/** Bounds memory use. A response with larger headers is a failure. */
const MAX_HEADER_BYTES = 16 * 1024;

/**
 * The request is cancelled when `signal` aborts.
 * @param read extracts the result from the response; anything it leaves unread is discarded
 * @throws ProbeFailure, ProxyError, or what the socket, TLS or HTTP parser threw
 */
export async function requestOnce<T>(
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
  const connect =
    tunnel === undefined
      ? toAddress(address ?? (await resolve(url.hostname)), options)
      : overTunnel(tunnel, options);
  const agent = new Agent({ pipelining: 0, maxHeaderSize: MAX_HEADER_BYTES, connect });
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
