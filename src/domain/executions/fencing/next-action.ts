/**
 * Decides the next action of the fence reconciler, which brings the fences in line with the placement. Only
 * `FenceEarlier` and `FencePrevious` stop Pods, and only `LiftStandby` and `UnfenceActive` let them start. Pure.
 *
 *   fence the previous region ─► unfence the active one ─► record unreplicated changes ─► reverse replication
 *
 * While the previous region is unreachable or may not be fenced, replication is reversed without it.
 */

import type { OrderResult } from '../../../api/fence-agent.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import {
  decideFencing,
  type FenceOutcome,
  type FencingDecision,
  type FencingFacts,
  isObservedFenced,
  mayUnfence,
  reasonForDoubt,
} from './decisions.ts';
import { isAnswerTo } from './orders.ts';
import { needsStandbyFence } from './standby-fence.ts';
import { type FencingState, inProgress, stateAtRest, undecided, unfenceable } from './state.ts';
import { unconfirmedState } from './unconfirmed-move.ts';

interface Enforcement {
  /** Undefined if the fences match the placement. */
  readonly problem: FencingState | undefined;
  /** The previous region is fenced, and its Pods have terminated. */
  readonly isEmpty: boolean;
  /** The active region is unfenced, and has no Pods left to recreate. */
  readonly isAwake: boolean;
}

/** What one run of the fence reconciler knows so far. */
export interface FencingRun extends Omit<FencingFacts, 'placement'> {
  readonly request: {
    readonly scenario: { readonly namespace: string; readonly name: string };
    readonly spec: DRScenarioSpec;
    readonly targetPlacement: Placement | undefined;
    readonly point?: string | undefined;
    readonly answer?: OrderResult | undefined;
  };
  readonly placement: Placement | undefined;
  /** A fence, the store or restored workloads suggest a later failover that is not known to have completed. */
  readonly hasUnfinishedFailover: boolean;
  /** The fence of another scenario is an obstacle, or could not be read or inherited. */
  readonly hasOtherFences: boolean;
  /** The epoch for which the last run found the active region awake. */
  readonly awakeEpoch: number | undefined;
  /** Other failovers are starting, and need the active region's API server more. */
  readonly isBusy?: boolean;
  /** The actions so far, of which none is repeated. The fields below are their results. */
  readonly done: readonly FencingAction['kind'][];
  /** Whether the placement lists the workloads of the newest point. `Grown`: it gained some after fencing. */
  readonly members?: 'Listed' | 'Grown' | undefined;
  readonly fenced?: FenceOutcome;
  /** The shared controllers, and the cluster's components, that keep running in the previous region. */
  readonly spared?: readonly string[] | undefined;
  readonly components?: readonly string[] | undefined;
  readonly unfenced?: FenceOutcome;
  readonly arePodsAwake?: boolean;
  readonly enforcement?: Enforcement;
  readonly risk?: FencingState | undefined;
}

export type FencingAction =
  | { readonly kind: 'LiftStandby'; readonly regions: readonly string[]; readonly epoch: number }
  | { readonly kind: 'PlanStandby'; readonly point: string }
  | ({ readonly kind: 'ListMembers' | 'AddWorkloads' | 'CatchUpDns' | 'UnfenceActive' | 'WakePods' } & Placed)
  | ({ readonly kind: 'FenceEarlier'; readonly sides: readonly Side[] } & Placed)
  | ({ readonly kind: 'CheckUse'; readonly left: Side } & Placed)
  | ({ readonly kind: 'FencePrevious'; readonly left: Side; readonly fence: Placement } & Placed)
  | { readonly kind: 'EndFencing'; readonly enforcement: Enforcement }
  | ({ readonly kind: 'ReverseUnfenced' | 'AwaitMembers' } & Placed)
  | ({ readonly kind: 'RecordFenced' | 'Settle' | 'CheckRisks' } & Placed);
type Placed = { readonly placement: Placement };

/** Ends the run. Without a state, the published one stays. */
type Report = { readonly kind: 'Report'; readonly state: FencingState | undefined };
const report = (state: FencingState | undefined): Report => ({ kind: 'Report', state });
const isDue = ({ done }: FencingRun, kind: FencingAction['kind']): boolean => !done.includes(kind);

