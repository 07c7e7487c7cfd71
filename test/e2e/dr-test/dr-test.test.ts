/**
 * Tests DR tests: a recovery point is restored next to production, checked and removed. The shop's own objects are
 * the same before and after, and its RPO is met throughout.
 */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';

const NAMESPACE = 'drill-dr';
const key = { namespace: NAMESPACE, name: 'shop' };
let lab: Lab;
let antipode: Antipode;
let shop: Shop;
let web: Server;
/** The requests that the restored application received. */
const requests: string[] = [];

const checks = [
  { name: 'the shop answers', http: { service: 'tested/web', path: '/healthz' }, timeout: '5s' },
  {
    name: 'an order can be placed',
    http: {
      service: 'tested/web:80',
      method: 'POST',
      path: '/orders?test=1',
      headers: [{ name: 'X-Test', value: 'yes' }],
      body: '{"test": true}',
      expect: { status: 201, bodyMatches: '"id": *[0-9]+' },
    },
  },
  { name: 'prices are complete', job: { fromCronJob: 'tested/price-check' } },
];

async function status(name: string): Promise<DRExecutionStatus> {
  const text = await lab.objective.kubectl(['-n', NAMESPACE, 'get', 'drx', name, '-o', 'json']);
  const { status: found = {} }: { status?: DRExecutionStatus } = JSON.parse(text);
  return found;
}

const begin = (name: string, kind = 'Test') =>
  apply(lab.objective, [
    {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { name, namespace: NAMESPACE },
      spec: { scenario: key.name, kind, reason: 'quarterly audit' },
    },
  ]);

async function until(
  name: string,
  accept: (found: DRExecutionStatus) => boolean,
): Promise<DRExecutionStatus> {
  let last: DRExecutionStatus = {};
  return waitFor({ what: `DRExecution ${name}`, seconds: 180, every: 200 }, async () => {
    last = await status(name);
    return accept(last) ? last : undefined;
  }).catch(async (error: unknown) => {
    console.log(JSON.stringify(last, undefined, 1), (await antipode.log()).split('\n').slice(-40).join('\n'));
    throw error;
  });
}

const hasEnded = ({ finishedAt }: DRExecutionStatus): boolean => finishedAt !== undefined;
const messageOf = ({ steps = [] }: DRExecutionStatus, id: string) =>
  steps.find((step) => step.id === id)?.message;

/** Returns the stable fields of the shop's and its DR tests' objects. Leftovers of earlier tests may disappear. */
async function objectsIn(cluster: LabCluster): Promise<readonly string[]> {
  const kinds =
    'namespaces,deployments,statefulsets,services,configmaps,secrets,ingresses,persistentvolumes,clusterroles';
  const text = await cluster.kubectl(['get', kinds, '-A', '-o', 'json']);
  const { items }: { items: { kind: string; metadata: Fields; spec?: unknown; data?: unknown }[] } =
    JSON.parse(text);
  return items
    .filter(({ metadata }) => !String(metadata['name']).startsWith('antipode'))
    .map(({ kind, metadata, spec, data }) =>
      JSON.stringify([kind, metadata['namespace'], metadata['name'], metadata['labels'], spec, data]),
    )
    .filter((object) => object.includes(shop.namespaces[0]))
    .toSorted();
}

const drTestNamespaces = (cluster: LabCluster) =>
  cluster.kubectl(['get', 'namespaces', '-l', 'antipode.dev/drill', '-o', 'name']);
const untilNothingIsLeft = () =>
  waitFor({ what: 'the DR test namespaces to be deleted', seconds: 60 }, async () =>
    (await drTestNamespaces(lab.recovery)) === '' ? true : undefined,
  );

function listen(): Promise<Server> {
  const server = createServer((request, response) => {
    const { method, url, headers } = request;
    requests.push(`${method} ${url} ${String(headers['x-test'] ?? '')}`.trim());
    response.statusCode = method === 'POST' ? 201 : 200;
    response.end(method === 'POST' ? '{"id": 7}' : 'ok');
  });
  return new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(server)));
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['recovery.tests=true'] });
  shop = await loadShop('tested');
  await deployShop(lab.source, shop);
  web = await listen();
  const { port } = web.address() as AddressInfo;
  const annotations = { 'lab.antipode.dev/answered-by': String(port) };
  const patch = JSON.stringify({ spec: { template: { metadata: { annotations } } } });
  await lab.source.kubectl(['-n', 'tested', 'patch', 'deployment', 'web', '-p', patch]);
  const container = { name: 'check', image: 'registry.example/price-check:1' };
  const template = { spec: { restartPolicy: 'Never', containers: [container] } };
  await apply(lab.source, [
    {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'price-check', namespace: 'tested' },
      spec: { schedule: '0 3 * * *', suspend: true, jobTemplate: { spec: { template } } },
    },
  ]);
  await apply(lab.objective, [
    aNamespace(NAMESPACE),
    aScenario(lab, { ...key, namespaces: shop.namespaces, spec: { verification: { checks } } }),
  ]);
});

