/**
 * Keeps low-priority failovers from filling a region's controller queues. Kubernetes controllers work first come, first
 * served, at a limited rate, so a workload waits for all that were applied before it. While a failover with a higher
 * priority is running, a workload is therefore applied only if few others are waiting for their controller. Failovers
 * with the highest priority never wait, and the others use whatever capacity is left.
 */

import { type Clock, millis, seconds } from '../../../domain/base/time.ts';
import { FIRST_FAILOVERS } from '../../../domain/executions/failover-queue/order.ts';
import { FINISHED, waitAtMost } from '../../../system/runtime/deadline.ts';
import { deferred } from '../../../system/runtime/disposal.ts';

/** Enough to keep a controller busy. With its default rate limit, it needs about a second for them. */
export const MAX_BACKLOG = 4;
/** A workload leaves the backlog after this time, in case its controller or the watch is not working. */
export const BACKLOG_TIMEOUT = seconds(2);
/** Both grow by this factor after the first failovers. In a long queue, a controller handles several changes at once. */
const LONG_QUEUE = 8;
/** After this time, the step reports that it is waiting and tries again. */
export const MAX_WAIT = seconds(5);

export type WorkloadThrottle = ReturnType<typeof createWorkloadThrottle>;

export interface BacklogEntry {
  /** Call when the controller has observed the workload. */
  readonly remove: () => void;
  /** Aborted when the entry is removed or times out. */
  readonly removed: AbortSignal;
}

interface Member {
  readonly region: string;
  readonly priority: number;
}

interface Waiter extends Member {
  readonly execution: string;
  readonly grant: (entry: BacklogEntry) => void;
}

export function createWorkloadThrottle(clock: Clock) {
  const members = new Map<string, Member>();
  const backlogs = new Map<string, number>();
  const waiters = new Set<Waiter>();
  /** By region: the failovers that have ended since it last had none. */
  const ended = new Map<string, number>();

  const scaleOf = (region: string): number => ((ended.get(region) ?? 0) < FIRST_FAILOVERS ? 1 : LONG_QUEUE);
  const mayApply = ({ region, priority }: Member): boolean =>
    (backlogs.get(region) ?? 0) < MAX_BACKLOG * scaleOf(region) ||
    ![...members.values()].some((other) => other.region === region && other.priority > priority);
  const addEntry = (region: string): BacklogEntry => {
    const removed = new AbortController();
    const release = (): void => {
      removed.abort(FINISHED);
      backlogs.set(region, (backlogs.get(region) ?? 0) - 1);
      dispatch();
    };
    backlogs.set(region, (backlogs.get(region) ?? 0) + 1);
    clock.sleep(millis(BACKLOG_TIMEOUT * scaleOf(region)), removed.signal).then(release, release);
    return { remove: () => removed.abort(FINISHED), removed: removed.signal };
  };
  const dispatch = (): void => {
    for (const waiter of [...waiters].toSorted((a, b) => b.priority - a.priority))
      if (mayApply(waiter) && waiters.delete(waiter)) waiter.grant(addEntry(waiter.region));
  };

  return {
    /** Registers a running failover. Idempotent. */
    join: (execution: string, member: Member): void => void members.set(execution, member),
    leave(execution: string): void {
      const { region } = members.get(execution) ?? {};
      if (region === undefined) return;
      members.delete(execution);
      const isBusy = [...members.values()].some((other) => other.region === region);
      ended.set(region, isBusy ? (ended.get(region) ?? 0) + 1 : 0);
      dispatch();
    },
    /** The priorities of the failovers that have a workload waiting for its turn, by execution. */
    heldBack: () => new Map([...waiters].map(({ execution, priority }) => [execution, priority])),
    /**
     * Waits until the execution may apply a workload, and adds that to the backlog.
     * @returns undefined if it is not the execution's turn yet. @throws the signal's reason
     */
    async admit(execution: string, signal: AbortSignal): Promise<BacklogEntry | undefined> {
      const member = members.get(execution);
      if (member === undefined) return { remove: () => undefined, removed: AbortSignal.abort(FINISHED) };
      const { promise: granted, resolve: grant } = Promise.withResolvers<BacklogEntry>();
      const waiter = { ...member, execution, grant };
      waiters.add(waiter);
      dispatch();
      using _ = deferred(() => waiters.delete(waiter));
      await waitAtMost(clock, MAX_WAIT, granted, signal);
      return waiters.has(waiter) ? undefined : await granted;
    },
  };
}
