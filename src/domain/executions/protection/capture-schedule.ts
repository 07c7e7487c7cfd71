/**
 * Schedules the next capture so that the RPO is met, and reports whether it is.
 *
 * ```
 *   start k        start k+1     (it fails)   retry        its end
 *     |--- wait -------|---- D ------|-- rest --|---- D -----|
 *     '------------------- must stay within RPO - margin ----'
 * ```
 *
 * A point represents the moment its capture starts, and replaces the previous point once it is verified. The age of the
 * restorable data therefore peaks at the end of the next capture. `wait` is chosen so that even a failed attempt and
 * its retry fit within the RPO. With slow captures that would double their number, so once they have proved steady, the
 * reserve follows their measured variation instead.
 */
import { between, formatDuration, type Millis, millis, seconds, type Tick } from '../../base/time.ts';
import { isAhead } from '../../data/points/point-age.ts';
import type { SnapshotLimit } from '../../data/volumes/snapshots.ts';
import { type Attempt, type PastCaptures, usualDuration } from './past-captures.ts';

export interface CaptureHistory extends PastCaptures {
  readonly rpo: Millis;
  /** Per-scenario jitter from 0 to 1. It starts captures early so that scenarios with equal RPOs are staggered. */
  readonly spread: number;
  /** The part of a capture in which it only waits for its snapshots. Default: 0. */
  readonly snapshotWait?: Millis | undefined;
  /** How long a volume's next copy may take, even if recent captures were faster. */
  readonly longestCopy?: Millis | undefined;
  readonly now: Tick;
}

/** The minimum pause from the end of one capture to the start of the next, to limit the load on the source. */
const MIN_PAUSE = seconds(2);
/** The fraction of the RPO kept in reserve, because durations vary and the machine may be busy. */
const MARGIN = 0.1;
/** The largest fraction by which jitter shortens a wait. */
const SPREAD = 0.1;
/** After a capture was queued, the jitter grows to the time that it waited, up to this fraction. */
const CROWDED_SPREAD = 0.4;
/** Longest pause between failing attempts; shorter when the RPO is. */
const MAX_BACKOFF = seconds(300);
/** Each retry for a PVC publishes a point, so more of them would push older points out of retention. */
const PARTIAL_RETRIES = 2;
/** Lets a new Pod start, and lets the changes of one rollout share a capture. */
const CHANGE_DELAY = seconds(30);

/** After this many complete captures in a row, no time is reserved for a retry unless that is cheap. */
const STEADY_AFTER = 10;
/** Steady captures still run this much more often than the RPO needs, as a reserve for what was not measured. */
const STEADY_SURPLUS = 1.17;

export interface NextCapture {
  /** From `now`; 0 when it is due. */
  readonly delay: Millis;
  /** The reason for this time, as a sentence. */
  readonly because: string;
}

/**
 * Returns when the next capture is due. If the RPO is too short for the measured durations, each pause is still as long
 * as the work before it, and {@link rpoState} reports the breach. One slow capture delays at most the next.
 */
export function nextCapture(history: CaptureHistory): NextCapture {
  const { last, now, consecutiveFailures, spread, isExpected } = history;
  if (last === undefined) return { delay: millis(0), because: 'nothing was captured yet' };
  const sinceEnd = between(last.endedAt, now);
  const rest = pauseAfterAttempt(last);
  const rested = waitFor(rest, sinceEnd);
  if (isExpected === true)
    return { delay: rested, because: 'the source or its missing namespaces are available again' };
  if (consecutiveFailures > 0) {
    const pause = backoff(history, rest) * (1 - SPREAD * spread);
    const because = `the last ${consecutiveFailures === 1 ? 'run' : `${consecutiveFailures} runs`} failed`;
    return { delay: waitFor(Math.max(pause, rest), sinceEnd), because };
  }
  const { consecutivePartials = 0 } = history;
  if (consecutivePartials > 0 && consecutivePartials <= PARTIAL_RETRIES)
    return { delay: rested, because: 'the last run could not copy every PVC' };
  const { interval, because } = intervalForRpo(history, last);
  const jitter = Math.max(SPREAD * interval, Math.min(last.waited ?? 0, CROWDED_SPREAD * interval));
  const holding = waitFor(interval - jitter * spread, between(last.startedAt, now));
  const affordable = history.rpo * (1 - MARGIN) - last.took - expectedDuration(history, last.took);
  const least = pauseAfter(unlessOutlier(last.took, history), history.snapshotWait);
  const resting = waitFor(Math.min(rest, Math.max(least, affordable)), sinceEnd);
  const early = captureAfterChange(history, rested);
  if (early !== undefined && early.delay < Math.max(holding, resting)) return early;
  return holding >= resting
    ? { delay: holding, because }
    : { delay: resting, because: 'the RPO is too short for a longer pause between captures' };
}

