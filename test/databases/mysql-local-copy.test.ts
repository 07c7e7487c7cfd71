/** The online copies of MariaDB and MySQL: they lose nothing that a locked copy has, and they spare production. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { PointVolume } from '../../src/domain/objects/point-format/point.ts';
import {
  CLONE_SETTINGS,
  mariadb,
  mysql,
  PASSWORD,
  PLAIN,
  serverSpec,
  sql,
  sqlCommand,
} from './engines/mysql.ts';
import { capture, finishRestore, script } from './harness/capture.ts';
import { readAll, startWriter } from './harness/client.ts';
import type { Container, ContainerSpec, Volumes } from './harness/container.ts';
import { LocalMover } from './harness/mover.ts';
import { Site } from './harness/site.ts';

const BINARY_LOG = ['server_id=1', 'log_bin=binlog'];
const noCopy = async () => ({});
const warningsOf = ({ volumes }: { readonly volumes: readonly PointVolume[] }) =>
  volumes.flatMap(({ databases = [] }) => databases.flatMap(({ warnings = [] }) => warnings));
const leftovers = (server: Container) => server.run("find /data -name '.antipode-copy.*' -prune");
const SCRIPTS_ENDED = "! grep -qszx 'antipod[e]' /proc/[0-9]*/cmdline";

/**
 * With the file /tmp/full, `df` shows a nearly full disk. With /tmp/limit, the container is close to its memory limit.
 * The script /tmp/cp runs before each `cp`, and /tmp/mounts adds to the list of mounts.
 */
const withLimits = (spec: ContainerSpec): ContainerSpec => ({
  ...spec,
  programs: ['../limits', ...(spec.programs ?? [])],
  files: {
    ...spec.files,
    '/limits/bin/df':
      '#!/bin/sh\n[ -e /tmp/full ] && free=1 || free=9\necho "disk 10000000 0 ${free}000000 0% /data"\n',
    '/limits/bin/cp': '#!/bin/sh\n[ ! -e /tmp/cp ] || . /tmp/cp\nexec /bin/cp "$@"\n',
    '/limits/bin/cat': `#!/bin/sh
case $1 in
  */memory.max) [ ! -e /tmp/limit ] || echo 500000000 ;;
  */memory.stat) printf '%s\\n' 'anon 250000000' 'shmem 200000000' ;;
  /proc/mounts) /bin/cat /proc/mounts /tmp/mounts 2>/dev/null ;;
  *) exec /bin/cat "$@" ;;
esac`,
  },
});

