/** Decides which region's outage explains a problem of a scenario. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { isLost, isMoved, type RegionObject, type ScenarioFacts } from '../scenario/facts.ts';

/** `previous` is the region that the application has left. */
export type RegionRole = 'active' | 'recovery' | 'previous';

/** The reasons that a scenario gets when the region with that role is out. */
const FOLLOWS: Readonly<Record<string, RegionRole>> = {
  SourceFailed: 'active',
  SourceUnavailable: 'active',
  SourceUnreachable: 'active',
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

export const roleBehind = (condition: { readonly reason: string } | undefined): RegionRole | undefined =>
  FOLLOWS[condition?.reason ?? ''];

interface Line {
  readonly recovery: string;
  readonly outage?: string;
}

/** Whether a scenario's state is attributed to the outage of its recovery region. */
export const isRecoveryOut = ({ outage, recovery }: Line): boolean => outage === recovery;

/** Omits the preflight results and the pending first restore, which matter only once the recovery region is back. */
export const relevantConditions = <One extends Pick<Condition, 'type' | 'reason'>>(
  conditions: readonly One[],
  line: Line,
): readonly One[] =>
  isRecoveryOut(line)
    ? conditions.filter(({ type, reason }) => type !== 'Feasible' && reason !== 'RestoreNotVerified')
    : conditions;
