/** Limits how much work runs at once under a key. Waiting work starts in the order of its deadlines. */
import { onAbort } from './deadline.ts';
import { deferred } from './disposal.ts';

export interface SlotRequest {
  readonly key: string;
  /** It starts only while fewer than this many run under the key. */
  readonly limit: number;
  /** Further limits within the key, which are taken together. An amount above its limit runs alone. */
  readonly shares?: readonly { readonly key: string; readonly amount: number; readonly limit: number }[];
  /** Lower goes first. Default: before all that have one. */
  readonly deadline?: number;
}

export interface Slots {
  /** @throws the signal's reason while waiting, and what `work` throws */
  run<T>(request: SlotRequest, signal: AbortSignal, work: () => Promise<T>): Promise<T>;
  /** For work that outlasts one call. @returns a function that must be called once to free the slot */
  take(request: SlotRequest, signal: AbortSignal): Promise<() => void>;
  isTaken(key: string): boolean;
  isAwaited(key: string): boolean;
}

interface Waiter extends SlotRequest {
  readonly signal: AbortSignal;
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
  const hold = ({ key, shares = [] }: SlotRequest, sign: 1 | -1): void => {
    count(key, sign);
    for (const share of shares) count(`${key}\n${share.key}`, sign * Math.ceil(share.amount));
  };
  const startNext = (key: string): void => {
    // Later work does not take what earlier work waits for, or small amounts would starve a large one.
    const awaited = new Set<string>();
    const taken = running.get(key) ?? 0;
    const queue = [...waiting].filter((one) => one.key === key && taken < one.limit && !one.signal.aborted);
    for (const waiter of queue.toSorted((a, b) => (a.deadline ?? 0) - (b.deadline ?? 0))) {
      if ((running.get(key) ?? 0) >= waiter.limit) continue;
      const lacking = (waiter.shares ?? []).filter(({ key: name, amount, limit }) => {
        const used = running.get(`${key}\n${name}`) ?? 0;
        return Number.isFinite(limit) && (awaited.has(name) || (used > 0 && used + amount > limit));
      });
      for (const share of lacking) awaited.add(share.key);
      if (lacking.length > 0) continue;
      waiting.delete(waiter);
      hold(waiter, 1);
      waiter.start();
    }
  };
  const acquire = (request: SlotRequest, signal: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const waiter = {
        ...request,
        signal,
        start: () => {
          stopListening();
          resolve();
        },
      };
      const stopListening = onAbort(signal, () => {
        waiting.delete(waiter);
        reject(signal.reason);
        // Later work may have been held back for its shares.
        if (request.shares !== undefined) startNext(request.key);
      });
      waiting.add(waiter);
      startNext(request.key);
    });
  const release = (request: SlotRequest): void => {
    hold(request, -1);
    startNext(request.key);
  };
  return {
    take: (request, signal) => acquire(request, signal).then(() => () => release(request)),
    isTaken: (key) => running.has(key),
    isAwaited: (key) => [...waiting].some((waiter) => waiter.key === key),
    run: async (request, signal, work) => {
      await acquire(request, signal);
      using _ = deferred(() => release(request));
      return await work();
    },
  };
}
