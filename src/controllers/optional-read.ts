/** Asks a store or a region for something that must not hold up a recovery. */

import type { ObjectRef } from '../api/object.ts';
import { type Clock, formatDuration, type Millis } from '../domain/base/time.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { findOne, unlessForbidden } from '../system/kube/requests.ts';
import { outcomeOf } from '../system/request-outcome.ts';
import { waitAtMost, withinDeadline } from '../system/runtime/deadline.ts';

export type Answer<T> =
  { readonly kind: 'answered'; readonly value: T } | { readonly kind: 'failed'; readonly problem: string };

/** Returns within `limit` even if the work ignores its signal, as a hung file system does. @throws unexpected errors */
export async function answerWithin<T>(
  clock: Clock,
  limit: Millis,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<Answer<T>> {
  let answer: Answer<T> = { kind: 'failed', problem: `no response within ${formatDuration(limit)}` };
  const working = async (): Promise<void> => {
    const outcome = await outcomeOf(withinDeadline(clock, limit, signal, work), signal);
    if (outcome.kind === 'done') answer = { kind: 'answered', value: outcome.value };
    else if (outcome.from !== 'deadline') answer = { kind: 'failed', problem: outcome.error.message };
  };
  await waitAtMost(clock, limit, working(), signal);
  signal.throwIfAborted();
  return answer;
}

/** An object that may not be read counts as absent. The dry run reports the missing permission. */
export const readIfAllowed = (ref: ObjectRef, cluster: Cluster, signal: AbortSignal) =>
  unlessForbidden(findOne(cluster, ref, ref, signal), undefined);
