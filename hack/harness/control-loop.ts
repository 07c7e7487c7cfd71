/** Runs a simulated controller in the test's own process. */
import { setTimeout as pause } from 'node:timers/promises';

const INTERVAL_MS = 500;

/**
 * Repeats `reconcile`, also after a failure, because a test may kill its cluster.
 * @returns a function that stops the loop, and throws if its last round failed
 */
export function startControlLoop(reconcile: () => Promise<void>): () => Promise<void> {
  const stopping = new AbortController();
  const running = (async () => {
    while (!stopping.signal.aborted) await Promise.allSettled([reconcile(), pause(INTERVAL_MS)]);
    await reconcile();
  })();
  return () => {
    stopping.abort();
    return running;
  };
}
