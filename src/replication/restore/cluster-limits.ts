/**
 * Limits the concurrent requests that restores, preflights and dry runs send to a cluster. All callers share one limit
 * per cluster. Its value adapts to the cluster's responses.
 */
import { memoize } from '../../domain/base/memoize.ts';
import { between, type Clock } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { orAborted } from '../../system/runtime/deadline.ts';
import { deferred } from '../../system/runtime/disposal.ts';

// Adapts the number of concurrent requests to a cluster's responses.
//
// The limit rises while response times are stable. It falls immediately when the server throttles (429, 503) or takes
// longer for the same work. This is additive increase, multiplicative decrease, which shares a resource fairly among
// independent clients (Chiu and Jain, "Analysis of the Increase and Decrease Algorithms for Congestion Avoidance",
// 1989). As in TCP slow start (RFC 5681), the limit doubles until the first sign of overload, so an idle server is
// fully used after a few rounds.
//
// When all of a server's cores are busy, latency grows with concurrency but throughput does not suffer. The signal is
// therefore the latency *per slot* (by Little's law, the time that one call adds), which rises only when the server
// is also serving other clients.

export interface Concurrency {
  /** The maximum number of concurrent requests. Fractions are rounded down. */
  readonly limit: number;
  /** Whether the limit is still doubling (slow start). */
  readonly starting: boolean;
  /** The moving average of the latency per slot, in milliseconds; undefined before the first round. */
  readonly usual: number | undefined;
}

/** The measurements of one round. A round has as many calls as the limit, and at least {@link MIN_ROUND_SIZE}. */
export interface Round {
  /** The mean latency in milliseconds. */
  readonly latency: number;
  /** The number of throttled responses, including those for calls that succeeded on retry. */
  readonly refused: number;
  /** Whether any call waited for a slot. If none did, a higher limit would be neither useful nor tested. */
  readonly wanted: boolean;
}

/** The size of a client's connection pool (src/system/kube/client/connection-pool.ts). More calls would only wait there. */
export const MAX_CONCURRENCY = 32;
const INITIAL_LIMIT = 8;
/** Fewer calls give no reliable measurement. */
export const MIN_ROUND_SIZE = 8;
/** The factor applied to the limit after throttling, as in TCP after packet loss. */
const THROTTLE_FACTOR = 0.5;
/** A gentler factor for rising latency, as in TCP Vegas, because the objects may simply be more expensive. */
const LATENCY_FACTOR = 0.8;
/** Latency counts as rising when it exceeds the average by this factor. */
const RISING_THRESHOLD = 2;
/** The weight of one round in the moving average. */
const ROUND_WEIGHT = 0.2;
/** Any higher latency indicates overload. This is the 99th percentile SLO that Kubernetes sets for writes. */
const SLO_MILLIS = 1000;

export const INITIAL_CONCURRENCY: Concurrency = { limit: INITIAL_LIMIT, starting: true, usual: undefined };

export const slots = ({ limit }: Concurrency): number => Math.floor(limit);
export const roundSize = (concurrency: Concurrency): number => Math.max(MIN_ROUND_SIZE, slots(concurrency));

export function nextConcurrency(concurrency: Concurrency, { latency, refused, wanted }: Round): Concurrency {
  const time = latency / slots(concurrency);
  const { usual = time } = concurrency;
  const average = usual + (time - usual) * ROUND_WEIGHT;
  const lower = (factor: number): Concurrency => ({
    limit: Math.max(1, concurrency.limit * factor),
    starting: false,
    usual: average,
  });
  if (refused > 0) return lower(THROTTLE_FACTOR);
  if (time > usual * RISING_THRESHOLD || latency > SLO_MILLIS) return lower(LATENCY_FACTOR);
  if (!wanted) return { ...concurrency, usual: average };
  const higher = concurrency.starting ? concurrency.limit * 2 : concurrency.limit + 1;
  return { limit: Math.min(MAX_CONCURRENCY, higher), starting: concurrency.starting, usual: average };
}

/** Wraps a cluster in its limit. The same cluster always gets the same wrapper while it is in use. */
export type ClusterLimits = ReturnType<typeof clusterLimits>;

