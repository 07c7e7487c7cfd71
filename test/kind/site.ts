/**
 * Shared setup for the tests with real Pods: three kind clusters with a shop but without Antipode, and a clean clone in
 * which the commands from the docs are run. Also measures the orders lost in a region outage. See hack/kind/README.md.
 */
import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { bash, kindDirectory } from '../../hack/kind/bash.ts';
import { downClusters, type Storage, s3Endpoint, shopIn, upClusters } from '../../hack/kind/clusters.ts';
import { follow } from '../../hack/kind/follow.ts';
import { countOrders } from '../../hack/kind/orders.ts';
import { type Cluster, type Clusters } from '../../hack/lab/types.ts';
import type { DRExecutionSpec, DRExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const say = (line: string) => console.log(line);

export interface Site {
  readonly clusters: Clusters;
  /** Runs the commands in one section of a page in docs; see `follow`. */
  follow(page: string, heading: string, change?: (text: string) => string): Promise<void>;
  /** Runs a command in the clone, where the quick start installs the CLI. @returns its output */
  run(command: string): Promise<string>;
  remove(): Promise<void>;
}

/**
 * @param storage see `upClusters`
 * @param s3Cluster the cluster whose S3 server the docs' commands use
 */
export async function makeSite(storage: Storage, s3Cluster = 'objective'): Promise<Site> {
  const clusters = await upClusters(say, storage);
  if (s3Cluster !== 'objective') await bash(`${join(ROOT, 'hack/kind/s3.sh')} ${s3Cluster}`);
  const { cwd, hasRelease } = await cleanClone();
  const buildOnce = (text: string) => (hasRelease ? text.replace('make image release', 'make image') : text);
  const reader = { cwd, shop: await shopIn(clusters.source.name), s3: await s3Endpoint(s3Cluster), say };
  return {
    clusters,
    follow: (page, heading, change = (text) => text) =>
      follow(reader, page, heading, (text) => buildOnce(change(text))),
    run: (command) => bash(command, { cwd }),
    remove: async () => (process.env['ANTIPODE_KIND_KEEP'] === 'true' ? undefined : downClusters(say)),
  };
}

/** Building the release files takes minutes, so the tests of one commit share those of the first. */
async function cleanClone() {
  const clones = join(kindDirectory(process.env), 'clones');
  const cwd = join(clones, await bash('git rev-parse HEAD'));
  const hasRelease = existsSync(join(cwd, 'dist/release'));
  if (hasRelease)
    await bash('git reset --quiet --hard && git clean -qfdx -e /dist -e /node_modules', { cwd });
  else {
    await rm(clones, { recursive: true, force: true });
    await mkdir(cwd, { recursive: true });
    await bash(`git clone --quiet --depth 1 file://${ROOT} .`, { cwd });
  }
  return { cwd, hasRelease };
}

/** Points the commands and the scenario of Velero's page to another S3 server. */
export const notOnAws = (text: string, endpoint: string): string =>
  text
    .replace('region=eu-central-1', `region=eu-central-1,s3ForcePathStyle=true,s3Url=${endpoint}`)
    .replace('region: eu-central-1', `region: eu-central-1, endpoint: "${endpoint}", forcePathStyle: true`);

export async function untilSourceIs(
  { objective, source }: Clusters,
  verdict: 'Healthy' | 'Failed',
): Promise<void> {
  await objective.kubectl([
    'wait',
    `rh/${source.name}`,
    `--for=jsonpath={.status.verdict}=${verdict}`,
    '--timeout=10m',
  ]);
}

/** Returns the status of the shop's newest execution of a kind. The CLI generates their names. */
export async function executionOfShop(
  { clusters }: Site,
  kind: 'Test' | 'Failover',
): Promise<DRExecutionStatus> {
  const list = ['-n', 'dr', 'get', 'drx', '--sort-by=.metadata.creationTimestamp', '-o', 'json'];
  const executions: { spec: DRExecutionSpec; status: DRExecutionStatus }[] = JSON.parse(
    await clusters.objective.kubectl(list),
  ).items;
  const newest = executions.findLast(({ spec }) => spec.scenario === 'shop' && spec.kind === kind);
  if (newest === undefined) throw new Error(`the shop has no ${kind}`);
  return newest.status;
}

/** Whether the region has Pods of the shop that have not ended. */
export async function hasPods(region: Cluster): Promise<boolean> {
  const namespaces = await region.kubectl([
    'get',
    'pods',
    '-A',
    '-o',
    'jsonpath={.items[*].metadata.namespace}',
    '--field-selector=status.phase!=Succeeded,status.phase!=Failed',
  ]);
  return namespaces.split(' ').some((namespace) => namespace === 'shop' || namespace === 'shop-data');
}

/** The result of a region outage. Times are in milliseconds. */
export interface Loss {
  /** When the region was killed, as a Unix time. */
  readonly lostAt: number;
  /** How many of the shop's 10,000 initial orders were recovered. */
  readonly first: number;
  /** The time from the first missing order to the last order placed. */
  readonly missing: number;
  /** The data loss in the execution's report. */
  readonly reported: number;
}

/** Follows the incident page as a reader would: confirms the prompt, and takes the newest failover from the list. */
export async function followRegionDown(site: Site): Promise<void> {
  const name = `"$(kubectl -n dr get drx --sort-by=.metadata.creationTimestamp |
    awk '$2 == "shop" && $3 == "Failover" { name = $1 } END { print name }')"`;
  for (const section of ['1', '2', '3'])
    await site.follow('recover/region-down', section, (text) =>
      text.replace('kubectl dr region failover ', '$&--yes ').replace('NAME', () => name),
    );
}

/**
 * Kills the source region while the shop takes orders, fails over, and counts the orders.
 * @param failOver by default as in the quick start
 */
export async function loseRegion(
  site: Site,
  failOver = (at: Site) => at.follow('quick-start', '5'),
): Promise<Loss> {
  const { source, recovery } = site.clusters;
  await source.kill();
  const lostAt = Date.now();
  await untilSourceIs(site.clusters, 'Failed');
  await failOver(site);
  const orders = await countOrders(source, recovery);
  const reported = Number((await executionOfShop(site, 'Failover')).report?.achievedRpoMillis);
  console.log({ orders, reported });
  return { lostAt, first: orders.first, missing: orders.missingMillis, reported };
}
