/** Names the states of fencing, derives the current one, and renders it as the `Fenced` condition. Pure. */

import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  type AttemptedPlacement,
  type FencingStateName,
  fencingState,
  type Placement,
  type Side,
} from '../../../api/v1alpha1/placement.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../base/conditions.ts';
import { firstFew } from '../../base/first-few.ts';
import { isSystemNamespace } from '../../graph/selection/cluster-supplied.ts';
import { describeWrites } from '../../records/journal/rollback-writes.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';
import { isInitial } from './epochs.ts';
import { abandonedTarget } from './unfenced-regions.ts';

export interface FencingState {
  readonly kind: FencingStateName;
  readonly message: string;
  /** The fence is complete, but spares controllers. */
  readonly runsTwice?: true;
}

const CONDITIONS: Readonly<
  Record<FencingStateName, { readonly status: ConditionUpdate['status']; readonly reason: DRScenarioReason }>
> = {
  Fenced: { status: 'True', reason: 'OtherRegionClosed' },
  // There is no split-brain risk, but a planned move has to wait for the list.
  ChangesUnlisted: { status: 'True', reason: 'OtherRegionClosed' },
  InProgress: { status: 'False', reason: 'RegionClosing' },
  PreviousUnreachable: { status: 'False', reason: 'RegionSilent' },
  FormerRegionUnfenced: { status: 'False', reason: 'EarlierRegionNotFenced' },
  NodesUnconfirmed: { status: 'Unknown', reason: 'NodesUnconfirmed' },
  PodsIsolated: { status: 'False', reason: 'PodsIsolated' },
  Unfenceable: { status: 'False', reason: 'NotFenced' },
  Undecided: { status: 'False', reason: 'PersonDecides' },
  ActiveFenced: { status: 'False', reason: 'GateClosed' },
  StandbyPending: { status: 'False', reason: 'StandbyNotFenced' },
};

export const fencedCondition = ({ kind, message, runsTwice }: FencingState): ConditionUpdate => ({
  type: 'Fenced',
  ...(runsTwice ? { status: 'False', reason: 'ControllersRunTwice' } : CONDITIONS[kind]),
  message,
});

/** Reads the published state, which is undefined if the application has never moved. A stored status may have only the condition. */
export function fencingStateOf(
  status: Pick<DRScenarioStatus, 'fencingState' | 'conditions'>,
): FencingState | undefined {
  const condition = findCondition(status.conditions, 'Fenced');
  const kind =
    status.fencingState ?? fencingState.options.find((name) => CONDITIONS[name].reason === condition?.reason);
  const runsTwice = condition?.reason === 'ControllersRunTwice';
  return kind && { kind, message: condition?.message ?? '', ...(runsTwice && { runsTwice }) };
}

/** Whether the fence reconciler is still changing a fence. */
export const isChanging = (state: FencingState | undefined): boolean =>
  state?.kind === 'InProgress' || state?.kind === 'ActiveFenced';

export const inProgress = (message: string): FencingState => ({ kind: 'InProgress', message });

export const undecided = ({ namespace, name }: NamespacedName, why: string): FencingState => ({
  kind: 'Undecided',
  message: `${why}. Choose the region to run the application in, and Antipode will fence the other one: kubectl dr open ${name} REGION -n ${namespace}`,
});

export const unfenceable = (region: string, why: string): FencingState => ({
  kind: 'Unfenceable',
  message: `${region} is not fenced, so the application may run there too (split-brain risk): ${why}. Antipode then fences it; block traffic to ${region} until it has`,
});

export const FORMER_REGION_ADVICE =
  'Antipode fences it as soon as it can. If the application can never run there again, add the region to spec.failover.retiredRegions';

export const sparedNote = (spared: readonly string[] = []): string =>
  spared.length === 0
    ? ''
    : `, except for ${firstFew(spared, 5)}, which other applications or the cluster itself still use there`;

/** A side without members, which an earlier release may have left, covers nothing in a system namespace. */
export const uncoveredNamespaces = ({ members, namespaces }: Side): readonly string[] =>
  members === undefined ? namespaces.filter(isSystemNamespace) : [];

