/** The frame of every step that writes a fence, and three of them: `open` for a move, `withdraw` and `reopen` for a rollback. */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { MovePlan, Placement } from '../../../api/v1alpha1/placement.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { minutes } from '../../../domain/base/time.ts';
import { canFollow, expectedPods, membersIn } from '../../../domain/data/startup/members.ts';
import { isPlaceholder } from '../../../domain/data/startup/placeholder.ts';
import { holdsBackPods } from '../../../domain/data/workloads/joint-start.ts';
import { placementAt, type Stage } from '../../../domain/executions/fencing/epochs.ts';
import { belongsTo, type FencedSide } from '../../../domain/executions/fencing/pod-membership.ts';
import { hasTerminated } from '../../../domain/objects/status.ts';
import { SOURCE_STEP_LIMIT, stepTimeoutOf } from '../../../domain/records/journal/pacing.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { WITHDRAWAL } from '../../../domain/records/journal/rollback-writes.ts';
import { mayHaveStartedPods } from '../../../domain/records/journal/started-pods.ts';
import { type FenceTarget, fenceRegion, unfenceRegion, writeFence } from '../../../recovery/fencing/fence.ts';
import { lacksPods, nudgeControllers, wakePods } from '../../../recovery/fencing/stop-pods.ts';
import { needsFinishing, releaseMembers } from '../../../recovery/startup/after-start.ts';
import { isUntouched, type StartContext } from '../../../recovery/startup/context.ts';
import { followPrimary } from '../../../recovery/startup/follow-primary.ts';
import { holdClients } from '../../../recovery/startup/hold-clients.ts';
import { keepPrimaries } from '../../../recovery/startup/keep-primaries.ts';
import { startMembersTogether } from '../../../replication/restore/joint-start.ts';
import { hasVolume } from '../../../replication/volumes/kinds.ts';
import { listIn } from '../../../system/kube/requests.ts';
import { DEPLOYMENTS, PODS, PVCS, STATEFUL_SETS } from '../../../system/kube/resource-types.ts';
import { classifyFailure } from '../../../system/request-outcome.ts';
import { withSpared } from '../../shared-controllers.ts';
import { regionFacts } from '../gather.ts';
import { openIfPrompt } from '../open-point.ts';
import { inRegion } from './in-region.ts';
import { whileSourceAnswers } from './optional-source.ts';
import { copiesAtStop } from './replica-sets.ts';
import { finishAll, prepareAll, startContext, warnUnfinished, withUnfinished } from './startup.ts';
import { dataSettingsOf, type StepActions, type StepContext } from './step.ts';

export interface FenceContext extends FenceTarget {
  readonly move: MovePlan;
  readonly side: FencedSide;
  readonly placement: Placement;
}

export interface FenceStep {
  readonly side: 'from' | 'to';
  readonly stage: Stage;
  /** It writes a closed fence, so its side lists the controllers to spare. */
  readonly closes?: true;
  /** The result if the region is marked Failed. The step does not wait for it to return. Default: failed. */
  readonly whenLost?: 'done';
  readonly work: (fence: FenceContext, context: StepContext, signal: AbortSignal) => Promise<Observation>;
}

export const fenceStep = ({ side: which, stage, closes, whenLost, work }: FenceStep): StepActions => ({
  where: ({ sourceRegion, recoveryRegion }) => (which === 'from' ? sourceRegion : recoveryRegion),
  act: async (context, signal) => {
    const { world, deps } = context;
    const { plan, execution } = world;
    const { move } = plan;
    if (move === undefined) return { kind: 'failed', message: 'the plan has no move' };
    const side = move[which];
    const access = deps.clusters.region(side.region);
    const isOptional = context.step.optional === true;
    if (access.kind === 'unavailable')
      return {
        kind: isOptional ? 'failed' : 'blocked',
        message: `${side.region} cannot be reached: ${access.message}`,
      };
    const { startedAt = '' } = execution.status;
    const placement = placementAt(stage, { move, execution: execution.name, startedAt });
    const scenario = { namespace: execution.namespace, name: execution.spec.scenario };
    const stepTimeout = isOptional ? SOURCE_STEP_LIMIT : stepTimeoutOf(plan);
    const settings = dataSettingsOf(context);
    const fence = { cluster: access.cluster, scenario, stepTimeout, settings, move, side, placement };
    const sparing = { place: fence, spec: world.acceptedSpec, deps };
    const run = async (bounded: AbortSignal): Promise<Observation> =>
      work({ ...fence, side: closes ? await withSpared(side, sparing, bounded) : side }, context, bounded);
    if (isOptional) return whileSourceAnswers(fence, context, signal, run);
    try {
      return await run(signal);
    } catch (error) {
      const isUnreachable = classifyFailure(error)?.error.code === 'Unreachable';
      if (!isUnreachable || (await regionFacts(side.region, deps.objective, signal)).verdict !== 'Failed')
        throw error;
      return {
        kind: whenLost ?? 'failed',
        message: `${side.region} is Failed; its fence will be updated when it is reachable again`,
      };
    }
  },
});

const liftFence =
  (wake: typeof wakePods | typeof nudgeControllers): FenceStep['work'] =>
  async (fence, _, signal) => {
    const opened = await unfenceRegion(fence, fence.placement, signal);
    if (opened.kind === 'done') await wake(fence.cluster, fence.placement, signal);
    return opened;
  };

/** Parked Jobs and Pods are started later, by the restore step of their unit. */
export const open = fenceStep({
  side: 'to',
  stage: 'over',
  work: async (fence, context, signal) => {
    const opened = await liftFence(nudgeControllers)(fence, context, signal);
    return opened.kind === 'waiting' ? fillWhileWaiting(opened.message, context, signal) : opened;
  },
});

