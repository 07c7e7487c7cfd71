/** Derives Events from a status change: verdicts, zone states and failing conditions, but not counts. */
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import type { RegionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { QUORATE } from './collect-votes.ts';
import { HEALTH } from './status.ts';

export interface RegionEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: RegionHealthReason;
  readonly message: string;
}

export function eventsBetween(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const conditionEvents = ['Accepted', 'CredentialsCurrent', QUORATE].flatMap((type) =>
    warningEvents(type, before, after),
  );
  return [...verdictEvents(before, after), ...zoneEvents(before, after), ...conditionEvents];
}

const WHY_UNKNOWN: readonly RegionHealthReason[] = ['ObserverIsolated', 'NoProbePassedYet', 'ScaledToZero'];

function verdictEvents(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const { verdict, message = '' } = after;
  if (verdict === undefined || verdict === before.verdict) return [];
  const healthyReason = findCondition(after.conditions ?? [], 'Healthy')?.reason;
  const type = verdict === 'Healthy' || healthyReason === 'ScaledToZero' ? 'Normal' : 'Warning';
  const reason = WHY_UNKNOWN.find((known) => known === healthyReason) ?? HEALTH[verdict].reason;
  const recovered = before.verdict === 'Failed' && (verdict === 'Healthy' || verdict === 'Degraded');
  // A verdict that changes only because observers were lost is not a recovery.
  if (recovered && after.view?.loss === undefined)
    return [{ type: 'Normal', reason: 'RegionRecovered', message: `${verdict}: ${message}` }];
  return [{ type, reason, message }];
}

/** A newly discovered zone produces an Event only if it is not Healthy. */
function zoneEvents(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const states = new Map((before.zones ?? []).map((zone) => [zone.name, zone.state]));
  return (after.zones ?? [])
    .filter((zone) => (states.get(zone.name) ?? 'Healthy') !== zone.state)
    .map(({ name, state, message }) => ({
      type: state === 'Healthy' ? 'Normal' : 'Warning',
      reason: `Zone${state}`,
      message: `zone ${name} is ${state}: ${message}`,
    }));
}

/** Returns a Warning if the condition is False and its reason has changed. */
function warningEvents(
  type: string,
  before: RegionHealthStatus,
  after: RegionHealthStatus,
): readonly RegionEvent[] {
  const previous = findCondition(before.conditions ?? [], type);
  const current = findCondition(after.conditions ?? [], type);
  if (current === undefined || current.status !== 'False' || current.reason === previous?.reason) return [];
  const reason = WARNING_REASONS.find((known) => known === current.reason) ?? 'InvalidSpec';
  return [{ type: 'Warning', reason, message: current.message }];
}

const WARNING_REASONS: readonly RegionHealthReason[] = [
  'InvalidSpec',
  'RegionNotFound',
  'KubeconfigSecretNotFound',
  'KubeconfigInvalid',
  'CredentialsExpireSoon',
  'CredentialsExpired',
  'CredentialsNotRenewed',
  'IdentityUnavailable',
  'TooFewObservers',
];
