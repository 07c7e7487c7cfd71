/** A protected shop with DR test checks, and a local server that answers them. `setUp` assigns the exported variables. */

import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { readOwn } from '../../../hack/harness/read.ts';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';

export let key: { readonly namespace: string; readonly name: string };
export let lab: Lab;
export let antipode: Antipode;
export let shop: Shop;
export let web: Server;
/** The requests that the restored application received. */
export const requests: string[] = [];

const checksIn = (namespace: string) => [
  { name: 'the shop answers', http: { service: `${namespace}/web`, path: '/healthz' }, timeout: '5s' },
  {
    name: 'an order can be placed',
    http: {
      service: `${namespace}/web:80`,
      method: 'POST',
      path: '/orders?test=1',
      headers: [{ name: 'X-Test', value: 'yes' }],
      body: '{"test": true}',
      expect: { status: 201, bodyMatches: '"id": *[0-9]+' },
    },
  },
  { name: 'prices are complete', job: { fromCronJob: `${namespace}/price-check` } },
];

async function status(name: string): Promise<DRExecutionStatus> {
  const text = await readOwn(lab.objective, 'drexecutions', key.namespace, name);
  const { status: found = {} }: { status?: DRExecutionStatus } = JSON.parse(text);
  return found;
}

export const begin = (name: string, kind = 'Test') =>
  apply(lab.objective, [
    {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { name, namespace: key.namespace },
      spec: { scenario: key.name, kind, reason: 'quarterly audit' },
    },
  ]);

export async function until(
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

export const hasEnded = ({ finishedAt }: DRExecutionStatus): boolean => finishedAt !== undefined;

export const drTestNamespaces = (cluster: LabCluster) =>
  cluster.kubectl(['get', 'namespaces', '-l', 'antipode.dev/drill', '-o', 'name']);
export const untilNothingIsLeft = () =>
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

/** @param namespace of the shop. Each file needs its own, because a lab keeps the objects of earlier files. */
export async function setUp(namespace: string): Promise<void> {
  key = { namespace: `${namespace}-dr`, name: 'shop' };
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['recovery.tests=true'] });
  shop = await loadShop(namespace);
  await deployShop(lab.source, shop);
  web = await listen();
  const { port } = web.address() as AddressInfo;
  const annotations = { 'lab.antipode.dev/answered-by': String(port) };
  const patch = JSON.stringify({ spec: { template: { metadata: { annotations } } } });
  await lab.source.kubectl(['-n', namespace, 'patch', 'deployment', 'web', '-p', patch]);
  // A point from the middle of the rollout would restore the old template, whose Pods nothing answers.
  await lab.source.kubectl(['-n', namespace, 'rollout', 'status', 'deployment/web', '--timeout=180s']);
  // Most charts name their only port, and the API server's proxy then requires that name.
  const named = JSON.stringify([{ op: 'add', path: '/spec/ports/0/name', value: 'http' }]);
  await lab.source.kubectl(['-n', namespace, 'patch', 'service', 'web', '--type=json', '-p', named]);
  const container = { name: 'check', image: 'registry.example/price-check:1' };
  const template = { spec: { restartPolicy: 'Never', containers: [container] } };
  await apply(lab.source, [
    {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'price-check', namespace },
      spec: { schedule: '0 3 * * *', suspend: true, jobTemplate: { spec: { template } } },
    },
  ]);
  await apply(lab.objective, [
    aNamespace(key.namespace),
    aScenario(lab, {
      ...key,
      namespaces: shop.namespaces,
      spec: {
        replication: { volumes: { strategy: 'Exclude' } },
        verification: { checks: checksIn(namespace) },
      },
    }),
  ]);
}

export async function tearDown(): Promise<void> {
  await antipode?.remove();
  await lab.source.kubectl(['delete', 'namespace', ...shop.namespaces, '--wait=false', '--ignore-not-found']);
  await new Promise((resolve) => web?.close(resolve));
}
