/** Lets many callers share one read of a cluster, so that its load does not grow with the number of scenarios or steps. */
import { between, type Clock, type Millis, millis, type Tick, tick } from '../../domain/base/time.ts';
import { orAborted, withinDeadline } from '../runtime/deadline.ts';
import type { Cluster } from './cluster.ts';
import { sharedClient } from './confined-cluster.ts';

/**
 * Returns the result of a read that started less than `maxAge` ago, or after this call. Failures are not cached.
 * @throws the error of the read, DeadlineExceededError, or the signal's reason
 */
export type SharedRead<T> = (cluster: Cluster, maxAge: Millis, signal: AbortSignal) => Promise<T>;

interface Read<T> {
  readonly startedAt: Tick;
  readonly result: Promise<T>;
  /** Never rejects. */
  readonly ended: Promise<unknown>;
}

/**
 * Runs at most one read per cluster at a time, with the client that all scenarios share.
 * @param timeout limits a read, which no single caller can abort
 */
export function sharedRead<T>(
  clock: Clock,
  timeout: Millis,
  read: (cluster: Cluster, signal: AbortSignal) => Promise<T>,
): SharedRead<T> {
  const share = sharing(clock, new WeakMap<Cluster, Read<T>>());
  return (client, maxAge, signal) => {
    const cluster = sharedClient(client);
    return share(cluster, maxAge, signal, (detached) =>
      withinDeadline(clock, timeout, detached, (bounded) => read(cluster, bounded)),
    );
  };
}

/**
 * Like {@link SharedRead}, for reads that a key identifies. No caller can abort `read`, so it needs its own deadline,
 * as every request has.
 */
export type KeyedRead<Key, T> = (
  key: Key,
  maxAge: Millis,
  signal: AbortSignal,
  read: (signal: AbortSignal) => Promise<T>,
) => Promise<T>;

/** For the callers of one client. Their reads keep its access rules, so do not share it between scenarios. */
export const sharedReads = <T>(clock: Pick<Clock, 'tick'>): KeyedRead<string, T> =>
  sharing(clock, new Map<string, Read<T>>());

/** Like {@link sharedReads}, for a short-lived owner: a result never expires. */
export function readsOnce<T>(): (
  key: string,
  signal: AbortSignal,
  read: (signal: AbortSignal) => Promise<T>,
) => Promise<T> {
  const share = sharedReads<T>({ tick: () => tick(0) });
  return (key, signal, read) => share(key, millis(Number.POSITIVE_INFINITY), signal, read);
}

interface LatestReads<Key, T> {
  get(key: Key): Read<T> | undefined;
  set(key: Key, read: Read<T>): unknown;
  delete(key: Key): unknown;
}

function sharing<Key, T>(clock: Pick<Clock, 'tick'>, latest: LatestReads<Key, T>): KeyedRead<Key, T> {
  return async (key, maxAge, signal, read) => {
    const known = latest.get(key);
    if (known !== undefined) {
      if (between(known.startedAt, clock.tick()) < maxAge) return orAborted(known.result, signal);
      await orAborted(known.ended, signal);
    }
    const next = latest.get(key);
    if (next !== undefined && next !== known) return orAborted(next.result, signal);
    signal.throwIfAborted();
    const startedAt = clock.tick();
    const result = read(new AbortController().signal);
    latest.set(key, { startedAt, result, ended: result.catch(() => latest.delete(key)) });
    return orAborted(result, signal);
  };
}