/** The delay doubles while every capture is followed by another change, so constant churn returns to the usual pace. */
function captureAfterChange(history: CaptureHistory, rest: Millis): NextCapture | undefined {
  const { change, consecutiveChanges = 0, now } = history;
  if (change === undefined) return undefined;
  const delay = waitFor(CHANGE_DELAY * 2 ** Math.min(consecutiveChanges, 30), between(change.seenAt, now));
  return { delay: millis(Math.max(delay, rest)), because: change.because };
}

/** Schedules a capture as soon as allowed, for an edit that takes effect only with a capture. */
export function soonestCapture(
  history: CaptureHistory,
  because = 'the edited spec needs a trial capture',
): NextCapture {
  const { last, now, consecutiveFailures } = history;
  if (last === undefined || consecutiveFailures > 0) return nextCapture(history);
  return { delay: waitFor(pauseAfterAttempt(last), between(last.endedAt, now)), because };
}

/** The pause lets the result of the last attempt reach the status, where it may satisfy the request. */
export const requestedCapture = ({ last, now }: CaptureHistory): NextCapture => ({
  delay: last === undefined ? millis(0) : waitFor(seconds(1), between(last.endedAt, now)),
  because: 'a DRExecution has requested a capture',
});

/** An attempt that finds half-swapped PVCs ends after one request, so it needs no backoff. */
const SWAP_POLL = seconds(15);

/** The newest point has the state from before a restore, so it is replaced as soon as possible. */
export const captureAfterRestore =
  (isBlocked: boolean) =>
  (history: CaptureHistory): NextCapture => {
    const { last, now, consecutiveFailures } = history;
    if (last === undefined || (consecutiveFailures > 0 && !isBlocked)) return nextCapture(history);
    const delay = waitFor(isBlocked ? SWAP_POLL : MIN_PAUSE, between(last.endedAt, now));
    return { delay, because: 'a restore has changed the application' };
  };

/** Damaged data is copied again at once, unless the last attempt has just failed to. */
export const repairCapture = (history: CaptureHistory): NextCapture =>
  history.consecutiveFailures + (history.consecutivePartials ?? 0) > 0
    ? nextCapture(history)
    : { ...soonestCapture(history), because: 'damaged data is copied again' };

/** Captures publish the DNS records, and an edited record must not wait for a long RPO. */
export const publishingCapture = (history: CaptureHistory): NextCapture =>
  soonestCapture(history, 'the edited DNS records are published with a capture');

/** Delays a capture until the storage allows another snapshot. A failed attempt may have taken one too. */
export function withinLimit(
  due: NextCapture,
  { last, now }: CaptureHistory,
  limit: SnapshotLimit | undefined,
): NextCapture {
  if (last === undefined || limit === undefined) return due;
  const delay = waitFor(limit.interval, between(last.startedAt, now));
  return delay > due.delay ? { delay, because: limit.because } : due;
}

/** Returns the start-to-start interval that meets the RPO, if that is possible. */
function intervalForRpo(history: CaptureHistory, { took, waited }: Attempt) {
  const rpo = formatDuration(history.rpo);
  const usable = history.rpo * (1 - MARGIN);
  const expected = expectedDuration(history, took);
  const withRetry = usable - 2 * expected - pauseAfter(expected);
  const steady = steadyInterval(history, expected) - (waited ?? 0);
  if (steady > Math.max(withRetry, expected))
    return { interval: steady, because: `the RPO of ${rpo} holds at the steady pace of recent captures` };
  if (withRetry > 0)
    return { interval: withRetry, because: `the RPO of ${rpo} holds with time for one retry` };
  const interval = Math.min(expected, usable - expected);
  return { interval, because: `the RPO of ${rpo} holds, without time for a retry` };
}

