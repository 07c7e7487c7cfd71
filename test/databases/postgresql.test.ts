import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { assert, expect, test } from 'vitest';
import { builtIn } from '../../src/domain/data/databases/profiles.ts';
import { standaloneCommand } from '../../src/domain/executions/dr-test/standalone-pod.ts';
import { fingerprintOf } from '../../src/mover-pod/fingerprint.ts';
import type { OnlinePart } from '../../src/replication/databases/online-backup.ts';
import { startPatroni } from './engines/patroni.ts';
import { clientOf, initdb, postgresql, psql, server } from './engines/postgresql.ts';
import { capture, finishRestore, script } from './harness/capture.ts';
import { query, readAll, startWriter } from './harness/client.ts';
import type { Container } from './harness/container.ts';
import { LocalMover } from './harness/mover.ts';
import { sharedCases } from './harness/shared-cases.ts';
import { Site } from './harness/site.ts';

sharedCases(postgresql);

const client = clientOf('db-0');
const NO_BACKUP = `[ "$(${psql(`SELECT count(*) FROM pg_stat_activity WHERE application_name = 'antipode'`)}\n)" = 0 ]`;
const ROWS =
  'CREATE TABLE busy AS SELECT n, 0 AS version FROM generate_series(1, 5000) n; CREATE INDEX ON busy (version);';
/** Without a slot, this recycles the WAL that a backup needs. */
const CHURN = 'UPDATE busy SET version = version + 1; SELECT pg_switch_wal(); CHECKPOINT;'.repeat(3);
const SUM = psql('SELECT sum(version) FROM busy');

/** Changes the database after its data files have been read, so that only the WAL has the changes. */
class BusyMover extends LocalMover {
  readonly #primary: Container;

  constructor(primary: Container) {
    super(primary.site);
    this.#primary = primary;
  }

  override async backUp(claim: string, volume: string, part: OnlinePart) {
    const copy = await super.backUp(claim, volume, part);
    if (part.omit?.includes('pg/global/pg_control') === true) await this.#primary.run(psql(CHURN));
    return copy;
  }
}

test('stopped members rank by their timeline, and then as primary before standby', async () => {
  await using site = await Site.create();
  const db = await site.start(server());

  for (const [change, position] of [
    ['PG_VERSION', 3],
    ['standby.signal', 2],
    ['pg_wal/0000000A0000000000000009', 20],
  ] as const) {
    await db.run(`touch /data/pg/${change}`);
    const { lines } = await script(db, 'postgresql', 'beforeStart', { mode: 'Stopped', seed: 'ask' });
    expect(lines).toContain(`position ${position}`);
  }
});

test('a pre-filled volume follows online backups, and loses the label with the copy of a stopped server', async () => {
  await using site = await Site.create();
  const db = await site.start(server());
  await db.run(psql(`${ROWS} CREATE UNLOGGED TABLE cache (n int);`));
  // Only a large WAL is compared with the previous copy.
  await db.run('truncate -s 130M /data/pg/pg_wal/ballast');
  const mover = new BusyMover(db);
  await capture([db], { mode: 'Files', mover });

  const {
    volumes: [volume],
    copies: [copy],
    problems,
  } = await capture([db], { mode: 'Files', mover });

  const [source = '', filled = ''] = [db.volumes['/data'], copy?.['/data']];
  expect([problems, volume?.consistency, volume?.pausedMillis]).toEqual([[], 'Application', undefined]);
  expect(volume?.databases?.[0]?.warnings).toEqual([expect.stringContaining('postgres.cache')]);
  expect([source, filled].map((root) => existsSync(`${root}/pg/backup_label`))).toEqual([false, true]);
  expect(readdirSync(`${filled}/pg/pg_wal`)).toEqual(readdirSync(`${source}/pg/pg_wal`));
  const clone = site.volume();
  execFileSync('cp', ['-aT', filled, clone]);
  const restored = await site.start({ ...server({ name: 'db-1' }), volumes: { '/data': clone } });
  expect(await restored.run(SUM)).toBe('30000');
  expect(await restored.run(psql('SELECT count(*) FROM pg_replication_slots'))).toBe('0');

  await db.stop('SIGINT');
  const stopped = await mover.backUp(volume?.claim ?? '', source, {});
  assert(stopped);
  const lost = { snapshot: 'f'.repeat(64), paths: ['pg/pg_wal'] };
  const before = fingerprintOf({ root: filled, skipped: [] });
  await expect(mover.refresh({ ...stopped, overlay: lost })).rejects.toThrow('ResticFailed');
  expect(fingerprintOf({ root: filled, skipped: [] })).toBe(before);
  await mover.refresh(stopped);
  expect(execFileSync('diff', ['-r', source, filled], { encoding: 'utf8' })).toBe('');
});

