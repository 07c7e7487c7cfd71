/**
 * Keeps the TLS connections to one cluster open for reuse, in one pool for calls and another for watches.
 * client-node supplies the credentials (certificates, tokens, files, plugins), but its own dispatcher would open a
 * new connection for every request. The pools are recreated when the TLS credentials change.
 */

import type { ClientRequest } from 'node:http';
import type { RequestOptions } from 'node:https';
import { createSecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { Agent, buildConnector, errors } from 'undici';
import { WebSocket } from 'ws';
import { isFields } from '../../../api/fields.ts';
import { orAborted } from '../../runtime/deadline.ts';
import { readLimited } from '../../runtime/read-limited.ts';
import {
  type Authenticated,
  type ConnectionPool,
  CredentialsError,
  type HttpRequest,
  type PoolKind,
  type Upgrade,
} from './connection-pool.ts';
import type { Connection, RequestHeaders } from './kubeconfig.ts';
import { openTunnel, proxiedHttpsAgent, TCP_KEEP_ALIVE_MILLIS } from './tunnel.ts';

const CONNECT_TIMEOUT_MILLIS = 5000;
/** Servers send about 32 KiB per message, so this limit is only reached by a faulty peer. */
const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** The body of a refusal is a short Status. Reading stops at this size. */
const MAX_REFUSAL_BYTES = 65_536;
/** How long to wait for the server to close the connection after a close frame. */
const CLOSE_TIMEOUT_MILLIS = 1000;
/** A load balancer closes a connection without traffic, whatever TCP keep-alive does. kubectl has this interval. */
const PING_MILLIS = 5000;

/**
 * Opens a WebSocket to an API server with the `ws` library. undici's client is not used because it discards the
 * response to a refused handshake, which contains the reason.
 * @param protocol the subprotocol that the server must accept
 * @param proxy the URL of the proxy to connect through, if any
 * @param signals each of them cancels the handshake; they have no effect on the open socket
 * @returns a paused socket, so that no message is lost before the caller has added listeners and called `resume`
 * @throws the error of the connection; the reason of a signal
 */
async function connectWebSocket(
  { origin, path, headers }: HttpRequest,
  protocol: string,
  credentials: RequestOptions,
  proxy: string | undefined,
  signals: readonly AbortSignal[],
): Promise<Upgrade> {
  for (const signal of signals) signal.throwIfAborted();
  const options = {
    ...tlsOptions(materialOf(credentials)),
    ...(proxy !== undefined && { agent: proxiedHttpsAgent(() => proxy) }),
    headers: { ...headers, ...headersOf(credentials) },
    maxPayload: MAX_MESSAGE_BYTES,
    closeTimeout: CLOSE_TIMEOUT_MILLIS,
    perMessageDeflate: false,
    // Program output is arbitrary bytes, whichever frame type carries it.
    skipUTF8Validation: true,
    finishRequest: sendWithConnectTimeout,
  };
  const socket = new WebSocket(`${origin}${path}`, protocol, options);
  const handshake = new Promise<Upgrade>((resolve, reject) => {
    let isUpgraded = false;
    socket.once('upgrade', () => {
      isUpgraded = true;
    });
    // This listener is never removed: terminating a handshake emits one more error.
    socket.on('error', (error) => (isUpgraded ? resolve({ kind: 'unsupported' }) : reject(error)));
    socket.once('unexpected-response', (_request, response) => {
      readLimited(response, MAX_REFUSAL_BYTES).then(
        ({ bytes }) => resolve({ kind: 'refused', status: response.statusCode ?? 0, text: String(bytes) }),
        reject,
      );
    });
    socket.once('open', () => {
      socket.pause();
      const pings = setInterval(() => socket.ping(), PING_MILLIS).unref();
      socket.once('close', () => clearInterval(pings));
      resolve({ kind: 'open', socket });
    });
  });
  try {
    const upgrade = await signals.reduce((pending, signal) => orAborted(pending, signal), handshake);
    if (upgrade.kind !== 'open') socket.terminate();
    return upgrade;
  } catch (error) {
    socket.terminate();
    throw error;
  }
}

/** Applies the connect timeout and TCP keep-alive of pooled connections. `ws` has an option for neither. */
function sendWithConnectTimeout(request: ClientRequest): void {
  request.once('socket', (socket) => {
    socket.setKeepAlive(true, TCP_KEEP_ALIVE_MILLIS);
    socket.setTimeout(CONNECT_TIMEOUT_MILLIS, () => request.destroy(new errors.ConnectTimeoutError()));
    socket.once('secureConnect', () => socket.setTimeout(0));
  });
  request.end();
}

/** API servers close idle connections after 90 s. Closing earlier means that no request uses a closing connection. */
const IDLE_MILLIS = 60_000;
/** With HTTP/2, an aborted request leaves its connection open, so its retry would use the same dead connection. */
const ALLOW_H2 = false;

/** The TLS settings that a pool's connections were opened with. */
type TlsMaterial = ReturnType<typeof materialOf>;

/** @param proxy the URL of the proxy to connect through, if any */
export function createConnectionPool(
  connection: Connection,
  maxConnections: number,
  proxy: string | undefined,
): ConnectionPool {
  const agents = new Map<PoolKind, { readonly agent: Agent; readonly material: TlsMaterial }>();
  const retired = new Set<Agent>();
  const closed = new AbortController();
  let credentials = credentialsFrom(connection);
  const retire = (agent: Agent): void => {
    for (const [use, current] of agents) if (current.agent === agent) agents.delete(use);
    if (agent.closed || retired.has(agent)) return;
    retired.add(agent);
    // Rejects only if the agent is already closed.
    const forget = (): boolean => retired.delete(agent);
    agent.close().then(forget, forget);
  };
  const through = (agent: Agent, options: RequestOptions): Authenticated => ({
    headers: headersOf(options),
    send: (request) => agent.request(request),
    retire: () => retire(agent),
  });

  return {
    authenticated: async (use) => {
      const options = await credentials();
      closed.signal.throwIfAborted();
      const material = materialOf(options);
      const current = agents.get(use);
      if (current !== undefined && isDeepStrictEqual(current.material, material))
        return through(current.agent, options);
      if (current !== undefined) retire(current.agent);
      const agent = createAgent(use, material, maxConnections, proxy);
      agents.set(use, { agent, material });
      return through(agent, options);
    },
    webSocket: async (request, protocol) => {
      const options = await credentials();
      closed.signal.throwIfAborted();
      return connectWebSocket(request, protocol, options, proxy, [request.signal, closed.signal]);
    },
    retireCalls: () => {
      const current = agents.get('calls');
      if (current !== undefined) retire(current.agent);
    },
    renew: (renewed) => {
      credentials = credentialsFrom(renewed);
    },
    close: async () => {
      closed.abort(new errors.ClientClosedError());
      const open = [...[...agents.values()].map(({ agent }) => agent), ...retired];
      agents.clear();
      await Promise.all(open.map((agent) => agent.destroy()));
    },
  };
}

function credentialsFrom(connection: Connection): () => Promise<RequestOptions> {
  let fixed: RequestOptions | undefined;
  return async () => {
    // Static credentials are cached: decoding keys and certificates would double the cost of a call.
    const options = fixed ?? (await credentialsOf(connection));
    if (connection.fixed) fixed = options;
    return options;
  };
}

async function credentialsOf({ kubeConfig, impersonation }: Connection): Promise<RequestOptions> {
  const options: RequestOptions = {};
  try {
    await kubeConfig.applyToHTTPSOptions(options);
  } catch (cause) {
    throw cause instanceof CredentialsError ? cause : new CredentialsError({ cause });
  }
  return { ...options, headers: Object.assign({}, options.headers, impersonation) };
}

function tlsOptions({ ca, cert, key, servername }: TlsMaterial) {
  return {
    secureContext: createSecureContext({ ca, cert, key }),
    ...(servername === undefined ? {} : { servername }),
    // Set explicitly so that NODE_TLS_REJECT_UNAUTHORIZED cannot disable it.
    rejectUnauthorized: true,
  };
}

function createAgent(
  use: PoolKind,
  material: TlsMaterial,
  maxConnections: number,
  proxy: string | undefined,
): Agent {
  const connect = buildConnector({
    // All connections share one context, so retries to an unreachable region do not parse the certificates again.
    ...tlsOptions(material),
    allowH2: ALLOW_H2,
    keepAlive: true,
    keepAliveInitialDelay: TCP_KEEP_ALIVE_MILLIS,
    timeout: CONNECT_TIMEOUT_MILLIS,
  });
  return new Agent({
    connect: proxy === undefined ? connect : throughProxy(proxy, connect),
    allowH2: ALLOW_H2,
    // Each watch occupies a connection for minutes: a limit would starve the next one.
    connections: use === 'calls' ? maxConnections : null,
    keepAliveTimeout: IDLE_MILLIS,
    keepAliveMaxTimeout: IDLE_MILLIS,
    // The transport enforces deadlines. undici's own timeouts would end idle watches after 300 s.
    bodyTimeout: 0,
    headersTimeout: 0,
  });
}

function throughProxy(proxy: string, connect: buildConnector.connector): buildConnector.connector {
  return (to, done) => {
    openTunnel(proxy, new URL(`https://${to.host}`))
      .then((httpSocket) => connect({ ...to, httpSocket }, done))
      .catch((error: Error) => done(error, null));
  };
}

function materialOf({ ca, cert, key, servername }: RequestOptions) {
  return { ca: asBuffer(ca), cert: asBuffer(cert), key: asBuffer(key), servername };
}

/** client-node returns buffers for kubeconfig data and strings for the output of a plugin. */
function asBuffer(value: unknown): Buffer | undefined {
  if (Buffer.isBuffer(value)) return value;
  return typeof value === 'string' ? Buffer.from(value) : undefined;
}

function headersOf({ headers, auth }: RequestOptions): RequestHeaders {
  const result: Record<string, string | string[]> = {};
  if (typeof auth === 'string') result['Authorization'] = `Basic ${Buffer.from(auth).toString('base64')}`;
  if (!isFields(headers)) return result;
  // A token read from a file ends with a newline, which is invalid in a header.
  for (const [name, value] of Object.entries(headers))
    if (typeof value === 'string') result[name] = value.trim();
    else if (Array.isArray(value)) result[name] = value;
  return result;
}
