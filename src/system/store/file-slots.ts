/**
 * Limits concurrent file operations of stores. Each operation occupies one of the few libuv threads that Node.js
 * uses for files and DNS lookups. If the volume hangs, the thread may be blocked forever, and no signal can free it.
 * Each directory therefore gets only a few slots, some threads always stay free, and queued callers get an error
 * instead of hanging too.
 */
import type { Clock, Millis } from '../../domain/base/time.ts';
import { FINISHED, linkAbort, onAbort, orAborted } from '../runtime/deadline.ts';
import { StoreError } from './store.ts';

/** libuv's default when UV_THREADPOOL_SIZE is not set. */
export const DEFAULT_THREADS = 4;
const MAX_THREADS = 1024;

export interface FileSlots {
  /** Returns the slots of one directory. */
  of(directory: string): DirectorySlots;
}

export interface SlotOptions<T> {
  /** Ends the wait. An operation that has started continues in the background. */
  readonly signal: AbortSignal;
  /** The timeout. It must be longer than the operation takes on any working volume. */
  readonly timeout: Millis;
  /** Called if the caller stops waiting for a started operation. The slot is held until this has finished. */
  readonly abandoned?: (outcome: Promise<T>) => Promise<unknown>;
  /** Keep waiting for a slot even if the directory is unresponsive. Default: false. */
  readonly waitsIndefinitely?: boolean;
}

export interface DirectorySlots {
  /** @throws what `work` throws, the signal's reason, StoreError if the directory is unresponsive */
  run<T>(work: () => Promise<T>, options: SlotOptions<T>): Promise<T>;
}

interface Slot {
  readonly directory: string;
  /** The operation has exceeded its timeout. */
  isOverdue: boolean;
}

interface Waiter extends PromiseWithResolvers<Slot> {
  readonly directory: string;
  readonly waitsIndefinitely: boolean;
}

/** Returns the thread pool size that libuv derives from the environment variable UV_THREADPOOL_SIZE. */
export function threadsFrom(setting: string | undefined): number {
  if (setting === undefined) return DEFAULT_THREADS;
  const count = Number.parseInt(setting, 10);
  return Math.min(Math.max(1, Number.isNaN(count) ? 1 : count), MAX_THREADS);
}

/**
 * A quarter of the threads (at least one) is reserved for work other than files. One directory may use an eighth
 * (at least two).
 * @param threads the process's thread pool size, see {@link threadsFrom}
 */
export function createFileSlots(threads: number, clock: Clock): FileSlots {
  const state: State = {
    maxSlots: Math.max(1, threads - Math.max(1, Math.floor(threads / 4))),
    perDirectory: Math.max(2, Math.floor(threads / 8)),
    taken: new Set(),
    waiting: new Set(),
  };
  return {
    of: (directory) => ({
      run: async (work, options) => {
        const slot = await acquire(state, directory, options);
        if (options.signal.aborted) release(state, slot);
        options.signal.throwIfAborted();
        return runInSlot(state, slot, work, options, clock);
      },
    }),
  };
}

interface State {
  /** The maximum number of concurrent operations. */
  readonly maxSlots: number;
  readonly perDirectory: number;
  readonly taken: Set<Slot>;
  /** In arrival order. */
  readonly waiting: Set<Waiter>;
}

function runInSlot<T>(
  state: State,
  slot: Slot,
  work: () => Promise<T>,
  { signal, timeout, abandoned }: SlotOptions<T>,
  clock: Clock,
): Promise<T> {
  const outcome = work();
  const gaveUp = new AbortController();
  const ended = new AbortController();
  let rest: Promise<unknown> = outcome;
  const end = (): Promise<unknown> => {
    ended.abort(FINISHED);
    return rest;
  };
  // A waiting caller gets the outcome below. An outcome that arrives after the caller has left is dropped.
  outcome
    .then(end, end)
    .catch(() => undefined)
    .finally(() => release(state, slot));
  onAbort(gaveUp.signal, () => {
    if (!ended.signal.aborted && abandoned !== undefined) rest = abandoned(outcome);
  });
  // The timeout runs even after the caller has left, because others are waiting for the slot.
  clock.sleep(timeout, ended.signal).then(
    () => {
      slot.isOverdue = true;
      rejectBlockedWaiters(state);
      gaveUp.abort(unresponsive(slot.directory));
    },
    () => undefined,
  );
  const unfollow = linkAbort(signal, gaveUp);
  return orAborted(outcome, gaveUp.signal).finally(unfollow);
}

async function acquire(
  state: State,
  directory: string,
  { signal, waitsIndefinitely = false }: Pick<SlotOptions<never>, 'signal' | 'waitsIndefinitely'>,
): Promise<Slot> {
  signal.throwIfAborted();
  const problem = waitsIndefinitely ? undefined : problemOf(state, directory);
  if (problem !== undefined) throw problem;
  if (hasFreeSlot(state, directory)) return newSlot(state, directory);
  const waiter = { ...Promise.withResolvers<Slot>(), directory, waitsIndefinitely };
  state.waiting.add(waiter);
  try {
    return await orAborted(waiter.promise, signal);
  } catch (error) {
    state.waiting.delete(waiter);
    // The slot may have been granted at the moment of the abort. If so, release it.
    waiter.promise.then(
      (slot) => release(state, slot),
      () => undefined,
    );
    throw error;
  }
}

function newSlot({ taken }: State, directory: string): Slot {
  const slot = { directory, isOverdue: false };
  taken.add(slot);
  return slot;
}

function release(state: State, slot: Slot): void {
  state.taken.delete(slot);

  for (const waiter of state.waiting) {
    if (!hasFreeSlot(state, waiter.directory)) continue;
    state.waiting.delete(waiter);
    waiter.resolve(newSlot(state, waiter.directory));
  }
}

function hasFreeSlot({ maxSlots, perDirectory, taken }: State, directory: string): boolean {
  return taken.size < maxSlots && slotsOf(taken, directory).length < perDirectory;
}

const slotsOf = (taken: ReadonlySet<Slot>, directory: string): Slot[] =>
  [...taken].filter((slot) => slot.directory === directory);

function rejectBlockedWaiters(state: State): void {
  for (const waiter of state.waiting) {
    const problem = waiter.waitsIndefinitely ? undefined : problemOf(state, waiter.directory);
    if (problem === undefined) continue;
    state.waiting.delete(waiter);
    waiter.reject(problem);
  }
}

/** Returns an error if waiting is pointless, because every usable slot is held by an overdue operation. */
function problemOf({ maxSlots, perDirectory, taken }: State, directory: string): StoreError | undefined {
  const overdue = new Set([...taken].filter(({ isOverdue }) => isOverdue));
  if (slotsOf(overdue, directory).length >= Math.min(perDirectory, maxSlots)) return unresponsive(directory);
  return overdue.size >= maxSlots ? threadsExhausted(directory, overdue) : undefined;
}

const unresponsive = (directory: string): StoreError =>
  new StoreError(
    'StoreUnavailable',
    `store directory ${directory} is not responding: check that its volume is mounted and that the volume's server is reachable`,
  );

function threadsExhausted(directory: string, overdue: ReadonlySet<Slot>): StoreError {
  const others = [...new Set([...overdue].map((slot) => slot.directory))].toSorted().join(', ');
  return new StoreError(
    'StoreUnavailable',
    `store directory ${directory} cannot be used, because all file I/O threads are blocked on unresponsive directories (${others}): fix their volumes, or increase UV_THREADPOOL_SIZE`,
  );
}
