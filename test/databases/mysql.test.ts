import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseHealth } from '../../src/domain/data/databases/health.ts';
import {
  mariadb,
  mysql,
  mysqlWithClone,
  PASSWORD,
  PLAIN,
  serverSpec,
  sql,
  sqlCommand,
} from './engines/mysql.ts';
import { capture, finishRestore, script } from './harness/capture.ts';
import { startWriter } from './harness/client.ts';
import type { Container, Volumes } from './harness/container.ts';
import { sharedCases } from './harness/shared-cases.ts';
import { Site } from './harness/site.ts';

sharedCases(mariadb);
sharedCases(mysql);
sharedCases(mysqlWithClone);

test('MariaDB has flushed its redo log before each copy, and keeps its settings', async () => {
  await using site = await Site.create();
  const server = await site.start(serverSpec('MariaDB', PLAIN, ['innodb_flush_log_at_timeout=4']));
  const lsn = async (name: string) =>
    Number((await sql(server, `SHOW STATUS LIKE 'Innodb_lsn_${name}'`)).split('\t')[1]);
  for (const setting of [0, 2]) {
    await sql(
      server,
      `SET GLOBAL innodb_flush_log_at_trx_commit = ${setting}; INSERT INTO app.records VALUES (${setting})`,
    );
    const committed = await lsn('current');
    let flushed = 0;
    const copy = async () => {
      flushed = await lsn('flushed');
      return {};
    };

    await capture([server], { mode: 'Snapshot', copy });

    expect(flushed).toBeGreaterThanOrEqual(committed);
    expect(await sql(server, 'SELECT @@innodb_flush_log_at_trx_commit')).toBe(String(setting));
  }
});

describe.each([
  ['MariaDB', mariadb, 'CHANGE MASTER', 'MASTER', 'MASTER_USE_GTID = slave_pos'],
  ['MySQL', mysql, 'CHANGE REPLICATION SOURCE', 'SOURCE', 'SOURCE_SSL = 1'],
] as const)('%s with a replica', (flavour, engine, change, source, option) => {
  const start = (where: Site, n: number, volumes?: Volumes) =>
    where.start({
      ...serverSpec(flavour, PLAIN, [
        `server_id=${n + 1}`,
        'log_bin=binlog',
        'sync_binlog=1',
        'relay_log_recovery=ON',
      ]),
      name: `db-${n}`,
      volumes,
    });
  let site: Site;
  let primary: Container;
  let replica: Container;
  beforeAll(async () => {
    site = await Site.create();
    [primary, replica] = await Promise.all([start(site, 0), start(site, 1)]);
    const login = `${source}_HOST = 'db-0', ${source}_USER = 'app', ${source}_PASSWORD = '${PASSWORD}'`;
    await sql(replica, `${change} TO ${login}, ${option}; START REPLICA`);
    await finishRestore([primary, replica], 'mysql');
  });
  afterAll(() => site[Symbol.asyncDispose]());

  test('a replica copied seconds apart follows its primary again, even if it starts first', async () => {
    await using writer = await startWriter([primary], engine.client(PLAIN));
    const copy = (one: Container) => sleep(2000).then(() => one.snapshot());
    const { copies, problems } = await capture([primary, replica], { mode: 'Snapshot', copy });
    await writer[Symbol.asyncDispose]();
    expect(problems).toEqual([]);

    await using target = await Site.create();
    const follower = await start(target, 1, copies[1]);
    const alone = await script(follower, 'mysql', 'health');
    const leader = await start(target, 0, copies[0]);
    await script(follower, 'mysql', 'afterStart');

    expect(parseHealth(alone.lines, alone.ok)).toMatchObject({ isHealthy: false, role: 'replica' });
    await sql(leader, 'INSERT INTO app.records VALUES (1)');
    await follower.until(`{ ${sqlCommand('SELECT n FROM app.records')}\n} | grep -x 1`, 15);
    expect(await sql(follower, 'CHECKSUM TABLE app.records')).toBe(
      await sql(leader, 'CHECKSUM TABLE app.records'),
    );
    const results = await Promise.all([leader, follower].map((one) => script(one, 'mysql', 'health')));
    const [first, second] = results.map(({ lines, ok }) => parseHealth(lines, ok));
    expect(first).toMatchObject({ isHealthy: true, role: 'primary', cluster: expect.any(String) });
    expect(second).toEqual({ ...first, role: 'replica' });
  });

  test('a primary that does not sync its binary log gets a warning', async () => {
    await sql(primary, 'SET GLOBAL sync_binlog = 0');

    const { lines } = await script(primary, 'mysql', 'health', { mode: 'Snapshot' });

    await sql(primary, 'SET GLOBAL sync_binlog = 1');
    expect(lines).toContainEqual(expect.stringMatching(/^antipode-warning .*sync_binlog=1/));
  });

  test('a snapshot locks MyISAM tables, and no others', async () => {
    await sql(primary, 'CREATE TABLE app.`old one` (n INT) ENGINE = MyISAM');
    const insert = (table: string) =>
      sql(primary, `SET lock_wait_timeout = 1; INSERT INTO app.${table} VALUES (2)`);
    let results: readonly string[] = [];
    const copy = async () => {
      results = (await Promise.allSettled(['records', '`old one`'].map(insert))).map(({ status }) => status);
      return {};
    };

    const { problems } = await capture([primary], { mode: 'Snapshot', copy });

    expect(problems).toEqual([]);
    expect(results).toEqual(['fulfilled', 'rejected']);
    await insert('`old one`');
  });
});
