/** Serves the operator's liveness, readiness and metrics endpoints, read-only over plain HTTP inside the cluster. */
import type { Metrics } from '../reporting/metrics/metrics.ts';
import { type Listen, type ListenAddress, listenText } from '../system/server/listen.ts';

/** What this replica is still waiting for. Empty when it is ready. */
type Missing = () => readonly string[];

export interface RunningServer {
  readonly address: string;
  close(): Promise<void>;
}

/**
 * Resolves once the server is listening.
 * @throws the system error when the address cannot be bound
 */
export async function serve(
  listen: Listen,
  address: ListenAddress,
  missing: Missing,
  metrics: Metrics,
): Promise<RunningServer> {
  const listener = await listen(address, (path, respond) => {
    handleRequest(path, missing, metrics).then(
      ({ status, contentType, body }) => respond(status, contentType).end(body),
      (error: unknown) => respond(500, 'text/plain').end(String(error)),
    );
  });
  return { address: listenText(listener.host, listener.port), close: () => listener.close() };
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

async function handleRequest(path: string, missing: Missing, metrics: Metrics): Promise<Reply> {
  const [route = '/'] = path.split('?');
  switch (route) {
    case '/healthz':
      // Responding is the whole check: only a hung process fails it.
      return plain(200, 'ok');
    case '/readyz': {
      const awaited = missing();
      return awaited.length === 0 ? plain(200, 'ok') : plain(503, `not ready: ${awaited.join('; ')}`);
    }
    case '/metrics':
      return { status: 200, ...(await metrics.render()) };
    default:
      return plain(404, 'not found; try /healthz, /readyz or /metrics');
  }
}
