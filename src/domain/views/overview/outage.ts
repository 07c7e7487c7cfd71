/** Decides which region's outage explains a problem of a scenario, and whether that region is back. Pure. */
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import {
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  type Millis,
  minutes,
  seconds,
} from '../../base/time.ts';
import { isLost, isMoved, type RegionObject, type ScenarioFacts } from '../../records/scenario/facts.ts';

/** `previous` is the region that the application has left. */
export type RegionRole = 'active' | 'recovery' | 'previous';

/** The reasons that a scenario gets when the region with that role is out. */
const FOLLOWS: Readonly<Record<string, RegionRole>> = {
  SourceFailed: 'active',
  SourceUnavailable: 'active',
  RecoveryPointTooOld: 'active',
  ReplicatorLagging: 'active',
  PublishingFailed: 'active',
  RecoveryUnavailable: 'recovery',
  NoDryRun: 'recovery',
  FailedOver: 'previous',
  RegionSilent: 'previous',
  RegionClosing: 'previous',
} satisfies Partial<Record<DRScenarioReason, RegionRole>>;

export const isOut = (region: RegionObject | undefined): boolean =>
  isLost(region) || region?.status.verdict === 'Unreachable';

/** @returns the name of the region with that role, if it has failed or is unreachable */
export function outageOf(facts: ScenarioFacts, role: RegionRole | undefined): string | undefined {
  // Until replication is reversed, the spec's recovery region is the one where the application runs.
  const region = role && facts[role === 'recovery' && isMoved(facts.scenario) ? 'previous' : role];
  return isOut(region) ? region?.name : undefined;
}

export const roleBehind = (cause = ''): RegionRole | undefined => FOLLOWS[cause];

/** Whether a scenario's state is attributed to the outage of its recovery region. */
export const isRecoveryOut = ({ outage, recovery }: { outage?: string; recovery: string }): boolean =>
  outage === recovery;

// Tells a region that is down from one that is back, and stays Failed only until `failure.recoverAfter` has passed.

/** A verdict that outlasts its announced end by more than this is no longer being updated. */
const MAX_OVERDUE = minutes(1);

function remainingOf(region: RegionObject | undefined, now: Instant): Millis | undefined {
  const end = isLost(region) ? fromRfc3339(region?.status.recoversAt) : undefined;
  return end === undefined || elapsed(end, now) > MAX_OVERDUE ? undefined : elapsed(now, end);
}

export const isDown = (region: RegionObject | undefined, now: Instant): boolean =>
  isLost(region) && remainingOf(region, now) === undefined;

/** @returns undefined unless the region is back and still marked Failed */
export function describeReturn(region: RegionObject | undefined, now: Instant): string | undefined {
  const remaining = remainingOf(region, now);
  if (remaining === undefined) return undefined;
  const time = formatDuration(seconds(Math.max(1, Math.ceil(remaining / 1000))));
  return `${region?.name} is back, and stays marked Failed for another ${time} (failure.recoverAfter)`;
}
