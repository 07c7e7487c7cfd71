/** Collects the inputs of the automatic failover decision. Pure. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../../domain/conditions.ts';
import { lastEndedMove } from '../../../domain/execution/failover-cooldown.ts';
import { unfinishedOf } from '../../../domain/execution/resume.ts';
import type { FailoverFacts } from '../../../domain/protection/automatic-failover.ts';
import { summarizePvcData } from '../../../domain/protection/data-at-risk.ts';
import { unconfirmedDeletion } from '../../../domain/protection/unconfirmed-deletion.ts';
import { fromRfc3339, type Instant } from '../../../domain/time.ts';
import { isFailingOver } from '../../executions.ts';
import { accessContextOf, type ScenarioInputs } from '../inputs.ts';

export function failoverFacts(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  activeRegion: string | undefined,
  now: Instant,
): FailoverFacts {
  const { placement, attemptedPlacement, conditions = [] } = inputs.parsed.status;
  const fenced = findCondition(conditions, 'Fenced');
  const mayRunInRecovery =
    placement?.left?.region === spec.recovery.region && fenced?.reason === 'PersonDecides';
  return {
    undecided: mayRunInRecovery ? fenced.message : undefined,
    arrivedAt: placement?.active.region === spec.source.region ? fromRfc3339(placement.startedAt) : undefined,
    scenarioName: inputs.object.metadata.name,
    spec,
    activeRegion,
    source: inputs.regions.get(spec.source.region) ?? unknownRegion,
    recovery: inputs.regions.get(spec.recovery.region) ?? unknownRegion,
    points: inputs.points.offered,
    atRisk: summarizePvcData(inputs.parsed.status, spec).atRisk,
    vanished: unconfirmedDeletion(inputs.parsed.status),
    replicators: inputs.parsed.status.replicators,
    moved: lastEndedMove(inputs.executions, inputs.object.metadata.uid),
    rights: accessContextOf(inputs),
    unfinished: unfinishedOf(inputs.executions, inputs.object.metadata.uid, spec.recovery.region),
    isChosenManually:
      placement !== undefined && placement.execution === undefined && attemptedPlacement === undefined,
    running: inputs.executions.filter(isFailingOver).map(({ name }) => name),
    existing: new Map(inputs.executions.map(({ name, status }) => [name, status])),
    now,
  };
}

const unknownRegion = {
  verdict: 'Unknown',
  since: undefined,
  message: 'no RegionHealth with this name exists',
} as const;
