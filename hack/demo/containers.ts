/**
 * The demo in containers: three clusters of kind with real Pods, on which docs/getting-started/quick-start.md is followed
 * word for word until a shop with its PostgreSQL is protected.
 */
import { cp } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { bundle } from '../bundle.ts';
import { OPERATOR_NAMESPACE } from '../harness/install.ts';
import { bash, kindDirectory } from '../kind/bash.ts';
import { addressOf, downClusters, s3Endpoint, shopIn, startDns, upClusters } from '../kind/clusters.ts';
import { follow } from '../kind/follow.ts';
import { countOrders } from '../kind/orders.ts';
import type { Clusters } from '../lab/types.ts';
import type { Count, Place } from './place.ts';
import type { Stages } from './stages.ts';

const ROOT = join(import.meta.dirname, '..', '..');
/** Made anew from the lock file, or of no use to the quick start. */
const LEFT_OUT = ['node_modules', '.git', 'coverage', 'dist'];
/** failure.for of the quick start's region is 30 s. */
const SECONDS = { verdict: 90, failover: 600 };

/** Of the quick start, up to a scenario that is protected. */
const SECTIONS = [
  ['1', 'Installing the operator'],
  ['2', 'Connecting the regions'],
  ['3', 'Protecting the shop'],
] as const;

/** Up to a shop that is protected. */
export async function onContainers(stages: Stages): Promise<Place> {
  const { stage, say, show } = stages;
  await stage('Building the command line', bundle);
  const clusters = await stage(
    'Starting three clusters of kind: a shop with 10,000 orders in one, separate storage in each, an S3 server, and DNS',
    async () => {
      await downClusters();
      const made = await upClusters(say);
      await startDns(say);
      return made;
    },
  );
  const checkout = join(kindDirectory(process.env), 'checkout');
  await cp(ROOT, checkout, { recursive: true, filter: (path) => !LEFT_OUT.includes(basename(path)) });
  const reader = {
    cwd: checkout,
    shop: await shopIn(clusters.source.name),
    s3: await s3Endpoint(),
    show,
    say,
  };
  for (const [section, what] of SECTIONS)
    await stage(`${what}, as docs/getting-started/quick-start.md says`, () =>
      follow(reader, 'getting-started/quick-start', section),
    );
  await stage('Having names move, and failovers start, by themselves', () => automate(clusters, show));
  const { objective, source, recovery } = clusters;
  return {
    clusters,
    seconds: SECONDS,
    loseSource: () => source.kill(),
    count: () => count(clusters),
    recoveryAddress: () => addressOf(recovery.name),
    metrics: () =>
      objective.kubectl([
        'get',
        '--raw',
        `/api/v1/namespaces/${OPERATOR_NAMESPACE}/services/antipode:http/proxy/metrics`,
      ]),
    afterwards: [`curl ${await shopIn(recovery.name)}    # the shop that came back`],
  };
}

/** The names of the shop lead to the nodes, which serve it on a port of theirs. */
async function automate({ source, recovery, objective, dns }: Clusters, show: Stages['show']): Promise<void> {
  const record = {
    hostname: `shop.${dns.zone}`,
    source: { addresses: [await addressOf(source.name)] },
    recovery: { addresses: [await addressOf(recovery.name)] },
  };
  const answers = { service: 'shop/web', expect: { bodyMatches: '[1-9]' } };
  const spec = {
    // The API server is on the only node there, and no policy holds for what a Pod sends to its own node.
    verification: { withoutIsolation: true, checks: [{ name: 'the shop answers', http: answers }] },
    failover: { mode: 'Automatic' },
    dns: { records: [record], authoritativeServers: [dns.server] },
  };
  const patch = JSON.stringify({ spec });
  show(`kubectl -n dr patch drs shop --type=merge --patch '${patch}'`);
  await objective.kubectl(['-n', 'dr', 'patch', 'drs', 'shop', '--type=merge', '--patch', patch]);
}

async function count({ source, recovery }: Clusters): Promise<Count> {
  const { first, taken, missing, missingMillis } = await countOrders(source, recovery);
  if (first !== 10_000 || taken === 0)
    throw new Error(
      `of the first 10,000 orders ${first} came back, of later ones ${taken - missing} of ${taken}`,
    );
  const lost = missing === 0 ? 'none' : `${missing}, of ${(missingMillis / 1000).toFixed(1)} s`;
  return {
    message: `all of the first 10,000 orders are there again; of the ${taken} that were taken later ${lost} are missing`,
    missingMillis,
  };
}

/** The end of the operator's log, when it got so far as to be started. */
export const operatorLog = (): Promise<string> =>
  bash(`kubectl --context objective -n ${OPERATOR_NAMESPACE} logs deployment/antipode --tail=15`);
