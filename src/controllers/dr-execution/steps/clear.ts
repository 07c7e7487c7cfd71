/** The clear step. It removes the leftovers of the application's earlier run from a region that is still fenced. */
import { parseRefKey } from '../../../api/object.ts';
import { counted } from '../../../domain/counted.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { clearingFor, clear as clearRegion } from '../../../fencing/divergence/clear-leftovers.ts';
import { keptUntil } from '../../../fencing/divergence/kept-volumes.ts';
import { liveObjects } from '../../../fencing/divergence/leftover-objects.ts';
import { fenceRegion } from '../../../fencing/fence.ts';
import { type FenceContext, fenceStep } from './fencing.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { awaiting, describeUnapplied, isUnapplied, joinMessages } from './unapplied.ts';

export const clear = fenceStep({
  side: 'to',
  stage: 'before',
  work: async (fence, context, signal) => {
    const fenced = await fenceRegion(fence, fence.placement, fence.side, signal);
    return fenced.kind === 'done'
      ? inRegion(context, signal, (restoring) => clearLeftovers(fence, restoring, signal))
      : fenced;
  },
});

/** @throws KubeError */
async function clearLeftovers(
  fence: FenceContext,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { point, engine, identity, target, options, cache, world, deps } = context;
  const { namespaces } = fence.side;
  const clearing = clearingFor(point, cache.returning?.departed, namespaces);
  const until = keptUntil(world.acceptedSpec, deps.clock.now());
  const awaited = await clearRegion(fence, clearing, { point: point.manifest.name, until }, signal);
  if (awaited.length > 0) return { kind: 'waiting', message: joinMessages(awaited) };
  // Restore the PVCs now. Once the region is unfenced, a controller would recreate a missing PVC empty.
  const liveNamespaces = await liveObjects(
    target,
    namespaces.map((name) => `Namespace/${name}`),
    signal,
  );
  const pvcs = clearing.replaced.filter((key) =>
    liveNamespaces.some(({ object }) => object.metadata.name === parseRefKey(key)?.namespace),
  );
  const outcomes =
    pvcs.length === 0 ? [] : await engine.restore(point, pvcs, identity, target, options, signal);
  // A permanent conflict fails the restore step of its unit later, and does not block the others.
  const transient = outcomes
    .filter(isUnapplied)
    .filter(({ kind }) => kind !== 'foreign' && kind !== 'refused');
  if (transient.length > 0 && transient.every(({ kind }) => kind === 'awaited')) return awaiting(transient);
  if (transient.length > 0)
    return { kind: 'blocked', message: joinMessages(transient.map(describeUnapplied)) };
  const stale = await liveObjects(target, clearing.stale, signal);
  const notes = [
    ...stale.map(
      ({ key }) =>
        `${key} keeps its old data in ${target.name} because the recovery point has no data for it`,
    ),
    ...(cache.returning?.conflicts ?? []),
  ];
  const kept =
    pvcs.length === 0
      ? ''
      : `; ${counted(pvcs.length, 'PVC')} recreated, old volumes are retained until ${until.slice(0, 10)}`;
  return { kind: 'done', message: `leftover workloads in ${target.name} are stopped${kept}`, notes };
}
