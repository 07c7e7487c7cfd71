/** Updates a scenario's state with what its executions and the fence reconciler found since the last status. Pure. */

import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/base/conditions.ts';
import { asHistory } from '../../../domain/data/points/point-data.ts';
import { mergedMoves, newestOf, placementAfter } from '../../../domain/executions/fencing/placement.ts';
import { pendingStandbyFence } from '../../../domain/executions/fencing/standby-fence.ts';
import {
  currentState,
  describeAttempt,
  type FencingState,
  fencedCondition,
  inProgress,
} from '../../../domain/executions/fencing/state.ts';
import { describeUnconfirmed } from '../../../domain/executions/fencing/unconfirmed-move.ts';
import { attemptedAfter } from '../../../domain/executions/fencing/unfenced-regions.ts';
import { describeWrongCluster } from '../../../domain/executions/health/cluster-identity.ts';
import { effectiveSpec } from '../../../domain/records/scenario/reverse-replication.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';
import { type FencingRequest, type FencingResult, runningMoveOf } from './request.ts';

export interface FencingView {
  readonly inputs: ScenarioInputs;
  /** Whether replication has just changed direction. */
  readonly hasReversed: boolean;
  readonly conditions: readonly ConditionUpdate[];
  /** Undefined if the published state still applies. */
  readonly fence: FencingState | undefined;
}

export function fencingView(
  inputs: ScenarioInputs,
  request: FencingRequest | undefined,
  result: FencingResult | undefined,
  breach?: FencingState,
): FencingView {
  const before = withoutLiftedPlacement(inputs.parsed.status, result, breach);
  const placement = newestOf([
    result?.placement,
    placementAfter(before.placement, inputs.executions, inputs.object.metadata.uid),
  ]);
  const lastSeen = [...(result?.fences ?? []), ...(before.gates ?? [])];
  // The access rules are known without reading the region.
  const denied = (request?.regions ?? []).filter(
    ({ verdict, forbidden }) =>
      forbidden !== undefined && (verdict === 'Failed' || verdict === 'Unreachable'),
  );
  const gates =
    request?.regions.map((one): FenceStatus => {
      const seen = lastSeen.find(({ region }) => region === one.region) ?? { region: one.region };
      return denied.includes(one) ? { lacks: [], ...seen, closable: false } : seen;
    }) ?? before.gates;
  const denials = result && [
    ...new Set([...result.denials, ...denied.flatMap((one) => one.forbidden ?? [])]),
  ];
  const { attempted, inheritedEpoch = 0, doubt: unconfirmed } = result?.whereabouts ?? {};
  const isNewerAttempt = (attempted?.epoch ?? 0) >= (before.attemptedPlacement?.epoch ?? 0);
  const attemptedPlacement = attemptedAfter(
    { placement, attemptedPlacement: isNewerAttempt ? attempted : before.attemptedPlacement },
    inputs.executions,
    inputs.object.metadata.uid,
  );
  const doubt =
    attemptedPlacement?.fromStore === true
      ? { message: `${describeAttempt(attemptedPlacement)}. See the Fenced condition`, isRecorded: true }
      : placement?.unconfirmed === true
        ? { message: `${describeUnconfirmed(placement)}. See the Fenced condition`, isRecorded: false }
        : unconfirmed;
  const placed = {
    ...before,
    ...(inheritedEpoch > (before.inheritedEpoch ?? 0) && { inheritedEpoch }),
    placement,
    attemptedPlacement,
    gates,
    divergence: result?.divergence ?? before.divergence,
  };

  const isCurrent = result !== undefined && result.placement?.epoch === placement?.epoch;
  const isNew = placement?.epoch !== before.placement?.epoch;
  const current = currentState({
    scenario: identityOf(inputs),
    status: placed,
    observed: breach ?? (isCurrent ? result.state : isNew ? CHECKING : undefined),
    runningMove: runningMoveOf(inputs),
  });
  const isAtRest = ['Fenced', 'StandbyPending'].includes(current?.kind ?? before.fencingState ?? 'Fenced');
  const fence =
    unlessReplaced(current?.kind ?? before.fencingState, placement?.left?.region, inputs) ??
    (isAtRest ? pendingStandbyFence(placed) : undefined) ??
    current;
  const status = {
    ...placed,
    movedBy: movedBy(inputs, placed),
    fencingState: fence?.kind ?? before.fencingState,
  };
  const conditions = [
    ...closableCondition(gates ?? [], denials, before),
    ...(fence === undefined ? [] : [fencedCondition(fence)]),
  ];
  const hasReversed = effectiveSpec(status)?.source.region !== effectiveSpec(before)?.source.region;
  const view = { hasReversed, fence, conditions };
  if (!hasReversed) return { ...view, inputs: { ...inputs, doubt, parsed: { ...inputs.parsed, status } } };
  // The existing points were verified against a region that is no longer the source.
  const points = { ...inputs.points, offered: inputs.points.offered.map(asHistory) };
  const remaining = status.conditions?.filter(({ type }) => !DIRECTIONAL_CONDITIONS.includes(type));
  const parsed = { ...inputs.parsed, status: { ...status, recoveryPoint: undefined, conditions: remaining } };
  return { ...view, inputs: { ...inputs, doubt, parsed, points } };
}

