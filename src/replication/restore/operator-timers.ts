/** Measures how long a restore has waited for operators in the target. */
import { between, type Clock, type Millis, type Tick } from '../../domain/time.ts';

/** Tracks how long custom resources have existed in the target, as observed by this process. */
export interface OperatorTimers {
  /** Starts the timer for a key, unless it is already running. */
  begin(key: string): void;
  /** Returns the elapsed time. Starts the timer if necessary. */
  elapsed(key: string): Millis;
}

export function createOperatorTimers(clock: Pick<Clock, 'tick'>): OperatorTimers {
  const startedAt = new Map<string, Tick>();
  const since = (key: string): Tick => {
    const start = startedAt.get(key) ?? clock.tick();
    startedAt.set(key, start);
    return start;
  };
  return {
    begin: (key) => void since(key),
    elapsed: (key) => between(since(key), clock.tick()),
  };
}