/** The state once the fences match the placement. */
export function stateAtRest(
  scenario: NamespacedName,
  placement: Placement,
  spared: readonly string[] = [],
): FencingState {
  const { active, left, state, settled } = placement;
  if (isInitial(placement))
    return {
      kind: 'Fenced',
      message: `the application was first deployed in ${active.region}, so there is no region to fence`,
    };
  if (left === undefined && state === 'Partial')
    return undecided(
      scenario,
      `the application only partly started in ${active.region}, so no region is fenced until another failover completes`,
    );
  if (left !== undefined && uncoveredNamespaces(left).length > 0)
    return {
      kind: 'Unfenceable',
      message: `${uncoveredNamespaces(left).join(', ')} in ${left.region} is not fenced until ${active.region} has a recovery point. Stop the application there manually (split-brain risk)`,
    };
  const twice = spared.length > 0 && ({ runsTwice: true } as const);
  if (left !== undefined && settled !== true)
    return {
      kind: 'ChangesUnlisted',
      ...twice,
      message: `${left.region} is fenced${sparedNote(spared)}. Unreplicated changes will appear in status.divergence once both regions are reachable.`,
    };
  const message = twice
    ? `${left?.region} is fenced${sparedNote(spared)}. These run in both regions. A controller is stopped once its last user has left ${left?.region}`
    : `the application can run only in ${active.region}${left === undefined ? '' : `: ${left.region} is fenced`}`;
  const { rolledBackWrites: writes } = placement;
  const kept =
    writes === undefined || left === undefined
      ? ''
      : `. A move was rolled back: ${describeWrites({ until: placement.closedAt, ...writes }, active.region, left.region)}`;
  return { kind: 'Fenced', message: `${message}${kept}`, ...twice };
}

export interface StateFacts {
  readonly scenario: NamespacedName;
  /** With the current placement and fences, and the last published state. */
  readonly status: DRScenarioStatus;
  /** What the fence reconciler found for this placement. */
  readonly observed: FencingState | undefined;
  readonly runningMove: { readonly name: string; readonly spec: Pick<DRExecutionSpec, 'kind'> } | undefined;
}

/** @returns undefined to keep the published state */
export function currentState(facts: StateFacts): FencingState | undefined {
  const { scenario, status, observed, runningMove } = facts;
  const { attemptedPlacement, placement } = status;
  const attempted = attemptedPlacement?.epoch === placement?.epoch ? undefined : attemptedPlacement;
  // A failover unfences its target without fencing its source, and the scenario is not reconciled for each step.
  const mayRunTwice = runningMove?.spec.kind === 'Failover' || attempted !== undefined;
  const hasMoved = ![undefined, 'StandbyPending'].includes(fencingStateOf(status)?.kind);
  if (runningMove !== undefined && mayRunTwice && hasMoved)
    return inProgress(
      `DRExecution ${runningMove.name} is running, so the application may run in both regions until it finishes`,
    );
  const abandoned = runningMove === undefined ? abandonedTarget(status) : undefined;
  if (abandoned !== undefined) return undecided(scenario, `a move was interrupted. ${abandoned.warning}`);
  const isBlocked = observed?.kind === 'Undecided' || observed?.kind === 'ActiveFenced';
  if (runningMove === undefined && attempted !== undefined && !isBlocked)
    return undecided(scenario, describeAttempt(attempted));
  return observed && withOtherObstacle(observed, status);
}

export const describeAttempt = ({ execution, startedAt, active, left, fromStore }: AttemptedPlacement) =>
  fromStore === true
    ? `the store or the running workloads show an unconfirmed move to ${active.region} at ${startedAt}${execution === undefined ? '' : ` (${execution})`} that this scenario does not know, so the application may run there and in ${left?.region} (split-brain risk)`
    : `DRExecution ${execution} has started workloads in ${active.region} but did not complete, so the application may run there and in ${left?.region} (split-brain risk). Another failover completes it`;

/** An unreachable region may need more than to return: it may have left the scenario, or withhold the permission. */
function withOtherObstacle(
  fence: FencingState,
  { placement, gates = [], acceptedSpec, conditions }: DRScenarioStatus,
): FencingState {
  const region = placement?.left?.region;
  if (region === undefined || fence.kind !== 'PreviousUnreachable') return fence;
  if (acceptedSpec && ![acceptedSpec.source.region, acceptedSpec.recovery.region].includes(region))
    return {
      kind: 'FormerRegionUnfenced',
      message: `${region} is unreachable and not fenced (split-brain risk). ${FORMER_REGION_ADVICE}`,
    };
  if (!gates.some((seen) => seen.region === region && seen.closable === false)) return fence;
  return unfenceable(region, findCondition(conditions, 'Closable')?.message ?? 'a permission is missing');
}
