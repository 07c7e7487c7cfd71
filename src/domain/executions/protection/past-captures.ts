/**
 * Tracks a scenario's recent captures for scheduling: the last attempt and recent durations. The times use this
 * process's monotonic clock and are lost on restart, which only makes the next capture start early.
 */

import { type Instant, type Millis, millis, nearestRank, type Tick } from '../../base/time.ts';
import type { UnpreparedDatabase } from '../../data/databases/unprepared.ts';

export interface Attempt {
  /** The time that the captured data represents: the start of the attempt, or slightly earlier. */
  readonly startedAt: Tick;
  readonly endedAt: Tick;
  /** The duration from the actual start. */
  readonly took: Millis;
  /** How long it was queued behind other captures. Default: 0. */
  readonly waited?: Millis | undefined;
  /** It copied a volume for the first time, so its duration says little about the incremental captures after it. */
  readonly isInitialCopy?: boolean;
  /** Identifies the DNS records of its spec, which it was to publish. */
  readonly dnsRecords?: string | undefined;
}

/** The databases whose profile did not run in a capture. */
export interface Unprepared {
  readonly databases: readonly UnpreparedDatabase[];
  readonly region: string;
  readonly capturedAt: Instant;
  /** Of the spec that the capture used. */
  readonly generation: number | undefined;
}

export interface PastCaptures {
  /** The latest attempt, successful or not. Undefined before the first. */
  readonly last: Attempt | undefined;
  /** The durations of captures that created a point, from start to verification; newest last, at most {@link MAX_SAMPLES}. */
  readonly durations: readonly Millis[];
  /** The number of failed attempts since the last success. */
  readonly consecutiveFailures: number;
  /** The number of attempts in a row that published a complete point. Default: 0. */
  readonly consecutiveSuccesses?: number;
  /** The number of attempts in a row that published a point but could not copy every PVC. Default: 0. */
  readonly consecutivePartials?: number;
  /** The selected namespaces that the last attempt did not find in the source. Default: none. */
  readonly missing?: readonly string[];
  /** Whether the source became unreachable after the last attempt, and whether it is back. Absent if it stayed up. */
  readonly source?: 'unreachable' | 'back';
  /** True if what the last attempt was missing is now available, so the next can start early. Default: false. */
  readonly isExpected?: boolean;
  /** Of the last attempt. */
  readonly unprepared?: Unprepared | undefined;
  /** The first change since the last attempt that calls for an early capture: a new PVC, or a fix for a profile. */
  readonly change?: { readonly because: string; readonly seenAt: Tick };
  /** The number of attempts in a row that followed such a change. Default: 0. */
  readonly consecutiveChanges?: number;
}

export const NO_PAST_CAPTURES: PastCaptures = { last: undefined, durations: [], consecutiveFailures: 0 };

/** Records the state of the source between attempts. @param present the namespaces that exist in the source */
export function afterSourceCheck(
  past: PastCaptures,
  { isUnreachable, present }: { readonly isUnreachable: boolean; readonly present: readonly string[] },
): PastCaptures {
  const { missing = [], consecutiveFailures, source: before } = past;
  const source = isUnreachable ? 'unreachable' : before === 'unreachable' ? 'back' : before;
  const isBack = source === 'back' && consecutiveFailures > 0;
  const isExpected = !isUnreachable && (isBack || missing.some((name) => present.includes(name)));
  return { ...past, ...(source === undefined ? {} : { source }), isExpected };
}

/** Enough samples that the p95 is not simply the slowest one. */
const MAX_SAMPLES = 20;

/** The result of an attempt. */
export interface Ended
  extends Pick<Attempt, 'startedAt' | 'took' | 'waited' | 'isInitialCopy' | 'dnsRecords'> {
  readonly kind: 'succeeded' | 'unchanged' | 'failed';
  readonly isPartial?: boolean;
  readonly unprepared?: Unprepared | undefined;
  /** It is the first to do without slow snapshots, so earlier durations predict nothing. */
  readonly isNewMethod?: boolean;
  /** See {@link PastCaptures.missing}. */
  readonly missing?: readonly string[] | undefined;
}

export function afterAttempt(past: PastCaptures, ended: Ended, endedAt: Tick): PastCaptures {
  const { change, consecutiveChanges = 0 } = past;
  // The cause may have been a passing one. More retries would push older points out of retention.
  const isNewFailure =
    past.unprepared === undefined && ended.unprepared?.databases.some(({ isRefused }) => !isRefused) === true;
  return {
    ...withResult(past, ended, endedAt),
    ...(change && { consecutiveChanges: consecutiveChanges + 1 }),
    ...(ended.unprepared && { unprepared: ended.unprepared }),
    ...(isNewFailure && {
      change: { because: 'a database profile failed, and is tried once more', seenAt: endedAt },
    }),
  };
}

/**
 * Records an attempt. One that found no changes is not a duration sample, but it evicts the oldest sample. Otherwise a
 * single slow capture would affect the schedule for as long as the source stays unchanged.
 */
function withResult(past: PastCaptures, ended: Ended, endedAt: Tick): PastCaptures {
  const { durations, consecutiveFailures, consecutivePartials = 0, consecutiveSuccesses = 0 } = past;
  const { kind, startedAt, took, waited, dnsRecords, missing = [] } = ended;
  const { isInitialCopy = false, isPartial = false, isNewMethod = false } = ended;
  const last = { startedAt, endedAt, took, waited, dnsRecords };
  const published = {
    consecutiveFailures: 0,
    missing,
    ...(isPartial && { consecutivePartials: consecutivePartials + 1 }),
  };
  if (isInitialCopy) return { last: { ...last, isInitialCopy }, durations, ...published };
  if (kind === 'failed') return { last, durations, consecutiveFailures: consecutiveFailures + 1, missing };
  if (kind === 'unchanged')
    return {
      last,
      durations: durations.slice(durations.length > 1 ? 1 : 0),
      consecutiveFailures: 0,
      missing,
    };
  return {
    last,
    durations: [...(isNewMethod ? [] : durations), took].slice(-MAX_SAMPLES),
    ...published,
    consecutiveSuccesses: isPartial ? 0 : consecutiveSuccesses + 1,
  };
}

/** Returns the p95 duration, or 0 if nothing was measured. */
export const usualDuration = (durations: readonly Millis[]): Millis =>
  nearestRank(durations, 0.95) ?? millis(0);
