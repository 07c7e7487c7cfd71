/** The steps that fence and unfence a region: `close` and `open` for a move, `withdraw` and `reopen` for a rollback. */

import { objectKey } from '../../../api/object.ts';
import type { MovePlan, Placement, Side } from '../../../api/v1alpha1/placement.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { placementAt, type Stage } from '../../../domain/fencing/epochs.ts';
import { belongsTo } from '../../../domain/fencing/pod-membership.ts';
import { firstFew } from '../../../domain/first-few.ts';
import { minutes, parseDuration } from '../../../domain/time.ts';
import { holdsBackPods } from '../../../domain/workloads/joint-start.ts';
import { type FenceTarget, fenceRegion, unfenceRegion } from '../../../fencing/fence.ts';
import { nudgeControllers, wakePods } from '../../../fencing/stop-pods.ts';
import { listIn } from '../../../kube/requests.ts';
import { STATEFUL_SETS } from '../../../kube/resource-types.ts';
import { startMembersTogether } from '../../../replication/restore/joint-start.ts';
import { hasVolume } from '../../../replication/volumes/kinds.ts';
import { classifyFailure } from '../../../request-outcome.ts';
import { regionFacts } from '../gather.ts';
import { fillWhileWaiting } from './early-fill.ts';
import type { StepActions, StepContext } from './step.ts';

export interface FenceContext extends FenceTarget {
  readonly move: MovePlan;
  readonly side: Side;
  readonly placement: Placement;
}

interface FenceStep {
  readonly side: 'from' | 'to';
  readonly stage: Stage;
  /** The result if the region is marked Failed. The step does not wait for it to return. Default: failed. */
  readonly whenLost?: 'done';
  readonly work: (fence: FenceContext, context: StepContext, signal: AbortSignal) => Promise<Observation>;
}

export const fenceStep = ({ side: which, stage, whenLost, work }: FenceStep): StepActions => ({
  where: (plan) => (which === 'from' ? plan.sourceRegion : plan.recoveryRegion),
  act: async (context, signal) => {
    const {
      world: {
        plan: { move },
        execution,
      },
      deps,
    } = context;
    if (move === undefined) return { kind: 'failed', message: 'the plan has no move' };
    const side = move[which];
    const access = deps.clusters.region(side.region);
    if (access.kind === 'unavailable')
      return { kind: 'blocked', message: `${side.region} cannot be reached: ${access.message}` };
    const placement = placementAt(stage, {
      move,
      execution: execution.name,
      startedAt: execution.status.startedAt ?? '',
    });
    const scenario = { namespace: execution.namespace, name: execution.spec.scenario };
    try {
      return await work({ cluster: access.cluster, scenario, move, side, placement }, context, signal);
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

const applyFence: FenceStep['work'] = (fence, _, signal) =>
  fenceRegion(fence, fence.placement, fence.side, signal);

const liftFence =
  (wake: typeof wakePods | typeof nudgeControllers): FenceStep['work'] =>
  async (fence, _, signal) => {
    const opened = await unfenceRegion(fence, fence.placement, signal);
    if (opened.kind === 'done') await wake(fence.cluster, fence.placement, signal);
    return opened;
  };

export const close = fenceStep({ side: 'from', stage: 'over', work: applyFence });
/** Parked Jobs and Pods are started later, by the restore step of their unit. */
export const open = fenceStep({
  side: 'to',
  stage: 'over',
  work: async (fence, context, signal) => {
    const opened = await liftFence(nudgeControllers)(fence, context, signal);
    return opened.kind === 'waiting' ? fillWhileWaiting(opened.message, context, signal) : opened;
  },
});
export const withdraw = fenceStep({ side: 'to', stage: 'back', whenLost: 'done', work: applyFence });

/** The region is open by then, so a Pod that cannot be created must not fail the rollback. */
const MAX_MEMBER_WAIT = minutes(2);

/** The fence stopped all members of a cluster at once, so they may wait for each other as after a restore. */
const restartApplication: FenceStep['work'] = async (fence, context, signal) => {
  const { cluster, side } = fence;
  const { world, deps, age } = context;
  const opened = await liftFence(wakePods)(fence, context, signal);
  const halfTimeout = (parseDuration(world.plan.stepTimeout) ?? 0) / 2;
  if (opened.kind !== 'done' || age >= Math.min(MAX_MEMBER_WAIT, halfTimeout)) return opened;
  const sets = (await listIn(cluster, STATEFUL_SETS, side, signal))
    .filter(belongsTo(side))
    .filter(holdsBackPods);
  const start = { hasData: hasVolume, spec: world.acceptedSpec, now: deps.clock.now() };
  for (const set of sets) await startMembersTogether(set, start, cluster, signal);
  return sets.length === 0
    ? opened
    : {
        kind: 'waiting',
        message: `${side.region} is unfenced; starting the members of ${firstFew(sets.map(objectKey), 3)}`,
      };
};

export const reopen = fenceStep({ side: 'from', stage: 'back', work: restartApplication });
