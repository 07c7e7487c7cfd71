/** Fails the shop over while its region works and its customer places orders. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { compareOrders, sql } from '../../hack/kind/orders.ts';
import { executionOfShop, hasPods, makeSite, type Site } from './site.ts';

let site: Site;

beforeAll(async () => {
  site = await makeSite('apart');
  for (const section of ['1', '2', '3']) await site.follow('quick-start', section);
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('no acknowledged order is lost, and the regions never run the shop at once', async () => {
  const { source, recovery } = site.clusters;
  // The fence deletes the customer's Pod with its log, so the log is followed until then.
  const log = source.kubectl(['-n', 'shop', 'logs', '--follow', 'deployment/orders', '-c', 'customer']);
  const failover = site.follow('quick-start', '5');

  await waitFor({ what: 'the first Pod in the recovery region', seconds: 600, every: 200 }, async () =>
    (await hasPods(recovery)) ? true : undefined,
  );
  expect(await hasPods(source)).toBe(false);
  await failover;

  const orders = compareOrders(await log, await sql(recovery, 'SELECT id, at, item FROM orders'));
  const { steps = [], report } = await executionOfShop(site, 'Failover');
  console.log({ orders, report });
  expect(await hasPods(source)).toBe(false);
  expect(steps.find(({ kind }) => kind === 'Capture')?.phase).toBe('Succeeded');
  expect(orders.taken).toBeGreaterThan(0);
  expect(orders).toMatchObject({ first: 10_000, missing: 0 });
  expect(report?.achievedRpoMillis).toBe(0);
}, 1_800_000);
