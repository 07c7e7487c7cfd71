/** Asks a store or a region for something that must not hold up a recovery. */
import { type Clock, formatDuration, type Millis } from '../domain/time.ts';
import { DeadlineExceededError, waitAtMost, withinDeadline } from '../kube/deadline.ts';
import { KubeError } from '../kube/errors.ts';
import { StoreError } from '../store/store.ts';

export type Answer<T> =
  | { readonly kind: 'answered'; readonly value: T }
  | { readonly kind: 'failed'; readonly problem: string };

/** Returns within `limit` even if the work ignores its signal, as a hung file system does. @throws unexpected errors */
export async function answerWithin<T>(
  clock: Clock,
  limit: Millis,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<Answer<T>> {
  let answer: Answer<T> = { kind: 'failed', problem: `no response within ${formatDuration(limit)}` };
  const working = async (): Promise<void> => {
    try {
      answer = { kind: 'answered', value: await withinDeadline(clock, limit, signal, work) };
    } catch (error) {
      if (error instanceof StoreError || error instanceof KubeError)
        answer = { kind: 'failed', problem: error.message };
      else if (!(error instanceof DeadlineExceededError)) throw error;
    }
  };
  await waitAtMost(clock, limit, working(), signal);
  signal.throwIfAborted();
  return answer;
}
