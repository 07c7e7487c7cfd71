/**
 * Tracks whether the cluster is reachable, and its clock. An idle watch may be healthy or disconnected, so this
 * polls a small request. The `Date` header of the response gives the cluster's time.
 */
import { type Instant, instant } from '../../src/domain/base/time.ts';
import { type FollowDeps } from './list-watch.ts';
import { answered, messageOf, RefusedError, timeOf, withTimeout } from './requests.ts';

export interface ConnectionLoss {
  /** The console's own server, or the cluster behind it. */
  readonly to: 'console' | 'cluster';
  readonly why: string;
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
) {
  let clockOffset = Date.now() - deps.tick();
  let lost: (ConnectionLoss & { readonly at: number }) | undefined;
  const syncClock = (response: Response): void => {
    const at = timeOf(response);
    if (at !== undefined && Math.abs(at - deps.tick() - clockOffset) > CLOCK_TOLERANCE)
      clockOffset = at - deps.tick();
  };
  const poll = async (): Promise<void> => {
    const startedAt = deps.tick();
    let response: Response | undefined;
    try {
      response = await withTimeout(deps.fetch, POLL_INTERVAL, signal)(path);
      syncClock(response);
      await answered(response);
      lost = undefined;
    } catch (error) {
      const to = lostEnd(error, response);
      lost = to && { to, why: messageOf(error), at: lost?.at ?? startedAt };
    }
    onChange();
  };
  void (async () => {
    while (!signal.aborted) {
      await poll();
      await deps.sleep(POLL_INTERVAL, signal);
    }
  })();
  return {
    /** The cluster's time. It stops while the cluster is unreachable. */
    now: (): Instant => instant((lost?.at ?? deps.tick()) + clockOffset),
    lost: (): ConnectionLoss | undefined => lost,
  };
}

function lostEnd(error: unknown, response: Response | undefined): ConnectionLoss['to'] | undefined {
  // The browser throws a TypeError if it cannot connect, and another error after a timeout.
  if (!(error instanceof RefusedError)) return error instanceof TypeError ? 'console' : 'cluster';
  // An ingress without a backend sends a page of its own.
  if (error.status >= 500)
    return response?.headers.get('content-type')?.includes('json') ? 'cluster' : 'console';
  // A user who may not list regions is still connected. A restarted console rejects the session without a reason.
  if (error.status === 403) return error.reason === undefined ? 'console' : undefined;
  return error.status === 401 ? 'cluster' : undefined;
}
