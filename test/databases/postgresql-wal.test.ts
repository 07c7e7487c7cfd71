/** Recovery points that add only the WAL to the base of an earlier online backup. */
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { initdb, psql, server } from './engines/postgresql.ts';
import { finishRestore, script } from './harness/capture.ts';
import type { Container, Volumes } from './harness/container.ts';
import { PointSeries } from './harness/series.ts';
import { Site } from './harness/site.ts';

const ROWS =
  'CREATE TABLE busy AS SELECT n, 0 AS version FROM generate_series(1, 5000) n; CREATE INDEX ON busy (version);';
/** Without a slot, this recycles the WAL that the base needs. */
const CHURN = 'UPDATE busy SET version = version + 1; SELECT pg_switch_wal(); CHECKPOINT;'.repeat(3);
const SUM = psql('SELECT sum(version) FROM busy');
const NO_SLOT = `[ "$(${psql('SELECT count(*) FROM pg_replication_slots')}\n)" = 0 ]`;

/** A server writes to its volumes, and the pre-filled ones are refreshed again. */
function cloned(site: Site, volumes: Volumes = {}): Volumes {
  const clone = (folder: string): string => {
    const target = site.volume();
    execFileSync('cp', ['-aT', folder, target]);
    return target;
  };
  return Object.fromEntries(Object.entries(volumes).map(([path, folder]) => [path, clone(folder)]));
}

const isHealthy = async (db: Container) => (await script(db, 'postgresql', 'health')).ok;

test('points with only the WAL restore every commit, also with plain restic after their base point is pruned', async () => {
  await using site = await Site.create();
  const db = await site.start(server({ flags: '-c logging_collector=on -c log_checkpoints=on' }));
  await db.run(psql(ROWS));
  using series = new PointSeries([db]);
  const first = await series.capture();

  await db.run(psql(`${CHURN} CREATE TABLE gone (n int); CHECKPOINT; DROP TABLE gone; VACUUM FULL busy;`));
  const second = await series.capture();
  await db.run(psql(`CREATE DATABASE other; ${CHURN}`));
  const third = await series.capture();

  const points = [first, second, third];
  expect(points.map(({ hasNewBase }) => hasNewBase)).toEqual([[true], [false], [false]]);
  expect(new Set(points.map(({ restic }) => restic.snapshot)).size).toBe(3);
  expect(third.restic.replay?.bytes).toBeGreaterThan(second.restic.replay?.bytes ?? Infinity);
  const filled = await site.start({ ...server({ name: 'db-1' }), volumes: cloned(site, third.copies[0]) });
  expect([await filled.run(SUM), await isHealthy(filled)]).toEqual(['30000', true]);
  expect(await script(filled, 'postgresql', 'check')).toMatchObject({ ok: true });

  await series.keepOnly(second);
  await series.mover.restic(second.restic.repository, 'check', '--read-data');
  const volumes = { '/data': await series.mover.restoreWithRestic(second.restic) };
  const plain = await site.start({ ...server({ name: 'db-2' }), volumes });
  expect([await plain.run(SUM), await isHealthy(plain)]).toEqual(['15000', true]);
  // The newest snapshot of the base is gone.
  expect((await series.capture()).hasNewBase).toEqual([true]);
});

test('every row has its file on the same PVC, also with plain restic', async () => {
  await using site = await Site.create();
  const db = await site.start(server());
  // restic reads one of these folders before the data directory, and one after it.
  const upload = (name: string) =>
    `touch /data/media/${name} /data/uploads/${name}; ${psql(`INSERT INTO uploads VALUES (${name})`)}\n`;
  await db.run(`mkdir /data/media /data/uploads; ${psql('CREATE TABLE uploads (n int)')}`);
  await db.run(upload('0'));
  using series = new PointSeries([db]);
  const backUp = series.mover.backUp.bind(series.mover);
  let count = 0;
  series.mover.backUp = async (...pass) => {
    const copy = await backUp(...pass);
    await db.run(upload(`${++count}`));
    return copy;
  };
  await series.capture();

  const { restic, copies } = await series.capture();

  const plain = { '/data': await series.mover.restoreWithRestic(restic) };
  for (const [index, volumes] of [cloned(site, copies[0]), plain].entries()) {
    const restored = await site.start({ ...server({ name: `db-${index + 1}` }), volumes });
    const rows = (await restored.run(psql('SELECT n FROM uploads'))).split('\n');
    for (const folder of ['media', 'uploads'])
      expect(readdirSync(`${volumes['/data']}/${folder}`)).toEqual(expect.arrayContaining(rows));
    // Only the uploads after the passes of the WAL and the files are too late.
    expect([rows.length, await isHealthy(restored)]).toEqual([count - 1, true]);
  }
  const tagged = await series.mover.restic(
    restic.repository,
    'snapshots',
    '--json',
    `--tag=overlay=${restic.snapshot}`,
  );
  expect(JSON.parse(tagged)).toMatchObject([
    { id: restic.overlay?.snapshot },
    { id: restic.otherFiles?.snapshot },
  ]);
});

