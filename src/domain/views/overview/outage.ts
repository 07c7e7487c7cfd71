/** Decides which region's outage explains a problem of a scenario. Pure. */
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { isLost, isMoved, type RegionObject, type ScenarioFacts } from '../../records/scenario/facts.ts';

/** `previous` is the region that the application has left. */
export type RegionRole = 'active' | 'recovery' | 'previous';

/** The reasons that a scenario gets when the region with that role is out. */
const FOLLOWS: Readonly<Record<string, RegionRole>> = {
  SourceFailed: 'active',
  SourceUnavailable: 'active',
  RecoveryPointTooOld: 'active',
  ReplicatorLagging: 'active',
  AnnouncementFailed: 'active',
  RecoveryUnavailable: 'recovery',
  NotRehearsed: 'recovery',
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

interface Line {
  readonly recovery: string;
  readonly outage?: string;
}

/** Whether a scenario's state is attributed to the outage of its recovery region. */
export const isRecoveryOut = ({ outage, recovery }: Line): boolean => outage === recovery;
