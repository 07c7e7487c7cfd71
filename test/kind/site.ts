/**
 * What the tests with real Pods have in common: three kind clusters that have nothing of Antipode but a shop to
 * protect, a clean clone, a user who types what the documentation says, and the count of the orders that a lost
 * region has cost. See hack/kind/README.md.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { downClusters, s3Endpoint, shopIn, upClusters } from '../../hack/kind/clusters.ts';
import { follow } from '../../hack/kind/follow.ts';
import { countOrders } from '../../hack/kind/orders.ts';
import type { Clusters } from '../../hack/lab/types.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const say = (line: string) => console.log(line);

export interface Site {
  readonly clusters: Clusters;
  /** Does what a section of a page in docs says; see `follow`. */
  follow(page: string, heading: string, change?: (text: string) => string): Promise<void>;
  remove(): Promise<void>;
}

/** @param storage whether both regions see each other's volumes and snapshots */
export async function makeSite(storage: 'shared' | 'apart'): Promise<Site> {
  const clusters = await upClusters(say, storage);
  const cwd = await mkdtemp(join(tmpdir(), 'antipode-kind-'));
  await bash(`git clone --quiet --depth 1 file://${ROOT} ${cwd}`);
  const reader = { cwd, shop: await shopIn(clusters.source.name), s3: await s3Endpoint(), say };
  return {
    clusters,
    follow: (...section) => follow(reader, ...section),
    remove: async () => {
      await downClusters();
      await rm(cwd, { recursive: true, force: true });
    },
  };
}

/** In milliseconds. */
export interface Loss {
  /** Since 1970. */
  readonly lostAt: number;
  /** Of the 10,000 orders that the shop had from the first. */
  readonly first: number;
  /** From the first order that is not there again to the last that was taken. */
  readonly missing: number;
  /** What the report of the execution calls lost. */
  readonly reported: number;
}

/** Loses the region while the shop takes orders, fails over as the quick start says, and counts. */
export async function loseRegion(site: Site): Promise<Loss> {
  const { source, recovery, objective } = site.clusters;
  await source.kill();
  const lostAt = Date.now();
  await waitFor({ what: 'the region to be judged Failed', seconds: 180 }, async () => {
    const verdict = await objective.kubectl(['get', 'rh', source.name, '-o', 'jsonpath={.status.verdict}']);
    return verdict === 'Failed' ? true : undefined;
  });
  await site.follow('getting-started/quick-start', '5');
  const orders = await countOrders(source, recovery);
  const report = ['-o', 'jsonpath={.status.report.achievedRpoMillis}'];
  const reported = Number(await objective.kubectl(['-n', 'dr', 'get', 'drx', 'fire-in-eu-west', ...report]));
  console.log({ orders, reported });
  return { lostAt, first: orders.first, missing: orders.missingMillis, reported };
}
