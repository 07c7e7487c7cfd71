/** What the keeper of a scenario's gates is told, and what it answers. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DivergenceStatus, GateStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { type Placement, RUNS_IN_ANNOTATION } from '../../../api/v1alpha1/placement.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { closingProblem } from '../../../domain/access.ts';
import { moves } from '../../../domain/execution/move-kinds.ts';
import { aimOf, newestOf, placementAfter } from '../../../domain/fencing/placement.ts';
import { renaming } from '../../../domain/renaming.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { identityOf, rightsOf, type ScenarioWorld } from '../world.ts';

export interface GateRegion {
  readonly region: string;
  /** The scenario's, as they are called there. */
  readonly namespaces: readonly string[];
  readonly verdict: string;
  /** Why its owner does not let the scenario close it. */
  readonly forbidden: string | undefined;
}

export interface GateRequest {
  readonly scenario: ScenarioIdentity;
  /** As it is written. */
  readonly spec: DRScenarioSpec;
  readonly regions: readonly GateRegion[];
  readonly placement: Placement | undefined;
  /** Of the newest move, however that has ended. */
  readonly aim: Placement | undefined;
  /** Where a person says that it runs. */
  readonly said: string | undefined;
}

export interface Fence {
  readonly reason: DRScenarioReason;
  readonly message: string;
}

export interface KeptGates {
  readonly placement: Placement | undefined;
  /** Of the regions that have answered. */
  readonly gates: readonly GateStatus[];
  /** Why these may not be closed. */
  readonly denials: readonly string[];
  /** Undefined while it was never moved. */
  readonly fence: Fence | undefined;
  /** The look has ended with an error, of which `fence` tells. */
  readonly hasFailed?: boolean;
  readonly divergence?: DivergenceStatus | undefined;
}

/** Undefined without a spec, and while a move runs: the gates are that one's. */
export function gateRequestOf(world: ScenarioWorld): GateRequest | undefined {
  const {
    object: { metadata },
    parsed,
    executions,
  } = world;
  const spec = parsed.status.acceptedSpec ?? (parsed.kind === 'valid' ? parsed.spec : undefined);
  if (spec === undefined || isMoving(world)) return undefined;
  const placement = placementAfter(parsed.status.placement, executions, metadata.uid);
  const { namespaces } = spec.resources;
  const sides = [
    ...(placement?.left === undefined ? [] : [placement.left]),
    { region: spec.source.region, namespaces },
    { region: spec.recovery.region, namespaces: namespaces.map(renaming(spec)) },
  ];
  const regions = [...new Set(sides.map(({ region }) => region))].toSorted().map((region) => {
    const side = {
      region,
      namespaces: sides.flatMap((one) => (one.region === region ? one.namespaces : [])),
    };
    const { verdict = 'Unknown', access } = world.regions.get(region) ?? {};
    return { ...side, verdict, forbidden: closingProblem(side, access, rightsOf(world)) };
  });
  return {
    scenario: identityOf(world),
    spec,
    regions,
    placement,
    aim: newestOf(executions.filter(({ status }) => status.plan?.scenarioUid === metadata.uid).map(aimOf)),
    said: metadata.annotations?.[RUNS_IN_ANNOTATION],
  };
}

export const isMoving = ({ executions }: ScenarioWorld): boolean =>
  executions.some(({ spec, status }) => moves(spec.kind) && status.phase === 'Running');