export function clusterLimits(clock: Pick<Clock, 'tick'>) {
  const wrappers = new WeakMap<Cluster, Cluster>();
  const limitOf = memoize((shared: Cluster) => new Limit(shared, clock));
  return {
    limited: (cluster: Cluster): Cluster => {
      const limited = wrappers.getOrInsertComputed(cluster, () =>
        limitedCluster(cluster, limitOf(sharedClient(cluster))),
      );
      // Never wrap a wrapper, or each request would wait for two slots.
      wrappers.set(limited, limited);
      return limited;
    },
  };
}

function limitedCluster(cluster: Cluster, limit: Limit): Cluster {
  return {
    ...cluster,
    get: (type, key, signal) => limit.measure(signal, () => cluster.get(type, key, signal)),
    // A list takes a slot but is not measured: its duration depends on its size, not on the server's load.
    list: (type, options, signal) => limit.take(signal, () => cluster.list(type, options, signal)),
    apply: (object, options, signal) => limit.measure(signal, () => cluster.apply(object, options, signal)),
    create: (object, signal, options) => limit.measure(signal, () => cluster.create(object, signal, options)),
    replace: (object, signal) => limit.measure(signal, () => cluster.replace(object, signal)),
    mergePatch: (type, key, patch, signal) =>
      limit.measure(signal, () => cluster.mergePatch(type, key, patch, signal)),
    remove: (type, key, signal, options) =>
      limit.measure(signal, () => cluster.remove(type, key, signal, options)),
  };
}

/** A first-in, first-out semaphore with an adaptive size. */
class Limit {
  readonly #cluster: Pick<Cluster, 'throttledResponses'>;
  readonly #clock: Pick<Clock, 'tick'>;
  readonly #waiting = new Set<() => void>();
  #concurrency: Concurrency = INITIAL_CONCURRENCY;
  #busy = 0;
  #round = { calls: 0, latency: 0, wanted: false, refusedBefore: 0 };
  /** Counts the reductions of the limit. Calls that started before the last one are not measured. */
  #reductions = 0;

  constructor(cluster: Pick<Cluster, 'throttledResponses'>, clock: Pick<Clock, 'tick'>) {
    this.#cluster = cluster;
    this.#clock = clock;
  }

  /** @throws whatever `call` throws, or the signal's reason if it aborts while waiting for a slot */
  async take<T>(signal: AbortSignal, call: () => Promise<T>): Promise<T> {
    await this.#acquire(signal);
    using _ = deferred(() => this.#release());
    return await call();
  }

  measure<T>(signal: AbortSignal, call: () => Promise<T>): Promise<T> {
    return this.take(signal, async () => {
      const start = this.#clock.tick();
      const reductions = this.#reductions;
      try {
        return await call();
      } finally {
        if (reductions === this.#reductions) this.#recordLatency(between(start, this.#clock.tick()));
        else this.#round.refusedBefore = this.#cluster.throttledResponses();
      }
    });
  }

  async #acquire(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (this.#waiting.size === 0 && this.#busy < slots(this.#concurrency)) {
      this.#busy += 1;
      return;
    }
    this.#round.wanted = true;
    const { promise: granted, resolve: grant } = Promise.withResolvers<void>();
    this.#waiting.add(grant);
    try {
      await orAborted(granted, signal);
    } catch (error) {
      // The slot may have been granted just as the signal aborted. If so, pass it on.
      if (!this.#waiting.delete(grant)) this.#release();
      throw error;
    }
  }

  #release(): void {
    this.#busy -= 1;
    this.#admit();
  }

  #admit(): void {
    for (const grant of this.#waiting) {
      if (this.#busy >= slots(this.#concurrency)) return;
      this.#waiting.delete(grant);
      this.#busy += 1;
      grant();
    }
  }

  #recordLatency(latency: number): void {
    this.#round.calls += 1;
    this.#round.latency += latency;
    const { calls, refusedBefore } = this.#round;
    const refused = this.#cluster.throttledResponses() - refusedBefore;
    // React to throttling immediately, because the rest of the round would only confirm it.
    if (refused === 0 && calls < roundSize(this.#concurrency)) return;
    const before = this.#concurrency;
    const wanted = this.#round.wanted || this.#waiting.size > 0;
    this.#concurrency = nextConcurrency(before, { latency: this.#round.latency / calls, refused, wanted });
    if (this.#concurrency.limit < before.limit) this.#reductions += 1;
    this.#round = { calls: 0, latency: 0, wanted: false, refusedBefore: this.#cluster.throttledResponses() };
    this.#admit();
  }
}
