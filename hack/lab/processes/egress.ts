/**
 * Proxies an API server's connections to webhooks, kubelets and Pods. Pod addresses are simulated, so a Pod
 * annotation names the local port that serves it. No connection leaves the machine.
 */
import { createServer, type IncomingMessage } from 'node:http';
import { connect, isIP, isIPv4, type LookupFunction } from 'node:net';
import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { type ApiClient, listSchema } from './api-client.ts';
import { LOOPBACK } from './ports.ts';

/** The Pod annotation that names the local port to which all of the Pod's ports are mapped. */
const ANSWERED_BY = 'lab.antipode.dev/answered-by';
/** The API server passes this text to its client. It mimics the error for a closed port. */
const REFUSED = 'connect: connection refused';

const podSchema = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
});

interface Target {
  readonly host: string;
  readonly port: number;
}

/**
 * Serves the cluster's API server for the lifetime of this process, across API server restarts.
 * @param socket the path on which the API server requests connections
 * @param kubeletPort the local port that stands for the kubelets of all simulated nodes
 */
export async function serveEgress(
  socket: string,
  api: Pick<ApiClient, 'ok'>,
  kubeletPort?: number,
): Promise<void> {
  const server = createServer((_request, response) => response.writeHead(405).end());
  server.on('connect', (request: IncomingMessage, client: Duplex) => {
    client.on('error', () => client.destroy());
    const { url = '' } = request;
    targetOf(kubeletPort !== undefined && url.endsWith(':10250') ? `${LOOPBACK}:${kubeletPort}` : url, api)
      .then((target) => (target === undefined ? refuse(client, REFUSED) : tunnel(client, target)))
      .catch((error: unknown) => refuse(client, error instanceof Error ? error.message : String(error)));
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(socket, resolve);
  });
  server.unref();
}

/** Classifies an address as local or as a Pod's. Returns undefined for any other address. */
export function routeOf(address: string): ({ readonly kind: 'machine' | 'pod' } & Target) | undefined {
  const [, bracketed, plain = '', port] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(address) ?? [];
  const host = bracketed ?? plain;
  if (host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'))) {
    return { kind: 'machine', host, port: Number(port) };
  }
  return isIP(host) === 0 ? undefined : { kind: 'pod', host, port: Number(port) };
}

async function targetOf(address: string, api: Pick<ApiClient, 'ok'>): Promise<Target | undefined> {
  const route = routeOf(address);
  if (route?.kind !== 'pod') return route;
  const selector = encodeURIComponent(`status.podIP=${route.host},status.phase=Running`);
  const list = listSchema.parse(JSON.parse(await api.ok('GET', `/api/v1/pods?fieldSelector=${selector}`)));
  const [port] = list.items.flatMap((pod) => podSchema.parse(pod).metadata.annotations[ANSWERED_BY] ?? []);
  return port === undefined ? undefined : { host: LOOPBACK, port: Number(port) };
}

function tunnel(client: Duplex, target: Target): void {
  const server = connect({ ...target, lookup: lookUpLocalhost, allowHalfOpen: true, noDelay: true });
  const refused = (error: Error) => refuse(client, `connect: ${error.message}`);
  server.once('error', refused);
  server.once('connect', () => {
    server.off('error', refused);
    server.on('error', () => client.destroy());
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    client.pipe(server).pipe(client);
  });
  client.once('close', () => server.destroy());
}

/** Resolves `localhost`, the only hostname that gets here, to loopback without using the system resolver. */
const lookUpLocalhost: LookupFunction = (_name, _options, answer) =>
  answer(null, [
    { address: LOOPBACK, family: 4 },
    { address: '::1', family: 6 },
  ]);

/** The API server includes the status line in its own response. */
function refuse(client: Duplex, reason: string): void {
  client.end(`HTTP/1.1 502 ${reason.replace(/\s+/g, ' ')}\r\n\r\n`);
}
