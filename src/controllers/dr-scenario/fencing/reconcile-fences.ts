/** One run of the fence reconciler: observes the fences, then performs each action that `nextAction` decides. */

import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { toRfc3339 } from '../../../domain/base/time.ts';
import { isObservedFenced } from '../../../domain/executions/fencing/decisions.ts';
import {
  type FencingAction,
  type FencingRun,
  mayOrderFence,
  nextAction,
} from '../../../domain/executions/fencing/next-action.ts';
import { type FencingState, inProgress } from '../../../domain/executions/fencing/state.ts';
import { withoutRetired } from '../../../domain/executions/fencing/unfenced-regions.ts';
import { listPublishedRecords } from '../../../recovery/dns/external-dns.ts';
import { fenceRegion, removeFence, unfenceRegion } from '../../../recovery/fencing/fence.ts';
import { livePods, wakePods } from '../../../recovery/fencing/stop-pods.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { wakeSpared, withSpared } from '../../shared-controllers.ts';
import { explainFailure } from '../feature.ts';
import {
  afterBrokenFence,
  catchUpDns,
  fenceEarlierRegions,
  remainingRisk,
  reverseIfDue,
  reverseUnfenced,
  settlePlacement,
} from './after-fencing.ts';
import { inheritFences } from './inherit-fences.ts';
import { locate } from './locate.ts';
import { membersWithoutDelay, planStandbyFence, readMembers, withAddedWorkloads } from './members.ts';
import {
  type FencingContext,
  type FencingDeps,
  type ObservedFence,
  observedIn,
  readFences,
  withMoveHistory,
} from './read-fences.ts';
import type { FencingRequest, FencingResult } from './request.ts';

type Run = FencingContext &
  Omit<FencingRun, keyof FencingContext> &
  Omit<FencingResult, 'state' | 'fences' | 'denials'>;