export function nextAction(run: FencingRun): FencingAction | Report {
  const { placement, observations } = run;
  const { scenario, spec, targetPlacement, point } = run.request;
  const epoch = placement?.epoch ?? 0;
  const isLater = (other: Placement | undefined): boolean => (other?.epoch ?? 0) > epoch;
  const areReachable = (...regions: string[]): boolean => regions.every((one) => observations.has(one));
  const fences = [...observations.values()].flatMap(({ fence }) => fence ?? []);
  const active = placement?.active.region ?? spec.source.region;
  const inActive = observations.get(active);

  // The placement may be outdated in these four cases, so enforcing it could stop the region that serves users.
  if (isLater(inActive?.fence) && isObservedFenced(inActive, active))
    return report(fencedByUnknownMove(run, active));
  if (run.hasUnfinishedFailover) return report(undefined);
  if (placement?.unconfirmed === true) return report(unconfirmedState(scenario, placement, targetPlacement));
  if (run.hasOtherFences && fences.length === 0 && active === spec.source.region) return report(undefined);

  // Lifting ends the run. Enforcing changes the placement, and must not be interrupted because of that.
  if (run.done.includes('LiftStandby')) return report(undefined);
  if (run.done.includes('ListMembers') && placement !== undefined) return enforce(run, placement);
  if (placement?.standby === true && spec.gitOps?.fenceStandby !== true && placement.earlier === undefined) {
    const regions = [placement.left?.region ?? active, active];
    if (areReachable(...regions) && !fences.some(isLater)) return { kind: 'LiftStandby', regions, epoch };
  }
  // A recovery point and both regions' fences show that the application runs in the source.
  const runsInSource =
    areReachable(spec.source.region, spec.recovery.region) && ![targetPlacement, ...fences].some(isLater);
  if (isDue(run, 'PlanStandby') && needsStandbyFence(spec, placement) && point !== undefined && runsInSource)
    return { kind: 'PlanStandby', point };
  return placement === undefined ? report(undefined) : enforce(run, placement);
}

function fencedByUnknownMove({ request, observations }: FencingRun, region: string): FencingState {
  const { epoch, execution } = request.targetPlacement ?? {};
  const why =
    observations.get(region)?.fence?.epoch === epoch
      ? `${region} was fenced by DRExecution ${execution}, which did not complete, so the application is down there. Another failover continues it`
      : `${region} was fenced by an execution whose result is unknown to this operator`;
  return undecided(request.scenario, why);
}

const enforce = (run: FencingRun, placement: Placement): FencingAction | Report =>
  run.enforcement === undefined
    ? towardsFenced(run, placement)
    : afterFencing(run, placement, run.enforcement);

function towardsFenced(run: FencingRun, placement: Placement): FencingAction {
  const { left, earlier = [] } = placement;
  const isFenceable = ({ region }: Side): boolean =>
    run.observations.has(region) && run.observations.get(region)?.denied === undefined;
  if (isDue(run, 'ListMembers')) return { kind: 'ListMembers', placement };
  if (isDue(run, 'AddWorkloads')) return { kind: 'AddWorkloads', placement };
  const sides = earlier.filter((side) => isFenceable(side) && side.tooMany !== true);
  if (isDue(run, 'FenceEarlier')) return { kind: 'FenceEarlier', placement, sides };
  if (isDue(run, 'CatchUpDns')) return { kind: 'CatchUpDns', placement };
  if (left === undefined) return towardsUnfenced(run, placement, undefined);
  // Use is checked only right before fencing, because an administrator may just have switched back.
  const isOpen = !isObservedFenced(run.observations.get(left.region), left.region);
  if (isDue(run, 'CheckUse') && isFenceable(left) && isOpen) return { kind: 'CheckUse', placement, left };
  const decision = decideFencing({ ...run, placement }, left);
  if (isDue(run, 'FencePrevious') && decision.kind === 'close')
    return { kind: 'FencePrevious', placement, left, fence: decision.fence };
  return towardsUnfenced(run, placement, whyNotFenced(run, left.region, decision));
}

/** It counts only while the operator cannot see the region for itself. */
function agentAnswer({ request: { answer }, placement, observations }: FencingRun): OrderResult | undefined {
  if (answer === undefined || placement?.left === undefined) return undefined;
  return isAnswerTo(answer, placement) && !observations.has(placement.left.region) ? answer : undefined;
}

/** An unreachable region is ordered to fence itself only if this run would have fenced it. */
export function mayOrderFence(run: FencingRun): boolean {
  const { placement } = run;
  if (placement?.left === undefined || isDue(run, 'CheckUse') || placement.left.tooMany) return false;
  const doubt = reasonForDoubt({ ...run, placement }, placement.left.region);
  return doubt === undefined && agentAnswer(run)?.state !== 'Removed';
}

