/**
 * Opens a TCP tunnel through an HTTP(S) or SOCKS5 proxy. The Kubernetes client, its WebSockets, the S3 client and the
 * probes all run TLS over it. Unlike the libraries' proxy agents, it reports whether the proxy or the target failed: a
 * broken proxy must not look like a failed region.
 */
import { once } from 'node:events';
import { request } from 'node:http';
import { Agent, type AgentOptions } from 'node:https';
import { connect, isIP, type Socket } from 'node:net';
import { unescape as percentDecoded } from 'node:querystring';
import { connect as connectTls } from 'node:tls';
import { SocksClient } from 'socks';
import { numberAt, textAt } from '../../../api/fields.ts';
import { classifyNetworkError } from '../../../domain/base/network-errors.ts';
import { bareHost, PROXY_URL_FORMS, type ProxyFor, parseProxyUrl } from '../../../domain/base/proxy.ts';
import { orAborted } from '../../runtime/deadline.ts';
import { ProxyError } from './proxy-error.ts';

const TUNNEL_TIMEOUT_MILLIS = 5000;
/** As in client-go, TCP keep-alive detects a dead peer behind an idle watch and keeps NAT entries alive. */
export const TCP_KEEP_ALIVE_MILLIS = 30_000;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };
const SOCKS_PORT = 1080;

export interface TunnelOptions {
  /** Cancels the attempt, but not an open tunnel. Default: after 5 s. */
  readonly signal?: AbortSignal;
  /** Resolves the proxy's host name. Default: the system's resolver. The proxy resolves the target's. */
  readonly resolve?: (host: string) => Promise<string>;
}

/** @throws ProxyError */
export async function openTunnel(
  proxyUrl: string,
  target: URL,
  options: TunnelOptions = {},
): Promise<Socket> {
  const { signal = AbortSignal.timeout(TUNNEL_TIMEOUT_MILLIS), resolve = async (host) => host } = options;
  const proxy = parseProxyUrl(proxyUrl);
  if (proxy === undefined) throw new ProxyError('proxy', `HTTPS_PROXY is not ${PROXY_URL_FORMS}: correct it`);
  const socket = await connectToProxy(proxy, { signal, resolve });
  try {
    const handshake = proxy.protocol.startsWith('socks') ? socksHandshake : httpHandshake;
    await orAborted(handshake(socket, proxy, target), signal);
    return socket;
  } catch (error) {
    socket.destroy();
    if (error instanceof ProxyError) throw error;
    throw signal.aborted
      ? targetUnreachable(proxy, 'timed out')
      : new ProxyError('proxy', `the proxy ${proxy.host} did not open a tunnel (${causeOf(error)})`);
  }
}

/** An agent for Node's HTTPS client that uses a tunnel for the hosts that have a proxy. */
export function proxiedHttpsAgent(proxyFor: ProxyFor, options: AgentOptions = {}): Agent {
  const agent = new Agent(options);
  const connectDirectly = agent.createConnection.bind(agent);
  agent.createConnection = (to, done: (error: Error | null, socket?: unknown) => void) => {
    const host = textAt(to, 'host') ?? '';
    const target = new URL(`https://${isIP(host) === 6 ? `[${host}]` : host}:${to.port}`);
    const proxy = proxyFor(target);
    if (proxy === undefined) return connectDirectly(to);
    openTunnel(proxy, target)
      .then((socket) => connectDirectly(Object.assign({}, to, { socket })))
      .then((socket) => done(null, socket), done);
    return undefined;
  };
  return agent;
}

const portOf = ({ port, protocol }: URL): number => Number(port || (DEFAULT_PORTS[protocol] ?? SOCKS_PORT));

async function connectToProxy(proxy: URL, { signal, resolve }: Required<TunnelOptions>): Promise<Socket> {
  let socket: Socket | undefined;
  try {
    const name = bareHost(proxy);
    const address = { host: await resolve(name), port: portOf(proxy) };
    const isTls = proxy.protocol === 'https:';
    socket = isTls
      ? connectTls({ ...address, ...(isIP(name) === 0 && { servername: name }), rejectUnauthorized: true })
      : connect(address);
    // The user of the socket reports its errors. This listener covers the moments between two users.
    socket.on('error', () => undefined);
    await once(socket, isTls ? 'secureConnect' : 'connect', { signal });
    return socket.setNoDelay().setKeepAlive(true, TCP_KEEP_ALIVE_MILLIS);
  } catch (error) {
    socket?.destroy();
    const cause = signal.aborted ? 'timed out' : causeOf(error);
    throw new ProxyError('proxy', `the proxy ${proxy.host} is unreachable (${cause})`);
  }
}

async function httpHandshake(socket: Socket, proxy: URL, target: URL): Promise<void> {
  const path = `${target.hostname}:${portOf(target)}`;
  const credentials = Buffer.from(percentDecoded(`${proxy.username}:${proxy.password}`)).toString('base64');
  const headers = {
    host: path,
    connection: 'keep-alive',
    ...(proxy.username !== '' && { 'proxy-authorization': `Basic ${credentials}` }),
  };
  const connecting = request({ method: 'CONNECT', path, headers, createConnection: () => socket }).end();
  const status = numberAt((await once(connecting, 'connect'))[0], 'statusCode') ?? 0;
  if (status >= 200 && status < 300) return;
  if (status >= 500 && status !== 501) throw targetUnreachable(proxy, `HTTP status ${status}`);
  const remedy = status === 407 ? "check the user and password in the proxy's URL" : `allow ${path} there`;
  throw new ProxyError(
    'proxy',
    `the proxy ${proxy.host} refuses the tunnel (HTTP status ${status}): ${remedy}`,
  );
}

/** The library reports the proxy's reply (RFC 1928, section 6) only in its message. */
const SOCKS_TARGET_FAILURE = /(Host|Network)Unreachable|ConnectionRefused|TTLExpired/;

async function socksHandshake(socket: Socket, proxy: URL, target: URL): Promise<void> {
  const [userId, password] = [percentDecoded(proxy.username), percentDecoded(proxy.password)];
  await SocksClient.createConnection({
    command: 'connect',
    existing_socket: socket,
    proxy: { type: 5, host: bareHost(proxy), port: portOf(proxy), userId, password },
    destination: { host: bareHost(target), port: portOf(target) },
  }).catch((error: unknown) => {
    const [reply] = SOCKS_TARGET_FAILURE.exec(causeOf(error)) ?? [];
    throw reply === undefined ? error : targetUnreachable(proxy, reply);
  });
}

const targetUnreachable = (proxy: URL, cause: string): ProxyError =>
  new ProxyError('target', `the proxy ${proxy.host} cannot connect to the server (${cause})`);

const causeOf = (error: unknown): string =>
  classifyNetworkError(textAt(error, 'code') ?? '')?.description ??
  (error instanceof Error ? error.message : 'unknown error');
