/**
 * The in-memory state of the failover queue: the starts that this process has granted, which the watches show late,
 * and ages on its monotonic clock. After a restart, starts are listed from the cluster and ages begin again at zero.
 */

import { between, elapsed, type Instant, type Tick } from '../../domain/base/time.ts';
import { HOUR, type QueueFacts, type StartedFailover } from '../../domain/executions/failover-queue/order.ts';
import type { QueueSnapshot, Start } from '../../domain/executions/failover-queue/snapshot.ts';

/** All keys are `namespace/name` of executions. */
export interface FailoverQueueState {
  readonly started: Map<string, Start & { readonly changed: Tick }>;
  /** When each execution was offered a slot. */
  readonly called: Map<string, Tick>;
  /** The executions that have been allowed to read their recovery point. */
  readonly preparing: Set<string>;
}

/**
 * Records changes from the snapshot and drops entries that no longer matter.
 * @param heldBack the failovers that wait for their turn, and are therefore not stalled
 */
export function updateQueueState(
  { started, called, preparing }: FailoverQueueState,
  snapshot: QueueSnapshot,
  now: Instant,
  tick: Tick,
  heldBack: Pick<ReadonlySet<string>, 'has'>,
): void {
  for (const [key, start] of snapshot.started) {
    const known = started.get(key);
    const isUnchanged = known !== undefined && known.progress === start.progress && !heldBack.has(key);
    started.set(key, { ...start, changed: isUnchanged ? known.changed : tick });
  }
  for (const [key, { startedAt }] of started) {
    const isPast = !snapshot.started.has(key) && elapsed(startedAt, now) >= HOUR;
    if (isPast || snapshot.refused.has(key)) started.delete(key);
  }
  const queued = new Set(snapshot.candidates.map(({ key }) => key));
  for (const entries of [called, preparing])
    for (const key of entries.keys()) if (!queued.has(key)) entries.delete(key);
}

export function queueFactsOf(
  { started, called }: FailoverQueueState,
  { candidates }: QueueSnapshot,
  tick: Tick,
): Pick<QueueFacts, 'begun' | 'candidates'> {
  return {
    begun: [...started.values()].map(
      ({ startedAt, progress, changed }): StartedFailover => ({
        startedAt,
        stillFor: progress === undefined ? undefined : between(changed, tick),
      }),
    ),
    candidates: candidates
      .filter(({ key }) => !started.has(key))
      .map((candidate) => ({ ...candidate, calledFor: between(called.get(candidate.key) ?? tick, tick) })),
  };
}
