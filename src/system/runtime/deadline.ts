/**
 * Helpers for deadlines and cancellation. Signals are linked manually and unlinked when the work ends, because
 * `AbortSignal.any` on a process-lifetime signal would retain a reference for every call.
 */
import { setMaxListeners } from 'node:events';
import { between, type Clock, formatDuration, type Millis, seconds } from '../../domain/base/time.ts';
import { deferred } from './disposal.ts';

/** The work did not finish before its deadline. */
export class DeadlineExceededError extends Error {
  override readonly name = 'DeadlineExceededError';
  readonly code = 'DeadlineExceeded';
  readonly limit: Millis;

  constructor(limit: Millis) {
    super(`not finished within ${formatDuration(limit)}`);
    this.limit = limit;
  }
}

/** Node searches all listeners of a signal to add or remove one, and the process-wide signal has thousands. */
const listenersOf = new WeakMap<AbortSignal, Set<() => void>>();

function notifyListeners(this: AbortSignal): void {
  for (const listener of listenersOf.get(this) ?? []) listener();
  listenersOf.delete(this);
}

/** Calls `listener` once when `signal` aborts, or immediately if it already has. Returns a function to unsubscribe. */
export function onAbort(signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) {
    listener();
    return () => undefined;
  }
  const listeners = listenersOf.get(signal) ?? new Set();
  if (listeners.size === 0) {
    // Libraries add many listeners too, and remove them later, so Node's leak warning is wrong.
    setMaxListeners(0, signal);
    listenersOf.set(signal, listeners);
    signal.addEventListener('abort', notifyListeners, { once: true });
  }
  listeners.add(listener);
  return () => {
    if (listeners.delete(listener) && listeners.size === 0)
      signal.removeEventListener('abort', notifyListeners);
  };
}

/** Aborts `controller` when `parent` is or becomes aborted; call the result to undo it. */
export function linkAbort(parent: AbortSignal, controller: AbortController): () => void {
  return onAbort(parent, () => controller.abort(parent.reason));
}

/** A shared abort reason. Creating an Error with its stack for each call would double the cost of the call. */
export const FINISHED = new Error('finished');

/** A controller that aborts with `parent`, or at the end of the block that declares it with `using`. */
export function scopedAbort(parent?: AbortSignal): AbortController & Disposable {
  const controller = new AbortController();
  const unfollow = parent && linkAbort(parent, controller);
  const end = (): void => {
    unfollow?.();
    controller.abort(FINISHED);
  };
  return Object.assign(controller, deferred(end));
}

/**
 * Runs `work` with a signal that aborts after `limit` (with a
 * {@link DeadlineExceededError} as reason) or when `signal` does. It waits for
 * the work to settle: work that ignores its signal is not abandoned.
 * @param isProgressing polled while the work runs; `limit` starts again whenever it returns true
 */
export async function withDeadline<T>(
  clock: Clock,
  limit: Millis,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
  isProgressing?: () => boolean,
): Promise<T> {
  signal.throwIfAborted();
  const bounded = new AbortController();
  using finished = scopedAbort();
  using _ = deferred(linkAbort(signal, bounded));
  const expired =
    isProgressing === undefined
      ? clock.sleep(limit, finished.signal)
      : untilStalled(clock, limit, isProgressing, finished.signal);
  expired.then(
    () => bounded.abort(new DeadlineExceededError(limit)),
    // The sleep rejects only because the work finished first.
    () => undefined,
  );
  return await work(bounded.signal);
}

const PROGRESS_POLL_INTERVAL = seconds(10);

async function untilStalled(
  clock: Clock,
  limit: Millis,
  isProgressing: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  let progressedAt = clock.tick();
  while (between(progressedAt, clock.tick()) < limit) {
    await clock.sleep(PROGRESS_POLL_INTERVAL, signal);
    if (isProgressing()) progressedAt = clock.tick();
  }
}

/**
 * Like {@link withDeadline}, but any error that `work` throws after the deadline is replaced by the deadline error.
 * @throws DeadlineExceededError
 */
export const withinDeadline = <T>(
  clock: Clock,
  limit: Millis,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> =>
  withDeadline(clock, limit, signal, (bounded) =>
    work(bounded).catch((error: unknown) => {
      throw bounded.reason instanceof DeadlineExceededError ? bounded.reason : error;
    }),
  );

/**
 * Opens a long-lived resource, such as a stream. `limit` applies only while it is being opened, and `signal` for as
 * long as it is open. `signal` should be dedicated to this resource.
 */
export async function openWithin<T>(
  clock: Clock,
  limit: Millis,
  signal: AbortSignal,
  open: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const lifetime = new AbortController();
  const unfollow = linkAbort(signal, lifetime);
  try {
    return await withDeadline(clock, limit, signal, (bounded) => {
      linkAbort(bounded, lifetime);
      return open(lifetime.signal);
    });
  } catch (error) {
    unfollow();
    throw error;
  }
}

/**
 * Resolves to the error if `work` fails with the expected class.
 * @throws any other error, and every error once `signal` has aborted
 */
export const orError = <T, E extends Error>(
  work: Promise<T>,
  expected: abstract new (...args: never[]) => E,
  signal?: AbortSignal,
): Promise<T | E> =>
  work.catch((error: unknown) => {
    if (error instanceof expected && signal?.aborted !== true) return error;
    throw error;
  });

/** Waits for `promise`, or until `signal` aborts. @throws the signal's reason */
export function orAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const undo = onAbort(signal, () =>
      reject(signal.reason instanceof Error ? signal.reason : new Error('aborted')),
    );
    promise.then(resolve, reject).finally(undo);
  });
}

/** Waits until `work` resolves or `limit` has passed. The work is not aborted. @throws its error, or the signal's reason */
export async function waitAtMost(
  clock: Clock,
  limit: Millis,
  work: Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  using timer = scopedAbort(signal);
  await Promise.race([work, clock.sleep(limit, timer.signal)]);
}
