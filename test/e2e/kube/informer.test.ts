/** Tests the informer against a real API server, with faults that commonly crash, stall or overload watch clients. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { millis, seconds } from '../../../src/domain/base/time.ts';
import type { Cluster, Informer } from '../../../src/system/kube/cluster.ts';
import { isAtMost } from '../../../src/system/kube/resource-version.ts';
import { DEFAULT_INFORMER_TIMING, type InformerTiming } from '../../../src/system/kube/watch/informer.ts';
import { getLab } from '../lab.ts';
import {
  CONFIG_MAPS,
  configMap,
  core,
  directKubeconfig,
  freshNamespace,
  serverPort,
  type TestClient,
  testClient,
} from './client.ts';
import { type TcpProxy, tcpProxy } from './tcp-proxy.ts';

const POLL_OPTIONS = { timeout: 120_000, interval: 100 };
const QUICK: InformerTiming = { ...DEFAULT_INFORMER_TIMING, backoff: { base: millis(100), max: seconds(1) } };
const { signal } = new AbortController();

let server: LabCluster;
let namespace: string;
/** Connects directly, bypassing the faults that these tests inject. */
let writer: Cluster;
let proxy: TcpProxy;
let client: TestClient;
let stop: AbortController;

beforeAll(async () => {
  server = (await getLab()).recovery;
  namespace = await freshNamespace(server, 'informer');
  writer = testClient(directKubeconfig(server)).cluster;
  proxy = await tcpProxy(serverPort(server));
});
afterEach(async () => {
  stop.abort();
  await client.cluster.close();
  await proxy.listen();
});
afterAll(async () => {
  await writer.close();
  await proxy.close();
});

/** Starts an informer for the namespace's ConfigMaps through the proxy. */
function inform(
  onChange: (name: string) => void = () => undefined,
  timing: InformerTiming = QUICK,
  kubeconfig = directKubeconfig(server, proxy.port),
): Informer {
  client = testClient(kubeconfig, { informerTiming: timing, pageSize: 3 });
  stop = new AbortController();
  const options = { namespace, onChange: ({ name }: { name: string }) => onChange(name) };
  return client.cluster.informer(CONFIG_MAPS, options, stop.signal);
}
const write = (name: string, data: Record<string, string> = {}) =>
  writer.apply(configMap(namespace, name, data), { fieldManager: 'test', force: true }, signal);
const names = (informer: Informer): string[] => informer.list().map(({ metadata }) => metadata.name);
const untilCached = (informer: Informer, name: string) =>
  expect.poll(() => informer.get({ namespace, name })?.metadata.name, POLL_OPTIONS).toBe(name);
const count = (verb: string): number => client.calls.filter((call) => call.verb === verb).length;

test('a short watch timeout yields bookmarks for a quiet kind, without a relist or a backoff', async () => {
  // The regular bookmark needs a watch that lasts a minute, and a watch after a backoff would come too late.
  const backoff = { base: seconds(3600), max: seconds(3600) };
  client = testClient(directKubeconfig(server), { informerTiming: { ...DEFAULT_INFORMER_TIMING, backoff } });
  stop = new AbortController();
  const options = { namespace, watchTimeout: seconds(5) };
  const informer = client.cluster.informer(core('podtemplates', 'PodTemplate'), options, stop.signal);
  await informer.synced(signal);
  await expect.poll(() => count('watch'), POLL_OPTIONS).toBeGreaterThan(1);

  const unrelated = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name: 'unrelated' } };
  const { resourceVersion } = (await writer.create(unrelated, signal)).metadata;

  await expect.poll(() => isAtMost(resourceVersion, informer.position()), POLL_OPTIONS).toBe(true);
  expect(count('list')).toBe(1);
});