/** An operator may have started Pods that no step accounts for, so the journal records them before they are deleted. */
export const withdraw = fenceStep({
  side: 'to',
  stage: 'back',
  closes: true,
  whenLost: 'done',
  work: async (fence, context, signal) => {
    const { cluster, side, placement } = fence;
    const unwritten = await writeFence(fence, placement, side, signal);
    if (unwritten !== undefined) return unwritten;
    const start = startContext(context, cluster, []);
    const pods = (await listIn(cluster, PODS, side, signal))
      .filter(belongsTo(side))
      .filter((pod) => !isPlaceholder(pod) && !(hasTerminated(pod) && isUntouched(pod, start)));
    const hadPods = context.step.token !== undefined;
    if (!hadPods && pods.length > 0)
      return { kind: 'applied', message: `stopping the Pods in ${side.region}`, token: WITHDRAWAL.stopping };
    const hasRun = hadPods || mayHaveStartedPods(context.world.steps, context.cache.point.opened?.manifest);
    const token = hasRun ? WITHDRAWAL.stopped : WITHDRAWAL.neverRan;
    const fenced = await fenceRegion(fence, placement, side, signal);
    return fenced.kind === 'done' ? { ...fenced, token } : fenced;
  },
});

/** The region is open by then, so a Pod that cannot be created must not fail the rollback. */
const MAX_MEMBER_WAIT = minutes(2);

/** The fence stopped all members of a cluster at once, so they may wait for each other as after a restore. */
const restartApplication: FenceStep['work'] = async (fence, context, signal) => {
  const { cluster, side } = fence;
  const { world, deps, age } = context;
  const start = startContext(context, cluster, []);
  const limit = Math.min(MAX_MEMBER_WAIT, start.stepTimeout / 2);
  const own = async (type: typeof STATEFUL_SETS) =>
    (await listIn(cluster, type, side, signal)).filter(belongsTo(side));
  const hasProfiles = start.profiles.length > 0;
  if (hasProfiles && age < limit && !start.memory.has('unfenced')) {
    const preparation = { ...start, isRestored: () => false, isFenced: true, isOverdue: age >= limit / 2 };
    const preparing = await prepareAll(await own(STATEFUL_SETS), preparation, signal);
    if (preparing !== undefined) return preparing;
  }
  const withCopies = async (sets: readonly KubeObject[]): Promise<StartContext> => {
    // The store may be down, so it is asked only if a Pod's spec shows such a database.
    const isShown = sets.some((set) => membersIn(expectedPods(set), start).some(canFollow));
    const point = isShown ? await openIfPrompt(context, signal) : context.cache.point.opened;
    return { ...start, copies: copiesAtStop(point?.captured.volumes, context) };
  };
  if (!start.memory.has('unfenced')) {
    await keepPrimaries({ stopped: await own(PVCS) }, { ...start, isOverdue: age >= limit }, signal);
    const stopped = hasProfiles && age < limit ? await own(STATEFUL_SETS) : [];
    for (const set of stopped) await holdClients(set, await withCopies([set]), signal);
  }
  const opened = await liftFence(wakePods)(fence, context, signal);
  if (opened.kind !== 'done') return opened;
  start.memory.set('unfenced', deps.clock.tick());
  const sets = await own(STATEFUL_SETS);
  const joint = { hasData: hasVolume, spec: world.acceptedSpec, now: deps.clock.now() };
  if (age < limit) for (const set of sets) await startMembersTogether(set, joint, cluster, signal);
  else if (hasProfiles) for (const set of sets) await releaseMembers(set, start, signal);
  const members = await withCopies(sets);
  const joining = await Promise.all(sets.map((set) => followPrimary(set, members, signal)));
  const deployments = hasProfiles || start.hooks.length > 0 ? await own(DEPLOYMENTS) : [];
  const attended = [...sets, ...deployments].filter((workload) => needsFinishing(workload, start));
  const starting = [
    ...new Set([...(age < limit ? sets.filter(holdsBackPods) : []), ...attended.filter(lacksPods)]),
  ];
  const names = firstFew(starting.map(objectKey), 3);
  const { unfinished, givenUp } = await finishAll(attended, start, signal);
  const readiness =
    starting.length === 0
      ? opened
      : { kind: 'waiting' as const, message: `${side.region} is unfenced; starting the members of ${names}` };
  const progress = withUnfinished(readiness, [...unfinished, ...joining.flat()], context, start);
  // Prepared members may not find each other by themselves, so they get most of the step's time.
  if (progress.kind !== 'done' && age < start.stepTimeout * 0.75) return progress;
  const unready = starting.length === 0 ? [] : [`the Pods of ${names} are not ready`];
  warnUnfinished([...givenUp, ...unfinished.map(({ message }) => message), ...unready], start);
  return opened;
};

export const reopen = fenceStep({ side: 'from', stage: 'back', work: restartApplication });

/**
 * Uses a wait of a planned move to bring the pre-filled volumes to its final capture. A fill that fails here is repeated
 * when its PVC is restored. @throws the errors of `inRegion`
 */
export async function fillWhileWaiting(
  message: string,
  context: StepContext,
  signal: AbortSignal,
): Promise<Observation> {
  if (!hasTrait(context.world.plan, 'stopsSourceFirst')) return { kind: 'waiting', message };
  return inRegion(context, signal, async ({ mover, identity, point, options, target }) => {
    const { volumes, guard } = options;
    const state = await mover.compareVolumes({ scenario: identity, point, volumes, guard }, target, signal);
    return { kind: 'waiting', message: state?.kind === 'failed' ? `${message}; ${state.message}` : message };
  });
}