/** Allows for a capture that exceeds the slowest by as much as that exceeds the fastest. 0 if they are not steady. */
function steadyInterval(history: CaptureHistory, expected: Millis): number {
  const { rpo, durations, consecutiveSuccesses = 0 } = history;
  if (consecutiveSuccesses < STEADY_AFTER) return 0;
  const [fastest, slowest] = [Math.min(...durations), Math.max(...durations)];
  return Math.min((rpo - expected) / STEADY_SURPLUS, rpo - slowest - Math.max(MIN_PAUSE, slowest - fastest));
}

/**
 * Schedules the last capture before an exclusion window. It starts as late as still leaves time for one retry, which
 * minimises the potential data loss during the window.
 * @param untilWindow the time from now until the window begins
 * @returns undefined if there is not enough time, or if the latest capture is recent enough
 */
export function captureBefore(untilWindow: Millis, history: CaptureHistory): NextCapture | undefined {
  const { last, durations, spread, now } = history;
  const expected = usualDuration(durations);
  const latest = untilWindow - (2 * expected + pauseAfter(expected)) * (1 + spread);
  const since = last === undefined ? Infinity : between(last.endedAt, now);
  // The last capture ended after the latest start time, so it is recent enough.
  if (-since >= latest) return undefined;
  const delay = Math.max(0, latest, pauseAfter(last?.took ?? millis(0)) - since);
  if (delay >= untilWindow) return undefined;
  return { delay: millis(delay), because: 'an exclusion window begins after it' };
}

const waitFor = (target: number, passed: Millis): Millis => millis(Math.max(0, target - passed));

/**
 * Returns the duration to plan for. Captures that took longer than the RPO are ignored, except for the last one,
 * because another like them would breach the RPO no matter when it started.
 */
function expectedDuration({ rpo, durations, longestCopy = millis(0) }: CaptureHistory, last: Millis): Millis {
  const fits = (duration: Millis): boolean => duration <= rpo * (1 - MARGIN);
  return millis(Math.max(last, usualDuration(durations.filter(fits)), fits(longestCopy) ? longestCopy : 0));
}

/** At most half of the time is spent working. If the RPO requires it, the wait for snapshots counts as a pause. */
const pauseAfter = (took: Millis, snapshotWait = 0): number => Math.max(MIN_PAUSE, took - 2 * snapshotWait);

/** After a rare slow capture, such as a database's new base, a pause of its length would only prolong the breach. */
function unlessOutlier(took: Millis, { durations }: CaptureHistory): Millis {
  const isSampled = durations.length > STEADY_AFTER && durations.at(-1) === took;
  return isSampled ? millis(Math.min(took, Math.max(...durations.slice(0, -1)))) : took;
}

/** An initial copy can take hours, and its point is already that old, so the next capture must not wait as long. */
const pauseAfterAttempt = ({ took, isInitialCopy }: Attempt): number =>
  isInitialCopy === true ? MIN_PAUSE : pauseAfter(took);

/** Doubles from the normal pause, so that the first retry happens when the schedule planned for it. */
function backoff({ rpo, consecutiveFailures }: CaptureHistory, rest: number): number {
  const cap = Math.max(rest, Math.min(MAX_BACKOFF, rpo / 2));
  // 2 ** 30 rests exceed any cap; without the limit the power would overflow to Infinity.
  return Math.min(cap, rest * 2 ** Math.min(consecutiveFailures - 1, 30));
}

/** Compares the newest verified point's age with the RPO. 'none': there is no point. 'ahead': its age is unknown. */
export function rpoState(
  ageOfNewestVerified: Millis | undefined,
  rpo: Millis,
): 'held' | 'breached' | 'none' | 'ahead' {
  if (ageOfNewestVerified === undefined) return 'none';
  if (isAhead(ageOfNewestVerified)) return 'ahead';
  return ageOfNewestVerified <= rpo ? 'held' : 'breached';
}

/** Just before a capture is verified, the newest verified point is two captures and one pause old. */
export const shortestRpo = (capture: Millis, snapshotWait?: Millis): Millis =>
  millis(2 * capture + pauseAfter(capture, snapshotWait));