test('caches the first list, follows changes and deletions, and passes only keys to the handler', async () => {
  for (let index = 0; index < 7; index += 1) await write(`first-${index}`);
  const notified: unknown[] = [];
  client = testClient(directKubeconfig(server), { pageSize: 3 });
  stop = new AbortController();
  const informer = client.cluster.informer(
    CONFIG_MAPS,
    { namespace, onChange: (ref) => notified.push(ref) },
    stop.signal,
  );
  await informer.synced(signal);
  expect(names(informer)).toEqual(expect.arrayContaining(['first-0', 'first-6']));
  const ref = { group: '', kind: 'ConfigMap', namespace, name: 'first-3' };
  expect(notified).toContainEqual(ref);

  await write('first-3', { changed: 'yes' });
  await expect
    .poll(() => informer.get({ namespace, name: 'first-3' })?.['data'], POLL_OPTIONS)
    .toEqual({ changed: 'yes' });
  const found = informer.get({ namespace, name: 'first-3' });
  expect([found?.apiVersion, found?.kind, found?.metadata['managedFields']]).toEqual([
    'v1',
    'ConfigMap',
    undefined,
  ]);
  expect(found?.metadata.creationTimestamp).toMatch(/^\d{4}-\d\d-\d\dT[\d:]+Z$/);

  await writer.remove(CONFIG_MAPS, { namespace, name: 'first-3' }, signal);
  await expect.poll(() => informer.get({ namespace, name: 'first-3' }), POLL_OPTIONS).toBeUndefined();
});

test('resumes after a connection reset without listing again', async () => {
  const informer = inform();
  await informer.synced(signal);
  await write('before-reset');
  await untilCached(informer, 'before-reset');
  const lists = count('list');
  proxy.reset();
  await write('after-reset');
  await untilCached(informer, 'after-reset');
  expect(count('list')).toBe(lists);
  expect(client.restarts).toContain('Unreachable');
});

test('retries when the first list fails', async () => {
  const started = performance.now();
  await proxy.refuse();
  const informer = inform();
  await expect.poll(() => client.restarts.length, POLL_OPTIONS).toBeGreaterThan(1);
  expect(informer.staleness()).toBeUndefined();
  await proxy.listen();
  await informer.synced(signal);
  expect(informer.staleness()).toBeLessThanOrEqual(performance.now() - started);
});

test('survives the stop and start of its API server', async () => {
  const informer = inform();
  await informer.synced(signal);
  await write('before-restart');
  await untilCached(informer, 'before-restart');
  await server.stopControlPlane();
  await expect.poll(() => client.restarts.length, POLL_OPTIONS).toBeGreaterThan(0);
  await server.start();
  await write('after-restart');
  await untilCached(informer, 'after-restart');
});

test('lists again when its resourceVersion has expired, and detects deletions that it missed', async () => {
  const notified: string[] = [];
  const informer = inform((name) => notified.push(name));
  await write('deleted-meanwhile');
  await informer.synced(signal);
  await untilCached(informer, 'deleted-meanwhile');

  await proxy.refuse();
  proxy.reset();
  await writer.remove(CONFIG_MAPS, { namespace, name: 'deleted-meanwhile' }, signal);
  // Discard the history in both the watch cache and etcd.
  await server.stopControlPlane();
  await server.start();
  await server.forgetHistory();
  notified.length = 0;
  await proxy.listen();

  await expect
    .poll(() => informer.get({ namespace, name: 'deleted-meanwhile' }), POLL_OPTIONS)
    .toBeUndefined();
  expect(client.restarts).toContain('Gone');
  expect(notified).toContain('deleted-meanwhile');
  await write('after-expiry');
  await untilCached(informer, 'after-expiry');
});

test('a handler that throws or rejects is logged, and stops neither the informer nor its progress', async () => {
  let calls = 0;
  const throwing = (): void => {
    calls += 1;
    if (calls % 2 === 0) throw new Error('handler failed');
    return Promise.reject(new Error('handler rejected')) as never;
  };
  client = testClient(directKubeconfig(server, proxy.port), { informerTiming: QUICK });
  stop = new AbortController();
  const informer = client.cluster.informer(CONFIG_MAPS, { namespace, onChange: throwing }, stop.signal);
  await informer.synced(signal);
  await write('thrown-1');
  await untilCached(informer, 'thrown-1');
  const afterFirst = calls;
  proxy.reset();
  await write('thrown-2');
  await untilCached(informer, 'thrown-2');
  // The new watch resumed after the first event, so the handler was called only for the second object.
  expect(calls).toBe(afterFirst + 1);
  const logged = client.lines.filter(({ message }) => message === 'informer change handler failed');
  expect(logged.length).toBe(calls);
});