describe.each([
  ['MariaDB', mariadb, BINARY_LOG],
  ['MySQL', mysql, CLONE_SETTINGS],
] as const)('%s', (flavour, engine, settings) => {
  const [spec, client] = [withLimits(serverSpec(flavour, PLAIN, settings)), engine.client(PLAIN)];
  let site: Site;
  let server: Container;
  beforeAll(async () => {
    site = await Site.create();
    server = await site.start(spec);
  });
  afterEach(() => server.run('rm -f /tmp/cp /tmp/full /tmp/mounts /dev/shm/antipode-copy.*'));
  afterAll(() => site[Symbol.asyncDispose]());

  test('plain restic restores the rows, users, routines and other files, and the settings stay', async () => {
    await server.run(`cd /data; mkdir -m 710 keys empty; echo secret >keys/tls.key; chmod 600 keys/tls.key
      ln -s keys/tls.key link; echo old >keys/old.ibd; echo note >'db/read me'; echo ca >db/own.pem; sleep 1`);
    await sql(
      server,
      `CREATE USER reader IDENTIFIED BY 'x'; CREATE DATABASE unused; CREATE PROCEDURE app.answer() SELECT 42;
      CREATE VIEW app.recent AS SELECT n FROM app.records; CREATE TABLE app.cache (n INT) ENGINE = MEMORY;
      CREATE TRIGGER app.same BEFORE UPDATE ON app.records FOR EACH ROW SET NEW.n = OLD.n;
      CREATE TABLE app.texts (t TEXT, FULLTEXT (t)); INSERT INTO app.texts VALUES ('antipode'); FLUSH LOGS`,
    );
    const state = `SELECT user FROM mysql.user ORDER BY 1; SHOW DATABASES; CALL app.answer(); SHOW TABLES FROM app;
      SELECT trigger_name FROM information_schema.triggers; SELECT t FROM app.texts WHERE MATCH (t) AGAINST ('antipode');
      SELECT * FROM mysql.plugin; SHOW VARIABLES LIKE 'server_uuid'`;
    const files = `cd /data; stat -c '%N %a %u' keys keys/* empty link db db/app db/ibdata1 db/app/records.ibd 'db/read me' db/*.pem; cat link db/*.pem`;
    const before = [await sql(server, state), await server.run(files)];
    await using writer = await startWriter([server], client);
    const [acknowledged, mover] = [writer.acknowledged(), new LocalMover(site)];

    const point = await capture([server], { mode: 'Files', mover });

    await writer[Symbol.asyncDispose]();
    const [{ restic, consistency, pausedMillis } = {}] = point.volumes;
    expect([...point.problems, ...warningsOf(point), ...writer.errors]).toEqual([]);
    expect([consistency, pausedMillis]).toEqual(['Application', undefined]);
    expect([await sql(server, state), await server.run(files), await leftovers(server)]).toEqual([
      ...before,
      '',
    ]);
    if (restic === undefined) throw new Error('there is no copy');
    await using target = await Site.create();
    const restored = await target.start({
      ...spec,
      volumes: { '/data': await mover.restoreWithRestic(restic) },
    });
    expect([await sql(restored, state), await restored.run(files)]).toEqual(before);
    expect(await readAll([restored], client)).toEqual(expect.arrayContaining([...acknowledged]));
    expect(await script(restored, 'mysql', 'check')).toMatchObject({ ok: true });
    expect(restored.log).not.toMatch(/\[ERROR\]/);
    if (flavour === 'MySQL') return;
    // A replica would get exactly the rows that the tables have.
    const logged = await restored.run("mariadb-binlog /data/db/binlog.0* | grep -c 'INSERT INTO records'");
    const last = await restored.run(
      "mariadb-binlog /data/db/binlog.0* | grep -o 'GTID 0-1-[0-9]*' | tail -n 1",
    );
    expect(await sql(restored, 'SELECT COUNT(*) FROM app.records')).toBe(logged);
    expect(await sql(restored, "SELECT CONCAT('GTID ', @@gtid_binlog_pos)")).toBe(last);
  });

  test.each([
    ['a fifth of the PVC', 'touch /tmp/full', 'rm -f /tmp/full'],
    ['free memory', 'touch /tmp/limit', 'rm /tmp/limit'],
    ['owner and links', 'ln -s /tmp /data/db/linked', 'rm /data/db/linked'],
  ])('it is locked instead: %s', async (cause, change, undo) => {
    await server.run(change);
    onTestFinished(async () => void (await server.run(undo)));

    const point = await capture([server], { mode: 'Files', copy: noCopy });

    expect(warningsOf(point)).toEqual([expect.stringContaining(cause)]);
    expect(point.volumes).toMatchObject([{ consistency: 'Application', pausedMillis: expect.any(Number) }]);
  });

  test.each([
    ['nfs4 rw,vers=4.2', true],
    ['btrfs rw,subvol=/pvc', true],
    ['ext4 rw,quota,usrquota', true],
    ['xfs rw,grpquota,prjquota', true],
    ['xfs rw,noquota', false],
    ['xfs rw,prjquota', false],
  ])('it writes no copy where df may hide a quota: %s', async (mount, isLocked) => {
    await server.run(`echo 'disk /data ${mount} 0 0' >/tmp/mounts`);
    const before = await server.run('stat -c %y /data /data/db/mysql');

    const point = await capture([server], { mode: 'Files', copy: noCopy });

    expect(warningsOf(point).map((text) => text.includes('df does not show'))).toEqual(
      isLocked ? [true] : [],
    );
    expect(point.volumes[0]?.consistency).toBe('Application');
    expect((await server.run('stat -c %y /data /data/db/mysql')) === before).toBe(isLocked);
  });

  test('it is locked while it has a MyISAM table', async () => {
    await sql(server, 'CREATE TABLE app.old (n INT) ENGINE = MyISAM');
    onTestFinished(async () => void (await sql(server, 'DROP TABLE app.old')));

    const point = await capture([server], { mode: 'Files', copy: noCopy });

    expect(warningsOf(point)).toEqual([expect.stringContaining('do not use InnoDB')]);
  });

  test('the copy is deleted, and not trusted, when the disk fills up while it is read', async () => {
    const copy = async () => {
      if ((await leftovers(server)) === '') return {};
      await server.run('touch /tmp/full');
      await server.until('! find /data -name alive | grep .', 10);
      return {};
    };

    const point = await capture([server], { mode: 'Files', copy });

    expect(point.problems).toEqual([expect.stringContaining('a fifth of the PVC')]);
    expect(point.volumes).toMatchObject([{ consistency: 'None' }]);
    expect(await leftovers(server)).toBe('');
  });

  test('it is locked if two copies exceed the capacity of the PVC, whatever df shows', async () => {
    const point = await capture([server], { mode: 'Files', copy: noCopy, capacity: 2 ** 25 });

    expect(warningsOf(point)).toEqual([expect.stringContaining('more than 12 MiB')]);
  });

  test('a copy that has hit a quota is deleted, and tried again only after a day', async () => {
    const attempt = async () => warningsOf(await capture([server], { mode: 'Files', copy: noCopy }));
    await server.run(`echo 'echo Disk quota exceeded; exit 1' >/tmp/cp`);

    expect(await attempt()).toEqual([expect.stringContaining('quota exceeded')]);

    expect(await leftovers(server)).toBe('');
    await server.run('rm /tmp/cp');
    expect(await attempt()).toEqual([expect.stringContaining('/dev/shm/antipode-copy.')]);
    await server.run("touch -d '25 hours ago' /dev/shm/antipode-copy.*");
    expect([await attempt(), await server.run('ls /dev/shm')]).toEqual([[], '']);
  });

  test('no process keeps writing a large file when the disk fills up', async () => {
    await server.run(`echo 'touch /tmp/full; sleep 3; touch /tmp/written' >/tmp/cp`);

    const point = await capture([server], { mode: 'Files', copy: noCopy });

    expect(await server.run('sleep 3; find /tmp -name written')).toBe('');
    expect(warningsOf(point)).toEqual([expect.stringContaining('a fifth of the PVC')]);
  });

  test.each([
    ['written', 'find /data -name ibdata1 | grep antipode-copy'],
    ['read', 'test -e /tmp/reading'],
  ])('nothing stays if the operator is killed while the copy is %s', async (_, moment) => {
    const operator = new AbortController();
    const copy = async () => {
      if ((await leftovers(server)) !== '') await server.run('touch /tmp/reading; sleep 2; rm /tmp/reading');
      return {};
    };
    const running = capture([server], { mode: 'Files', copy, signal: operator.signal }).catch(() => 'killed');

    await server.run(`until ${moment}; do sleep 0.05; done`);
    operator.abort();

    expect(await running).toBe('killed');
    await server.until(SCRIPTS_ENDED, 40);
    expect(await leftovers(server)).toBe('');
    expect(await sql(server, "SELECT id FROM information_schema.processlist WHERE info LIKE 'CLONE%'")).toBe(
      '',
    );
  });

  test('the server restarts beside a copy that a killed container has left, and the next capture removes it', async () => {
    const copy = async () => {
      if (server.isRunning && (await leftovers(server)) !== '') await server.stop();
      return {};
    };
    await capture([server], { mode: 'Files', copy });
    server = await site.start({ ...spec, volumes: server.volumes });
    expect(await leftovers(server)).not.toBe('');

    await capture([server], { mode: 'Snapshot', copy: noCopy });

    expect(await leftovers(server)).toBe('');
  });
});

