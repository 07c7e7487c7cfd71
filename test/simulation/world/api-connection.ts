/** The connections from a process to an API server, with their latency and faults. */
import type {
  ConnectionPool,
  HttpRequest,
  HttpResponse,
} from '../../../src/system/kube/client/connection-pool.ts';
import type { Connection } from '../../../src/system/kube/client/kubeconfig.ts';
import { onAbort } from '../../../src/system/runtime/deadline.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { type Client, flakyFault, latency, socketError, TextBody } from './client.ts';
import { openExec } from './exec.ts';
import type { Surroundings } from './surroundings.ts';
import { acceptsToken } from './tokens.ts';

const WATCH_LAG_MILLIS = 5000;
const SLOW_MILLIS = 1500;
const REJECTION = {
  kind: 'response',
  status: 500,
  body: JSON.stringify({
    kind: 'Status',
    code: 500,
    reason: 'InternalError',
    message: 'etcdserver: leader changed',
  }),
} as const;

const RESOURCE =
  /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/[^/?]+(?=\/))?\/([^/?]+)(?:\/[^/?]+(\/[^/?]+)?)?/;

/** It omits the object's name, which may be random. Access reviews and the Lease do not count as writes. */
function writeName(cluster: ModelCluster, { method, path }: HttpRequest): string | undefined {
  if (method === 'GET') return undefined;
  const [, resource = '', subresource = ''] = RESOURCE.exec(path) ?? [];
  if (resource === 'leases' || resource.startsWith('selfsubject')) return undefined;
  // A group is named after its region.
  const subject = /\/drexecutions\/(west|north)-/.test(path) ? 'groups' : resource;
  return `${cluster.name}:${path.includes('dryRun=') ? 'DRYRUN' : method}:${subject}${subresource}`;
}

export function connectionPool(world: Surroundings, client: Client, first: Connection): ConnectionPool {
  const route = (request: HttpRequest) => world.strangers.route(first.host, client, request);
  let connection = first;
  let isClosed = false;
  const send = (request: HttpRequest): Promise<HttpResponse> => {
    if (request.signal.aborted) return Promise.reject(request.signal.reason);
    if (isClosed) return Promise.reject(socketError('UND_ERR_CLOSED'));
    const cluster = route(request);
    return cluster === undefined
      ? Promise.reject(socketError('ECONNREFUSED'))
      : exchange(world, client, cluster, {
          ...request,
          token: connection.kubeConfig.getCurrentUser()?.token,
        });
  };
  // Each request has a connection of its own, so there is none to retire.
  const nothing = (): void => undefined;
  return {
    authenticated: async () => ({ headers: {}, send, retire: nothing }),
    webSocket: (request) => {
      const cluster = route(request);
      return cluster
        ? openExec(world, client, cluster, request)
        : Promise.reject(socketError('ECONNREFUSED'));
    },
    renew: (renewed) => {
      connection = renewed;
    },
    retireCalls: nothing,
    close: async () => {
      isClosed = true;
    },
  };
}

/** A request that has been sent arrives, even if its sender has cancelled it or was killed. */
function exchange(
  world: Surroundings,
  client: Client,
  cluster: ModelCluster,
  request: HttpRequest & { readonly token: string | undefined },
): Promise<HttpResponse> {
  const { scheduler, faults, timeline } = world;
  const { method, path, body, signal } = request;
  const write = writeName(cluster, request);
  client.onSend?.(write);
  if (client.onSend !== undefined && write !== undefined && !write.includes(':DRYRUN:'))
    for (const listener of world.writeListeners) listener(cluster, request);
  client.inside?.onRequest();
  if (client.inside !== undefined && write !== undefined && !write.includes(':DRYRUN:'))
    for (const listener of world.agentListeners) listener(cluster, request);
  const delay = faults.has(`slow ${cluster.name}`)
    ? SLOW_MILLIS
    : (world.queueMillis?.(cluster, request) ?? 0);
  return new Promise((resolve, reject) => {
    const reply = (settle: () => void): void => void scheduler.after(latency(client), settle, client.process);
    scheduler.after(latency(client) + delay, () => {
      if (faults.has(`partition ${cluster.name}`) && client.inside?.region !== cluster) return;
      if (cluster.isDown) return reply(() => reject(socketError('ECONNREFUSED')));
      if (!acceptsToken(world, cluster.name, request.token))
        return reply(() => resolve({ statusCode: 401, headers: {}, body: new TextBody('') }));
      const fault =
        (write === undefined ? undefined : client.onArrival?.(write)) ??
        (faults.has(`flaky ${cluster.name}`) ? flakyFault(client) : undefined);
      const headers = request.headers as Readonly<Record<string, string>>;
      const answer =
        fault === 'reject'
          ? REJECTION
          : cluster.api.handle({ method, path, headers, user: 'admin', ...(body !== null && { body }) });
      const statusCode = answer.kind === 'watch' ? 200 : answer.status;
      const detail = write === undefined ? 'requests' : 'writes';
      if (write !== undefined) timeline.trace(`${path}${body}`);
      if (timeline.shows(detail))
        timeline.note(
          detail,
          `${client.process.name}: ${cluster.name} ${method} ${path} ${statusCode} ${fault ?? ''}`,
        );
      if (answer.kind === 'response' && statusCode === 422 && write?.endsWith('/status'))
        world.violate('unexpected-error', `the CRD rejects a status: ${answer.body}`);
      if (answer.kind === 'response' && statusCode === 400 && method === 'GET')
        world.violate('unexpected-error', `the request for ${path} is malformed: ${answer.body}`);
      if (fault === 'lose-response') return reply(() => reject(socketError('ECONNRESET')));
      const response = {
        statusCode,
        headers: { date: new Date(scheduler.now + cluster.api.skewMillis).toUTCString() },
        body:
          answer.kind === 'watch'
            ? watchBody(world, client, cluster, answer, signal)
            : new TextBody(answer.body),
      };
      reply(() => resolve(response));
    });
  });
}

function watchBody(
  world: Surroundings,
  client: Client,
  { name }: ModelCluster,
  watch: Extract<ReturnType<ModelCluster['api']['handle']>, { kind: 'watch' }>,
  signal: AbortSignal,
): HttpResponse['body'] {
  const { scheduler, faults } = world;
  /** Undefined ends the stream. */
  const lines: (string | undefined)[] = [];
  let wake: (() => void) | undefined;
  let lastAt = 0;
  let isHalfOpen = false;
  const deliver = (line?: string): void => {
    isHalfOpen ||= faults.has(`partition ${name}`);
    if (isHalfOpen || client.process.isKilled) return;
    const lag = faults.has(`slow-watches ${name}`) ? WATCH_LAG_MILLIS : 0;
    lastAt = Math.max(lastAt, client.process.frozenUntil + 1, scheduler.now + latency(client) + lag);
    const arrive = (): void => {
      lines.push(line);
      wake?.();
    };
    scheduler.after(lastAt - scheduler.now, arrive, client.process);
  };
  const stop = watch.start({ send: deliver, end: () => deliver() });
  onAbort(signal, () => {
    stop();
    wake?.();
  });
  return {
    text: async () => world.notModelled('reading a watch as one text'),
    async *[Symbol.asyncIterator]() {
      for (;;) {
        if (lines.length === 0 && !signal.aborted) await new Promise<void>((resolve) => (wake = resolve));
        signal.throwIfAborted();
        const line = lines.shift();
        if (line === undefined) return;
        yield Buffer.from(line);
      }
    },
  };
}
