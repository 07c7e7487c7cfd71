/** The clear step. It removes the leftovers of the application's earlier run from a region that is still fenced. */

import { parseRefKey } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { counted, firstFew } from '../../../domain/base/first-few.ts';
import { isServiceOrWorkload } from '../../../domain/records/journal/conflicts.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import {
  type Clearing,
  clearingFor,
  clear as clearRegion,
} from '../../../recovery/fencing/divergence/clear-leftovers.ts';
import { adopt, liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { stopStrayWorkloads } from '../../../recovery/fencing/divergence/stray-workloads.ts';
import {
  removeDeletedLimits,
  removeDeletedObjects,
  revokedPermissions,
  staysRevoked,
} from '../../../recovery/fencing/divergence/unfenced-leftovers.ts';
import { fenceRegion } from '../../../recovery/fencing/fence.ts';
import {
  blocksReturn,
  describeIsolated,
  isolatedPods,
  supersede,
} from '../../../recovery/fencing/isolate-pods.ts';
import { decideInTarget, ownerChainOf } from '../../../replication/restore/decide-in-target.ts';
import { restoreFinishedJobs } from '../../../replication/restore/run-once.ts';
import { MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { type FenceContext, fenceStep, fillWhileWaiting } from './fencing.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { updateOperated } from './operated-leftovers.ts';
import { awaiting, describeUnapplied, isUnapplied, joinMessages } from './unapplied.ts';

export const clear = fenceStep({
  side: 'to',
  stage: 'before',
  closes: true,
  work: (fence, context, signal) =>
    inRegion(context, signal, async (restoring) => {
      const inUse = await namespacesInUse(restoring, signal);
      const side = { ...fence.side, namespaces: fence.side.namespaces.filter((name) => !inUse.has(name)) };
      if (side.namespaces.length === 0)
        return {
          kind: 'done',
          message: `nothing is cleared in ${side.region}, because another application runs there`,
        };
      const fenced = await fenceRegion(fence, fence.placement, side, signal);
      if (fenced.kind === 'waiting') return fillWhileWaiting(fenced.message, context, signal);
      return fenced.kind === 'done' ? clearLeftovers({ ...fence, side }, restoring, signal) : fenced;
    }),
});

/** In a region that was not fenced before, a conflicting workload is another application's, and must keep running. */
async function namespacesInUse(
  { world: { plan, steps }, engine, point, identity, target }: RestoreContext,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const hasConflicts = steps.some(({ kind, phase }) => kind === 'Restore' && phase !== 'Pending');
  if (plan.move?.fenced === true || !hasConflicts) return new Set();
  const conflicts = (await engine.preflight(point, identity, target, signal)).flatMap((outcome) =>
    outcome.kind === 'foreign' ? (point.object(outcome.key) ?? []) : [],
  );
  return new Set(conflicts.filter(isServiceOrWorkload).flatMap(({ metadata }) => metadata.namespace ?? []));
}

/** Labels the objects that a deployer or operator has created and that are to be stopped or replaced. @throws KubeError */
async function adoptDeployed(
  fence: FenceContext,
  { replaced, stopped, paused, removed }: Clearing,
  { point, identity, target }: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  const context = { cluster: target, point, scenario: identity };
  const live = await liveObjects(target, [...replaced, ...stopped, ...paused, ...removed], signal);
  const keys = await inParallel(live, MAX_PARALLEL_REQUESTS, async ({ key, type, object: existing }) => {
    const captured = point.object(key);
    const decision = captured && (await decideInTarget(context, key, { captured, existing, type }, signal));
    // An operator's workload from an unfinished failover would start as soon as the region is unfenced.
    const isLeft = decision?.kind === 'accept' && stopped.includes(key);
    const owners = isLeft ? await ownerChainOf(target, existing, signal) : [];
    return decision?.kind === 'adopt' || owners.some((owner) => isOurs(owner, identity)) ? [key] : [];
  });
  await adopt(fence, keys.flat(), signal);
}

/** @throws KubeError */
async function clearLeftovers(
  fence: FenceContext,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { point, engine, identity, target, options, cache } = context;
  const { namespaces, spared } = fence.side;
  const isolated = await isolatedPods(target, fence.side, signal);
  const blocking = isolated.filter(blocksReturn);
  if (blocking.length > 0) return fillWhileWaiting(describeIsolated(blocking, target.name), context, signal);
  for (const pod of isolated) await supersede(target, pod, signal);
  const had = { surveyed: cache.run.surveyed, departed: cache.point.returning?.departed };
  const clearing = clearingFor(point, had.departed, namespaces, spared);
  await adoptDeployed(fence, clearing, context, signal);
  await removeDeletedLimits(fence, { point, namespaces }, context.world.acceptedSpec.resources, signal);
  const awaited = await clearRegion(fence, clearing, point.manifest.name, signal);
  if (awaited.length > 0) return fillWhileWaiting(joinMessages(awaited), context, signal);
  // Restore the PVCs now. Once the region is unfenced, a controller would recreate a missing PVC empty.
  const namespaceKeys = namespaces.map((name) => `Namespace/${name}`);
  const existing = (await liveObjects(target, namespaceKeys, signal)).map(
    ({ object }) => object.metadata.name,
  );
  const pvcs = clearing.replaced.filter((key) => existing.includes(parseRefKey(key)?.namespace ?? ''));
  const outcomes =
    pvcs.length === 0 ? [] : await engine.restore(point, pvcs, identity, target, options, signal);
  // A permanent conflict fails the restore step of its unit later, and does not block the others.
  const transient = outcomes
    .filter(isUnapplied)
    .filter(({ kind }) => kind !== 'foreign' && kind !== 'refused');
  if (transient.length > 0 && transient.every(({ kind }) => kind === 'awaited')) return awaiting(transient);
  if (transient.length > 0)
    return { kind: 'blocked', message: joinMessages(transient.map(describeUnapplied)) };
  if (!(await updateOperated(clearing, context, signal)))
    return { kind: 'waiting', message: `operators in ${target.name} are updating their workloads` };
  const stale = await liveObjects(target, clearing.stale, signal);
  // Like the PVCs, finished Jobs must exist before the region is unfenced, or a deployer would run them.
  const notes = [
    ...(isolated.length > 0 ? [describeIsolated(isolated, target.name)] : []),
    ...(fence.move.fenced === true
      ? await stopStrayWorkloads(fence, fence.side, point.manifest, had, signal)
      : []),
    ...(await clearUnfenced(fence, context, signal)),
    ...(await restoreFinishedJobs({ cluster: target, point, scenario: identity }, existing, signal)),
    ...stale.map(
      ({ key }) =>
        `${key} keeps its old data in ${target.name} because the recovery point has no data for it`,
    ),
    ...(cache.point.returning?.conflicts ?? withoutDeparture(fence.move, target.name)),
  ];
  const kept =
    pvcs.length === 0 ? '' : `; ${counted(pvcs.length, 'PVC')} recreated, old volumes are retained`;
  return { kind: 'done', message: `leftover workloads in ${target.name} are stopped${kept}`, notes };
}

/** @returns notes for the report. @throws KubeError */
async function clearUnfenced(
  fence: FenceContext,
  { point, cache, target }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const back = { point, departed: cache.point.returning?.departed, namespaces: fence.side.namespaces };
  const revoked = (await revokedPermissions(target, back, signal)).filter(
    (key) => fence.move.planned === true || !staysRevoked(key, back),
  );
  const granted = `permissions that were revoked in ${target.name} are granted again, because recovery point ${point.manifest.name} has them. Revoke them again there: ${firstFew(revoked, 10)}`;
  return [...(await removeDeletedObjects(fence, back, signal)), ...(revoked.length > 0 ? [granted] : [])];
}

const withoutDeparture = ({ departure }: FenceContext['move'], region: string): readonly string[] =>
  departure === undefined
    ? []
    : [
        `recovery point ${departure.recoveryPoint}, with which the application left ${region}, is missing, damaged or unreadable. Patches from transforms are not reverted, and objects that were deleted since remain there`,
      ];
