/** Finds, and where possible removes, what could still run the application after its previous region is fenced. */

import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { fromRfc3339, type Instant } from '../../../domain/base/time.ts';
import { isObservedFenced } from '../../../domain/executions/fencing/decisions.ts';
import { nodesLostBefore, OUT_OF_SERVICE_TAINT } from '../../../domain/executions/fencing/lost-nodes.ts';
import type { FencingRun } from '../../../domain/executions/fencing/next-action.ts';
import { type FencingState, FORMER_REGION_ADVICE } from '../../../domain/executions/fencing/state.ts';
import { withoutEarlier } from '../../../domain/executions/fencing/unfenced-regions.ts';
import { fenceRegion } from '../../../recovery/fencing/fence.ts';
import { describeIsolated, isolatedPods } from '../../../recovery/fencing/isolate-pods.ts';
import { cancelExpiry } from '../../../replication/volumes/kept-volumes.ts';
import { NODES } from '../../../system/kube/resource-types.ts';
import { withSpared } from '../../shared-controllers.ts';
import { type FencingContext, type ObservedFence, observedIn } from './read-fences.ts';

/** Fences regions that earlier moves left. @returns the placement without the fenced ones. @throws KubeError */
export async function fenceEarlierRegions(
  context: FencingContext,
  { placement, sides }: { readonly placement: Placement; readonly sides: readonly Side[] },
  signal: AbortSignal,
): Promise<Placement> {
  const now = context.deps.clock.now();
  const fenced: string[] = [];
  for (const side of sides) {
    const observed = observedIn(context, side.region);
    const sparing = { place: observed.place, spec: context.request.spec, clock: context.deps.clock };
    const covered = await withSpared(side, sparing, signal);
    const { kind } = await fenceRegion(observed.place, placement, covered, signal);
    // A region stays listed while it runs a controller, which is stopped when its last user leaves.
    if (kind === 'done' && !covered.spared?.length && (await lostNodesIn(observed, now, signal)).length === 0)
      fenced.push(side.region);
  }
  return withoutEarlier(placement, fenced);
}

/** Pods may have run and ended behind a broken fence, so the region's volumes are no duplicates any more. @throws KubeError */
export async function afterBrokenFence(
  {
    observations,
    placement,
    fenced,
  }: Pick<FencingContext, 'observations'> & Pick<FencingRun, 'placement' | 'fenced'>,
  signal: AbortSignal,
): Promise<Placement | undefined> {
  if (placement?.closedAt === undefined || placement.departure?.lossless !== true) return placement;
  const region = placement.left?.region ?? '';
  const observed = observations.get(region);
  if (observed === undefined || (isObservedFenced(observed, region) && !fenced?.isUnenforced))
    return placement;
  await cancelExpiry(observed.place, signal);
  const { lossless: _lossless, ...departure } = placement.departure;
  return { ...placement, departure };
}

/** @returns undefined if the application can run only in the active region. @throws KubeError */
export async function remainingRisk(
  { request, observations }: FencingContext,
  { earlier = [], left, closedAt = '' }: Placement,
  signal: AbortSignal,
): Promise<FencingState | undefined> {
  if (earlier.length > 0) {
    const regions = earlier.map(({ region }) => region).join(', ');
    const message = `the application ran in ${regions}, which has not been fenced since, still runs shared controllers or has lost nodes (split-brain risk). ${FORMER_REGION_ADVICE}`;
    return { kind: 'FormerRegionUnfenced', message };
  }
  const observed = left && observations.get(left.region);
  const isolated = observed ? await isolatedPods(observed.place.cluster, left, signal) : [];
  if (left && isolated.length > 0)
    return { kind: 'PodsIsolated', message: describeIsolated(isolated, left.region) };
  const fencedAt = fromRfc3339(closedAt);
  // All nodes of a Healthy region are ready, which saves listing them.
  const isHealthy = request.regions.some(
    ({ region, verdict }) => region === left?.region && verdict === 'Healthy',
  );
  if (observed === undefined || fencedAt === undefined || isHealthy) return undefined;
  const lost = await lostNodesIn(observed, fencedAt, signal);
  if (lost.length === 0) return undefined;
  const message = `${left?.region} is fenced, but Pods that were force-deleted may still run on lost nodes: ${firstFew(lost, 3)}. Bring the nodes back, or power them off and run there: kubectl taint node NODE ${OUT_OF_SERVICE_TAINT}=nodeshutdown:NoExecute`;
  return { kind: 'NodesUnconfirmed', message };
}

const lostNodesIn = async (
  { place }: ObservedFence,
  before: Instant,
  signal: AbortSignal,
): Promise<readonly string[]> => nodesLostBefore((await place.cluster.list(NODES, {}, signal)).items, before);
