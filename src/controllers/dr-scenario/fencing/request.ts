/** The request and result types of the fence reconciler. Pure. */

import type { OrderResult } from '../../../api/fence-agent.ts';
import type { MoveRecord } from '../../../api/move-record.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DivergenceStatus, FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { type UncopiedData } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  type AttemptedPlacement,
  type Placement,
  RUNS_IN_ANNOTATION,
} from '../../../api/v1alpha1/placement.ts';
import { fromRfc3339, type Instant, type Tick } from '../../../domain/base/time.ts';
import { STARTS_IN_RECOVERY_LABEL, sidesOf } from '../../../domain/executions/fencing/epochs.ts';
import { intendedPlacement, newestOf, placementAfter } from '../../../domain/executions/fencing/placement.ts';
import { needsMembers } from '../../../domain/executions/fencing/pod-membership.ts';
import { type Doubt, knownEpoch, type Role } from '../../../domain/executions/fencing/recorded-moves.ts';
import { needsStandbyFence } from '../../../domain/executions/fencing/standby-fence.ts';
import type { FencingState } from '../../../domain/executions/fencing/state.ts';
import { asPlacement } from '../../../domain/executions/fencing/unfenced-regions.ts';
import { fenceAccessProblem } from '../../../domain/records/access/spec.ts';
import { moves } from '../../../domain/records/journal/plan-kind.ts';
import type { NotOwner } from '../../../domain/records/scenario/ownership-states.ts';
import { effectiveSpec, oriented } from '../../../domain/records/scenario/reverse-replication.ts';
import { selectsAll } from '../../../domain/records/scenario/selection.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import type { ExecutionView } from '../../executions.ts';
import { accessContextOf, identityOf, type ScenarioInputs } from '../inputs.ts';

export interface FencingRegion {
  readonly region: string;
  /** The scenario's namespaces, by their names in this region. */
  readonly namespaces: readonly string[];
  readonly verdict: string;
  readonly isAbsent?: boolean | undefined;
  /** Why the region's access rules do not let the scenario fence it. */
  readonly forbidden: string | undefined;
}

export interface FencingRequest {
  readonly scenario: ScenarioIdentity;
  /** The spec as written, even if replication is reversed. */
  readonly spec: DRScenarioSpec;
  readonly uncopiedData?: readonly UncopiedData[] | undefined;
  readonly regions: readonly FencingRegion[];
  readonly placement: Placement | undefined;
  /** The target placement of the newest move, whatever its result. */
  readonly targetPlacement: Placement | undefined;
  /** An early release recorded a move only here. */
  readonly activeRegion?: string | undefined;
  /** The active region that an administrator set by annotation. */
  readonly requestedRegion: string | undefined;
  /** The scenario is new, and its application was first deployed in the recovery region. */
  readonly startsInRecovery?: boolean;
  /** The executions that the status lists as having moved the application. */
  readonly movedBy?: readonly string[] | undefined;
  /** What the preflight checks have found it to be. Undefined until they have run. */
  readonly role?: Role | undefined;
  /** The newest recovery point of the active region. Set only if a fence needs its list of objects. */
  readonly point?: string | undefined;
  /** The records in the store that the status does not account for, newest first. Undefined until it has been read. */
  readonly recorded?: readonly MoveRecord[] | undefined;
  /** Records without a valid signature, for example because a restore of etcd has removed their key. */
  readonly unverified?: readonly MoveRecord[] | undefined;
  /** A scenario that is older than a move, and does not know it, was restored from a backup or cut off. */
  readonly createdAt?: Instant | undefined;
  readonly inheritedEpoch?: number | undefined;
  /** What the fence agent of the previous region last reported. */
  readonly answer?: OrderResult | undefined;
  /** Whether it takes over the fences that a deleted scenario has left in its namespaces. */
  readonly inheritsFences: boolean;
}

/** The fences that other scenarios have in its namespaces. */
export interface OtherFences {
  readonly obstacle?: NotOwner | undefined;
  /** One is being taken over. */
  readonly isPending?: boolean;
  readonly problem: string | undefined;
  /** The move that the restored workloads in the recovery region suggest. */
  readonly copy?: AttemptedPlacement | undefined;
  /** Why such a move can be neither seen nor ruled out yet. */
  readonly uncertainty?: string | undefined;
}

export interface Whereabouts {
  readonly attempted?: AttemptedPlacement | undefined;
  readonly inheritedEpoch?: number | undefined;
  readonly doubt: Doubt | undefined;
}

