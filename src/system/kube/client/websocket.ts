/**
 * Opens a WebSocket to an API server with the `ws` library. undici's client is not used because it discards the
 * response to a refused handshake, which contains the reason.
 */

import type { ClientRequest } from 'node:http';
import type { SecureContext } from 'node:tls';
import { errors } from 'undici';
import { WebSocket } from 'ws';
import { orAborted } from '../../runtime/deadline.ts';
import { readLimited } from '../../runtime/read-limited.ts';
import type { Upgrade } from './connection-pool.ts';
import type { RequestHeaders } from './kubeconfig.ts';
import { proxiedHttpsAgent, TCP_KEEP_ALIVE_MILLIS } from './tunnel.ts';

export const CONNECT_TIMEOUT_MILLIS = 5000;
/** Servers send about 32 KiB per message, so this limit is only reached by a faulty peer. */
const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** The body of a refusal is a short Status. Reading stops at this size. */
const MAX_REFUSAL_BYTES = 65_536;
/** How long to wait for the server to close the connection after a close frame. */
const CLOSE_TIMEOUT_MILLIS = 1000;
/** A load balancer closes a connection without traffic, whatever TCP keep-alive does. kubectl has this interval. */
const PING_MILLIS = 5000;

export interface TlsOptions {
  readonly secureContext: SecureContext;
  readonly servername?: string;
  readonly rejectUnauthorized: true;
}

export interface Handshake {
  readonly url: string;
  /** The subprotocol that the server must accept. */
  readonly protocol: string;
  readonly headers: RequestHeaders;
  readonly tls: TlsOptions;
  /** The URL of the proxy to connect through, if any. */
  readonly proxy: string | undefined;
}

/**
 * @param signals each of them cancels the handshake; they have no effect on the open socket
 * @returns a paused socket, so that no message is lost before the caller has added listeners and called `resume`
 * @throws the error of the connection; the reason of a signal
 */
export async function connectWebSocket(
  { url, protocol, headers, tls, proxy }: Handshake,
  signals: readonly AbortSignal[],
): Promise<Upgrade> {
  for (const signal of signals) signal.throwIfAborted();
  const options = {
    ...tls,
    ...(proxy !== undefined && { agent: proxiedHttpsAgent(() => proxy) }),
    headers,
    maxPayload: MAX_MESSAGE_BYTES,
    closeTimeout: CLOSE_TIMEOUT_MILLIS,
    perMessageDeflate: false,
    // Program output is arbitrary bytes, whichever frame type carries it.
    skipUTF8Validation: true,
    finishRequest: sendWithConnectTimeout,
  };
  const socket = new WebSocket(url, protocol, options);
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
