/** What changed between two statuses that is worth an Event: verdicts and states of zones, not numbers. */
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import type { RegionHealthStatus, Verdict, ZoneState } from '../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../domain/conditions.ts';
import { QUORATE } from './confer.ts';

export interface RegionEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: RegionHealthReason;
  readonly message: string;
}

export function eventsBetween(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const turned = ['Accepted', 'CredentialsCurrent', QUORATE].flatMap((type) =>
    refusalEvents(type, before, after),
  );
  return [...verdictEvents(before, after), ...zoneEvents(before, after), ...turned];
}

const VERDICT_REASONS: Readonly<Record<Verdict, RegionHealthReason>> = {
  Healthy: 'RegionHealthy',
  Degraded: 'RegionDegraded',
  Failed: 'RegionFailed',
  Unreachable: 'ControlPlaneUnreachable',
  Unknown: 'NothingKnown',
};

const WHY_UNKNOWN: readonly RegionHealthReason[] = ['ObserverIsolated', 'NoProbePassedYet'];

function verdictEvents(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const { verdict, message = '' } = after;
  if (verdict === undefined || verdict === before.verdict) return [];
  const type = verdict === 'Healthy' ? 'Normal' : 'Warning';
  const told = findCondition(after.conditions ?? [], 'Healthy')?.reason;
  const reason = WHY_UNKNOWN.find((known) => known === told) ?? VERDICT_REASONS[verdict];
  const recovered = before.verdict === 'Failed' && (verdict === 'Healthy' || verdict === 'Degraded');
  // A region does not get well by losing its observers.
  if (recovered && after.view?.loss === undefined)
    return [{ type: 'Normal', reason: 'RegionRecovered', message: `${verdict}: ${message}` }];
  return [{ type, reason, message }];
}

const ZONE_REASONS: Readonly<Record<ZoneState, RegionHealthReason>> = {
  Healthy: 'ZoneHealthy',
  Degraded: 'ZoneDegraded',
  Failed: 'ZoneFailed',
  Unknown: 'ZoneUnknown',
};

/** A zone seen for the first time is no news unless something is wrong with it. */
function zoneEvents(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const states = new Map((before.zones ?? []).map((zone) => [zone.name, zone.state]));
  return (after.zones ?? [])
    .filter((zone) => (states.get(zone.name) ?? 'Healthy') !== zone.state)
    .map(({ name, state, message }) => ({
      type: state === 'Healthy' ? 'Normal' : 'Warning',
      reason: ZONE_REASONS[state],
      message: `zone ${name} is ${state}: ${message}`,
    }));
}

/** What a person has to mend, of a condition that is False now for another reason than before. */
function refusalEvents(
  type: string,
  before: RegionHealthStatus,
  after: RegionHealthStatus,
): readonly RegionEvent[] {
  const was = findCondition(before.conditions ?? [], type);
  const is = findCondition(after.conditions ?? [], type);
  if (is === undefined || is.status !== 'False' || is.reason === was?.reason) return [];
  return [{ type: 'Warning', reason: asReason(is.reason), message: is.message }];
}

function asReason(reason: string): RegionHealthReason {
  return REFUSALS.find((known) => known === reason) ?? 'InvalidSpec';
}

const REFUSALS: readonly RegionHealthReason[] = [
  'InvalidSpec',
  'RegionNotFound',
  'KubeconfigSecretNotFound',
  'KubeconfigInvalid',
  'CredentialsExpireSoon',
  'CredentialsExpired',
  'TooFewObservers',
];
