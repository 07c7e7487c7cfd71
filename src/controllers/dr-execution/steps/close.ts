/** The close step. It stops the application in the source of a move, and leaves its PVCs ready for the final capture. */

import { firstFew } from '../../../domain/base/first-few.ts';
import { between, seconds } from '../../../domain/base/time.ts';
import { describeOnlyCopies } from '../../../domain/data/volumes/uncopied-data.ts';
import { areOnLostNodes, nodesLostBefore } from '../../../domain/executions/fencing/lost-nodes.ts';
import { onlyCopiesIn } from '../../../domain/executions/protection/inventory.ts';
import { recreatePvcs } from '../../../recovery/fencing/deleted-pvcs.ts';
import { fenceRegion, writeFence } from '../../../recovery/fencing/fence.ts';
import { isolatedPods } from '../../../recovery/fencing/isolate-pods.ts';
import { describeTerminating, livePods } from '../../../recovery/fencing/stop-pods.ts';
import { NODES } from '../../../system/kube/resource-types.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import { type FenceStep, fenceStep } from './fencing.ts';
import { readServed } from './read-served.ts';
import { drainPrimaries } from './replica-sets.ts';

/** Writes are paused only once the fence is enforced, so the Pods stop right afterwards. */
const drainAndFence: FenceStep['work'] = (fence, context, signal) =>
  fenceRegion(fence, fence.placement, fence.side, signal, {
    beforeStop: () => drainPrimaries(fence.cluster, context, signal),
  });

/** A database may have started since the preflight checks. The rollback of a planned move returns its Pod to service. */
const stopSource: FenceStep['work'] = async (fence, context, signal) => {
  const fenced = await drainAndFence(fence, context, signal);
  const isolated = await isolatedPods(fence.cluster, fence.side, signal);
  const message = describeOnlyCopies(onlyCopiesIn(isolated, fence.settings));
  return message === undefined ? fenced : { kind: 'failed', message };
};

/** A source that answers reads may still be unable to write, and then costs this long. */
const MAX_FENCE_WRITE = seconds(15);

/** A failover does not wait for a fence that never takes effect, or for Pods whose node cannot stop them. */
const fenceIfPossible: FenceStep['work'] = async (fence, context, signal) => {
  const { cluster, side, placement } = fence;
  const { clock } = context.deps;
  if (context.step.appliedAt === undefined) {
    const write = (bounded: AbortSignal) => writeFence(fence, placement, side, bounded);
    const unenforced = await withinDeadline(clock, MAX_FENCE_WRITE, signal, write);
    if (unenforced === undefined) return { kind: 'applied', message: `stopping the Pods in ${side.region}` };
    return context.age < MAX_FENCE_WRITE ? unenforced : { ...unenforced, kind: 'failed' };
  }
  const fenced = await drainAndFence(fence, context, signal);
  if (fenced.kind !== 'waiting') return fenced;
  const lost = nodesLostBefore((await cluster.list(NODES, {}, signal)).items, clock.now());
  const pods = lost.length === 0 ? [] : await livePods(cluster, side, signal);
  return areOnLostNodes(pods, lost)
    ? {
        kind: 'failed',
        message: `new Pods are denied, but nodes are lost, so it is ${describeTerminating(pods)}`,
      }
    : fenced;
};

/** A foreign finalizer or a quota may keep a PVC from returning. The final capture then finds it missing. */
const MAX_PVC_WAIT = seconds(10);

export const close = fenceStep({
  side: 'from',
  stage: 'over',
  closes: true,
  work: async (fence, context, signal) => {
    const [{ run }, { clock }] = [context.cache, context.deps];
    run.served ??= await readServed(fence, context, signal);
    const fenced = await (context.step.optional ? fenceIfPossible : stopSource)(fence, context, signal);
    if (fenced.kind !== 'done') return fenced;
    const pending = await recreatePvcs(fence, run.served.deletedPvcs ?? [], signal);
    run.stoppedAt ??= clock.tick();
    return pending.length > 0 && between(run.stoppedAt, clock.tick()) < MAX_PVC_WAIT
      ? { kind: 'waiting', message: `recreating ${firstFew(pending, 3)}, which was deleted while in use` }
      : fenced;
  },
});
