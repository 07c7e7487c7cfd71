/**
 * A work queue with the semantics of client-go's: a key is queued at most once, is never processed concurrently, and
 * is queued again after processing if it was added in the meantime. `controller-loop.ts` consumes the keys.
 */
import {
  type Clock,
  between as elapsedBetween,
  type Millis,
  millis,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { type BackoffPolicy, backoffDelay, type Random } from '../../runtime/backoff.ts';
import type { QueueObserver } from '../observers.ts';

/** Starts at up to 200 ms and doubles. It is capped at a minute so that a region's recovery is noticed. */
export const RETRY_BACKOFF: BackoffPolicy = { base: millis(200), max: seconds(60) };

export interface Taken {
  readonly key: string;
  /** How long it was ready before it was taken. */
  readonly waited: Millis;
}

export type WorkQueue = ReturnType<typeof createWorkQueue>;

export interface QueueOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: QueueObserver;
  /** Default {@link RETRY_BACKOFF}. */
  readonly backoff?: BackoffPolicy;
}

export function createWorkQueue(options: QueueOptions) {
  const { name, clock, random, observer, backoff = RETRY_BACKOFF } = options;
  /** Ready keys in order, with the moment they became ready. */
  const ready = new Map<string, Tick>();
  /** Taken and not done. */
  const processing = new Set<string>();
  /** Added while processing. */
  const dirty = new Set<string>();
  const failures = new Map<string, number>();
  /** Per key, what cancels its delay and when that ends. */
  const delayed = new Map<string, { readonly at: number; readonly cancel: AbortController }>();
  const takers: ((taken: Taken | undefined) => void)[] = [];
  let isShutDown = false;

  const dispatch = (): void => {
    for (const [key, since] of ready) {
      const taker = takers.shift();
      if (taker === undefined) break;
      ready.delete(key);
      processing.add(key);
      taker({ key, waited: elapsedBetween(since, clock.tick()) });
    }
    if (isShutDown && ready.size === 0) for (const taker of takers.splice(0)) taker(undefined);
    observer.depth(name, ready.size);
  };
  const add = (key: string): void => {
    if (isShutDown || ready.has(key) || dirty.has(key)) return;
    observer.added(name);
    if (processing.has(key)) dirty.add(key);
    else ready.set(key, clock.tick());
    dispatch();
  };
  const addAfter = (key: string, delay: Millis): void => {
    if (isShutDown) return;
    if (delay <= 0) return add(key);
    const at = clock.tick() + delay;
    const waiting = delayed.get(key);
    if (waiting !== undefined && waiting.at <= at) return;
    waiting?.cancel.abort();
    const cancel = new AbortController();
    delayed.set(key, { at, cancel });
    const arrive = (): void => {
      delayed.delete(key);
      add(key);
    };
    // Rejects only if an earlier delay replaces this one or the queue shuts down.
    clock.sleep(delay, cancel.signal).then(arrive, () => undefined);
  };

  return {
    /** Queues a key, unless it is already queued. */
    add,
    /** Queues a key after `delay`. If the key has several delays, the one that ends first applies. */
    addAfter,
    /** Makes a key ready after its backoff, which grows each time until {@link forget}. */
    addRateLimited: (key: string): void => {
      const before = failures.get(key) ?? 0;
      failures.set(key, before + 1);
      observer.retried(name);
      addAfter(key, backoffDelay(backoff, before, random));
    },
    /** Ends the backoff of a key that succeeded. */
    forget: (key: string): void => {
      failures.delete(key);
    },
    /** Waits for a ready key; undefined once the queue is shut down and empty. Ends with {@link done}. */
    take: (): Promise<Taken | undefined> =>
      new Promise((resolve) => {
        takers.push(resolve);
        dispatch();
      }),
    /** Must be called for every taken key, or the key is never handed out again. */
    done: (key: string): void => {
      processing.delete(key);
      if (!dirty.delete(key) || isShutDown) return;
      ready.set(key, clock.tick());
      dispatch();
    },
    /** Ignores further additions. Consumers receive the remaining keys, then undefined. */
    shutDown: (): void => {
      isShutDown = true;
      for (const { cancel } of delayed.values()) cancel.abort();
      delayed.clear();
      dispatch();
    },
    /** Number of ready keys. */
    depth: (): number => ready.size,
  };
}
