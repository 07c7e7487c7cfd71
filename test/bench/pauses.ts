/**
 * Measures how much longer a client's writes wait during captures than without them, with real database servers.
 * Usage: pauses.ts [--megabytes 30,300] [--rounds 3] [ENGINE...]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { parseHealth } from '../../src/domain/data/databases/health.ts';
import { galera } from '../databases/engines/galera.ts';
import { mongodb } from '../databases/engines/mongodb.ts';
import { durableMariadb, mysql, mysqlWithClone } from '../databases/engines/mysql.ts';
import { patroni } from '../databases/engines/patroni.ts';
import { postgresql } from '../databases/engines/postgresql.ts';
import { rabbitmq } from '../databases/engines/rabbitmq.ts';
import { redis } from '../databases/engines/redis.ts';
import { sqliteRollback, sqliteWal } from '../databases/engines/sqlite.ts';
import { capture, finishRestore, type Mode, script } from '../databases/harness/capture.ts';
import { query, startWriter } from '../databases/harness/client.ts';
import type { Container } from '../databases/harness/container.ts';
import { type Engine, modesOf } from '../databases/harness/engine.ts';
import { LocalMover } from '../databases/harness/mover.ts';
import { Site } from '../databases/harness/site.ts';
import { type Figure, print, withinLimits } from './figures.ts';

const ENGINES = {
  postgresql,
  patroni,
  sqliteWal,
  sqliteRollback,
  mysql,
  mysqlWithClone,
  mariadb: durableMariadb,
  galera,
  mongodb,
  redis,
  rabbitmq,
};
const VARIANT = { shell: 'dash', tls: false } as const;
/** A cloud takes seconds to confirm a snapshot. Any lock lasts that much longer. */
const LATENCY_MILLIS = 3000;
const LIMIT_MILLIS = 1000;
const MYSQL_LIMIT_MILLIS = 250;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { megabytes: { type: 'string', default: '30,300' }, rounds: { type: 'string', default: '3' } },
});
const count = z.coerce.number().int().positive();
const options = z
  .object({ megabytes: z.array(count), rounds: count, engines: z.array(z.enum(Object.keys(ENGINES))) })
  .parse({ megabytes: values.megabytes.split(','), rounds: values.rounds, engines: positionals });

async function underWrites<T>(engine: Engine, members: readonly Container[], work: () => Promise<T>) {
  await using writer = await startWriter(members, engine.client(VARIANT));
  const since = performance.now();
  const result = await work();
  const took = performance.now() - since;
  return { result, took, longest: Math.max(...(await writer.waits())), errors: writer.errors };
}

/** Each capture is followed by an equally long time without one. */
async function measure(
  engine: Engine,
  site: Site,
  members: readonly Container[],
  mode: Mode,
): Promise<readonly Figure[]> {
  // The harness's snapshot would suspend the server, which storage does not.
  const copy = () => sleep(LATENCY_MILLIS, {});
  // The real mover reads the files, because it decides how long a lock lasts.
  const method = mode === 'Files' ? { mover: new LocalMover(site) } : { copy };
  const faults: string[] = [];
  const roles = new Set([await rolesOf(engine, members)]);
  let [during, without] = [0, 0];
  for (let round = 0; round < options.rounds; round++) {
    const busy = await underWrites(engine, members, () => capture(members, { mode, ...method }));
    const idle = await underWrites(engine, members, () => sleep(busy.took));
    during = Math.max(during, busy.longest);
    without = Math.max(without, idle.longest);
    if (busy.result.volumes.some(({ databases }) => databases === undefined)) faults.push('no profile ran');
    if (engine.modes[mode] === 'online' && mode === 'Files' && engine.profile === 'mysql')
      faults.push(
        ...busy.result.volumes.flatMap(({ databases = [] }) =>
          databases.flatMap(({ warnings = [] }) => warnings),
        ),
      );
    faults.push(...busy.result.problems, ...busy.errors, ...idle.errors);
    roles.add(await rolesOf(engine, members));
  }
  for (const fault of new Set(faults)) console.error(fault);
  const hasLimit = mode === 'Snapshot' || engine.modes[mode] === 'online';
  const limit = mode === 'Files' && engine.profile === 'mysql' ? MYSQL_LIMIT_MILLIS : LIMIT_MILLIS;
  return [
    { what: 'longest write without captures', value: without, unit: 'ms' },
    { what: 'longest write during captures', value: during, unit: 'ms' },
    { what: 'difference', value: during - without, unit: 'ms', ...(hasLimit && { limit }) },
    { what: 'failed writes and capture problems', value: faults.length, unit: '', limit: 0 },
    { what: 'leader changes', value: roles.size - 1, unit: '', limit: 0 },
    {
      what: 'servers that ended',
      value: members.filter(({ isRunning }) => !isRunning).length,
      unit: '',
      limit: 0,
    },
  ];
}

async function rolesOf({ profile }: Engine, members: readonly Container[]): Promise<string> {
  if (members.length === 1) return '';
  const results = await Promise.all(members.map((member) => script(member, profile, 'health')));
  return results.map(({ lines, ok }) => parseHealth(lines, ok).role).join(',');
}

for (const [, engine] of Object.entries(ENGINES).filter(
  ([name]) => positionals.length === 0 || options.engines.includes(name),
))
  for (const megabytes of options.megabytes) {
    await using site = await Site.create();
    const members = await engine.start(site, VARIANT);
    // A cluster may still be electing its leader.
    await finishRestore(members, engine.profile);
    await query(members, engine.client(VARIANT), `fill(${megabytes})`);
    for (const mode of modesOf(engine)) {
      console.log(`\n== ${engine.name}, ${megabytes} MB, ${mode}`);
      const figures = await measure(engine, site, members, mode);
      print(figures);
      if (!withinLimits(figures)) process.exitCode = 1;
    }
  }
