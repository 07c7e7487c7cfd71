import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseHealth } from '../../src/domain/data/databases/health.ts';
import { ENTRYPOINTS, galera, rejoin, restoreGalera } from './engines/galera.ts';
import { PLAIN, sql } from './engines/mysql.ts';
import { capture, finishRestore, script } from './harness/capture.ts';
import { startWriter } from './harness/client.ts';
import type { Container } from './harness/container.ts';
import { Site } from './harness/site.ts';

let site: Site;
let members: readonly Container[];
beforeAll(async () => {
  site = await Site.create();
  members = await galera.start(site, PLAIN);
});
afterAll(() => site[Symbol.asyncDispose]());

function member(ordinal: number): Container {
  const found = members[ordinal];
  if (found === undefined) throw new Error(`there is no member ${ordinal}`);
  return found;
}

async function expectOneCluster(restored: readonly Container[], acknowledged: readonly number[]) {
  await finishRestore(restored, 'mysql');
  for (const [n, one] of restored.entries()) await sql(one, `INSERT INTO app.records VALUES (${n})`);
  // A member that restarts must not found a second cluster.
  for (const one of restored)
    expect(await one.run('cat /data/db/grastate.dat')).not.toMatch(/bootstrap: 1|Antipode/);
  const read = 'SET wsrep_sync_wait = 1; SELECT n FROM app.records ORDER BY n';
  const rows = await Promise.all(restored.map((one) => sql(one, read)));
  expect(new Set(rows).size).toBe(1);
  expect(rows[0]?.split('\n').map(Number)).toEqual(expect.arrayContaining([0, 1, 2, ...acknowledged]));
}

test.each([
  ['Snapshot', 'bootstraps if it is safe, as CloudPirates'],
  ['Snapshot', 'bootstraps if no peer resolves, as Bitnami'],
  ['Files', 'never bootstraps'],
] as const)(
  '%s: members copied seconds apart get the same rows under an entrypoint that %s',
  async (mode, name) => {
    await using writer = await startWriter(members, galera.client(PLAIN));
    const acknowledged = writer.acknowledged();
    const copy = (one: Container) =>
      sleep(2000).then(() => (mode === 'Files' ? one.copyFiles() : one.snapshot()));
    const { copies, problems, volumes } = await capture(members, { mode, copy });
    await writer[Symbol.asyncDispose]();
    expect(problems).toEqual([]);
    expect(volumes.some(({ pausedMillis }) => pausedMillis !== undefined)).toBe(mode === 'Files');

    await using target = await Site.create();
    const restored = await restoreGalera(target, PLAIN, {
      copies,
      mode: 'Copy',
      entrypoint: ENTRYPOINTS[name],
    });

    await expectOneCluster(restored, acknowledged);
  },
);

test('health shows a synced member whose rows differ', async () => {
  await sql(member(1), 'SET wsrep_on = OFF; INSERT INTO app.records VALUES (-1)');

  const results = await Promise.all(members.map((one) => script(one, 'mysql', 'health')));

  await sql(member(1), 'SET wsrep_on = OFF; DELETE FROM app.records WHERE n = -1');
  const [first, second, third] = results.map(({ lines, ok }) => parseHealth(lines, ok));
  expect(first).toMatchObject({ isHealthy: true, members: 3 });
  expect(third).toEqual(first);
  expect([...(second?.agree.keys() ?? [])]).toEqual([...(first?.agree.keys() ?? [])]);
  expect(second?.agree).not.toEqual(first?.agree);
});

test('afterStart restarts a disconnected member, and no other', async () => {
  await sql(member(2), "SET GLOBAL wsrep_cluster_address = ''");
  expect((await script(member(2), 'mysql', 'health')).ok).toBe(false);

  await script(member(1), 'mysql', 'afterStart');
  members = members.with(2, await rejoin(member(2), member(2).spec));

  expect((await script(member(2), 'mysql', 'health')).lines).toContain('members 3');
});

// This stops the source, so it comes last.
test('a stopped cluster restarts from the member that left last, whether it was killed or shut down', async () => {
  await member(0).stop('SIGTERM');
  await sql(member(1), 'INSERT INTO app.records VALUES (10)');
  await member(2).stop('SIGTERM');
  await sql(member(1), 'INSERT INTO app.records VALUES (11)');
  await script(member(1), 'mysql', 'flush');
  await member(1).stop();

  await using target = await Site.create();
  const restored = await restoreGalera(target, PLAIN, {
    copies: members.map(({ volumes }) => volumes),
    mode: 'Stopped',
    entrypoint: ENTRYPOINTS['bootstraps if no peer resolves, as Bitnami'],
  });

  await expectOneCluster(restored, [10, 11]);

  for (const [n, one] of restored.entries()) {
    await sql(one, `DELETE FROM app.records WHERE n < 3; INSERT INTO app.records VALUES (${20 + n})`);
    await one.stop('SIGTERM');
  }
  await using home = await Site.create();
  const returned = await restoreGalera(home, PLAIN, {
    copies: restored.map(({ volumes }) => volumes),
    mode: 'Stopped',
    entrypoint: ENTRYPOINTS['never bootstraps'],
  });

  await expectOneCluster(returned, [10, 11, 20, 21, 22]);
});