test.each([
  ['Files', 'postgresql12'],
  ['Snapshot', 'postgresql'],
] as const)('%s of %s: the WAL and a tablespace can have their own PVCs', async (mode, program) => {
  await using site = await Site.create();
  const spec = server({ create: initdb('-X /wal/log'), program });
  const db = await site.start({
    ...spec,
    volumes: { '/wal': site.volume(), '/data': site.volume(), '/space': site.volume() },
  });
  await db.run(psql(`CREATE TABLESPACE space LOCATION '/space'; SET default_tablespace = space; ${ROWS}`));
  await using writer = await startWriter([db], client);
  const acknowledged = writer.acknowledged();

  const point = await capture([db], { mode, mover: new BusyMover(db) });

  expect([point.problems, new Set(point.volumes.map(({ consistency }) => consistency))]).toEqual([
    [],
    new Set(['Application']),
  ]);
  await using target = await Site.create();
  const restored = await target.start({ ...spec, volumes: point.copies[0] });
  expect(await restored.run(SUM)).toBe(await db.run(SUM));
  expect(await readAll([restored], client)).toEqual(expect.arrayContaining([...acknowledged]));
  expect(await script(restored, 'postgresql', 'check')).toMatchObject({ ok: true });
});

function smallDisk(folder: string) {
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=100m,uid=999', 'wal', folder]);
  return { folder, [Symbol.dispose]: () => void execFileSync('umount', [folder]) };
}

test('a backup gives way to a checkpoint between snapshots, a filling disk and a shutdown', async () => {
  await using site = await Site.create();
  using small = smallDisk(site.volume());
  const db = await site.start({
    ...server({ create: initdb('-X /wal/log') }),
    volumes: { '/data': site.volume(), '/wal': small.folder },
  });
  await db.run(psql(ROWS));
  const problemsDuring = async (mode: 'Files' | 'Snapshot', event: () => Promise<unknown>) => {
    let happened: Promise<unknown> | undefined;
    const { problems, volumes } = await capture([db], {
      mode,
      copy: () => (happened ??= event()).then(() => ({})),
    });
    expect(volumes.map(({ consistency }) => consistency)).toEqual(['None', 'None']);
    return problems.join();
  };
  const flood = psql(
    'CREATE TABLE flood AS SELECT repeat(md5(n::text), 30) FROM generate_series(1, 15000) n',
  );

  expect(await problemsDuring('Snapshot', () => db.run(psql(CHURN)))).toContain('a checkpoint ended');
  expect(await problemsDuring('Files', () => db.run(flood).then(() => db.until(NO_BACKUP, 20)))).toContain(
    'too little free space',
  );
  expect(await problemsDuring('Files', () => db.stop('SIGTERM'))).toContain('script backup');
  expect(db.log).toContain('database system is shut down');
});

const standby = server({
  name: 'db-1',
  create: 'PGPASSWORD=s3cret pg_basebackup -h db-0 -U postgres -D $PGDATA -RNc fast',
});