test("the server's messages beside its data directory, as in Patroni's Spilo, are not copied again", async () => {
  await using site = await Site.create();
  const db = await site.start(server({ flags: '-c logging_collector=on -c log_directory=../pg_log' }));
  await db.run('ls /data/pg_log/*.log');
  using series = new PointSeries([db]);
  await series.capture();
  await db.run(psql(ROWS));

  const { restic, hasNewBase } = await series.capture();

  expect([hasNewBase, restic.otherFiles]).toEqual([[false], undefined]);
});

test('a tablespace that is created during a copy fails it, because its folder would count as other files', async () => {
  await using site = await Site.create();
  const db = await site.start(server());
  using series = new PointSeries([db]);
  const backUp = series.mover.backUp.bind(series.mover);
  series.mover.backUp = async (...pass) => {
    series.mover.backUp = backUp;
    await db.run(`mkdir /data/space; ${psql("CREATE TABLESPACE space LOCATION '/data/space'")}`);
    return backUp(...pass);
  };

  await expect(series.capture()).rejects.toThrow('a tablespace was created');

  expect((await series.capture()).hasNewBase).toEqual([true]);
});

test('a server that starts from a shortened WAL is not healthy', async () => {
  await using site = await Site.create();
  const db = await site.start(server());
  await db.run(psql(ROWS));
  using series = new PointSeries([db]);
  await series.capture();
  await db.run(psql(`${CHURN} UPDATE busy SET version = version + 1;`));
  const lastSegment = await db.run(psql('SELECT pg_walfile_name(pg_current_wal_flush_lsn())'));
  const { copies } = await series.capture();
  const volumes = cloned(site, copies[0]);
  rmSync(`${volumes['/data']}/pg/pg_wal/${lastSegment}`);

  const restored = await site.start({ ...server({ name: 'db-1' }), volumes });

  expect(Number(await restored.run(SUM))).toBeLessThan(20_000);
  expect(await script(restored, 'postgresql', 'health')).toMatchObject({
    ok: false,
    lines: expect.not.arrayContaining(['antipode-unjoined']),
    output: expect.stringContaining('antipode_wal_end'),
  });
  await restored.run('rm /data/pg/antipode_wal_end');
  expect(await isHealthy(restored)).toBe(true);
});

test('a change that the WAL lacks, or a lost slot, gets a new base in the same capture', async () => {
  await using site = await Site.create();
  const db = await site.start({ ...server(), shell: 'busybox' });
  using series = new PointSeries([db]);
  await series.capture();

  for (const change of [
    psql("ALTER SYSTEM SET work_mem = '5MB'"),
    'echo note >/data/.beside',
    // A replay would stop at the missing folder, although the tablespace is gone.
    `mkdir /tmp/space; ${psql("CREATE TABLESPACE space LOCATION '/tmp/space'; DROP TABLESPACE space")}`,
    psql('SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots'),
  ]) {
    await db.run(change);
    expect([change, (await series.capture()).hasNewBase]).toEqual([change, [true]]);
  }

  const { hasNewBase, copies } = await series.capture();
  const restored = await site.start({ ...server({ name: 'db-1' }), volumes: copies[0] });
  expect([hasNewBase, await restored.run(psql('SHOW work_mem'))]).toEqual([[false], '5MB']);
});

test('between captures the slot gives way to max_wal_size, the end of the operator and a shutdown', async () => {
  await using site = await Site.create();
  const db = await site.start(server({ flags: '-c max_wal_size=8MB' }));
  const flood = psql(
    'CREATE TABLE flood AS SELECT repeat(md5(n::text), 30) FROM generate_series(1, 12000) n',
  );
  {
    using series = new PointSeries([db]);
    await series.capture();
    expect(await db.run(psql('SELECT count(*) FROM pg_replication_slots'))).toBe('1');
    await db.run(flood);
    await db.until(NO_SLOT, 20);
    expect((await series.capture()).hasNewBase).toEqual([true]);
  }
  await db.until(NO_SLOT, 20);

  using series = new PointSeries([db]);
  await series.capture();
  await db.stop('SIGTERM');
  expect(db.log).toContain('database system is shut down');
});

