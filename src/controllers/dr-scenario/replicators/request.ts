/** Decides whether a scenario's replicators run, and whether they may overwrite data in the standby region. Pure. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { isInitial } from '../../../domain/executions/fencing/initial-placement.ts';
import { hasBegun } from '../../../domain/records/journal/rollback.ts';
import { ownershipDenial } from '../../../domain/records/scenario/ownership-states.ts';
import { replicatorsOf } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { Standby, Subject } from '../../../replication/replicators/replicator.ts';
import type { Decision } from '../decide.ts';
import { isMoving } from '../fencing/request.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

export interface ReplicatorRequest extends Subject {
  readonly standby: Standby;
}

/** Why replicators are not running. A failed source is no reason, because databases and buckets may outlive it. */
export function whyReplicatorsPause(
  inputs: ScenarioInputs,
  { capture, activeRegion, effectiveSpec }: Decision,
): string | undefined {
  if (isMoving(inputs)) return 'an execution is moving the application';
  if (activeRegion !== effectiveSpec?.source.region)
    return 'replication has not been reversed since the failover';
  // The owner's replicators may have reversed the direction.
  const notOwner = ownershipDenial(inputs.parsed.status, 'captures');
  if (notOwner !== undefined) return notOwner;
  const isHeld =
    capture.kind === 'held' && (capture.reason === 'Suspended' || capture.reason === 'AccessDenied');
  return isHeld ? capture.message : undefined;
}

export function replicatorRequestsOf(
  inputs: ScenarioInputs,
  decision: Decision,
): readonly ReplicatorRequest[] {
  const { effectiveSpec: spec } = decision;
  if (spec === undefined || whyReplicatorsPause(inputs, decision) !== undefined) return [];
  const { placement, attemptedPlacement, inheritedEpoch = 0 } = inputs.parsed.status;
  // While a move is unresolved, the older epoch lets the replicated system refuse an outdated request.
  const epoch = Math.max(placement?.epoch ?? 0, attemptedPlacement === undefined ? inheritedEpoch : 0);
  const common = {
    scenario: identityOf(inputs),
    spec,
    epoch,
    guard: { vanished: inputs.parsed.status.vanished },
    isActivatedManually:
      placement !== undefined && placement.execution === undefined && !isInitial(placement),
    standby: standbyOf(inputs, spec, epoch),
  };
  return replicatorsOf(spec).map(({ name }) => ({ ...common, name }));
}

function standbyOf(
  { parsed, executions, object, regions, doubt }: ScenarioInputs,
  { source, recovery: { region } }: DRScenarioSpec,
  epoch: number,
): Standby {
  const { placement, attemptedPlacement, gates = [] } = parsed.status;
  const wasPromoted = executions.some(
    ({ status: { plan, steps = [] } }) =>
      plan?.scenarioUid === object.metadata.uid &&
      (plan?.move?.epoch ?? 0) > epoch &&
      (hasBegun(steps, 'StartPromotion') || hasBegun(steps, 'Promote')),
  );
  if (wasPromoted || attemptedPlacement !== undefined || doubt?.isRecorded === true) return 'InDoubt';
  if (placement?.left?.region !== region) return 'Unused';
  if (!gates.some((fence) => fence.region === region && fence.state === 'Closed')) return 'InDoubt';
  // While the source is down or may have been left, a primary in the fenced region may be the only live copy.
  const { verdict } = regions.get(source.region) ?? {};
  return verdict === 'Failed' || verdict === 'Unreachable' || doubt !== undefined ? 'Unused' : 'Fenced';
}
