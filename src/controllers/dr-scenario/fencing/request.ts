/** The request and result types of the fence reconciler. Pure. */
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
  /** The scenario's namespaces, by their names in this region. */
  readonly namespaces: readonly string[];
  readonly verdict: string;
  /** Why the region's access rules do not let the scenario fence it. */
  readonly forbidden: string | undefined;
}

export interface GateRequest {
  readonly scenario: ScenarioIdentity;
  /** The spec as written, even if replication is reversed. */
  readonly spec: DRScenarioSpec;
  readonly regions: readonly GateRegion[];
  readonly placement: Placement | undefined;
  /** The target placement of the newest move, whatever its result. */
  readonly aim: Placement | undefined;
  /** The active region that an administrator set by annotation. */
  readonly said: string | undefined;
}

export interface Fence {
  readonly reason: DRScenarioReason;
  readonly message: string;
}

export interface KeptGates {
  readonly placement: Placement | undefined;
  /** Only includes reachable regions. */
  readonly gates: readonly GateStatus[];
  /** The reasons why regions may not be fenced. */
  readonly denials: readonly string[];
  /** Undefined if the application has never moved. */
  readonly fence: Fence | undefined;
  /** The run ended with an error, which `fence` describes. */
  readonly hasFailed?: boolean;
  readonly divergence?: DivergenceStatus | undefined;
}

/** @returns undefined without a spec, or while a move is running and controls the fences itself */
export function gateRequestOf(inputs: ScenarioWorld): GateRequest | undefined {
  const {
    object: { metadata },
    parsed,
    executions,
  } = inputs;
  const spec = parsed.status.acceptedSpec ?? (parsed.kind === 'valid' ? parsed.spec : undefined);
  if (spec === undefined || isMoving(inputs)) return undefined;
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
      namespaces: sides.flatMap((candidate) => (candidate.region === region ? candidate.namespaces : [])),
    };
    const { verdict = 'Unknown', access } = inputs.regions.get(region) ?? {};
    return { ...side, verdict, forbidden: closingProblem(side, access, rightsOf(inputs)) };
  });
  return {
    scenario: identityOf(inputs),
    spec,
    regions,
    placement,
    aim: newestOf(executions.filter(({ status }) => status.plan?.scenarioUid === metadata.uid).map(aimOf)),
    said: metadata.annotations?.[RUNS_IN_ANNOTATION],
  };
}

export const isMoving = ({ executions }: ScenarioWorld): boolean =>
  executions.some(({ spec, status }) => moves(spec.kind) && status.phase === 'Running');
