/** Moves the shop's orders to CloudNativePG, adds Redis and a bucket, and protects all three with replicators. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash, bashWithLibrary } from '../../hack/kind/bash.ts';
import { addressOf, shopIn } from '../../hack/kind/clusters.ts';
import { shopWith } from '../../hack/kind/follow.ts';
import { compareOrders, type Orders } from '../../hack/kind/orders.ts';
import type { Cluster, Clusters } from '../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import type { Site } from './site.ts';

const ROOT = join(import.meta.dirname, '..', '..');
export const POSTGRESQL = 'localhost/antipode-kind/postgresql:15';

export const apply = (cluster: Cluster, object: object) =>
  cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(object) });

/** @returns its rows, with `|` between columns */
export async function query(
  region: Cluster,
  text: string,
  cluster = 'orders',
  namespace = 'shop-data',
): Promise<readonly string[]> {
  const psql = [
    'exec',
    `service/${cluster}-rw`,
    '-c',
    'postgres',
    '--pod-running-timeout=1s',
    '--',
    'psql',
    'app',
    '-Atc',
    text,
  ];
  return (await region.kubectl(['-n', namespace, ...psql])).split('\n').filter((row) => row !== '');
}

export const redis = async (region: Cluster, ...words: string[]) =>
  (await region.kubectl(['-n', 'queue', 'exec', 'queue-0', '--', 'redis-cli', ...words])).trim();

/** Writes ten orders a second, and logs the acknowledged ones on the node, where they outlive the Pod. */
const CUSTOMER = {
  volumes: [{ name: 'log', hostPath: { path: '/var/log' } }],
  containers: [
    {
      name: 'customer',
      command: [
        'sh',
        '-c',
        `while :; do psql -qAtc "INSERT INTO orders (item) VALUES ('later') RETURNING id, at" >>/log/orders; sleep 0.1; done`,
      ],
      volumeMounts: [{ name: 'log', mountPath: '/log' }],
    },
  ],
};

/** Compares the orders that `from` has acknowledged since a time with those that `to` has. */
export async function ordersOf(
  from: Cluster,
  to: Cluster,
  since: number,
  namespace?: string,
): Promise<Orders> {
  const log = await bashWithLibrary(`"$RUNTIME" cp ${from.name}-control-plane:/var/log/orders - | tar -xO`);
  const recent = log
    .split('\n')
    .filter((line) => Date.parse(`${line.split('|')[1]?.replace(' ', 'T')}:00`) >= since);
  return compareOrders(
    recent.join('\n'),
    await query(to, 'SELECT id, at, item FROM orders', 'orders', namespace),
  );
}

/** Drops what a node sends to another, or only to one of its ports. @returns what repairs the link */
export async function cutLink(from: Cluster, to: Cluster, port?: number): Promise<() => Promise<unknown>> {
  const rule = `POSTROUTING -d ${await addressOf(to.name)} ${port === undefined ? '' : `-p tcp --dport ${port}`} -j DROP`;
  const change = (flag: string) =>
    bashWithLibrary(`"$RUNTIME" exec ${from.name}-control-plane iptables -t mangle ${flag} ${rule}`);
  await change('-I');
  return () => change('-D');
}

async function moveOrders({ source }: Clusters): Promise<void> {
  await source.kubectl([
    '-n',
    'shop-data',
    'delete',
    'statefulset/db',
    'service/db',
    'pvc/data-db-0',
    '--ignore-not-found',
  ]);
  const spec = { instances: 1, imageName: POSTGRESQL, storage: { size: '1Gi' } };
  await waitFor({ what: "CloudNativePG's webhook", seconds: 120, every: 2000 }, () =>
    apply(source, {
      apiVersion: 'postgresql.cnpg.io/v1',
      kind: 'Cluster',
      metadata: { namespace: 'shop-data', name: 'orders' },
      spec,
    }),
  );
  await source.kubectl([
    '-n',
    'shop-data',
    'wait',
    '--for=condition=Ready',
    '--timeout=10m',
    'cluster/orders',
  ]);
  await query(source, `SET ROLE app; ${await readFile(join(ROOT, 'hack/kind/app/rows.sql'), 'utf8')}`);
  const PGPASSWORD = await source.kubectl([
    '-n',
    'shop-data',
    'get',
    'secret/orders-app',
    '-o',
    'jsonpath={.data.password}',
  ]);
  const secret = { data: { PGPASSWORD }, stringData: { PGHOST: 'orders-rw.shop-data', PGUSER: 'app' } };
  await source.kubectl(['-n', 'shop', 'patch', 'secret/db', '-p', JSON.stringify(secret)]);
  await source.kubectl([
    '-n',
    'shop',
    'patch',
    'deployment/orders',
    '-p',
    JSON.stringify({ spec: { template: { spec: CUSTOMER } } }),
  ]);
  await source.kubectl(['-n', 'shop', 'rollout', 'restart', 'deployment/web']);
}