afterAll(async () => {
  await antipode?.remove();
  await lab.source.kubectl(['delete', 'namespace', ...shop.namespaces, '--wait=false', '--ignore-not-found']);
  await new Promise((resolve) => web?.close(resolve));
});

it('a DR test before the first recovery point is refused immediately, with the reason', async () => {
  await apply(lab.objective, [
    aScenario(lab, { namespace: NAMESPACE, name: 'new', namespaces: ['not-there-yet'] }),
  ]);
  await untilScenario(
    lab,
    antipode,
    { ...key, name: 'new' },
    'accepted',
    (seen) => seen['acceptedSpec'] !== undefined,
  );
  await lab.objective.kubectl(['create', '-f', '-'], {
    input: JSON.stringify({
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { name: 'too-early', namespace: NAMESPACE },
      spec: { scenario: 'new', kind: 'Test' },
    }),
  });
  expect(await until('too-early', hasEnded)).toMatchObject({
    phase: 'Refused',
    message: expect.stringContaining('no verified recovery point yet'),
  });
});

describe('a DR test', () => {
  it('restores the shop, verifies its isolation, runs the checks, and cleans up', async () => {
    await untilScenario(lab, antipode, key, 'protected', isProtected);
    const before = await Promise.all([lab.source, lab.recovery].map(objectsIn));
    await begin('audit');
    const found = await until('audit', hasEnded);

    expect(found).toMatchObject({ phase: 'Succeeded', message: expect.stringContaining('3 checks passed') });
    expect(messageOf(found, 'prepare')).toContain('their isolation is verified');
    expect(messageOf(found, 'check/the shop answers')).toBe('GET /healthz returned 200: ok');
    expect(found.report?.criticalPath?.at(-1)?.id).toMatch(/^restore\//);
    expect(found.report?.network?.map(({ to, latency }) => [to, latency])).toEqual(
      [lab.source, lab.recovery].map(({ name }) => [`the API server of ${name}`, expect.any(String)]),
    );
    expect(requests.toSorted()).toEqual(['GET /healthz', 'POST /orders?test=1 yes']);
    expect(await drTestNamespaces(lab.recovery)).toBe('');
    expect(await Promise.all([lab.source, lab.recovery].map(objectsIn))).toEqual(before);
    const seen = await untilScenario(lab, antipode, key, 'proven', ({ proven }) => proven !== undefined);
    expect(seen).toMatchObject({ activeRegion: lab.source.name, proven: { execution: 'audit' } });
    expect(isProtected(seen)).toBe(true);
  });

  it('succeeds when the operator is killed during each kind of step', async () => {
    await begin('killed');
    for (const kind of ['Prepare', 'Restore', 'Check', 'Cleanup'] as const) {
      await until(
        'killed',
        ({ steps = [], finishedAt }) =>
          finishedAt !== undefined || steps.some((step) => step.kind === kind && step.phase === 'Running'),
      );
      await antipode.killAndRestart();
    }
    expect(await until('killed', hasEnded)).toMatchObject({ phase: 'Succeeded' });
    expect(await drTestNamespaces(lab.recovery)).toBe('');
  });

  it('reports why a broken application failed, and the scenario stays protected', async () => {
    web.closeAllConnections();
    await new Promise((resolve) => web.close(resolve));
    await begin('broken');
    const found = await until('broken', hasEnded);

    expect(found).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/The DR test of \S+ failed/),
    });
    expect(found.message).toContain('check/the shop answers');
    expect(await drTestNamespaces(lab.recovery)).toBe('');
    const seen = await untilScenario(
      lab,
      antipode,
      key,
      'Proven is False',
      (one) => conditionIn(one, 'Proven')?.status === 'False',
    );
    expect(isProtected(seen)).toBe(true);
  });

  it('restores nothing if the network does not isolate the application', async () => {
    const annotate = (value: string) =>
      lab.recovery.kubectl(['annotate', '--overwrite', 'namespace', 'kube-system', value]);
    await annotate('lab.antipode.dev/policies=ignored');
    await begin('open');
    const found = await until('open', hasEnded);
    await annotate('lab.antipode.dev/policies-');

    expect(found).toMatchObject({ phase: 'Failed', message: expect.stringContaining('withoutIsolation') });
    expect(found.steps?.some(({ kind, attempts }) => kind === 'Restore' && attempts !== undefined)).toBe(
      false,
    );
    await untilNothingIsLeft();
  });

  it('is aborted by a failover, which does not wait for it', async () => {
    await begin('interrupted');
    await until('interrupted', ({ steps = [] }) =>
      steps.some(({ kind, phase }) => kind === 'Restore' && phase === 'Running'),
    );
    await begin('failover', 'Failover');

    expect(await until('interrupted', hasEnded)).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('DRExecution failover is moving the application'),
    });
    expect(await until('failover', hasEnded)).toMatchObject({ phase: 'Succeeded' });
    await untilNothingIsLeft();
  });
});
