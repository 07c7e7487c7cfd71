/** Predicts the impact of a region failure on the scenarios that run in that region. Pure. */

import { findCondition } from '../../base/conditions.ts';
import { toRfc3339 } from '../../base/time.ts';
import { type Loss, totalOf } from '../../executions/protection/loss.ts';
import { isOutageGap } from '../../executions/protection/verdict.ts';
import {
  activeRegionOf,
  gatherScenarioFacts,
  isMoved,
  type OverviewFacts,
  type ScenarioFacts,
} from '../../records/scenario/facts.ts';
import { risksOf } from './assess.ts';
import { isDown } from './outage.ts';
import { lineOf } from './overview.ts';

export interface RegionFailureImpact {
  readonly scenarios: number;
  /** The number of scenarios that would need user action. */
  readonly needingAction: number;
  /** The number of scenarios that could not be recovered: they lack a recovery point or region, or have already moved. */
  readonly unrecoverable: number;
  /** The data loss of the recoverable scenarios together. */
  readonly loss?: Loss;
}

/** Assesses the scenarios as if the region had failed, so the prediction matches what a real outage would show. */
export function regionFailureImpact(region: string, facts: OverviewFacts): RegionFailureImpact {
  const at = toRfc3339(facts.now);
  const lost = { verdict: 'Failed', verdictSince: at, failingSince: at, outage: undefined } as const;
  const afterFailure: OverviewFacts = {
    ...facts,
    regions: facts.regions.map((item) =>
      item.name === region ? { name: region, status: { ...item.status, ...lost } } : item,
    ),
  };
  const affected = facts.scenarios
    .filter((item) => activeRegionOf(item) === region)
    .map((scenario) => ({ scenario, line: lineOf(gatherScenarioFacts(scenario, afterFailure)) }));
  const recoverable = affected.filter(({ scenario }) => {
    const { recovery } = gatherScenarioFacts(scenario, facts);
    const hasTarget = !isDown(recovery, facts.now) && recovery?.status.otherClusterUid === undefined;
    return scenario.status.recoveryPoint && !isMoved(scenario) && hasTarget;
  });
  return {
    scenarios: affected.length,
    needingAction: affected.filter(({ line }) => line.urgency === 'Act').length,
    unrecoverable: affected.length - recoverable.length,
    ...(recoverable.length > 0 && { loss: totalOf(recoverable.map(({ line }) => line.loss)) }),
  };
}

/**
 * Whether the scenario could be recovered now, within both objectives and with all of its data. The conditions of a
 * scenario that has moved may still describe the region that it left.
 */
export const isRecoverable = (facts: ScenarioFacts): boolean =>
  !isMoved(facts.scenario) &&
  risksOf(facts).every(isOutageGap) &&
  ['Feasible', 'VolumeDataProtected'].every(
    (type) => findCondition(facts.scenario.status.conditions, type)?.status === 'True',
  );
