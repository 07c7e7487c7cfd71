/**
 * Tracks whether the cluster is reachable, and its clock. An idle watch may be healthy or disconnected, so this
 * polls a small request. The `Date` header of the response gives the cluster's time.
 */
import { type Instant, instant } from '../../src/domain/base/time.ts';
import { type FollowDeps } from './list-watch.ts';
import { answered, messageOf, RefusedError, timeOf } from './requests.ts';

export interface ConnectionMonitor {
  /** The cluster's time. It stops while the cluster is unreachable. */
  readonly now: () => Instant;
  /** The connection error. Undefined while the cluster is reachable. */
  readonly lost: () => string | undefined;
}

export interface ConnectionDeps extends Pick<FollowDeps, 'fetch' | 'sleep'> {
  /** The page's monotonic clock, in milliseconds. */
  readonly tick: () => number;
}

const POLL_INTERVAL = 5000;
/** The header has whole seconds, so smaller differences are ignored. */
const CLOCK_TOLERANCE = 1500;

/** Polls `path` until the signal is aborted. */
export function monitorConnection(
  path: string,
  deps: ConnectionDeps,
  signal: AbortSignal,
  onChange: () => void,
): ConnectionMonitor {
  let clockOffset = Date.now() - deps.tick();
  let lost: { readonly at: number; readonly why: string } | undefined;
  const syncClock = (response: Response): void => {
    const at = timeOf(response);
    if (at !== undefined && Math.abs(at - deps.tick() - clockOffset) > CLOCK_TOLERANCE)
      clockOffset = at - deps.tick();
  };
  const poll = async (): Promise<void> => {
    const startedAt = deps.tick();
    try {
      const response = await deps.fetch(path, {
        signal: AbortSignal.any([signal, AbortSignal.timeout(POLL_INTERVAL)]),
      });
      syncClock(response);
      await answered(response);
      lost = undefined;
    } catch (error) {
      // A user who may not list regions is still connected.
      const isReachable = error instanceof RefusedError && error.status < 500;
      lost = isReachable ? undefined : (lost ?? { at: startedAt, why: messageOf(error) });
    }
    onChange();
  };
  void (async () => {
    while (!signal.aborted) {
      await poll();
      await deps.sleep(POLL_INTERVAL, signal);
    }
  })();
  return { now: () => instant((lost?.at ?? deps.tick()) + clockOffset), lost: () => lost?.why };
}
