import type { ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { afterEach, expect, test } from 'vitest';
import {
  connectionFrom,
  discoveryOf,
  kubeconfigOf,
  startServer,
  type TestServer,
} from '../../../../test/support/kube/api-server.ts';
import { CERTIFICATE, KEY_OF_CERTIFICATE } from '../../../../test/support/kube/certificates.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { instant } from '../../../domain/base/time.ts';
import { systemClock } from '../../clock.ts';
import type { ResourceType } from '../cluster.ts';
import { unobservedClient } from '../observers.ts';
import { createCluster, type RenewableCluster } from './cluster-client.ts';
import type { Connection } from './kubeconfig.ts';
import { createConnectionPool } from './system-pool.ts';

const IN_2026 = instant(Date.parse('2026-06-01T00:00:00Z'));
const never = new AbortController().signal;
const PODS: ResourceType = {
  group: '',
  version: 'v1',
  resource: 'pods',
  kind: 'Pod',
  namespaced: true,
  verbs: ['list', 'watch'],
};

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function server(answer: Parameters<typeof startServer>[0]): Promise<TestServer> {
  const started = await startServer(answer);
  cleanups.push(() => started.close());
  return started;
}

const withUser = (user: object, { port }: TestServer): Connection =>
  connectionFrom(kubeconfigOf(`https://localhost:${port}`, user), IN_2026);
const withToken = (token: string, api: TestServer): Connection => withUser({ token }, api);
const withCertificate = (api: TestServer): Connection =>
  withUser(
    {
      'client-certificate-data': Buffer.from(CERTIFICATE).toString('base64'),
      'client-key-data': Buffer.from(KEY_OF_CERTIFICATE).toString('base64'),
    },
    api,
  );

function clientWith(connection: Connection): RenewableCluster {
  const options = { name: 'west', clock: systemClock, random: () => 0, log: silent };
  const cluster = createCluster(connection, {
    ...options,
    openPool: createConnectionPool,
    observer: unobservedClient,
  });
  cleanups.push(() => cluster.close());
  return cluster;
}

interface Held {
  readonly token: string;
  readonly response: ServerResponse;
}

/** A server that echoes the request's token, but holds its first response to `/held`. */
async function holding() {
  let arrive: (held: Held) => void = () => undefined;
  const held = new Promise<Held>((resolve) => {
    arrive = resolve;
  });
  let isFirst = true;
  const api = await server((token, { url }, response) => {
    if (url === '/held' && isFirst) arrive({ token, response });
    else response.end(token);
    isFirst &&= url !== '/held';
  });
  return { api, held };
}

test('new credentials apply from the next request, over the existing connections', async () => {
  const api = await server((token, _, response) => response.end(token));
  const cluster = clientWith(withToken('0', api));
  for (const token of ['1', '2', '3', '4', '5', '6']) {
    cluster.renew(withToken(token, api));
    expect(await cluster.raw('/readyz', never)).toBe(token);
  }
  // A call may begin before the connection of the last one is free again.
  expect(api.opened()).toBeLessThanOrEqual(2);
});

test.each([
  ['another token', (api: TestServer) => withToken('two', api), 'two'],
  ['a certificate', withCertificate, ''],
])('a call in flight completes when its token is replaced by %s', async (_, renewed, next) => {
  const { api, held } = await holding();
  const cluster = clientWith(withToken('one', api));
  const answer = cluster.raw('/held', never);
  const { token, response } = await held;
  cluster.renew(renewed(api));
  expect(await cluster.raw('/readyz', never)).toBe(next);
  response.end(token);
  expect(await answer).toBe('one');
});

test('a call that gets 401 after its credentials were rotated in flight is retried with the new ones', async () => {
  const { api, held } = await holding();
  const cluster = clientWith(withToken('one', api));
  const answer = cluster.raw('/held', never);
  const { response } = await held;
  cluster.renew(withToken('two', api));
  response.writeHead(401).end();
  expect(await answer).toBe('two');
});

test('a call that gets 401 with the current credentials is not retried', async () => {
  let requestCount = 0;
  const api = await server((_token, _request, response) => {
    requestCount += 1;
    response.writeHead(401).end();
  });
  const cluster = clientWith(withToken('one', api));
  cluster.renew(withToken('two', api));
  await expect(cluster.raw('/readyz', never)).rejects.toMatchObject({ code: 'Unauthorized' });
  expect(requestCount).toBe(1);
});

test('a watch continues without a relist when the credentials change', async () => {
  const requests: string[] = [];
  let watch: ServerResponse | undefined;
  const api = await server((token, { url = '' }, response) => {
    if (url === '/readyz') return response.end(token);
    const isWatch = url.includes('watch=');
    requests.push(isWatch ? 'watch' : 'list');
    if (!isWatch) return response.end(JSON.stringify({ metadata: { resourceVersion: '1' }, items: [] }));
    watch = response;
    return response.writeHead(200).flushHeaders();
  });
  const cluster = clientWith(withToken('one', api));
  const pods = cluster.informer(PODS, {}, never);
  await expect.poll(() => watch).toBeDefined();
  cluster.renew(withCertificate(api));
  expect(await cluster.raw('/readyz', never)).toBe('');
  const metadata = { name: 'late', namespace: 'shop', resourceVersion: '2' };
  watch?.write(`${JSON.stringify({ type: 'ADDED', object: { kind: 'Pod', apiVersion: 'v1', metadata } })}\n`);
  await expect.poll(() => pods.list().length).toBe(1);
  expect(requests).toEqual(['list', 'watch']);
});

test('however often the credentials change, no more connections stay open than are in use', async () => {
  const api = await server((token, _, response) => response.end(token));
  const cluster = clientWith(withToken('one', api));
  for (let round = 0; round < 10; round += 1) {
    cluster.renew(withCertificate(api));
    await cluster.raw('/readyz', never);
    cluster.renew(withToken('two', api));
    await cluster.raw('/readyz', never);
  }
  await expect.poll(() => api.connections()).toBe(1);
});

test('a client that was closed stays closed whatever credentials it gets', async () => {
  const api = await server((token, _, response) => response.end(token));
  const cluster = clientWith(withToken('one', api));
  await cluster.close();
  cluster.renew(withToken('two', api));
  await expect(cluster.raw('/readyz', never)).rejects.toMatchObject({
    message: expect.stringContaining('closed'),
  });
});

test('only four status writes of a kind are in flight, and other writes pass them', async () => {
  const held: ServerResponse[] = [];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'shop', name: 'web' } };
  const api = await server((_, { url = '', method }, response) => {
    if (url.includes('/status')) held.push(response);
    else response.end(JSON.stringify(method === 'GET' ? discoveryOf([PODS]) : pod));
  });
  const cluster = clientWith(withToken('0', api));
  const stop = new AbortController();
  const writes = Promise.allSettled(
    Array.from({ length: 40 }, () =>
      cluster.apply(pod, { fieldManager: 'test', subresource: 'status' }, stop.signal),
    ),
  );

  await cluster.apply(pod, { fieldManager: 'test' }, never);

  await expect.poll(() => held.length).toBe(4);
  stop.abort();
  await writes;
});