export interface FencingResult {
  readonly placement: Placement | undefined;
  readonly whereabouts?: Whereabouts | undefined;
  readonly others?: OtherFences | undefined;
  /** Only includes reachable regions. */
  readonly fences: readonly FenceStatus[];
  /** The reasons why regions may not be fenced. */
  readonly denials: readonly string[];
  /** Undefined if the application has never moved. */
  readonly state: FencingState | undefined;
  /** The active region is unfenced for this placement, and has no Pods left to recreate. */
  readonly isAwake?: boolean;
  /** Nothing speaks against fencing the previous region. */
  readonly mayOrder?: boolean;
  /** The recovery point whose workloads the placement is known to list. */
  readonly coveredPoint?: string | undefined;
  /** The cluster's components in that point. */
  readonly components?: readonly string[] | undefined;
  /** The controllers that the fence spares. Undefined if the scenario has none to spare. */
  readonly spared?: readonly string[] | undefined;
  /** The run ended with an error, which `state` describes. */
  readonly hasFailed?: boolean;
  readonly divergence?: DivergenceStatus | undefined;
  /** The epoch of a standby placement whose fences this run has removed. */
  readonly liftedEpoch?: number | undefined;
  /** Since when there is a recovery point, but no result of the preflight checks. */
  readonly uncheckedSince?: Tick | undefined;
}

export const writtenSpecOf = ({ parsed }: ScenarioInputs): DRScenarioSpec | undefined =>
  parsed.status.acceptedSpec ?? (parsed.kind === 'valid' ? parsed.spec : undefined);

/** @returns undefined without a spec, or while a move is running and controls the fences itself */
export function fencingRequestOf(
  inputs: ScenarioInputs,
  records: readonly MoveRecord[] | undefined,
  inheritsFences = false,
): FencingRequest | undefined {
  const { parsed, executions } = inputs;
  const { metadata } = inputs.object;
  const spec = writtenSpecOf(inputs);
  if (spec === undefined || isMoving(inputs)) return undefined;
  const placement = placementAfter(parsed.status.placement, executions, metadata.uid);
  const { retiredRegions = [] } = spec.failover;
  const { attemptedPlacement, recoveryPoint, platform, feasibility } = parsed.status;
  const activeRegion = placement?.active.region ?? parsed.status.activeRegion;
  const isReplicated = effectiveSpec(parsed.status)?.source.region === activeRegion;
  const needsObjects =
    (placement?.left !== undefined &&
      (needsMembers(placement.left) || !selectsAll(oriented(spec, placement).resources))) ||
    needsStandbyFence(spec, placement);
  const sides = [
    ...[...(placement?.earlier ?? []), ...(placement?.left === undefined ? [] : [placement.left])].filter(
      ({ region }) => !retiredRegions.includes(region),
    ),
    ...sidesOf(spec),
  ];
  const regions = [...new Set(sides.map(({ region }) => region))].toSorted().map((region) => {
    const side = {
      region,
      namespaces: sides.flatMap((candidate) => (candidate.region === region ? candidate.namespaces : [])),
    };
    const { verdict = 'Unknown', access, isAbsent } = inputs.regions.get(region) ?? {};
    const forbidden = fenceAccessProblem(side, access, accessContextOf(inputs));
    return { ...side, verdict, isAbsent, forbidden };
  });
  const own = executions.filter(({ status }) => status.plan?.scenarioUid === metadata.uid);
  const known = knownEpoch(parsed.status, own);
  const isOpen = ({ epoch, move }: MoveRecord): boolean =>
    epoch > known ||
    (move?.epoch === attemptedPlacement?.epoch &&
      (attemptedPlacement?.fromStore ?? move?.outcome === 'Complete'));
  return {
    scenario: identityOf(inputs),
    recorded: records?.filter(isOpen).toSorted((a, b) => b.epoch - a.epoch),
    createdAt: fromRfc3339(metadata.creationTimestamp ?? ''),
    spec,
    uncopiedData: parsed.status.uncopiedData,
    regions,
    placement,
    activeRegion,
    targetPlacement: newestOf([
      ...own.map(intendedPlacement),
      attemptedPlacement && asPlacement(attemptedPlacement),
    ]),
    inheritsFences,
    role:
      platform?.addOn ??
      ((platform?.shared ?? feasibility?.accepted) === undefined ? undefined : 'Application'),
    movedBy: parsed.status.movedBy,
    inheritedEpoch: parsed.status.inheritedEpoch,
    point: isReplicated && needsObjects ? recoveryPoint?.name : undefined,
    startsInRecovery: activeRegion === undefined && metadata.labels?.[STARTS_IN_RECOVERY_LABEL] === 'true',
    requestedRegion: metadata.annotations?.[RUNS_IN_ANNOTATION],
  };
}

export const runningMoveOf = ({ executions }: ScenarioInputs): ExecutionView | undefined =>
  executions.find(({ spec, status }) => moves(spec.kind) && status.phase === 'Running');

export const isMoving = (inputs: ScenarioInputs): boolean => runningMoveOf(inputs) !== undefined;
