/**
 * Sets up the demo in containers. It creates three kind clusters with real Pods, and runs the commands in
 * docs/quick-start.md, with an RPO of a minute, until a shop and its PostgreSQL database are protected.
 */
import { cp } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { bundle } from '../bundle.ts';
import { OPERATOR_NAMESPACE } from '../harness/install.ts';
import { bash, kindDirectory } from '../kind/bash.ts';
import {
  addressOf,
  downClusters,
  s3Endpoint,
  shopIn,
  startDns,
  startNode,
  upClusters,
} from '../kind/clusters.ts';
import { follow, shopWith } from '../kind/follow.ts';
import { countOrders } from '../kind/orders.ts';
import type { Clusters } from '../lab/types.ts';
import { kindOwner, markKindAsDemo, OTHER_KIND_CLUSTERS } from './ownership.ts';
import type { Count, Place } from './place.ts';
import type { Stages } from './stages.ts';

const ROOT = join(import.meta.dirname, '..', '..');
/** Not copied to the checkout: the quick start either rebuilds these or does not need them. */
const EXCLUDED = ['node_modules', '.git', 'coverage', 'dist'];
/** The quick start sets the region's `failure.for` to 30 s. */
const TIMEOUT_SECONDS = { verdict: 90, failover: 600 };

/** The quick start's sections, up to the one that protects the application. */
const SECTIONS = [
  ['1', 'Building the image'],
  ['2', 'Installing Antipode'],
  ['3', 'Protecting the shop'],
] as const;

/** Resolves when the shop is protected. */
export async function onContainers(stages: Stages): Promise<Place> {
  const { chapter, stage, detail } = stages;
  await stage('Building the CLI', bundle);
  const clusters = await stage(
    'Starting three kind clusters with separate storage, an S3 server, DNS, and a shop with 10,000 orders (several minutes)',
    async () => {
      if (kindOwner(process.env) === 'other') throw new Error(OTHER_KIND_CLUSTERS);
      await downClusters(detail);
      markKindAsDemo(process.env);
      const created = await upClusters(detail);
      await startDns(detail);
      return created;
    },
  );
  const checkout = join(kindDirectory(process.env), 'checkout');
  await cp(ROOT, checkout, { recursive: true, filter: (path) => !EXCLUDED.includes(basename(path)) });
  const reader = {
    cwd: checkout,
    shop: await shopIn(clusters.source.name),
    s3: await s3Endpoint(),
    show: detail,
    say: detail,
  };
  chapter('Protection');
  for (const [section, what] of SECTIONS)
    await stage(`${what} (step ${section} of the quick start)`, () =>
      follow(reader, 'quick-start', section, shopWith({ rpo: '1m' })),
    );
  await stage('Enabling automatic failover and DNS cutover', () => automate(clusters, detail));
  const { objective, source, recovery } = clusters;
  const sourceAddress = await addressOf(source.name);
  return {
    clusters,
    seconds: TIMEOUT_SECONDS,
    loseSource: () => source.kill(),
    restartSource: () => startNode(source.name, sourceAddress),
    count: () => count(clusters),
    recoveryAddress: () => addressOf(recovery.name),
    metrics: () =>
      objective.kubectl([
        'get',
        '--raw',
        `/api/v1/namespaces/${OPERATOR_NAMESPACE}/services/antipode:http/proxy/metrics`,
      ]),
    afterwards: [`curl ${await shopIn(recovery.name)}    # request the recovered shop`],
  };
}

/** Enables automatic failover and DNS. The records point to the nodes, which serve the shop on a node port. */
async function automate(
  { source, recovery, objective, dns }: Clusters,
  detail: Stages['detail'],
): Promise<void> {
  const record = {
    hostname: `shop.${dns.zone}`,
    source: { addresses: [await addressOf(source.name)] },
    recovery: { addresses: [await addressOf(recovery.name)] },
  };
  const answers = { service: 'shop/web', expect: { bodyMatches: ', 10000 of the first 10000,' } };
  const spec = {
    verification: { checks: [{ name: 'orders are there', http: answers }] },
    failover: { mode: 'Automatic' },
    dns: { records: [record], authoritativeServers: [dns.server] },
  };
  const patch = JSON.stringify({ spec });
  detail(`kubectl -n dr patch drs shop --type=merge --patch '${patch}'`);
  await objective.kubectl(['-n', 'dr', 'patch', 'drs', 'shop', '--type=merge', '--patch', patch]);
}

async function count({ source, recovery }: Clusters): Promise<Count> {
  const { first, taken, missing, missingMillis } = await countOrders(source, recovery);
  if (first !== 10_000 || taken === 0)
    throw new Error(
      `recovered ${first} of the initial 10,000 orders, and ${taken - missing} of ${taken} later orders`,
    );
  const lost = missing === 0 ? 'none' : `${missing} (the last ${(missingMillis / 1000).toFixed(1)} s)`;
  return {
    message: `All 10,000 initial orders were recovered. Orders placed later: ${taken}. Lost: ${lost}.`,
    missingMillis,
  };
}

/** Returns the last lines of the operator's log. Fails if the operator has not been started. */
export const operatorLog = (): Promise<string> =>
  bash(`kubectl --context objective -n ${OPERATOR_NAMESPACE} logs deployment/antipode --tail=15`);
