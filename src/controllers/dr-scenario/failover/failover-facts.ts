/** Collects the inputs of the automatic failover decision. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../../domain/conditions.ts';
import { lastEndedMove } from '../../../domain/execution/wait-period.ts';
import type { FailoverFacts } from '../../../domain/protection/automatic-failover.ts';
import { claimsOf } from '../../../domain/protection/data-at-risk.ts';
import { openQuestion } from '../../../domain/protection/vanished.ts';
import { fromRfc3339, type Instant } from '../../../domain/time.ts';
import { isFailingOver } from '../../executions.ts';
import { rightsOf, type ScenarioWorld } from '../world.ts';

export function failoverFacts(
  world: ScenarioWorld,
  spec: DRScenarioSpec,
  activeRegion: string | undefined,
  now: Instant,
): FailoverFacts {
  const { placement, conditions = [] } = world.parsed.status;
  const fenced = findCondition(conditions, 'Fenced');
  const mayRunInRecovery =
    placement?.left?.region === spec.recovery.region && fenced?.reason === 'PersonDecides';
  return {
    undecided: mayRunInRecovery ? fenced.message : undefined,
    arrivedAt: placement?.active.region === spec.source.region ? fromRfc3339(placement.startedAt) : undefined,
    scenarioName: world.object.metadata.name,
    spec,
    activeRegion,
    source: world.regions.get(spec.source.region) ?? unknownRegion,
    recovery: world.regions.get(spec.recovery.region) ?? unknownRegion,
    points: world.points.offered,
    atRisk: claimsOf(world.parsed.status, spec).atRisk,
    vanished: openQuestion(world.parsed.status),
    moved: lastEndedMove(world.executions, world.object.metadata.uid),
    rights: rightsOf(world),
    running: world.executions.filter(isFailingOver).map(({ name }) => name),
    existing: new Map(world.executions.map(({ name, status }) => [name, status])),
    now,
  };
}

const unknownRegion = {
  verdict: 'Unknown',
  since: undefined,
  message: 'no RegionHealth with this name exists',
} as const;
