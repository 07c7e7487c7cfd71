/**
 * The past captures of a scenario help to plan the next one: they say how the last
 * attempt went, and how long copies took lately. Their moments are of one process's
 * monotonic clock. They are lost with that process, and then only a capture comes
 * early.
 */

import { nearestRank } from '../feasibility/forecast-quantile.ts';
import { type Millis, millis, type Tick } from '../time.ts';

export interface Attempt {
  /** The copy is as of this moment: the start of the attempt, or somewhat before. */
  readonly startedAt: Tick;
  readonly endedAt: Tick;
  /** It took so long from its real start. */
  readonly took: Millis;
}

export interface PastCaptures {
  /** This is the latest attempt, successful or not; undefined before the first. */
  readonly last: Attempt | undefined;
  /**
   * Captures that made a point took so long, start to verified; the newest is last, and there
   * are at most {@link REMEMBERED}.
   */
  readonly durations: readonly Millis[];
  /** So many attempts have failed since the last success. */
  readonly consecutiveFailures: number;
  /** The last attempt did not find these selected namespaces in the source. Default: none. */
  readonly missing?: readonly string[];
  /**
   * It says whether the source has been unreachable since the last attempt failed, and whether
   * it is back. Default: it was there.
   */
  readonly source?: 'unreachable' | 'back';
  /** What the last attempt lacked is there now: the next need not wait for its turn. Default: false. */
  readonly isExpected?: boolean;
}

export const nothingRemembered: PastCaptures = { last: undefined, durations: [], consecutiveFailures: 0 };

/** Adds what was seen of the source since the last attempt. @param present names of namespaces that it has */
export function afterLook(
  past: PastCaptures,
  { isUnreachable, present }: { readonly isUnreachable: boolean; readonly present: readonly string[] },
): PastCaptures {
  const { missing = [], consecutiveFailures, source: before } = past;
  const source = isUnreachable ? 'unreachable' : before === 'unreachable' ? 'back' : before;
  const isBack = source === 'back' && consecutiveFailures > 0;
  const isExpected = !isUnreachable && (isBack || missing.some((name) => present.includes(name)));
  return { ...past, ...(source === undefined ? {} : { source }), isExpected };
}

/** There are so many that the p95 of all of them is not the slowest one. */
const REMEMBERED = 20;

/** This says how an attempt ended. */
export interface Ended extends Pick<Attempt, 'startedAt' | 'took'> {
  readonly kind: 'succeeded' | 'unchanged' | 'failed';
  /** See {@link PastCaptures.missing}. */
  readonly missing?: readonly string[] | undefined;
}

/**
 * An attempt that found nothing to copy says nothing of how long a copy takes,
 * but lets the oldest go: else what was slow once would count for as long as the
 * source is quiet.
 */
export function afterAttempt(
  { durations, consecutiveFailures }: PastCaptures,
  { kind, startedAt, took, missing = [] }: Ended,
  endedAt: Tick,
): PastCaptures {
  const last = { startedAt, endedAt, took };
  switch (kind) {
    case 'succeeded':
      return { last, durations: [...durations, took].slice(-REMEMBERED), consecutiveFailures: 0, missing };
    case 'unchanged':
      return {
        last,
        durations: durations.length > 1 ? durations.slice(1) : durations,
        consecutiveFailures: 0,
        missing,
      };
    case 'failed':
      return { last, durations, consecutiveFailures: consecutiveFailures + 1, missing };
  }
}

/** Returns what 19 of 20 copies do not exceed; 0 when none was measured. */
export const usualDuration = (durations: readonly Millis[]): Millis =>
  nearestRank(durations, 0.95) ?? millis(0);