test('stopped during its first list, it never opens a watch', async () => {
  await server.link.delay(300);
  const informer = inform(undefined, QUICK, await server.linkedKubeconfig());
  const synced = informer.synced(signal);
  stop.abort(new Error('stopped by the test'));
  await expect(synced).rejects.toThrow('stopped by the test');
  await expect
    .poll(() => client.calls.map(({ verb, code }) => [verb, code]), POLL_OPTIONS)
    .toEqual([['list', 'Cancelled']]);
  await server.link.delay(0);
  // A few calls over the same link take as long as opening a watch would.
  for (let index = 0; index < 5; index += 1) await client.cluster.raw('/readyz', signal);
  expect(count('watch')).toBe(0);
});

test('a watch that times out is resumed without a list, with backoff if it was short-lived', async () => {
  const timing = { ...QUICK, watchFrom: seconds(1), watchTo: seconds(1), healthyAfter: seconds(60) };
  const informer = inform(undefined, timing);
  await informer.synced(signal);
  const lists = count('list');
  await expect.poll(() => client.restarts.length, POLL_OPTIONS).toBeGreaterThanOrEqual(4);
  expect(new Set(client.restarts)).toEqual(new Set(['TimedOut']));
  await write('after-timeouts');
  await untilCached(informer, 'after-timeouts');
  expect(count('list')).toBe(lists);
  // Each watch ends after a second and is followed by an increasing backoff.
  expect(client.lines.filter(({ message }) => message === 'restarting watch').length).toBe(
    client.restarts.length,
  );
});

test('bookmarks, about one a minute, keep a watch fresh while only unwatched objects change', async () => {
  const changes: string[] = [];
  const informer = inform((name) => changes.push(name), DEFAULT_INFORMER_TIMING);
  await informer.synced(signal);
  await expect.poll(() => count('watch'), POLL_OPTIONS).toBe(1);
  const elsewhere = await freshNamespace(server, 'elsewhere');
  await writer.create(configMap(elsewhere, 'not-watched'), signal);
  const notified = changes.length;
  const ages: number[] = [];
  // A bookmark resets the staleness without calling the handler.
  const hasReceivedBookmark = (): boolean => {
    ages.push(informer.staleness() ?? 0);
    return ages.some((age, index) => age < (ages[index - 1] ?? 0) - 1000);
  };
  await expect.poll(hasReceivedBookmark, { timeout: 200_000, interval: 500 }).toBe(true);
  expect([changes.length, client.restarts]).toEqual([notified, []]);
});

test('a watch without any activity is restarted, with a list only on every second restart', async () => {
  const timing = { ...QUICK, silence: seconds(2), healthyAfter: seconds(1) };
  const informer = inform(undefined, timing);
  await informer.synced(signal);
  const first = count('list');
  await expect.poll(() => client.restarts.length, POLL_OPTIONS).toBeGreaterThanOrEqual(4);
  expect(new Set(client.restarts)).toEqual(new Set(['Silent']));
  // Poll, because the list starts shortly after the restart is recorded.
  const due = () => first * (1 + Math.floor(client.restarts.length / 2));
  await expect.poll(() => count('list') - due(), POLL_OPTIONS).toBe(0);
  await write('after-silence');
  await untilCached(informer, 'after-silence');
});

test('a half-open connection is detected by its inactivity, and replaced', async () => {
  const timing = { ...QUICK, silence: seconds(3) };
  client = testClient(await server.linkedKubeconfig(), {
    informerTiming: timing,
    callDeadline: seconds(2),
    listDeadline: seconds(2),
  });
  stop = new AbortController();
  const informer = client.cluster.informer(CONFIG_MAPS, { namespace }, stop.signal);
  await informer.synced(signal);
  await expect.poll(() => count('watch'), POLL_OPTIONS).toBeGreaterThan(0);
  await server.link.cut();
  await expect.poll(() => client.restarts, POLL_OPTIONS).toContain('Silent');
  await write('while-cut');
  expect(informer.get({ namespace, name: 'while-cut' })).toBeUndefined();
  await server.link.heal();
  await untilCached(informer, 'while-cut');
});

test('closing the client stops its informers', async () => {
  const informer = inform();
  await informer.synced(signal);
  await client.cluster.close();
  await expect.poll(() => proxy.open(), POLL_OPTIONS).toBe(0);
  await write('after-close');
  expect(informer.get({ namespace, name: 'after-close' })).toBeUndefined();
});
