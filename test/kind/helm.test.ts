/** Follows docs/install-with-helm.md, without the CLI, through a region kill under writes and a failback. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addressOf, startNode } from '../../hack/kind/clusters.ts';
import { countOrders, sql } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { ANTIPODE_VERSION } from '../../src/system/version.ts';
import { IMAGE } from './earlier.ts';
import { executionOfShop, makeSite, type Site } from './site.ts';

const timeout = 2_400_000;
let site: Site;
let sourceAddress: string;

/** The page asks for the application's namespaces. */
const follow = (section: string) =>
  site.follow('install-with-helm', section, (text) => text.replace('[shop]', '[shop, shop-data]'));
const inDr = (...args: string[]) => site.clusters.objective.kubectl(['-n', 'dr', ...args]);
const untilScenario = (condition: string) => inDr('wait', `--for=${condition}`, '--timeout=15m', 'drs/shop');

async function runningPods(region: Cluster): Promise<readonly string[]> {
  const running = ['get', 'pods', '--field-selector=status.phase=Running', '-o', 'name'];
  const names = await Promise.all(
    ['shop', 'shop-data'].map((one) => region.kubectl(['-n', one, ...running])),
  );
  return names.join('\n').split('\n').filter(Boolean);
}

beforeAll(async () => {
  site = await makeSite('apart');
  sourceAddress = await addressOf(site.clusters.source.name);
  await site.run(`make image IMAGE=${IMAGE} && docker push ${IMAGE}:${ANTIPODE_VERSION}`);
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('the shortest scenario protects the database with the mover and its profile', { timeout }, async () => {
  for (const section of ['1', '2', '3', '4']) await follow(section);

  expect(JSON.parse(await inDr('get', 'drs/shop', '-o', 'jsonpath={.status.volumes}'))).toMatchObject([
    { strategy: 'Mover', database: { profile: 'postgresql' } },
  ]);
  expect(await site.run('cat recovery.key')).toContain('AGE-SECRET-KEY-');
});

test('a failover recovers all orders, except for the reported data loss', { timeout }, async () => {
  const { source, recovery } = site.clusters;
  await source.kill();
  await untilScenario('jsonpath={.status.phase}=AtRisk');

  await follow('5');

  const { first, missingMillis } = await countOrders(source, recovery);
  const { report } = await executionOfShop(site, 'Failover');
  expect(first).toBe(10_000);
  expect(report?.achievedRpoMillis).toBeGreaterThanOrEqual(missingMillis);
});

test('only the recovery region runs after the source has returned', { timeout }, async () => {
  const { source, recovery } = site.clusters;

  await startNode(source.name, sourceAddress);
  await untilScenario('condition=Fenced');

  expect(await runningPods(source)).toEqual([]);
  expect(await runningPods(recovery)).toContain('pod/db-0');
});

test('a failback keeps the new orders, and only the source runs', { timeout }, async () => {
  const { source, recovery } = site.clusters;
  const orders = await sql(recovery, 'SELECT id, at FROM orders ORDER BY id');

  await follow('6');

  expect(orders.length).toBeGreaterThan(10_000);
  expect(await sql(source, `SELECT id, at FROM orders ORDER BY id LIMIT ${orders.length}`)).toEqual(orders);
  expect(await runningPods(recovery)).toEqual([]);
  await untilScenario(`jsonpath={.status.activeRegion}=${source.name}`);
  await untilScenario('jsonpath={.status.phase}=Protected');
});
