/**
 * Runs a read that may take longer than one reconcile, such as a large archive over a slow link. The read continues in
 * the background, and each reconcile waits for it briefly. All callers share one read, and the next reconcile does not
 * restart it.
 */

import {
  between,
  type Clock,
  formatDuration,
  type Millis,
  millis,
  minutes,
  seconds,
  type Tick,
} from '../domain/base/time.ts';
import { InvalidRulesError } from '../domain/graph/user-rules/compile.ts';
import { PointDamagedError } from '../replication/engine.ts';
import { InvalidTransformsError } from '../replication/points/transformed-point.ts';
import { ScenarioTooLargeError } from '../system/memory/size-limits.ts';
import { DeadlineExceededError, linkAbort, waitAtMost, withDeadline } from '../system/runtime/deadline.ts';
import type { Deps } from './deps.ts';

/** Enough for a 200 MB archive at 1 Mbit/s. A read that takes longer is considered stuck. */
export const MAX_READ_DURATION = minutes(30);
/** A read that succeeds or fails within this time is handled in the reconcile that requested it. */
const WAIT_PER_RECONCILE = seconds(5);
/** Callers within this time count as one reconcile, and get the same error. */
const SAME_RECONCILE_WINDOW = millis(300);

/** The read was abandoned because the store is too slow or does not respond. */
export class ReadTimeoutError extends Error {
  override readonly name = 'ReadTimeoutError';
  readonly code = 'ReadTimeout';

  /** @param what describes the data that was being read */
  constructor(what: string, limit: Millis) {
    super(
      `${what} was not read within ${formatDuration(limit)}: check that its store is reachable and fast enough`,
    );
  }
}

/** State that the caller keeps between reconciles. */
export interface BackgroundRead<T> {
  /** Cancels the read when its owner is dropped. */
  readonly scope: AbortSignal | undefined;
  underWay: ActiveRead<T> | undefined;
  /** The error of the last failed read, if any. */
  problem: Error | undefined;
}

export interface ReadRequest<T> {
  /** Identifies the read. A request with a different ID cancels the read in progress. */
  readonly id: string;
  /** Describes the data in messages: `recovery point …`. */
  readonly what: string;
  readonly read: (signal: AbortSignal) => Promise<T>;
  /** @default MAX_READ_DURATION */
  readonly limit?: Millis;
  /** How long this call waits for the read. @default WAIT_PER_RECONCILE */
  readonly wait?: Millis | undefined;
}

export type ReadDeps = Deps<'clock' | 'lifetime'>;

export type ReadProgress<T> =
  | { readonly kind: 'read'; readonly value: T }
  /** `problem` is the error of an earlier attempt, if there was one. */
  | { readonly kind: 'reading'; readonly problem: Error | undefined };

interface ActiveRead<T> {
  readonly id: string;
  readonly startedAt: Tick;
  readonly stop: AbortController;
  outcome?: Outcome<T>;
  /** When the error was first thrown to a caller. */
  reportedAt?: Tick;
  /** Resolves when the outcome is known. Never rejects. */
  readonly ended: Promise<void>;
}

type Outcome<T> =
  { readonly kind: 'read'; readonly value: T } | { readonly kind: 'failed'; readonly error: Error };

export const createBackgroundRead = <T>(scope?: AbortSignal): BackgroundRead<T> => ({
  scope,
  underWay: undefined,
  problem: undefined,
});

/**
 * Starts or joins the read, and returns its value if it finishes soon. The value is cached for later calls.
 * @param signal aborts the wait, not the read
 * @throws the error of the read, to all callers in one reconcile; the next reconcile starts a new read
 * @throws ReadTimeoutError after the request's limit
 */
export async function readInBackground<T>(
  read: BackgroundRead<T>,
  request: ReadRequest<T>,
  deps: ReadDeps,
  signal: AbortSignal,
): Promise<ReadProgress<T>> {
  if (read.underWay?.id !== request.id) cancelRead(read);
  if (isErrorReported(read.underWay, deps.clock.tick())) read.underWay = undefined;
  const underWay = (read.underWay ??= startRead(request, read.scope, deps));
  if (underWay.outcome === undefined)
    await waitAtMost(deps.clock, request.wait ?? WAIT_PER_RECONCILE, underWay.ended, signal);
  const { outcome, startedAt } = underWay;
  if (outcome?.kind === 'read') return outcome;
  if (outcome !== undefined) {
    underWay.reportedAt ??= deps.clock.tick();
    read.problem = outcome.error;
    throw outcome.error;
  }
  const { what, limit = MAX_READ_DURATION } = request;
  // Some file systems ignore the abort signal.
  if (between(startedAt, deps.clock.tick()) > limit) throw new ReadTimeoutError(what, limit);
  return { kind: 'reading', problem: read.problem };
}

const isErrorReported = (read: ActiveRead<unknown> | undefined, now: Tick): boolean =>
  read?.reportedAt !== undefined && between(read.reportedAt, now) > SAME_RECONCILE_WINDOW;

/** Cancels the read and discards its result. */
export function cancelRead(read: BackgroundRead<unknown>): void {
  read.underWay?.stop.abort(new Error('the read is no longer needed'));
  read.underWay = undefined;
  read.problem = undefined;
}

/**
 * Runs `read` with `limit` as its deadline.
 * @param what describes the data in messages: `recovery point …`
 * @throws ReadTimeoutError, or the error of `read`
 */
export function readWithDeadline<T>(
  what: string,
  read: (signal: AbortSignal) => Promise<T>,
  clock: Clock,
  signal: AbortSignal,
  limit: Millis = MAX_READ_DURATION,
): Promise<T> {
  return withDeadline(clock, limit, signal, (bounded) =>
    read(bounded).catch((error: unknown) => {
      throw bounded.reason instanceof DeadlineExceededError ? new ReadTimeoutError(what, limit) : error;
    }),
  );
}

function startRead<T>(
  { id, what, read, limit }: ReadRequest<T>,
  scope: AbortSignal | undefined,
  { clock, lifetime }: ReadDeps,
): ActiveRead<T> {
  const stop = new AbortController();
  const links = [lifetime, scope].map((parent) => parent && linkAbort(parent, stop));
  const settle = (outcome: Outcome<T>): void => {
    underWay.outcome = outcome;
    for (const unlink of links) unlink?.();
  };
  const ended = readWithDeadline(what, read, clock, stop.signal, limit).then(
    (value) => settle({ kind: 'read', value }),
    (error: unknown) =>
      settle({ kind: 'failed', error: error instanceof Error ? error : new Error(String(error)) }),
  );
  const underWay: ActiveRead<T> = { id, startedAt: clock.tick(), stop, ended };
  return underWay;
}

/** Whether reading or transforming a recovery point would fail again. */
export const isPermanentError = (error: unknown): error is Error =>
  error instanceof PointDamagedError ||
  error instanceof ReadTimeoutError ||
  error instanceof ScenarioTooLargeError ||
  error instanceof InvalidRulesError ||
  error instanceof InvalidTransformsError;