/** Reports errors in the result. @throws only when `signal` aborts */
export async function reconcileFences(
  request: FencingRequest,
  before: FencingResult | undefined,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<FencingResult> {
  let run = await observe({ request, before, deps }, signal);
  try {
    for (;;) {
      const action = nextAction(run);
      if (action.kind === 'Report') return resultOf(run, action.state);
      run = { ...run, ...(await perform(action, run, signal)), done: [...run.done, action.kind] };
    }
  } catch (error) {
    signal.throwIfAborted();
    const state = inProgress(`${explainFailure(error)}; retrying`);
    if (state.message !== before?.state?.message)
      deps.log.warn(
        { scenario: keyText(request.scenario), error: describeError(error) },
        'cannot reconcile the fences',
      );
    return { ...resultOf(run, state), hasFailed: true };
  }
}

/** Inherits the fences of earlier scenarios first, because they may show where the application runs. */
async function observe(start: Omit<FencingContext, 'observations'>, signal: AbortSignal): Promise<Run> {
  const { request, before, deps } = start;
  const observations = new Map(await readFences(request, deps, signal));
  const others = await inheritFences({ ...start, observations }, signal);
  const context = { request, before, observations, clock: deps.clock, others };
  const { placement, whereabouts } = await locate(context, signal);
  const isUnchecked = request.point !== undefined && request.role === undefined;
  return {
    ...start,
    observations,
    others,
    whereabouts,
    placement: placement && withoutRetired(placement, request.spec.failover.retiredRegions),
    uncheckedSince: isUnchecked ? (before?.uncheckedSince ?? deps.clock.tick()) : undefined,
    hasUnfinishedFailover:
      (whereabouts.attempted ?? (placement ? undefined : others?.uncertainty)) !== undefined,
    hasOtherFences: (others?.obstacle ?? others?.problem) !== undefined,
    awakeEpoch: before?.isAwake === true ? before.placement?.epoch : undefined,
    failed: request.regions.flatMap(({ region, verdict }) => (verdict === 'Failed' ? [region] : [])),
    // The last ones apply while the previous region is unreachable.
    ...(before?.placement?.epoch === placement?.epoch && {
      spared: before?.spared,
      components: before?.components,
    }),
    isBusy: placement !== undefined && deps.isGroupBusy(request.scenario),
    dnsRegions: [],
    runsOnlyInLeft: false,
    done: [],
  };
}

/** @returns what the action has found or changed. @throws KubeError, StoreError, PointDamagedError */
async function perform(action: FencingAction, run: Run, signal: AbortSignal): Promise<Partial<Run>> {
  const { request, observations, deps } = run;
  const placeOf = ({ region }: Side) => observedIn(run, region).place;
  switch (action.kind) {
    case 'LiftStandby': {
      for (const { place, fence } of action.regions.map((region) => observedIn(run, region)))
        if (fence !== undefined) await removeFence(place, signal);
      const lifted = new Map([...observations].map(([name, seen]) => [name, { ...seen, fence: undefined }]));
      return { placement: undefined, observations: lifted, liftedEpoch: action.epoch };
    }
    case 'PlanStandby':
      return { placement: await planStandbyFence(run, action.point, signal) };
    case 'ListMembers': {
      const known = withMoveHistory(run, action.placement);
      const listed = await membersWithoutDelay(run, known, signal);
      return { placement: known, ...listed, members: listed && 'Listed' };
    }
    case 'AddWorkloads':
      return { placement: await withAddedWorkloads(request, action.placement, observations, signal) };
    case 'FenceEarlier':
      return { placement: await fenceEarlierRegions(run, action, signal) };
    case 'CatchUpDns':
      return { placement: await catchUpDns(run, action.placement, signal) };
    case 'CheckUse':
      return signsOfUse(run, action.placement.active, action.left, signal);
    case 'FencePrevious': {
      const { left, fence, placement } = action;
      const options = { mustExist: placement.closedAt !== undefined };
      const sparing = { place: placeOf(left), spec: request.spec, deps };
      const side = await withSpared(fence.left ?? left, sparing, signal);
      const fenced = await fenceRegion(sparing.place, fence, side, signal, options);
      if (fenced.kind === 'done') await wakeSpared(side, sparing, signal);
      return { fenced, spared: side.spared };
    }
    case 'UnfenceActive':
      return { unfenced: await unfenceRegion(placeOf(action.placement.active), action.placement, signal) };
    case 'WakePods': {
      const { cluster } = placeOf(action.placement.active);
      return { arePodsAwake: await wakePods(cluster, action.placement, signal) };
    }
    case 'EndFencing':
      return { enforcement: action.enforcement, placement: await afterBrokenFence(run, signal) };
    case 'ReverseUnfenced':
      return { placement: await reverseUnfenced(run, action.placement, signal) };
    case 'AwaitMembers': {
      const listed = await readMembers(run, action.placement, signal);
      return { ...listed, members: listed.placement.left === action.placement.left ? 'Listed' : 'Grown' };
    }
    case 'RecordFenced':
      return { placement: { ...action.placement, closedAt: toRfc3339(deps.clock.now()) } };
    case 'Settle': {
      const settled = await settlePlacement(run, action.placement, signal);
      return { ...settled, placement: await reverseIfDue(run, settled.placement, signal) };
    }
    case 'CheckRisks':
      return { risk: await remainingRisk(run, action.placement, signal) };
  }
}

/** @throws KubeError */
async function signsOfUse(run: Run, active: Side, left: Side, signal: AbortSignal): Promise<Partial<Run>> {
  const { scenario, spec } = run.request;
  const hostnames = spec.dns.records.map(({ hostname }) => hostname);
  const names =
    hostnames.length === 0 ? [] : await listPublishedRecords(run.deps.objective, scenario, signal);
  const mayHavePods = async (side: Side) =>
    !run.observations.has(side.region) ||
    (await livePods(observedIn(run, side.region).place.cluster, side, signal)).length > 0;
  return {
    dnsRegions: names
      .filter(({ hostname }) => hostnames.includes(hostname))
      .flatMap(({ region }) => region ?? []),
    runsOnlyInLeft: !(await mayHavePods(active)) && (await mayHavePods(left)),
  };
}

function resultOf(run: Run, state: FencingState | undefined): FencingResult {
  const { placement, observations, whereabouts, others, uncheckedSince, coveredPoint, liftedEpoch } = run;
  return {
    placement,
    state,
    whereabouts,
    others,
    uncheckedSince,
    coveredPoint,
    liftedEpoch,
    spared: run.spared,
    components: run.components,
    mayOrder: mayOrderFence(run),
    isAwake: run.enforcement?.isAwake === true,
    divergence: run.divergence ?? run.before?.divergence,
    fences: [...observations].map(([region, observed]) => regionFenceStatus(run, region, observed)),
    denials: [...observations.values()].flatMap(({ denied }) => denied ?? []),
  };
}

function regionFenceStatus(
  { placement, fenced }: Run,
  region: string,
  observation: ObservedFence,
): FenceStatus {
  const status = { region, closable: observation.denied === undefined, lacks: [...observation.lacks] };
  const isEarlier = placement?.earlier?.some((side) => side.region === region) === true;
  if (isEarlier && status.closable) return { ...status, state: 'Closing' };
  if (observation.fence === undefined) return status;
  const isEnding =
    placement?.left?.region === region && (placement.closedAt === undefined || fenced?.isUnenforced);
  const closed = isEnding ? 'Closing' : 'Closed';
  return {
    ...status,
    epoch: observation.fence.epoch,
    state: isObservedFenced(observation, region) ? closed : 'Open',
  };
}