test('MariaDB is copied from the top folder of its PVC, and gives up a backup that blocks statements', async () => {
  const plain = serverSpec('MariaDB', PLAIN, ['datadir=/data']);
  const spec = { ...plain, command: plain.command.replace('/data/db', '/data') };
  await using site = await Site.create();
  const folder = site.volume();
  mkdirSync(join(folder, 'lost+found'), { mode: 0o700 });
  const server = await site.start({ ...spec, volumes: { '/data': folder } });
  await sql(server, 'INSERT INTO app.records VALUES (7)');

  const point = await capture([server], { mode: 'Files' });

  expect([...point.problems, ...warningsOf(point)]).toEqual([]);
  await using target = await Site.create();
  const restored = await target.start({ ...spec, volumes: point.copies[0] });
  expect(await sql(restored, 'SELECT n FROM app.records')).toBe('7');

  const other = sql(server, 'BACKUP STAGE START; DO SLEEP(12)');
  const blocked = await capture([server], { mode: 'Files', copy: noCopy });
  await other;
  expect(warningsOf(blocked)).toEqual([expect.stringContaining('for the backup lock')]);
});

test('a replica that was locked follows the online copy of its MariaDB primary', async () => {
  const start = (where: Site, n: number, volumes?: Volumes) =>
    where.start({
      ...serverSpec('MariaDB', PLAIN, [`server_id=${n + 1}`, 'log_bin=binlog', 'sync_binlog=1']),
      name: `db-${n}`,
      volumes,
    });
  await using site = await Site.create();
  const members = await Promise.all([start(site, 0), start(site, 1)]);
  const login = `MASTER_HOST = 'db-0', MASTER_USER = 'app', MASTER_PASSWORD = '${PASSWORD}'`;
  await sql(members[1], `CHANGE MASTER TO ${login}, MASTER_USE_GTID = slave_pos; START REPLICA`);
  await finishRestore(members, 'mysql');
  await using writer = await startWriter(members, mariadb.client(PLAIN));

  const point = await capture(members, { mode: 'Files' });

  await writer[Symbol.asyncDispose]();
  expect(point.problems).toEqual([]);
  expect(point.volumes.map(({ pausedMillis }) => pausedMillis !== undefined)).toEqual([false, true]);
  await using target = await Site.create();
  const [leader, follower] = [
    await start(target, 0, point.copies[0]),
    await start(target, 1, point.copies[1]),
  ];
  await sql(leader, 'INSERT INTO app.records VALUES (1)');
  await follower.until(`{ ${sqlCommand('SELECT n FROM app.records')}\n} | grep -x 1`, 15);
  const checksum = (one: Container) => sql(one, 'CHECKSUM TABLE app.records');
  expect(await checksum(follower)).toBe(await checksum(leader));
});
