/**
 * Measures the upload of PostgreSQL's points after updates of random rows, with a real server and without a cluster.
 * Usage: wal.ts [MEGABYTES...]
 */
import { z } from 'zod';
import { psql, server } from '../databases/engines/postgresql.ts';
import { PointSeries } from '../databases/harness/series.ts';
import { Site } from '../databases/harness/site.ts';
import { type Figure, print, withinLimits } from './figures.ts';

const LIMIT_MIB = 15;
/** Random bytes, so that neither PostgreSQL nor restic can compress them. */
const BODY = `(SELECT string_agg(sha512(uuid_send(gen_random_uuid())), '') FROM generate_series(1, 15 + id * 0))`;
const CREATE = 'initdb -NkU postgres -A trust --no-locale';

const given = process.argv.slice(2);
const sizes = z.array(z.coerce.number().int().positive()).parse(given.length > 0 ? given : [1000, 10_000]);
const figures: Figure[] = [];
for (const megabytes of sizes) {
  await using site = await Site.create();
  const db = await site.start(server({ create: CREATE, flags: '-c min_wal_size=80MB -c autovacuum=off' }));
  const rows = megabytes * 1000;
  await db.run(
    psql(`CREATE TABLE items AS SELECT id, ${BODY} body FROM generate_series(1, ${rows}) id;
      ALTER TABLE items ADD PRIMARY KEY (id); VACUUM FREEZE items; CHECKPOINT;`),
  );
  using series = new PointSeries([db]);
  const measure = async (what: string, updates: number, limit?: number): Promise<void> => {
    const ids = `SELECT (1 + random() * ${rows - 1})::int FROM generate_series(1, ${updates})`;
    await db.run(psql(`UPDATE items SET body = ${BODY} WHERE id = ANY (ARRAY(${ids})); CHECKPOINT;`));
    const value = (await series.capture()).restic.bytesUploaded / 2 ** 20;
    figures.push({ what: `${megabytes} MB: ${what}`, value, unit: 'MiB', ...(limit && { limit }) });
  };
  await measure('first copy', 0);
  await measure('1,000 rows, only the WAL', 1000, LIMIT_MIB);
  await measure('1 row, only the WAL', 1, LIMIT_MIB);
  await db.run(psql("ALTER SYSTEM SET work_mem = '5MB'"));
  await measure('a new base after those rows', 0);
}
print(figures);
process.exitCode = withinLimits(figures) ? 0 : 1;
