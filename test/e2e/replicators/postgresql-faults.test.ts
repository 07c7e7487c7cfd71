/** Sends requests straight to the PostgreSQL example while its servers lag, diverge or are down. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startHosts } from './postgresql-hosts.ts';

const CURRENT = { state: 'Done', role: 'Replica', lagSeconds: 0 };
const NO_LAG = { state: 'Working', message: expect.stringMatching(/\w/) };

async function aPair() {
  const [west, north] = await startHosts();
  onTestFinished(async () => {
    await north.remove();
    await west.remove();
  });
  expect(await north.ask('status')).toMatchObject({ state: 'Done', role: 'None' });
  expect(await north.ask('promote')).toMatchObject({ state: 'Refused' });
  expect(await north.ask('prepare')).toMatchObject({ state: 'Done' });
  expect(await north.ask('verify')).toMatchObject(CURRENT);
  return { west, north };
}

test('a lagging replica reports its lag and is not promoted, and a rollback refuses late requests', async () => {
  const { west, north } = await aPair();
  await north.sql('SELECT pg_wal_replay_pause()');
  await expect
    .poll(() => north.sql('SELECT pg_get_wal_replay_pause_state()'), { timeout: 30_000 })
    .toBe('paused');
  await west.write('late');
  expect((await north.ask('status')).lagSeconds).toBeGreaterThanOrEqual(9);

  const { token } = await west.ask('demote', 3);
  expect(await west.ask('demote', 3)).toMatchObject({ state: 'Done', token });
  await expect(west.write('refused')).rejects.toThrow('read-only');
  expect(await north.ask('promote', 3, token)).toMatchObject({ state: 'Working' });

  const back = await north.ask('demote', 4);
  for (const _ of ['first', 'repeated'])
    expect(await west.ask('promote', 4, back.token)).toMatchObject({ state: 'Done' });
  await north.sql('SELECT pg_wal_replay_resume()');
  expect(await north.ask('status', 4)).toMatchObject(CURRENT);
  expect(await north.ask('promote', 3, token)).toMatchObject({ state: 'Refused' });
  expect(await west.ask('demote', 3)).toMatchObject({ state: 'Refused' });
  expect(await north.entries()).toEqual(['late']);
});

test('a diverged replica has no lag and no planned promotion, although its WAL position is ahead', async () => {
  const { west, north } = await aPair();
  await north.ask('promote', 3);
  await west.sql('CREATE TABLE diverged AS SELECT generate_series(1, 100000)');
  await west.ask('demote', 3);
  const position = await north.sql('SELECT pg_current_wal_lsn()');
  expect(await west.sql(`SELECT pg_last_wal_replay_lsn() > '${position}'`)).toBe('t');

  expect(await west.ask('status', 3)).toEqual(NO_LAG);
  const { token } = await north.ask('demote', 6);
  expect(await west.ask('promote', 6, token)).toMatchObject({ state: 'Working' });

  await north.ask('promote', 7);
  await west.run('./host.sh', './settings', 'rebuild');
  await west.untilRebuildEnds();
  expect(await west.ask('status', 7)).toMatchObject(CURRENT);
});

test('a server that is down or was promoted manually is not replaced, and has no lag', async () => {
  const { west, north } = await aPair();
  await west.kill();
  expect(await north.ask('status')).toEqual(NO_LAG);
  await north.run('pg_ctl', 'promote');
  expect(await west.ask('status')).toEqual(NO_LAG);
  expect(await west.ask('prepare')).toMatchObject({ state: 'Working' });

  await west.start();

  expect(await north.ask('prepare')).toMatchObject({ state: 'Refused' });
  expect([...west.replaced(), ...north.replaced()]).toEqual([]);
});

test('a rebuild that fails, or that a promotion overtakes, leaves the data in place', async () => {
  const { west, north } = await aPair();
  const rebuild = () => north.run('./host.sh', './settings', 'rebuild');
  await west.kill();
  await rebuild();
  await north.untilRebuildEnds();
  await west.start();
  appendFileSync(
    join(north.data, '../settings'),
    'pg_basebackup() { command pg_basebackup "$@"; timeout 60 sh -c "until [ -e resume ]; do sleep 0.1; done"; }\n',
  );

  expect(await rebuild()).toContain('Connection refused');
  await north.ask('promote', 3);
  await north.write('new');
  writeFileSync(join(north.data, '../resume'), '');
  await north.untilRebuildEnds();

  expect(await north.entries()).toEqual(['new']);
  expect(north.replaced()).toEqual([]);
});

test('after two planned moves and a failover, the killed primary is rebuilt and its data is kept', async () => {
  const { west, north } = await aPair();
  const moves = [
    [west, north, 3],
    [north, west, 6],
  ] as const;
  for (const [from, to, epoch] of moves) {
    await from.write(`before-${epoch}`);
    const { token } = await from.ask('demote', epoch);
    expect(await to.ask('promote', epoch, token)).toMatchObject({ state: 'Done' });
    expect(await from.ask('status', epoch)).toMatchObject(CURRENT);
  }
  await north.disconnect();
  await west.write('unreplicated');
  await west.kill();

  expect(await north.ask('promote', 9)).toMatchObject({ state: 'Done' });
  await west.start();
  expect(await west.ask('status', 9)).toMatchObject({ role: 'Primary' });
  await west.ask('prepare', 9);
  await west.untilRebuildEnds();

  expect(await west.ask('status', 9)).toMatchObject(CURRENT);
  expect(await west.entries()).toEqual(['before-3', 'before-6']);
  const query = 'echo "SELECT * FROM entries" | postgres --single -D data.replaced-* postgres';
  expect(await west.run('sh', '-c', query)).toContain('unreplicated');
});