/**
 * An unreachable region keeps its fence, but a cluster that has replaced it has none, and may run the application.
 * A region without a cluster runs nothing.
 */
function unlessReplaced(
  kind: FencingState['kind'] | undefined,
  region: string | undefined,
  { regions }: ScenarioInputs,
): FencingState | undefined {
  const { otherCluster: found, isAbsent } = regions.get(region ?? '') ?? {};
  if (isAbsent === true && kind === 'PreviousUnreachable')
    return { kind: 'ChangesUnlisted', message: `${region} has no cluster. The next one will be fenced` };
  if (region === undefined || found === undefined) return undefined;
  if (kind !== 'Fenced' && kind !== 'ChangesUnlisted' && kind !== 'PreviousUnreachable') return undefined;
  const message = `${region} is not known to be fenced (split-brain risk): ${describeWrongCluster(region, found)}`;
  return { kind: 'PreviousUnreachable', message };
}

function withoutLiftedPlacement(
  status: DRScenarioStatus,
  result: FencingResult | undefined,
  breach: FencingState | undefined,
): DRScenarioStatus {
  const isLifted = result?.liftedEpoch !== undefined && result.liftedEpoch === status.placement?.epoch;
  const isWithdrawn = status.fencingState === 'StandbyPending' && pendingStandbyFence(status) === undefined;
  const isReopened = status.fencingState === 'ActiveFenced' && (status.placement ?? breach) === undefined;
  if (!isLifted && !isWithdrawn && !isReopened) return status;
  return {
    ...status,
    ...(isLifted && { placement: undefined }),
    fencingState: undefined,
    conditions: status.conditions?.filter(({ type }) => type !== 'Fenced'),
  };
}

/** Whether any fence object exists. Fences must be reconciled before the scenario can be deleted. */
export const hasFences = ({ gates = [] }: DRScenarioStatus): boolean =>
  gates.some(({ state }) => state !== undefined);

/** Whether the region was fenced, or being fenced, at the last check. */
export const isFencedIn = ({ gates = [] }: DRScenarioStatus, region: string): boolean =>
  gates.some((fence) => fence.region === region && (fence.state === 'Closed' || fence.state === 'Closing'));

/** Conditions that depend on the direction of replication. The first capture after a reversal sets them again. */
const DIRECTIONAL_CONDITIONS = ['Replicated', 'VolumeDataProtected'];

const CHECKING = inProgress('checking the fences after the execution');

/** Builds the `Closable` condition. An unreachable region keeps its last known state. */
function closableCondition(
  gates: readonly FenceStatus[],
  denials: readonly string[] | undefined,
  { conditions, acceptedSpec }: DRScenarioStatus,
): readonly ConditionUpdate[] {
  const own = [acceptedSpec?.source.region, acceptedSpec?.recovery.region];
  const unchecked = gates.find(({ region, closable }) => own.includes(region) && closable === undefined);
  if (unchecked !== undefined && findCondition(conditions, 'Closable')?.status === 'True') {
    const message = `the permissions in ${unchecked.region} have not been checked yet`;
    return [{ type: 'Closable', status: 'Unknown', reason: 'PermissionsUnchecked', message }];
  }
  if (denials === undefined) return [];
  if (denials.length > 0)
    return [{ type: 'Closable', status: 'False', reason: 'MayNotFence', message: denials.join('; ') }];
  const message = 'Antipode can fence both regions, so switchover and failback are available';
  return gates.length > 0 && gates.every(({ region, closable }) => closable ?? !own.includes(region))
    ? [{ type: 'Closable', status: 'True', reason: 'MayFence', message }]
    : [];
}

/** Records the executions that moved the application. */
function movedBy({ executions }: ScenarioInputs, status: DRScenarioStatus): DRScenarioStatus['movedBy'] {
  const { placement } = status;
  const last = executions.find(
    ({ name, status: { phase } }) => name === placement?.execution && phase === 'Succeeded',
  );
  const moved = last === undefined ? [] : [last.name];
  return mergedMoves([placement?.movedBy, status.movedBy, moved]);
}

/** Whether the application has left this region and its objects there are fenced, or about to be. */
export const isPreviousRegion = ({ placement }: DRScenarioStatus, region: string): boolean =>
  placement?.left?.region === region && placement.unconfirmed !== true;

/** Whether the application has left this region, but may still be running there. */
export const isAwaitingFence = ({ placement }: DRScenarioStatus, region: string): boolean =>
  placement?.reversed?.home === region && placement.left?.region === region && placement.settled !== true;
