/** Retries transient server errors. It gives up after a few attempts, because the caller retries later anyway. */
import { type Clock, millis, seconds } from '../../domain/base/time.ts';
import { backoffDelay, type Random } from '../runtime/backoff.ts';

/** The total number of attempts, which take about three seconds together. */
export const MAX_STORE_ATTEMPTS = 4;
const DELAYS = { base: millis(400), max: seconds(5) };

/**
 * Runs `work` and retries it while it fails with a transient error.
 * @throws the last error, or the signal's reason when it aborts between attempts
 */
export async function retrying<T>(
  work: () => Promise<T>,
  isTransient: (error: unknown) => boolean,
  { clock, random }: { readonly clock: Pick<Clock, 'sleep'>; readonly random: Random },
  signal: AbortSignal,
): Promise<T> {
  for (let failures = 0; ; failures += 1) {
    signal.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      signal.throwIfAborted();
      if (failures + 1 === MAX_STORE_ATTEMPTS || !isTransient(error)) throw error;
    }
    await clock.sleep(backoffDelay(DELAYS, failures, random), signal);
  }
}
