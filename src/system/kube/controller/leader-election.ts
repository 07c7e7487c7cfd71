/**
 * Leader election with the algorithm of client-go. The leader keeps renewing a lease, and another replica may take it
 * after observing it unchanged for the lease duration *on its own clock*. Timestamps from different machines are
 * never compared.
 *
 * A deposed leader always stops in time: it counts from before it sent its last successful renewal, while the others
 * count from after they observed it, and it stops `leaseDuration - renewDeadline` before they may take over.
 */
import {
  type Clock,
  elapsed,
  between as elapsedBetween,
  formatDuration,
  type Instant,
  type Millis,
  millis,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import type { Random } from '../../runtime/backoff.ts';
import { linkAbort, onAbort, orAborted, withDeadline } from '../../runtime/deadline.ts';
import { deferred } from '../../runtime/disposal.ts';
import { describeError, type Log } from '../../runtime/log.ts';
import type { LeaseLock, ObservedLease } from './lease-lock.ts';

export interface ElectionTiming {
  /** How long others wait after the last renewal they saw. */
  readonly leaseDuration: Millis;
  /** The leader stops after this long without a renewal; less than the lease's duration. */
  readonly renewDeadline: Millis;
  /** The pause between attempts. */
  readonly retryPeriod: Millis;
}

/** The defaults of client-go. */
export const DEFAULT_ELECTION_TIMING: ElectionTiming = {
  leaseDuration: seconds(15),
  renewDeadline: seconds(10),
  retryPeriod: seconds(2),
};
/** Waits are extended by up to this fraction, as in client-go, so that candidates do not collide. */
const JITTER = 0.2;

export interface ElectionDeps {
  readonly lock: LeaseLock;
  /** Unique among the replicas. */
  readonly identity: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly timing: ElectionTiming;
  /** A lease that this replica already holds. Its earlier holders have stopped, so there is no need to wait for them again. */
  readonly parent?: Pick<Leadership, 'assertLeaseHeld'> & Pick<LeaseLock, 'name'>;
}

/** Passed to the code that runs as leader. */
export interface Leadership {
  /** Aborts when leadership ends for whatever reason: all work must stop then. */
  readonly signal: AbortSignal;
  /**
   * Passes while no other replica can hold the lease, which includes the cleanup during a shutdown. An overdue renewal
   * aborts `signal` first, so that no work continues after a refused write.
   * @throws NotLeadingError
   */
  assertLeaseHeld(): void;
}

/** An action was refused because this replica is not the leader, or can no longer be sure that it is. */
export class NotLeadingError extends Error {
  override readonly name = 'NotLeadingError';
  readonly code = 'NotLeading';
}

/** The former leader's work is still running while another replica may lead. The process must exit to stop it. */
export class WorkNotEndedError extends Error {
  override readonly name = 'WorkNotEndedError';
  readonly code = 'WorkNotEnded';

  constructor(waited: Millis) {
    super(`the leader's work is still running ${formatDuration(waited)} after the lease was lost`);
  }
}

export type ElectionEnd = 'stopped' | 'lost';

/**
 * Waits for leadership, runs `lead`, and releases the lease once `lead` has ended. `lead` must end soon after its
 * signal aborts.
 * @returns 'stopped' if `signal` aborted or `lead` returned, 'lost' if leadership was lost
 * @throws what `lead` throws before its signal aborts; WorkNotEndedError if it is still running one lease duration
 *   after leadership was lost
 */
export async function runAsLeader(
  deps: ElectionDeps,
  lead: (leadership: Leadership) => Promise<void>,
  signal: AbortSignal,
): Promise<ElectionEnd> {
  const won = await campaign(deps, signal);
  if (won === undefined) return 'stopped';
  const { lock, identity, log } = deps;
  log.info({ lease: lock.name, identity }, 'leading');
  const term: Term = { ...won, end: new AbortController(), lost: new AbortController() };
  const unfollow = linkAbort(signal, term.end);
  const ended = new AbortController();
  // The lease is renewed until the work has actually ended, even after its signal aborts.
  const renewing = Promise.all([
    renew(deps, term, ended.signal),
    enforceRenewDeadline(deps, term, ended.signal),
  ]);
  try {
    await awaitWork(lead(leadershipOf(deps, term, ended.signal)), deps, term, ended.signal);
  } finally {
    ended.abort();
    unfollow();
    await renewing;
    if (!term.lost.signal.aborted) await release(deps, term);
  }
  return term.lost.signal.aborted ? 'lost' : 'stopped';
}

/** A moment on both clocks of this machine. */
interface Moment {
  readonly tick: Tick;
  readonly wall: Instant;
}

/** One period of leadership. */
interface Term {
  /** As last written. */
  lease: ObservedLease;
  /** Just before the last successful write was sent. */
  since: Moment;
  /** Signals the work to stop. */
  readonly end: AbortController;
  readonly lost: AbortController;
}

/** Waits for the work to end. After leadership is lost the wait is limited, because the work may be stuck. */
async function awaitWork(
  work: Promise<void>,
  { clock, timing, log }: ElectionDeps,
  term: Term,
  ended: AbortSignal,
): Promise<void> {
  const overdue = new AbortController();
  const startLimit = (): void => {
    clock.sleep(timing.leaseDuration, ended).then(
      () => overdue.abort(new WorkNotEndedError(timing.leaseDuration)),
      // Rejects when it has ended.
      () => undefined,
    );
  };
  using _ = deferred(onAbort(term.lost.signal, startLimit));
  try {
    await orAborted(work, overdue.signal);
  } catch (error) {
    const { aborted: isStopping, reason } = term.end.signal;
    if (overdue.signal.aborted || !isStopping) throw error;
    // Aborted work usually ends by throwing the abort reason. Any other error is logged.
    if (error !== reason)
      log.warn({ error: describeError(error) }, "the leader's work failed while stopping");
  }
}

/** Tries until it leads or `signal` aborts. */
async function campaign(
  deps: ElectionDeps,
  signal: AbortSignal,
): Promise<Pick<Term, 'lease' | 'since'> | undefined> {
  const { clock, timing, random, log, lock } = deps;
  const observation: Observation = { version: undefined, at: clock.tick() };
  while (!signal.aborted) {
    try {
      const since = momentOf(clock);
      const lease = await withDeadline(clock, attemptLimit(timing), signal, (bounded) =>
        tryToTake(deps, observation, bounded),
      );
      if (lease !== undefined) return { lease, since };
    } catch (error) {
      if (signal.aborted) return undefined;
      log.warn({ lease: lock.name, error: describeError(error) }, 'failed to read or acquire the lease');
    }
    const wait = millis(timing.retryPeriod * (1 + JITTER * random()));
    // Rejects only when stopped, which ends the loop.
    await clock.sleep(wait, signal).catch(() => undefined);
  }
  return undefined;
}

/** The lease version that a candidate last observed, and since when on its own clock. '' means no lease. */
interface Observation {
  version: string | undefined;
  at: Tick;
}

async function tryToTake(
  { lock, identity, clock, timing, parent }: ElectionDeps,
  observation: Observation,
  signal: AbortSignal,
): Promise<ObservedLease | undefined> {
  const current = await lock.read(signal);
  // After the read, so that a replica that was frozen meanwhile cannot take the lease from its successor.
  parent?.assertLeaseHeld();
  const version = current?.version ?? '';
  const isFirstRead = observation.version === undefined;
  if (observation.version !== version) {
    observation.version = version;
    observation.at = clock.tick();
  }
  const record = current?.record;
  const vacant =
    record === undefined
      ? // If the lease was deleted, its leader may not know yet and needs time to stop.
        isFirstRead
      : record.holder === '' ||
        record.holder === identity ||
        (parent !== undefined && record.parent === parent.name);
  const duration = Math.max(timing.leaseDuration, record?.leaseDuration ?? 0);
  if (!vacant && elapsedBetween(observation.at, clock.tick()) < duration) return undefined;
  const now = clock.now();
  return lock.write(
    {
      holder: identity,
      leaseDuration: timing.leaseDuration,
      acquired: now,
      renewed: now,
      transitions: record === undefined ? 0 : record.transitions + 1,
      ...(parent && { parent: parent.name }),
    },
    current?.version,
    signal,
  );
}

/** Renews the lease until `ended`, and ends the term immediately if another replica holds it. */
async function renew(deps: ElectionDeps, term: Term, ended: AbortSignal): Promise<void> {
  const { clock, timing, log, lock } = deps;
  while (!ended.aborted && !term.lost.signal.aborted) {
    // Rejects only when ended, which ends the loop.
    await clock.sleep(timing.retryPeriod, ended).catch(() => undefined);
    if (ended.aborted) return;
    try {
      await withDeadline(clock, attemptLimit(timing), ended, (bounded) => renewOnce(deps, term, bounded));
    } catch (error) {
      if (!ended.aborted)
        log.warn({ lease: lock.name, error: describeError(error) }, 'the lease was not renewed');
    }
  }
}

async function renewOnce(deps: ElectionDeps, term: Term, signal: AbortSignal): Promise<void> {
  const { lock, identity, clock, timing } = deps;
  const since = momentOf(clock);
  const record = { ...term.lease.record, leaseDuration: timing.leaseDuration, renewed: since.wall };
  const written = await lock.write(record, term.lease.version, signal);
  if (written !== undefined) {
    term.lease = written;
    term.since = since;
    return;
  }
  // The lease changed: either our own write succeeded but its response was lost, or there is another holder.
  const current = await lock.read(signal);
  if (current?.record.holder === identity) term.lease = current;
  else lose(deps, term, current === undefined ? 'the lease was deleted' : 'another replica holds the lease');
}

/** Ends the term at the renew deadline, even if a renewal is still in progress. */
async function enforceRenewDeadline(deps: ElectionDeps, term: Term, ended: AbortSignal): Promise<void> {
  while (!ended.aborted && !term.lost.signal.aborted) {
    // Round up, or a remainder below the clock's resolution would make this loop forever.
    const left = Math.ceil(deps.timing.renewDeadline - age(deps.clock, term));
    if (left <= 0) lose(deps, term, 'the lease was not renewed in time');
    // Rejects only when ended, which ends the loop.
    else await deps.clock.sleep(millis(left), ended).catch(() => undefined);
  }
}

function lose({ log, lock, identity }: ElectionDeps, term: Term, reason: string): void {
  term.lost.abort();
  log.warn({ lease: lock.name, identity, reason }, 'leadership lost');
  term.end.abort(new NotLeadingError(`leadership lost: ${reason}`));
}

/** Lets another replica take over immediately. Best effort: otherwise the lease expires. */
async function release({ lock, clock, timing, log, identity }: ElectionDeps, term: Term): Promise<void> {
  try {
    await withDeadline(clock, attemptLimit(timing), new AbortController().signal, async (bounded) => {
      const clearHolder = ({ record, version }: ObservedLease) => {
        const released = { ...record, holder: '', leaseDuration: seconds(1), renewed: clock.now() };
        return lock.write(released, version, bounded);
      };
      if ((await clearHolder(term.lease)) !== undefined) return;
      // The last renewal may have been aborted after the server stored it.
      const current = await lock.read(bounded);
      if (current?.record.holder === identity) await clearHolder(current);
    });
  } catch (error) {
    log.warn({ lease: lock.name, error: describeError(error) }, 'failed to release the lease');
  }
}

function leadershipOf(deps: ElectionDeps, term: Term, ended: AbortSignal): Leadership {
  const isRenewed = (): boolean => age(deps.clock, term) < deps.timing.renewDeadline;
  const isOver = (): boolean => ended.aborted || term.lost.signal.aborted;
  return {
    signal: term.end.signal,
    assertLeaseHeld: () => {
      // After a freeze, a response can be handled before the timer that enforces the deadline.
      if (!isOver() && !isRenewed()) lose(deps, term, 'the lease was not renewed in time');
      if (isOver()) throw new NotLeadingError('not leading: the lease is lost or was not renewed in time');
    },
  };
}

function momentOf(clock: Clock): Moment {
  return { tick: clock.tick(), wall: clock.now() };
}

/**
 * Returns the time since the last renewal was sent. It takes the larger of the monotonic and wall clock values,
 * because the monotonic clock stops while the machine is suspended.
 */
function age(clock: Clock, { since }: Term): Millis {
  return millis(Math.max(elapsedBetween(since.tick, clock.tick()), elapsed(since.wall, clock.now())));
}

/** One hanging attempt must leave time for others before the renew deadline. */
function attemptLimit({ renewDeadline, retryPeriod }: ElectionTiming): Millis {
  return millis(Math.max(retryPeriod, renewDeadline / 3));
}
