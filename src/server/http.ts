/** Serves the operator's liveness, readiness and metrics endpoints, read-only over plain HTTP inside the cluster. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Metrics } from '../metrics/metrics.ts';
import { type ListenAddress, listenText } from './listen.ts';

export interface Health {
  /** What this replica is still waiting for. Empty when it is ready. */
  missing(): readonly string[];
}

export interface RunningServer {
  readonly address: string;
  close(): Promise<void>;
}

/**
 * Resolves once the server is listening.
 * @throws the system error when the address cannot be bound
 */
export async function serve(
  { host, port }: ListenAddress,
  health: Health,
  metrics: Metrics,
): Promise<RunningServer> {
  const server = createServer((request, response) => {
    handleRequest(request.url ?? '/', health, metrics).then(
      ({ status, contentType, body }) =>
        response.writeHead(status, { 'content-type': contentType }).end(body),
      (error: unknown) => response.writeHead(500, { 'content-type': 'text/plain' }).end(String(error)),
    );
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(host === undefined ? { port } : { host, port }, resolve);
  });
  return { address: addressOf(server), close: () => closed(server) };
}

interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

const plain = (status: number, body: string): Reply => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${body}\n`,
});

async function handleRequest(path: string, health: Health, metrics: Metrics): Promise<Reply> {
  const [route = '/'] = path.split('?');
  switch (route) {
    case '/healthz':
      // Responding is the whole check: only a hung process fails it.
      return plain(200, 'ok');
    case '/readyz': {
      const missing = health.missing();
      return missing.length === 0 ? plain(200, 'ok') : plain(503, `not ready: ${missing.join('; ')}`);
    }
    case '/metrics':
      return { status: 200, ...(await metrics.render()) };
    default:
      return plain(404, 'not found; try /healthz, /readyz or /metrics');
  }
}

function addressOf(server: Server): string {
  const address: AddressInfo | string | null = server.address();
  return address === null || typeof address === 'string'
    ? String(address)
    : listenText(address.address, address.port);
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve, reject) => {
    server.close((error) => (error === undefined ? resolve() : reject(error)));
    server.closeAllConnections();
  });
}
