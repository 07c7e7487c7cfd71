/** Polls for a condition, and explains the failure if the deadline passes. */

export class DeadlineError extends Error {
  override readonly name = 'DeadlineError';
  readonly code = 'DeadlineExceeded';
}

export interface WaitOptions {
  /** Completes the message "timed out waiting for …". */
  readonly what: string;
  readonly seconds: number;
  /** The polling interval in milliseconds. @default 200 */
  readonly every?: number;
}

/**
 * Calls `check` until it returns a value other than undefined, and returns that value.
 * An error from `check` counts as "not yet", and is included in the timeout message.
 * @throws DeadlineError with the last error as cause
 */
export async function waitFor<T>(options: WaitOptions, check: () => Promise<T | undefined>): Promise<T> {
  const deadline = performance.now() + options.seconds * 1000;
  for (let problem: unknown; ;) {
    try {
      const found = await check();
      if (found !== undefined) return found;
      problem = undefined;
    } catch (error) {
      problem = error;
    }
    if (performance.now() > deadline) {
      const last = problem instanceof Error ? ` (last: ${problem.message})` : '';
      throw new DeadlineError(`timed out after ${options.seconds} s waiting for ${options.what}${last}`, {
        cause: problem,
      });
    }
    await new Promise((resolve) => setTimeout(resolve, options.every ?? 200));
  }
}
