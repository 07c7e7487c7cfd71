/**
 * Limits the concurrent requests that restores, preflights and dry runs send to a cluster. All callers share one limit
 * per cluster. concurrency.ts computes its value.
 */

import { between, type Clock } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { orAborted } from '../../system/runtime/deadline.ts';
import { type Concurrency, INITIAL_CONCURRENCY, nextConcurrency, roundSize, slots } from './concurrency.ts';

/** Wraps a cluster in its limit. The same cluster always gets the same wrapper while it is in use. */
export interface ClusterLimits {
  limited(cluster: Cluster): Cluster;
}

export function clusterLimits(clock: Pick<Clock, 'tick'>): ClusterLimits {
  const wrappers = new WeakMap<Cluster, Cluster>();
  const limits = new WeakMap<Cluster, Limit>();
  const limitOf = (shared: Cluster): Limit =>
    limits.getOrInsertComputed(shared, () => new Limit(shared, clock));
  return {
    limited: (cluster) => {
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
    try {
      return await call();
    } finally {
      this.#busy -= 1;
      this.#admit();
    }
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
      if (!this.#waiting.delete(grant)) {
        this.#busy -= 1;
        this.#admit();
      }
      throw error;
    }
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
