/**
 * Turns a series of observations into a verdict that does not flap. A region fails only after it has appeared failed
 * continuously for `failFor`, and recovers only after `recoverAfter`. Timers use this process's monotonic clock, so a
 * restart resets them; a Failed verdict itself survives a restart.
 *
 *                 suspected for `failFor`, confirmed, allowed
 *   not failed ─────────────────────────────────────────────► Failed
 *        ▲      any interruption resets the timer                │
 *        └───────────────────────────────────────────────────────┘
 *                 Healthy or Degraded for `recoverAfter`
 *
 * Unreachable and Unknown do not count as recovery, because losing sight of a region does not make it healthy. The
 * exception is a visible, healthy region that is Unknown only because no probe has ever passed.
 */
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { between, type Millis, millis, type Tick } from '../../base/time.ts';

/** The evidence that suggests an outage. */
export type Suspicion =
  | 'none'
  /** Only failing probes, which are not sufficient on their own. */
  | 'probes'
  /** Failing probes and an unreachable API server. */
  | 'silence'
  /** Lost nodes, or failing probes if `probesSuffice` is set. */
  | 'loss';

/** The part of RawVerdict that hysteresis needs. */
export interface Observed {
  readonly verdict: Verdict;
  /** The verdict to report instead of `Failed` until the failure has lasted long enough. */
  readonly provisional: Verdict;
  /**
   * The evidence of an outage, counting unconfirmed probe failures. An outage is dated from the first suspicion but
   * reported only once it is confirmed.
   */
  readonly suspicion: Suspicion;
  /** True if the verdict is `Unknown` only because no probe has ever passed or the cluster is idle. */
  readonly unproven: boolean;
}

export interface HealthState {
  readonly verdict: Verdict;
  /** Undefined before this process's first observation. */
  readonly lastSeen: Tick | undefined;
  /** Since when the region has continuously appeared failed. `suspicion` gives the evidence. */
  readonly suspectedSince: Tick | undefined;
  readonly suspicion: Suspicion;
  /** When the API server fell silent, if that followed failing probes. The region could take writes until then. */
  readonly silentSince?: Tick | undefined;
  /** Since when a failed region has continuously appeared healthy. */
  readonly quietSince: Tick | undefined;
}

export interface Timing {
  readonly failFor: Millis;
  readonly recoverAfter: Millis;
  /** Observations further apart than this are not continuous, because the state in between is unknown. */
  readonly maxGap: Millis;
}

export type Pending =
  | { readonly kind: 'none' }
  /** The region appears failed, and becomes Failed when `remaining` is 0 unless `mayFail` is false. */
  | { readonly kind: 'failing'; readonly elapsed: Millis; readonly remaining: Millis }
  | { readonly kind: 'recovering'; readonly elapsed: Millis; readonly remaining: Millis };

export interface Settled {
  readonly state: HealthState;
  readonly pending: Pending;
}

const settled = (state: HealthState): Settled => ({ state, pending: { kind: 'none' } });

/** Returns the initial state: the verdict that a previous process published, or Unknown. */
export function resume(verdict: Verdict | undefined): HealthState {
  return {
    verdict: verdict ?? 'Unknown',
    lastSeen: undefined,
    suspectedSince: undefined,
    suspicion: 'none',
    quietSince: undefined,
  };
}

/**
 * Decides whether the current suspicion continues the previous incident. An application that has been down for hours
 * must not turn an API server restart into a region outage. An unreachable API server therefore joins earlier probe
 * failures only if it follows them closely (a region does not fail all at once), and it must last at least half of
 * `failFor` in any case. Nodes are reported lost with a delay, so node loss dates from the first probe failure.
 */
function isSameIncident(before: HealthState, suspicion: Suspicion, timing: Timing, now: Tick): boolean {
  if (before.suspicion !== 'probes') return suspicion !== 'probes';
  const since = before.suspectedSince ?? now;
  return suspicion !== 'silence' || between(since, now) <= Math.min(timing.maxGap, timing.failFor / 2);
}

function silentSinceOf(before: HealthState, suspicion: Suspicion, now: Tick): Tick | undefined {
  if (suspicion === 'none' || suspicion === 'probes') return undefined;
  return before.suspicion === 'probes' && suspicion === 'silence' ? now : before.silentSince;
}

/** How long the region has been down. Dating an outage too early would understate the data loss. */
export const outageAge = ({ silentSince, suspectedSince }: HealthState, now: Tick): Millis =>
  between(silentSince ?? suspectedSince ?? now, now);

/** @param mayFail if false, a region that is due to fail keeps its provisional verdict, with `remaining` 0 */
export function settle(
  before: HealthState,
  raw: Observed,
  timing: Timing,
  mayFail: boolean,
  now: Tick,
): Settled {
  const continuous = before.lastSeen !== undefined && between(before.lastSeen, now) <= timing.maxGap;
  const kept = continuous ? before : resume(before.verdict);
  if (before.verdict === 'Failed') return settleFailed(kept, raw, timing, now);
  const { suspicion } = raw;
  const since = isSameIncident(kept, suspicion, timing, now) ? (kept.suspectedSince ?? now) : now;
  const suspectedSince = suspicion === 'none' ? undefined : since;
  const silentSince = silentSinceOf(kept, suspicion, now);
  const base = { lastSeen: now, suspectedSince, suspicion, silentSince, quietSince: undefined };
  if (raw.verdict !== 'Failed') return settled({ ...base, verdict: raw.verdict });
  const elapsed = between(since, now);
  if (elapsed >= timing.failFor && mayFail) return settled({ ...base, verdict: 'Failed' });
  const remaining = millis(Math.max(0, timing.failFor - elapsed));
  return { state: { ...base, verdict: raw.provisional }, pending: { kind: 'failing', elapsed, remaining } };
}

function settleFailed(before: HealthState, raw: Observed, timing: Timing, now: Tick): Settled {
  const base = { lastSeen: now, suspectedSince: undefined, suspicion: 'none' } as const;
  if (raw.verdict !== 'Healthy' && raw.verdict !== 'Degraded' && !raw.unproven)
    return settled({ ...base, verdict: 'Failed', quietSince: undefined });
  const quietSince = before.quietSince ?? now;
  const elapsed = between(quietSince, now);
  if (elapsed >= timing.recoverAfter)
    return settled({ ...base, verdict: raw.verdict, quietSince: undefined });
  const remaining = millis(timing.recoverAfter - elapsed);
  const pending = { kind: 'recovering', elapsed, remaining } as const;
  return { state: { ...base, verdict: 'Failed', quietSince }, pending };
}
