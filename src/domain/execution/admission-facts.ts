/** Builds the input of the admission rules from API objects, for the operator and its clients. Pure. */

import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { RegionHealthSpec, RegionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import { type Executed, placementAfter } from '../fencing/placement.ts';
import { effectiveSpec, reversalOf, transformsOfHistory } from '../fencing/reverse-replication.ts';
import { describeAttempt } from '../fencing/state.ts';
import { outageIn } from '../health/observed-outage.ts';
import { isUnused } from '../health/takeover.ts';
import { summarizePvcData } from '../protection/data-at-risk.ts';
import { unconfirmedDeletion } from '../protection/unconfirmed-deletion.ts';
import { fromRfc3339 } from '../time.ts';
import type { RegionFacts, ScenarioFacts } from './admit.ts';
import { lastEndedMove } from './failover-cooldown.ts';
import { lastMove } from './last-move.ts';
import { moveObstacleOf } from './move-obstacle.ts';
import { unfinishedOf } from './resume.ts';

interface Scenario {
  readonly uid: string | undefined;
  readonly status: DRScenarioStatus;
}

/**
 * @param others the scenario's executions, without the one to admit
 * @param request the execution to admit; it has no name until it is created
 */
export function scenarioFactsOf(
  { uid, status }: Scenario,
  others: readonly Executed[],
  request: Pick<DRExecutionSpec, 'skipPreflight'> & { readonly name?: string },
): ScenarioFacts {
  const spec = effectiveSpec(status);
  const move = lastMove(others, uid, placementAfter(status.placement, others, uid));
  return {
    ...protectionFactsOf({ uid, status }, others, spec),
    acceptedSpec: spec,
    // The scenario's status lags behind a finished move until the scenario is reconciled.
    activeRegion: move?.isWhole === true ? move.region : status.activeRegion,
    isReversed: (status.acceptedSpec && reversalOf(status.acceptedSpec, status.placement)) !== undefined,
    hasRun: status.movedBy?.some((name) => name === request.name) === true,
    moveObstacle: moveObstacleOf(status, request.skipPreflight === true),
    points: status.recoveryPoints ?? [],
    setAside: status.setAside,
    lostVolumes: status.vanished?.volumes,
    historyTransforms: transformsOfHistory(status),
  };
}

/** The facts that do not depend on the request. @param spec in the current direction of replication */
export const protectionFactsOf = (
  { uid, status }: Scenario,
  executions: readonly Executed[],
  spec: ScenarioFacts['acceptedSpec'],
): Omit<ScenarioFacts, 'acceptedSpec' | 'activeRegion' | 'points'> => ({
  unfinished: unfinishedOf(executions, uid, spec?.recovery.region),
  moved: lastEndedMove(executions, uid),
  unconfirmedMove: status.attemptedPlacement?.fromStore && describeAttempt(status.attemptedPlacement),
  lastCaptureMillis: status.replication?.lastCaptureMillis,
  ownership: status.ownership,
  volumes: status.volumes,
  vanished: unconfirmedDeletion(status),
  vanishedFrom: status.vanished?.point,
  replicators: status.replicators,
  atRisk: spec === undefined ? [] : summarizePvcData(status, spec).atRisk,
});

/**
 * @param status empty until the region has been observed
 * @param spec undefined if the RegionHealth does not exist or is invalid
 */
export function regionFactsOf(status: RegionHealthStatus, spec: RegionHealthSpec | undefined): RegionFacts {
  const { verdict = 'Unknown', verdictSince, failingSince, lastServedAt, withheld } = status;
  const { message = 'not observed yet' } = status;
  return {
    verdict,
    since: parseInstant(verdictSince),
    failingSince: parseInstant(failingSince),
    outage: outageIn(status),
    lastServed: parseInstant(lastServedAt),
    hasReturned: status.recoversAt !== undefined,
    withheld,
    isUnproven: isUnused(status),
    message,
    access: spec?.access,
  };
}

const parseInstant = (text: string | undefined) => (text === undefined ? undefined : fromRfc3339(text));