/** An operator's settings name programs, certificates and folders that only its own Pods have. */
const OPERATOR_SETTINGS = `cat >>$PGDATA/postgresql.conf <<'END'
ssl = on
ssl_cert_file = '/controller/server.crt'
ssl_key_file = '/controller/server.key'
ssl_ca_file = '/controller/ca.crt'
unix_socket_directories = '/controller/run'
listen_addresses = '*'
logging_collector = on
log_destination = csvlog
log_directory = '/controller/log'
archive_mode = always
archive_command = '/controller/manager wal-archive %p'
restore_command = '/controller/manager wal-restore %f %p'
synchronous_standby_names = 'ANY 1 ("db-1")'
END
echo 'hostssl replication streaming_replica all cert' >>$PGDATA/pg_hba.conf
chmod 2770 $PGDATA`;

test.each([
  ['Snapshot', {}],
  ['Files', { '/stubs/openssl': 'exit 1' }],
] as const)("an operator's members run on their own, and have their data: %s", async (mode, files) => {
  await using site = await Site.create();
  const primary = await site.start(server());
  await primary.run(psql(ROWS));
  const replica = await site.start(standby);
  const { copies } = await capture([primary, replica], { mode });
  const words = standaloneCommand(builtIn('postgresql')?.standalone ?? '', ['/data/pg']);
  const command = `${OPERATOR_SETTINGS}\nPATH=/stubs:$PATH exec ${words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')}`;
  const start = (index: number) =>
    site.start({ ...server({ name: `copy-${index}` }), command, files, volumes: copies[index] });
  const [first, second] = [await start(0), await start(1)];

  for (const copy of [first, second]) {
    expect((await script(copy, 'postgresql', 'fingerprint')).lines).toContain(
      '1000 table postgres.public.busy',
    );
    expect(await script(copy, 'postgresql', 'check')).toMatchObject({ ok: true });
  }
  expect(await script(first, 'postgresql', 'health')).toMatchObject({ ok: true });
  expect((await script(second, 'postgresql', 'health')).lines).toContain('antipode-unjoined');
  expect(await first.run(psql('DELETE FROM busy; SHOW ssl'))).toBe(mode === 'Snapshot' ? 'on' : 'off');
  expect(await second.run(psql('SELECT pg_is_in_recovery(), count(*) FROM pg_stat_wal_receiver'))).toBe(
    't|0',
  );
});

test('a standby that is ahead of its primary is not healthy', async () => {
  await using site = await Site.create();
  const primary = await site.start(server());
  const replica = await site.start(standby);
  await finishRestore([primary, replica], 'postgresql');
  const older = await primary.snapshot();
  await primary.run(psql(ROWS));
  await replica.until(SUM);

  await primary.stop();
  const behind = await site.start({ ...server(), volumes: older });
  await replica.stop();
  const ahead = await site.start({ ...standby, volumes: replica.volumes });

  expect(await script(ahead, 'postgresql', 'health')).toMatchObject({
    ok: false,
    lines: expect.arrayContaining(['role replica']),
  });
  await behind.run(psql(`CREATE TABLE other (n int); ${ROWS} UPDATE busy SET version = 1`));
  expect(await script(ahead, 'postgresql', 'health')).toMatchObject({ ok: false });
});

test('Patroni keeps its leader during a backup, and the restored standby follows the restored primary', async () => {
  await using site = await Site.create();
  const members = await startPatroni(site);
  await using writer = await startWriter(members, client);
  const acknowledged = writer.acknowledged();

  const point = await capture(members, { mode: 'Files' });

  await writer.progress();
  expect([point.problems, writer.errors]).toEqual([[], []]);
  expect(point.volumes).toMatchObject([
    { consistency: 'Application', databases: [{ order: 1, health: { role: 'primary' } }] },
    { consistency: 'Application', databases: [{ order: 0, health: { role: 'replica' } }] },
  ]);
  await using target = await Site.create();
  const restored = await startPatroni(target, point.copies);
  await query(restored, client, 'write(1)');
  const records = await readAll(restored, client);
  expect(records).toEqual(expect.arrayContaining([1, ...acknowledged]));
  for (const member of restored) {
    await member.until(`[ "$(${psql('SELECT count(*) FROM records')}\n)" = ${records.length} ]`, 30);
    expect(member.log).not.toContain('bootstrapped');
  }
});