test('with PostgreSQL 12, the WAL and a tablespace can have their own PVCs', async () => {
  await using site = await Site.create();
  const spec = server({ create: initdb('-X /wal/log'), program: 'postgresql12' });
  const volumes = { '/wal': site.volume(), '/data': site.volume(), '/space': site.volume() };
  const db = await site.start({ ...spec, volumes });
  await db.run(psql(`CREATE TABLESPACE space LOCATION '/space'; SET default_tablespace = space; ${ROWS}`));
  using series = new PointSeries([db]);
  await series.capture();
  await db.run(psql(CHURN));
  writeFileSync(`${volumes['/wal']}/.beside`, '');

  const { hasNewBase, copies } = await series.capture();

  expect(hasNewBase).toEqual([true, false, false]);
  expect(readdirSync(copies[0]?.['/wal'] ?? '')).toContain('.beside');
  await using target = await Site.create();
  const restored = await target.start({ ...spec, volumes: copies[0] });
  expect([await restored.run(SUM), await isHealthy(restored)]).toEqual(['15000', true]);
  expect(await script(restored, 'postgresql', 'check')).toMatchObject({ ok: true });
});

test('a standby adds only the WAL until it is promoted, and its copy follows that of its primary', async () => {
  await using site = await Site.create();
  const standby = server({
    name: 'db-1',
    create: 'PGPASSWORD=s3cret pg_basebackup -h db-0 -U postgres -D $PGDATA -RNc fast',
    flags: '-c wal_keep_size=32MB',
  });
  const original = server({ flags: '-c wal_keep_size=32MB' });
  const primary = await site.start(original);
  await primary.run(psql(ROWS));
  const replica = await site.start(standby);
  await finishRestore([primary, replica], 'postgresql');
  using series = new PointSeries([primary, replica]);
  await series.capture();
  await primary.run(psql(CHURN));
  await replica.until(`[ "$(${SUM}\n)" = 15000 ]`);
  await replica.run(psql('CHECKPOINT'));

  const { hasNewBase, copies } = await series.capture();

  expect(hasNewBase).toEqual([false, false]);
  await using target = await Site.create();
  const follower = await target.start({ ...standby, volumes: cloned(target, copies[1]) });
  await follower.until(`[ "$(${SUM}\n)" = 15000 ]`);
  const leader = await target.start({ ...original, volumes: cloned(target, copies[0]) });
  await leader.run(psql(CHURN));
  await follower.until(`[ "$(${SUM}\n)" = 30000 ]`);
  expect([await isHealthy(leader), await isHealthy(follower)]).toEqual([true, true]);

  await replica.run(psql('SELECT pg_promote()'));
  expect((await series.capture()).hasNewBase).toEqual([false, true]);
});

test('WAL that an administrator deletes behind the slot gets a new base', async () => {
  await using site = await Site.create();
  const db = await site.start({ ...server(), shell: 'busybox' });
  await db.run(psql(ROWS));
  using series = new PointSeries([db]);
  await series.capture();
  await db.run(psql(CHURN));
  const needed = await db.run(psql('SELECT redo_wal_file FROM pg_control_checkpoint()'));
  await db.run(`pg_archivecleanup /data/pg/pg_wal ${needed}`);

  const { hasNewBase, copies } = await series.capture();

  expect(hasNewBase).toEqual([true]);
  const restored = await site.start({ ...server({ name: 'db-1' }), volumes: copies[0] });
  expect(await restored.run(SUM)).toBe('15000');
});

test('a mass deletion gets a new base, so that the first point with the loss shows it', async () => {
  await using site = await Site.create();
  const db = await site.start(server());
  await db.run(psql('CREATE DATABASE shop'));
  using series = new PointSeries([db]);
  const before = await series.capture();
  await db.run(psql('DROP DATABASE shop'));

  const after = await series.capture();

  expect(after.restic.sample?.files).toBeLessThan(0.9 * (before.restic.sample?.files ?? 0));
});

test('between captures the last free slot is left to the replicas', async () => {
  await using site = await Site.create();
  const db = await site.start(server({ flags: '-c max_replication_slots=1' }));
  using series = new PointSeries([db]);

  await series.capture();

  await db.until(NO_SLOT, 10);
  expect((await series.capture()).hasNewBase).toEqual([true]);
});

test('a copy that its user recovers to an earlier moment is healthy', async () => {
  await using site = await Site.create();
  const db = await site.start(server());
  await db.run(psql(ROWS));
  using series = new PointSeries([db]);
  await series.capture();
  await db.run(psql(`SELECT pg_create_restore_point('before'); ${CHURN}`));
  const volumes = cloned(site, (await series.capture()).copies[0]);
  writeFileSync(`${volumes['/data']}/pg/recovery.signal`, '');
  const flags = '-c restore_command=false -c recovery_target_name=before -c recovery_target_action=promote';

  const restored = await site.start({ ...server({ name: 'db-1', flags }), volumes });

  await restored.until(`[ "$(${psql('SELECT pg_is_in_recovery()')}\n)" = f ]`);
  expect([await restored.run(SUM), await isHealthy(restored)]).toEqual(['0', true]);
});
