/**
 * Which automatic failovers of an installation may begin, and what the others wait for. Pure.
 *
 *   in line, by priority ─► its turn ─► at work ─► ended, paused or standing still
 *                           └─ takes a place ─┘
 */
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { counted } from '../counted.ts';
import { elapsed, type Instant, instant, type Millis, minutes, seconds, toRfc3339 } from '../time.ts';

/** Of automatic failovers; 0 is no limit. */
export interface FailoverLimits {
  readonly atOnce: number;
  readonly perHour: number;
}

/** One whose journal stands still for so long is stuck or waits for a Pod, and asks little of its region. */
export const STANDSTILL = seconds(10);
/** So long a place is kept for one whose turn it is: to be created, and to read its point. */
export const PLACE_KEPT = seconds(30);
export const HOUR = minutes(60);

/** A failover that has not begun; its execution may be still to be created. */
export interface Candidate {
  /** `namespace/name` of the execution. */
  readonly key: string;
  readonly priority: number;
}

export interface Begun {
  readonly startedAt: Instant;
  /** Since a step last began, was applied or ended; undefined when it is paused or over. */
  readonly stillFor: Millis | undefined;
}

export interface LineFacts {
  readonly limits: FailoverLimits;
  readonly begun: readonly Begun[];
  /** Each with how long it has been its turn; 0 when it has not. */
  readonly candidates: readonly (Candidate & { readonly calledFor: Millis })[];
  readonly now: Instant;
}

export interface Line {
  /** Keys of those that may begin. */
  readonly called: readonly string[];
  /** Keys of the others, the next one first. */
  readonly waiting: readonly string[];
  /** So many of these are within the limit of the hour. */
  readonly withinHour: number;
  /** When the hour has room for one more; undefined while none has begun in it. */
  readonly roomAt: Instant | undefined;
}

export function lineOf({ limits, begun, candidates, now }: LineFacts): Line {
  const atWork = begun.filter(({ stillFor }) => stillFor !== undefined && stillFor < STANDSTILL);
  const starts = begun
    .map(({ startedAt }) => startedAt)
    .filter((startedAt) => elapsed(startedAt, now) < HOUR)
    .toSorted((a, b) => a - b);
  const ofHour = leftOf(limits.perHour, starts.length);
  const room = Math.min(leftOf(limits.atOnce, atWork.length), ofHour, candidates.length);
  const keys = candidates
    .filter(({ calledFor }) => calledFor < PLACE_KEPT)
    .toSorted((a, b) => b.priority - a.priority || (a.key < b.key ? -1 : 1))
    .map(({ key }) => key);
  // More than the limit have begun where it was lowered since.
  const [oldest] = starts.slice(-limits.perHour);
  return {
    called: keys.slice(0, room),
    waiting: keys.slice(room),
    withinHour: ofHour - room,
    roomAt: oldest === undefined ? undefined : instant(oldest + HOUR),
  };
}

const leftOf = (limit: number, used: number): number => (limit === 0 ? Infinity : Math.max(0, limit - used));

export interface Hold {
  readonly rule: Extract<DRExecutionReason, 'FailoversAtOnce' | 'FailoversPerHour'>;
  /** 1 is the next. */
  readonly place: number;
  readonly message: string;
}

/** @returns undefined when it does not wait */
export function holdOf({ key, priority }: Candidate, line: Line, limits: FailoverLimits): Hold | undefined {
  const place = line.waiting.indexOf(key) + 1;
  if (place === 0) return undefined;
  const waits = `waits for its turn, in place ${place} with priority ${priority}: the installation allows`;
  if (place <= line.withinHour) {
    const message = `${waits} ${counted(limits.atOnce, 'automatic failover')} at once (failovers.atOnce)`;
    return { rule: 'FailoversAtOnce', place, message };
  }
  const next = line.roomAt === undefined ? '' : `, and one more at ${toRfc3339(line.roomAt)}`;
  const message = `${waits} ${counted(limits.perHour, 'automatic failover')} an hour (failovers.perHour)${next}`;
  return { rule: 'FailoversPerHour', place, message };
}
