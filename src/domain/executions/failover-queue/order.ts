/**
 * Decides which automatic failovers of an installation may start, and why the others wait. Pure.
 *
 *   queued by priority ─► offered a slot ─► running ─► ended, paused or stalled
 *                         └─── occupies a slot ───┘
 */
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { counted } from '../../base/first-few.ts';
import { elapsed, type Instant, instant, type Millis, minutes, seconds, toRfc3339 } from '../../base/time.ts';

/** Limits on automatic failovers. 0 means unlimited. */
export interface FailoverLimits {
  readonly atOnce: number;
  readonly perHour: number;
}

/** A failover without progress for this long is stuck or waiting for a Pod, and puts little load on its region. */
export const STALL_TIMEOUT = seconds(10);
/** How long an offered slot is reserved, for the execution to be created and to read its recovery point. */
export const SLOT_RESERVATION = seconds(30);
/** This many failovers of an outage get the region to themselves. The others are batched, which is faster in total. */
export const FIRST_FAILOVERS = 10;
export const HOUR = minutes(60);

/** A failover that has not started. Its execution may not exist yet. */
export interface Candidate {
  /** `namespace/name` of the execution. */
  readonly key: string;
  readonly priority: number;
}

export interface StartedFailover {
  readonly startedAt: Instant;
  /** The time since a step last started, was applied or ended. Undefined if the failover is paused or has ended. */
  readonly stillFor: Millis | undefined;
}

export interface QueueFacts {
  readonly limits: FailoverLimits;
  readonly begun: readonly StartedFailover[];
  /** Each has the time since it was offered a slot, or 0 if it has not been. */
  readonly candidates: readonly (Candidate & { readonly calledFor: Millis })[];
  /**
   * The highest priority of a running failover that waits for the region's controllers. Starting more failovers with
   * this or a lower priority would only slow it down. Default: none is waiting.
   */
  readonly heldBackPriority?: number;
  readonly now: Instant;
}

export interface QueueOrder {
  /** The keys of the failovers that may start. */
  readonly offered: readonly string[];
  /** The keys of the others, in queue order. */
  readonly waiting: readonly string[];
  /** Whether a slot stays empty because running failovers wait for the region's controllers. */
  readonly isCongested: boolean;
  /** How many waiting failovers fit within the hourly limit. */
  readonly withinHour: number;
  /** When the hourly limit allows one more. Undefined if none has started in the last hour. */
  readonly nextHourlySlotAt: Instant | undefined;
}

export function orderQueue(facts: QueueFacts): QueueOrder {
  const { limits, begun, candidates, heldBackPriority = -Infinity, now } = facts;
  const running = begun.filter(({ stillFor }) => stillFor !== undefined && stillFor < STALL_TIMEOUT);
  const starts = begun
    .map(({ startedAt }) => startedAt)
    .filter((startedAt) => elapsed(startedAt, now) < HOUR)
    .toSorted((a, b) => a - b);
  const hourlyRemaining = remainingUnder(limits.perHour, starts.length);
  const allowed = Math.min(remainingUnder(limits.atOnce, running.length), hourlyRemaining, candidates.length);
  const areFirstRunning = limits.atOnce > 0 && starts.length - running.length < FIRST_FAILOVERS;
  const room = areFirstRunning ? Math.min(allowed, remainingUnder(FIRST_FAILOVERS, running.length)) : allowed;
  const queued = candidates
    .filter(({ calledFor }) => calledFor < SLOT_RESERVATION)
    .toSorted((a, b) => b.priority - a.priority || (a.key < b.key ? -1 : 1));
  const firstHeld =
    limits.atOnce === 0 ? -1 : queued.findIndex(({ priority }) => priority <= heldBackPriority);
  const freeSlots = firstHeld < 0 ? room : Math.min(room, firstHeld);
  const keys = queued.map(({ key }) => key);
  // There may be more starts than the limit if it was lowered recently.
  const [oldest] = starts.slice(-limits.perHour);
  return {
    offered: keys.slice(0, freeSlots),
    waiting: keys.slice(freeSlots),
    isCongested: freeSlots < allowed,
    withinHour: hourlyRemaining - freeSlots,
    nextHourlySlotAt: oldest === undefined ? undefined : instant(oldest + HOUR),
  };
}

const remainingUnder = (limit: number, used: number): number =>
  limit === 0 ? Infinity : Math.max(0, limit - used);

export interface QueueWait {
  readonly rule: Extract<DRExecutionReason, 'FailoversAtOnce' | 'FailoversPerHour'>;
  /** The position in the queue, starting at 1. */
  readonly position: number;
  readonly message: string;
}

/** @returns undefined if the failover may start */
export function queueWaitOf(
  { key, priority }: Candidate,
  order: QueueOrder,
  limits: FailoverLimits,
): QueueWait | undefined {
  const position = order.waiting.indexOf(key) + 1;
  if (position === 0) return undefined;
  const queued = `queued at position ${position} with priority ${priority}`;
  const waits = `${queued}: the installation allows`;
  if (position <= order.withinHour) {
    const message = order.isCongested
      ? `${queued}: the running failovers are waiting for the controllers of the recovery region`
      : `${waits} ${counted(limits.atOnce, 'automatic failover')} at once (failovers.atOnce)`;
    return { rule: 'FailoversAtOnce', position, message };
  }
  const at = order.nextHourlySlotAt;
  const next = at === undefined ? '' : `, and the next can start at ${toRfc3339(at)}`;
  const message = `${waits} ${counted(limits.perHour, 'automatic failover')} per hour (failovers.perHour)${next}`;
  return { rule: 'FailoversPerHour', position, message };
}
