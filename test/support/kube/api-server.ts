/**
 * A local TLS server whose responses the test supplies, and kubeconfigs that point to it. It does not implement the
 * Kubernetes API: use it to test how requests reach a server.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Instant } from '../../../src/domain/base/time.ts';
import { type Connection, parseKubeconfig } from '../../../src/system/kube/client/kubeconfig.ts';
import type { ResourceType } from '../../../src/system/kube/cluster.ts';
import { KEY_OF_SERVER_CERTIFICATE, SERVER_CERTIFICATE } from './certificates.ts';

export interface TestServer {
  readonly port: number;
  /** Counts the connections that are open now. */
  connections(): number;
  /** Counts all connections opened so far. */
  opened(): number;
  close(): Promise<void>;
}

/**
 * @param answer receives the request's bearer token, or '' if it has none
 * @param upgrade handles upgrade requests; without it they are passed to `answer`
 */
export async function startServer(
  answer: (token: string, request: IncomingMessage, response: ServerResponse) => void,
  upgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer) => void,
): Promise<TestServer> {
  const open = new Set<Socket>();
  let opened = 0;
  // API servers prefer HTTP/2. This one cannot speak it, so a client that offers it fails.
  const ALPNProtocols = ['h2', 'http/1.1'];
  const server = createServer({ cert: SERVER_CERTIFICATE, key: KEY_OF_SERVER_CERTIFICATE, ALPNProtocols });
  server.on('connection', (socket: Socket) => {
    opened += 1;
    open.add(socket);
    socket.on('close', () => open.delete(socket));
  });
  server.on('request', (request: IncomingMessage, response: ServerResponse) =>
    answer((request.headers.authorization ?? '').replace('Bearer ', ''), request, response),
  );
  if (upgrade !== undefined) server.on('upgrade', upgrade);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a server without a port');
  return {
    port: address.port,
    connections: () => open.size,
    opened: () => opened,
    close: () => {
      for (const socket of open) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

/** Returns a self-contained kubeconfig, as stored in a Secret. */
export function kubeconfigOf(
  server: string,
  user: object,
  authority = SERVER_CERTIFICATE,
  clusterFields: object = {},
): string {
  const cluster = {
    server,
    'certificate-authority-data': Buffer.from(authority).toString('base64'),
    ...clusterFields,
  };
  return JSON.stringify({
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'x', user: 'x' } }],
    clusters: [{ name: 'x', cluster }],
    users: [{ name: 'x', user }],
  });
}

/** @throws Error if the kubeconfig is invalid at `now` */
export function connectionFrom(kubeconfig: string, now: Instant): Connection {
  const parsed = parseKubeconfig(kubeconfig, { kind: 'secret' }, now);
  if (parsed.kind === 'invalid') throw new Error(parsed.message);
  return parsed.connection;
}

/** The aggregated discovery document of a server that has only these kinds of the core group. */
export const discoveryOf = (
  types: readonly Pick<ResourceType, 'resource' | 'kind' | 'namespaced' | 'verbs'>[],
): object => ({
  kind: 'APIGroupDiscoveryList',
  items: [
    {
      versions: [
        {
          version: 'v1',
          resources: types.map(({ resource, kind, namespaced, verbs }) => ({
            resource,
            responseKind: { kind },
            scope: namespaced ? 'Namespaced' : 'Cluster',
            verbs,
          })),
        },
      ],
    },
  ],
});