function whyNotFenced(run: FencingRun, region: string, decision: FencingDecision): FencingState | undefined {
  if (decision.kind === 'denied') return unfenceable(region, decision.why);
  if (decision.kind === 'doubt')
    return undecided(run.request.scenario, `${region} is not fenced, because ${decision.why}`);
  if (run.fenced !== undefined && run.fenced.kind !== 'done')
    return inProgress(`${region} is being fenced: ${run.fenced.message}`);
  if (run.fenced !== undefined) return undefined;
  const answer = agentAnswer(run);
  if (answer?.state === 'Removed')
    return undecided(
      run.request.scenario,
      `${region} is not fenced, because its fence was removed outside Antipode`,
    );
  if (answer === undefined ? run.placement?.closedAt !== undefined : answer.state === 'Fenced')
    return undefined;
  const agent = answer === undefined ? '' : `, and its fence agent reports: ${answer.message}`;
  return {
    kind: 'PreviousUnreachable',
    message: `${region} is not fenced: its API server is unreachable${agent}. Workloads there may still accept writes (split-brain risk). Antipode keeps retrying; block traffic to ${region} until fencing completes.`,
  };
}

/** A region that was never fenced also gets an open fence, from which a new operator learns of the move. */
function towardsUnfenced(
  run: FencingRun,
  placement: Placement,
  notFenced: FencingState | undefined,
): FencingAction {
  const { active, epoch, closedAt } = placement;
  const inActive = run.observations.get(active.region);
  const isEmpty = run.fenced?.kind === 'done' || agentAnswer(run)?.state === 'Fenced';
  const wasAwake = run.awakeEpoch === epoch && !isObservedFenced(inActive, active.region);
  const mayWrite = mayUnfence({ ...run, placement }, isEmpty);
  // Fencing is polled every second, and the run after it writes this fence again.
  const isFencing = notFenced?.kind === 'InProgress' || (isEmpty && closedAt === undefined);
  const isDeferred = mayWrite && wasAwake && isFencing && inActive?.fence?.epoch === epoch;
  if (isDue(run, 'UnfenceActive') && mayWrite && !isDeferred) return { kind: 'UnfenceActive', placement };
  const isOpen = run.unfenced?.kind === 'done';
  // Behind an open fence, this only repeats what the move has done.
  const mayWait =
    run.isBusy === true &&
    notFenced?.kind === 'PreviousUnreachable' &&
    !isObservedFenced(inActive, active.region);
  if (isDue(run, 'WakePods') && isOpen && !wasAwake && !mayWait) return { kind: 'WakePods', placement };
  const notAwake = whyNotAwake(run, active);
  const problem =
    notFenced && notAwake
      ? { ...notAwake, message: `${notAwake.message}: ${notFenced.message}` }
      : (notAwake ?? notFenced);
  const isAwake = notAwake === undefined && ((isOpen && (wasAwake || !mayWait)) || isDeferred);
  return { kind: 'EndFencing', enforcement: { problem, isEmpty, isAwake } };
}

function whyNotAwake(run: FencingRun, { region }: Side): FencingState | undefined {
  const observed = run.observations.get(region);
  if (run.arePodsAwake === false)
    return inProgress(`Pods in ${region} will be recreated once they have terminated`);
  if (isObservedFenced(observed, region))
    return { kind: 'ActiveFenced', message: `the active region, ${region}, is still fenced` };
  // Each move ends with a new epoch, which an API server loads about a second late.
  return run.unfenced?.kind === 'waiting' && observed?.fence !== undefined
    ? inProgress(run.unfenced.message)
    : undefined;
}

function afterFencing(
  run: FencingRun,
  placement: Placement,
  { problem, isEmpty }: Enforcement,
): FencingAction | Report {
  const { left, closedAt } = placement;
  const mustWait = problem?.kind === 'PreviousUnreachable' || problem?.kind === 'Unfenceable';
  // For `mayOrderFence`. It comes late, so that its failure cannot keep the active region fenced.
  if (left && closedAt === undefined && !run.observations.has(left.region) && isDue(run, 'CheckUse'))
    return { kind: 'CheckUse', placement, left };
  if (mustWait && isDue(run, 'ReverseUnfenced')) return { kind: 'ReverseUnfenced', placement };
  if (problem !== undefined) return report(problem);
  if (run.members === undefined) return { kind: 'AwaitMembers', placement };
  if (run.members === 'Grown') return report(inProgress(`fencing new workloads in ${left?.region}`));
  if (isEmpty && closedAt === undefined) return { kind: 'RecordFenced', placement };
  // The remaining stages take longer. Yield first, because other scenarios may be waiting to fence.
  if (run.done.includes('RecordFenced'))
    return report(inProgress(`listing the unreplicated changes in ${left?.region}`));
  if (isDue(run, 'Settle')) return { kind: 'Settle', placement };
  const atRest = stateAtRest(run.request.scenario, placement, [
    ...(agentAnswer(run)?.spared ?? run.spared ?? []),
    ...(run.components ?? []),
  ]);
  if (isDue(run, 'CheckRisks') && atRest.kind !== 'Undecided') return { kind: 'CheckRisks', placement };
  return report(run.risk ?? atRest);
}