test('a dry-run deletion is marked in both its body and its query', async () => {
  const seen: unknown[] = [];
  const api = await server((_, request, response) => {
    void json(request).then((body) => {
      seen.push({ url: request.url, body });
      return response.end('{}');
    });
  });

  await clientWith(withToken('0', api)).remove(PODS, { namespace: 'shop', name: 'web' }, never, {
    dryRun: true,
  });

  expect(seen).toMatchObject([
    { url: '/api/v1/namespaces/shop/pods/web?dryRun=All', body: { dryRun: ['All'] } },
  ]);
});

test('a server without aggregated discovery is an error, and not a cluster without kinds', async () => {
  const api = await server((_token, _request, response) =>
    response.end('{"kind":"APIGroupList","groups":[]}'),
  );

  await expect(clientWith(withToken('token', api)).discover(never)).rejects.toThrow('Kubernetes 1.31');
});

test.each([200, 403])(
  'a kind of an absent group costs one request, and is found once that returns %i',
  async (status) => {
    const paths: string[] = [];
    let isInstalled = false;
    const resources = [{ resource: 'queues', responseKind: { kind: 'Queue' }, verbs: ['get'] }];
    const group = { metadata: { name: 'example.com' }, versions: [{ version: 'v1', resources }] };
    const api = await server((_token, { url = '' }, response) => {
      paths.push(url);
      if (url === '/apis/example.com') response.writeHead(isInstalled ? status : 404).end('{}');
      else response.end(JSON.stringify({ kind: 'APIGroupDiscoveryList', items: isInstalled ? [group] : [] }));
    });
    const cluster = clientWith(withToken('token', api));
    const lookUp = () => cluster.typeFor({ group: 'example.com', kind: 'Queue' }, never);
    await cluster.discover(never);
    paths.length = 0;

    expect(await lookUp()).toBeUndefined();
    expect(paths).toEqual(['/apis/example.com']);
    isInstalled = true;
    expect(await lookUp()).toMatchObject({ resource: 'queues' });
  },
);
