/** Lets many callers share one read of a cluster, so that its load does not grow with the number of scenarios. */
import { between, type Clock, type Millis, type Tick } from '../domain/time.ts';
import type { Cluster } from './cluster.ts';
import { sharedClient } from './confined-cluster.ts';
import { orAborted, withinDeadline } from './deadline.ts';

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

/** Runs at most one read per cluster at a time. @param timeout limits a read, which no single caller can abort */
export function sharedRead<T>(
  clock: Clock,
  timeout: Millis,
  read: (cluster: Cluster, signal: AbortSignal) => Promise<T>,
): SharedRead<T> {
  const latest = new WeakMap<Cluster, Read<T>>();
  const start = (cluster: Cluster): Read<T> => {
    const startedAt = clock.tick();
    const result = withinDeadline(clock, timeout, new AbortController().signal, (bounded) =>
      read(cluster, bounded),
    );
    const started = { startedAt, result, ended: result.catch(() => latest.delete(cluster)) };
    latest.set(cluster, started);
    return started;
  };
  return async (client, maxAge, signal) => {
    const cluster = sharedClient(client);
    const known = latest.get(cluster);
    if (known !== undefined) {
      if (between(known.startedAt, clock.tick()) < maxAge) return orAborted(known.result, signal);
      await orAborted(known.ended, signal);
    }
    const next = latest.get(cluster);
    return orAborted((next === undefined || next === known ? start(cluster) : next).result, signal);
  };
}
