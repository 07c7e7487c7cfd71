/** The system clock. The entry points pass it to everything that needs the time. */

import { performance } from 'node:perf_hooks';
import { type Clock, instant, tick } from '../domain/base/time.ts';
import { onAbort } from './runtime/deadline.ts';

/** Node fires a timer with a longer delay immediately. */
const MAX_TIMER_MILLIS = 2 ** 31 - 1;

export const systemClock: Clock = {
  now: () => instant(Date.now()),
  tick: () => tick(performance.now()),
  yield: () => new Promise((resolve) => setImmediate(resolve)),
  sleep: (delay, signal) =>
    new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => {
          unsubscribe();
          resolve();
        },
        Math.min(Math.max(delay, 0), MAX_TIMER_MILLIS),
      );
      const unsubscribe = onAbort(signal, () => {
        clearTimeout(timer);
        reject(
          signal.reason instanceof Error ? signal.reason : new Error('aborted', { cause: signal.reason }),
        );
      });
    }),
};
