/** Limits how much work runs at once under a key. Waiting work starts in the order of its deadlines. */
import { onAbort } from './deadline.ts';

export interface SlotRequest {
  readonly key: string;
  /** It starts only while fewer than this many run under the key. */
  readonly limit: number;
  /** Lower goes first. Default: before all that have one. */
  readonly deadline?: number;
}

export interface Slots {
  /** @throws the signal's reason while waiting, and what `work` throws */
  run<T>(request: SlotRequest, signal: AbortSignal, work: () => Promise<T>): Promise<T>;
  isAwaited(key: string): boolean;
}

interface Waiter extends SlotRequest {
  readonly start: () => void;
}

export function createSlots(): Slots {
  const running = new Map<string, number>();
  const waiting = new Set<Waiter>();
  const count = (key: string, change: number): void => {
    const total = (running.get(key) ?? 0) + change;
    if (total === 0) running.delete(key);
    else running.set(key, total);
  };
  const startNext = (key: string): void => {
    const queue = [...waiting].filter((waiter) => waiter.key === key);
    for (const waiter of queue.toSorted((a, b) => (a.deadline ?? 0) - (b.deadline ?? 0))) {
      if ((running.get(key) ?? 0) >= waiter.limit) continue;
      waiting.delete(waiter);
      count(key, 1);
      waiter.start();
    }
  };
  const acquire = (request: SlotRequest, signal: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const waiter = {
        ...request,
        start: () => {
          stopListening();
          resolve();
        },
      };
      const stopListening = onAbort(signal, () => {
        waiting.delete(waiter);
        reject(signal.reason);
      });
      waiting.add(waiter);
      startNext(request.key);
    });
  return {
    isAwaited: (key) => [...waiting].some((waiter) => waiter.key === key),
    run: async (request, signal, work) => {
      await acquire(request, signal);
      try {
        return await work();
      } finally {
        count(request.key, -1);
        startNext(request.key);
      }
    },
  };
}
