import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { builtIn } from '../../src/domain/data/databases/profiles.ts';
import type { SqliteOutcome } from '../../src/domain/data/mover/task.ts';
import { sqliteRollback, sqliteWal } from './engines/sqlite.ts';
import { capture } from './harness/capture.ts';
import { query, readAll, startWriter } from './harness/client.ts';
import { LocalMover } from './harness/mover.ts';
import { sharedCases } from './harness/shared-cases.ts';
import { Site } from './harness/site.ts';

const variant = { shell: 'busybox', tls: false } as const;
sharedCases(sqliteWal, [variant]);
sharedCases(sqliteRollback, [variant]);

const start = (site: Site) => site.start({ name: 'db-0', shell: 'busybox', command: 'exec sleep infinity' });

/** Each write changes pages all over a file that takes a while to read. Without a timeout, any wait is an error. */
const SCATTERED = `
import sqlite3
db = sqlite3.connect('/data/app.db', timeout=0)
db.executescript('''PRAGMA journal_mode=wal; PRAGMA wal_autocheckpoint=50; CREATE TABLE IF NOT EXISTS records (n);
  CREATE TABLE IF NOT EXISTS wide AS WITH s(i) AS (SELECT 1 UNION SELECT i + 1 FROM s LIMIT 30000) SELECT i, zeroblob(1000) FROM s;
  CREATE INDEX IF NOT EXISTS by_i ON wide (i)''')
def write(n):
    with db:
        db.execute('INSERT INTO records VALUES (?)', [n])
        db.execute('UPDATE wide SET i = random() WHERE rowid IN (SELECT abs(random()) % 30000 FROM wide LIMIT 10)')
def read(): return [n for n, in db.execute('SELECT n FROM records')]`;

const PER_REQUEST = `${sqliteWal.client(variant)}
db.close()
def run(*statement):
    db = sqlite3.connect('/data/app.db', isolation_level=None)
    try: return [n for n, in db.execute(*statement)]
    finally: db.close()
def write(n): run('INSERT INTO records VALUES (?)', [n])
def read(): return run('SELECT n FROM records')`;

test.each([
  ['never waits', SCATTERED],
  ['connects for each request', PER_REQUEST],
])('without a client, 13 files are copied and checked beside a writer that %s', async (_what, client) => {
  await using site = await Site.create();
  const members = [await start(site)];
  await query(
    members,
    'import sqlite3',
    "for n in range(12): sqlite3.connect(f'/data/idle ?{n}.db').execute('CREATE TABLE t (n)')",
  );
  await using writer = await startWriter(members, client);
  const acknowledged = writer.acknowledged();
  const mover = new LocalMover(site);
  const profiles = [{ name: 'sqlite', setup: `${builtIn('sqlite')?.setup}\nprogram() { false; }` }];

  const {
    problems,
    volumes: [volume],
    copies: [copy],
  } = await capture(members, { mode: 'Files', mover, profiles });

  expect([problems, writer.errors, volume?.consistency, volume?.pausedMillis]).toEqual([
    [],
    [],
    'Application',
    undefined,
  ]);
  expect(volume?.databases?.[0]?.fingerprint).toContainEqual({ name: 'pages in /data/idle ?0.db', size: 2 });
  for (const volumes of [copy, members[0]?.volumes])
    expect(
      await mover.run({ kind: 'CheckSqlite', paths: ['app.db', 'idle ?0.db'] }, volumes?.['/data'] ?? ''),
    ).toEqual({ kind: 'Checked' });
  const restored = await sqliteWal.start(site, variant, copy && [copy]);
  expect(await readAll(restored, client)).toEqual(expect.arrayContaining([...acknowledged]));
});

test('a lock ends at its deadline, and the copy then has no guarantee', async () => {
  await using site = await Site.create();
  const db = await start(site);
  await using writer = await startWriter([db], sqliteRollback.client(variant));
  // Only a large volume is compared with the first attempt.
  await db.run('truncate -s 130M /data/ballast');
  let outcome: SqliteOutcome | undefined;

  await new LocalMover(site).backUp('data', db.volumes['/data'] ?? '', {
    sqlite: { paths: ['app.db'], maxLockMillis: 50 },
    onSqlite: (reported) => (outcome = reported),
  });

  expect(outcome?.problem).toContain('maxHold');
  expect(outcome?.pausedMillis).toBeLessThan(500);
  expect(writer.errors).toEqual([]);
});

test("the check accepts an application's own collation, and still finds damage", async () => {
  await using site = await Site.create();
  const db = await start(site);
  await query(
    [db],
    'import sqlite3',
    `db = sqlite3.connect('/data/app.db')
db.create_collation('own', lambda a, b: (a < b) - (a > b))
db.executescript("PRAGMA journal_mode=wal; CREATE TABLE t (n TEXT COLLATE own UNIQUE); INSERT INTO t VALUES ('a'), ('b')")
db.close()`,
  );
  const volume = db.volumes['/data'] ?? '';
  const check = () => new LocalMover(site).run({ kind: 'CheckSqlite', paths: ['app.db'] }, volume);
  expect(await check()).toEqual({ kind: 'Checked' });

  await db.run('dd if=/dev/zero of=/data/app.db bs=4096 seek=2 count=1 conv=notrunc');
  expect(await check()).toMatchObject({ reason: 'DatabaseDamaged' });
  writeFileSync(`${volume}/app.db`, '');
  expect(await check()).toMatchObject({ reason: 'DatabaseDamaged' });
});
