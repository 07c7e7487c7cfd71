/**
 * Measures data loss in the shop (app/shop.yaml) by comparing the orders acknowledged to the customer
 * before an outage with the orders recovered afterwards.
 */
import type { Cluster } from '../lab/types.ts';
import { bashWithLibrary } from './bash.ts';

export interface Orders {
  /** How many of the initial orders (app/rows.sql) were recovered. */
  readonly first: number;
  /** How many orders were acknowledged to the customer before the outage. */
  readonly taken: number;
  /** How many acknowledged orders were not recovered. */
  readonly missing: number;
  /** The time from the first missing order to the last acknowledged one, or 0 if none is missing. */
  readonly missingMillis: number;
}

/** Runs SQL in the shop's database. @returns its rows, with `|` between columns */
export async function sql(region: Cluster, query: string): Promise<readonly string[]> {
  const psql = ['-n', 'shop-data', 'exec', 'db-0', '--', 'psql', '-h', '127.0.0.1', '-At', '-c', query];
  return (await region.kubectl(psql)).split('\n').filter((row) => row !== '');
}

/** @param source a cluster whose node was killed but still has its disk */
export async function countOrders(source: Cluster, recovery: Cluster): Promise<Orders> {
  const log = await bashWithLibrary(
    `for node in $(nodes ${source.name}); do "$RUNTIME" cp $node:/var/log/pods -; done |
      tar -xO --ignore-zeros --wildcards 'pods/shop_orders-*/customer/*.log'`,
  );
  return compareOrders(log, await sql(recovery, 'SELECT id, at, item FROM orders'));
}

/**
 * @param log the customer's log, with one line per acknowledged order
 * @param table the rows of the recovered database, in which IDs may have been reused for new orders
 */
export function compareOrders(log: string, table: readonly string[]): Orders {
  const recovered = new Set([...ordersIn(table.join('\n'))].map(({ order }) => order));
  const taken = [...ordersIn(log)];
  const missing = taken.filter(({ order }) => !recovered.has(order));
  const [begin, end] = [missing.at(0), taken.at(-1)];
  return {
    first: table.filter((line) => line.endsWith('|first')).length,
    taken: taken.length,
    missing: missing.length,
    missingMillis: begin === undefined || end === undefined ? 0 : end.at - begin.at,
  };
}

/** Parses `id|timestamp` pairs as PostgreSQL prints them. */
function* ordersIn(text: string): Iterable<{ readonly order: string; readonly at: number }> {
  for (const [order, instant = ''] of text.matchAll(/\b\d+\|(\d{4}-\d\d-\d\d \S+?[+-]\d\d)\b/g))
    yield { order, at: Date.parse(`${instant.replace(' ', 'T')}:00`) };
}