export async function addQueue({ source, recovery }: Clusters): Promise<void> {
  const example = await readFile(join(ROOT, 'examples/replicators/redis.yaml'), 'utf8');
  for (const [region, peer] of [
    [source, recovery],
    [recovery, source],
  ] as const) {
    await region.kubectl(['apply', '-f', '-'], {
      input: example.replaceAll('image: redis:7', 'image: localhost/antipode-kind/redis:7'),
    });
    const stringData = { REDISCLI_AUTH: 'correct-horse', PEER: await addressOf(peer.name) };
    await apply(region, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'queue', name: 'queue' },
      stringData,
    });
  }
}

const folder = (prefix: string) =>
  `{ bucket: points, prefix: ${prefix}, region: eu-central-1, endpoint: "https://s3.example.com", forcePathStyle: true, credentialsSecret: bucket }`;

const REPLICATORS = `        prefix: dr
    replicators:
      - { name: orders, cloudNativePG: { cluster: shop-data/orders, history: { every: 1m, keep: 2 } } }
      - { name: queue, job: { template: queue/queue-mirror }, clients: [Deployment/shop/orders] }
      - name: invoices
        clients: [Deployment/shop/orders]
        bucket: { source: ${folder('west')}, recovery: ${folder('north')} }
`;

export async function protectReplicatedShop(site: Site): Promise<void> {
  await bash(join(ROOT, 'hack/kind/cloudnative-pg/up.sh'));
  await Promise.all([moveOrders(site.clusters), addQueue(site.clusters), site.follow('quick-start', '1')]);
  // Either region can be killed, so both need a probe.
  const northProbe = `--probe recovery:eu-north-1a=${await shopIn('eu-north')}`;
  await site.follow('quick-start', '2', (text) => text.replace('--no-policy', `--no-policy ${northProbe}`));
  await site.follow('configure/replicators', 'CloudNativePG');
  const failure = JSON.stringify({ spec: { failure: { for: '30s', recoverAfter: '20s' } } });
  for (const { name } of [site.clusters.source, site.clusters.recovery])
    await site.clusters.objective.kubectl(['patch', `rh/${name}`, '--type=merge', '-p', failure]);
  await site.follow('quick-start', '3', shopWith({ rpo: '3m', more: REPLICATORS }));
}

export function scenarioIn({ objective }: Clusters, scenario = 'shop') {
  const read = async <Status>(resource: string): Promise<Status> =>
    JSON.parse(await objective.kubectl(['-n', 'dr', 'get', resource, '-o', 'json'])).status ?? {};
  const start = (name: string, kind: string) =>
    apply(objective, {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { namespace: 'dr', name },
      spec: { scenario, kind },
    });
  return {
    untilReplicatingFrom: ({ name }: Cluster) =>
      waitFor({ what: `replication from ${name}`, seconds: 600, every: 2000 }, async () => {
        const status = await read<DRScenarioStatus>(`drs/${scenario}`);
        const unmet = (status.conditions ?? []).filter(
          ({ type, status: value }) =>
            ['ReplicatorsReady', 'Fenced', 'Closable'].includes(type) && value !== 'True',
        );
        if (status.activeRegion !== name || status.phase !== 'Protected' || unmet.length > 0)
          throw new Error(`${status.phase} ${JSON.stringify(unmet)}`);
        return status;
      }),
    /** @param onPoll called with each state until the execution has ended */
    execute: async (name: string, kind: string, onPoll?: (status: DRExecutionStatus) => Promise<void>) => {
      await start(name, kind);
      // A watch takes no CPU time from the clusters, unlike polling with kubectl.
      const ended = ['wait', '--for=jsonpath={.status.finishedAt}', '--timeout=15m', `drx/${name}`];
      if (onPoll === undefined) await objective.kubectl(['-n', 'dr', ...ended]);
      return waitFor({ what: `DRExecution ${name}`, seconds: 900, every: 300 }, async () => {
        const status = await read<DRExecutionStatus>(`drx/${name}`);
        if (status.finishedAt !== undefined) return status;
        await onPoll?.(status);
        return undefined;
      });
    },
  };
}
