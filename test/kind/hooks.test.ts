/** Runs docs/configure/databases.md with real Pods, and checks the hooks' effects in the restored PostgreSQL database. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { shopWith } from '../../hack/kind/follow.ts';
import { sql } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { followRegionDown, loseRegion, makeSite, type Site } from './site.ts';

const inDatabase = (name: string, when: string, ...commands: readonly string[]) => `
      - name: ${name}
        when: ${when}
        namespace: shop-data
        podSelector: { app: db }
        command: ${JSON.stringify(['psql', '-h', '127.0.0.1', ...commands.flatMap((one) => ['-c', one])])}`;
const mark = (item: string) => `INSERT INTO orders (item) VALUES ('${item}')`;
/** The marker rows show between which hooks the snapshot was taken. The checkpoint is where recovery starts. */
const HOOKS = `    databases: { profiles: [{ name: postgresql, match: {} }] }
    hooks:${[
      inDatabase('checkpoint', 'BeforeCapture', mark('before a copy'), 'CHECKPOINT'),
      inDatabase('copied', 'AfterCapture', mark('after a copy')),
      inDatabase('restored', 'AfterRestore', mark('after a restore')),
    ].join('')}
`;
let site: Site;

beforeAll(async () => {
  site = await makeSite('shared');
  for (const section of ['1', '2']) await site.follow('quick-start', section);
  await site.follow('quick-start', '3', shopWith({ volumes: 'strategy: SnapshotHandle', more: HOOKS }));
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('hooks run in the database before and after a capture, and after a restore', async () => {
  const { source, recovery } = site.clusters;
  const marks = "SELECT item, id, extract(epoch FROM at) FROM orders WHERE item LIKE '% a %' ORDER BY id;";
  const read = async (region: Cluster) => (await sql(region, marks)).map((row) => row.split('|'));
  const inSource = await read(source);
  const { lostAt } = await loseRegion(site, followRegionDown);
  const restored = await read(recovery);

  const copied = restored.filter(([, , at]) => Number(at) * 1000 < lostAt);
  const [item, id, hookRanAt] = copied.at(-1) ?? [];
  expect(item).toBe('before a copy');
  const next = inSource.find(([, later]) => Number(later) > Number(id));
  expect(next?.[0]).toBe('after a copy');
  expect(restored.at(-1)?.[0]).toBe('after a restore');

  // PostgreSQL logs the checkpoint from which it recovers. Without the hook, it could be up to five minutes old.
  const log = await recovery.kubectl(['-n', 'shop-data', 'logs', 'db-0']);
  const checkpoint = Date.parse(/last known up at (\S+ \S+ UTC)/.exec(log)?.[1] ?? '') / 1000;
  expect(checkpoint).toBeGreaterThan(Number(hookRanAt) - 1);
  expect(checkpoint).toBeLessThan(Number(hookRanAt) + 10);
}, 1_800_000);
