/**
 * The stages after a move: catching up DNS, reversing replication, settling the previous region once it is fenced, and
 * finding what could still run the application.
 */

import { type DivergenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { MAX_MEMBERS, type Placement, type Side } from '../../../api/v1alpha1/placement.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { fromRfc3339, type Instant } from '../../../domain/base/time.ts';
import { isObservedFenced } from '../../../domain/executions/fencing/decisions.ts';
import { nodesLostBefore, OUT_OF_SERVICE_TAINT } from '../../../domain/executions/fencing/lost-nodes.ts';
import type { FencingRun } from '../../../domain/executions/fencing/next-action.ts';
import { type FencingState, FORMER_REGION_ADVICE } from '../../../domain/executions/fencing/state.ts';
import { withoutEarlier } from '../../../domain/executions/fencing/unfenced-regions.ts';
import { adoptionPolicyOf } from '../../../domain/graph/gitops/adoption.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compile.ts';
import { reversedSpec } from '../../../domain/records/scenario/reverse-replication.ts';
import { listPublishedRecords } from '../../../recovery/dns/external-dns.ts';
import { findStrangers } from '../../../recovery/fencing/divergence/strangers.ts';
import { type FenceTarget, fenceRegion } from '../../../recovery/fencing/fence.ts';
import { describeIsolated, isolatedPods } from '../../../recovery/fencing/isolate-pods.ts';
import { localHost } from '../../../recovery/gitops/deployer-hosts.ts';
import { resumeDeployers } from '../../../recovery/gitops/suspend.ts';
import { wantedPoint } from '../../../replication/points/wanted-point.ts';
import { cancelExpiry } from '../../../replication/volumes/kept-volumes.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { NODES } from '../../../system/kube/resource-types.ts';
import { linkAbort } from '../../../system/runtime/deadline.ts';
import { openDeparture } from '../../departure-point.ts';
import { hasReleasedFences } from '../../scenario-owners.ts';
import { settleLeftRegion, surveyRegion } from '../../settle-left-region.ts';
import { withSpared } from '../../shared-controllers.ts';
import { type FencingContext, type FencingDeps, type ObservedFence, observedIn } from './read-fences.ts';
import type { FencingRequest } from './request.ts';

/** Each lists every kind. Those of a whole region would fill the connections that fencing needs. */
const SURVEYS_AT_ONCE = 4;

/** Settles the previous region once both regions are reachable. @throws KubeError, StoreError, PointDamagedError */
export async function settlePlacement(
  { request: { scenario, spec }, observations, deps }: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<{ readonly placement: Placement; readonly divergence?: DivergenceStatus | undefined }> {
  const { active, left, settled } = placement;
  const [inActive, inPrevious] = [observations.get(active.region), left && observations.get(left.region)];
  if (left === undefined || inPrevious === undefined || inActive === undefined || settled === true)
    return { placement };
  if (spec.gitOps?.suspend !== false)
    await resumeDeployers(scenario, localHost(inPrevious.place.cluster), 'ApplicationLeaves', signal);
  const region = {
    scenario,
    spec,
    placement,
    left,
    place: inPrevious.place,
    active: inActive.place.cluster,
    isReleased: (label: string) => hasReleasedFences(label, deps.objective, signal),
  };
  return {
    placement: { ...placement, settled: true },
    divergence: await deps.surveys.run({ key: active.region, limit: SURVEYS_AT_ONCE }, signal, () =>
      settleLeftRegion(region, deps, signal),
    ),
  };
}

/**
 * Reverses replication after a complete move to the recovery region. This needs only the active region, so captures
 * continue while the previous one is down.
 * @throws KubeError, StoreError, PointDamagedError
 */
export async function reverseIfDue(
  { request, observations, deps }: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<Placement> {
  const { source, recovery, failover } = request.spec;
  const { active, left, state, reversed } = placement;
  const inActive = observations.get(active.region);
  const isDue =
    active.region === recovery.region &&
    left?.region === source.region &&
    state === 'Whole' &&
    reversed === undefined &&
    failover.reprotect !== 'Manual';
  if (!isDue || inActive === undefined) return placement;
  const strangers = await deps.surveys.run({ key: active.region, limit: SURVEYS_AT_ONCE }, signal, () =>
    preexistingObjects(request, placement, inActive.place, deps, signal),
  );
  return { ...placement, reversed: { home: source.region, away: active.region, strangers } };
}

/** Gives up when the previous region returns, because fencing that comes first. Reversing only reads. */
export const reverseUnfenced: typeof reverseIfDue = async (context, placement, signal) => {
  const { request, deps } = context;
  // A run that waits in a long queue could not fence the region if that returned.
  if (deps.surveys.isAwaited(placement.active.region) || deps.isGroupBusy(request.scenario)) return placement;
  const stop = new AbortController();
  const links = [signal, deps.returned].flatMap((cause) =>
    cause === undefined ? [] : linkAbort(cause, stop),
  );
  try {
    return await reverseIfDue(context, placement, stop.signal);
  } catch (error) {
    if (signal.aborted || !stop.signal.aborted) throw error;
    return placement;
  } finally {
    for (const unlink of links) unlink();
  }
};

/** Objects of other owners that were in the recovery region before the application arrived. */
async function preexistingObjects(
  { scenario, spec }: FencingRequest,
  { active, departure, startedAt, arrivedAt = startedAt, closedAt }: Placement,
  place: FenceTarget,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<string[]> {
  const point =
    departure && (await openDeparture(departure, spec, (inStore) => deps.points(inStore, scenario), signal));
  const restored = point && wantedPoint(point, departure ?? {}, departure?.transforms ?? []);
  const region = { source: place.cluster, notBefore: fromRfc3339(closedAt ?? '') };
  const found = await surveyRegion(scenario, reversedSpec(spec, []), region, deps, signal);
  const arrival = { scenario, active, arrivedAt, restored, policy: adoptionPolicyOf(spec) };
  const strangers = await findStrangers(place.cluster, found, arrival, signal);
  if (strangers.length <= MAX_MEMBERS) return strangers;
  throw new InvalidRulesError(
    `the scenario selects more than ${MAX_MEMBERS} objects in ${active.region} that do not belong to it. Select its own objects with spec.resources.labelSelector, or narrow spec.resources.include`,
  );
}

/**
 * Switches DNS after a move that this objective cluster has missed: one by `antipode recover`, or one after the backup
 * that it was restored from. Its Services still name the old region, and external-dns sends users back there.
 * A record that cannot be switched yet is tried again in the next run. @throws KubeError
 */
export async function catchUpDns(
  { request: { scenario, spec }, deps }: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<Placement> {
  const { dnsOutdated, ...caughtUp } = placement;
  const { emergency, state, active, left } = placement;
  if ((emergency ?? dnsOutdated) !== true || state !== 'Whole' || spec.dns.records.length === 0)
    return caughtUp;
  let isComplete = true;
  const published = await listPublishedRecords(deps.objective, scenario, signal);
  const side = active.region === spec.source.region ? 'source' : 'recovery';
  for (const record of spec.dns.records) {
    const { hostname } = record;
    if (!published.some((name) => name.hostname === hostname && name.region === left?.region)) continue;
    const region = deps.clusters.region(active.region, scenario);
    const request = { scenario, record, side, regionName: active.region, region } as const;
    const result = await deps.announcer.announce(request, signal);
    isComplete &&= result.kind === 'announced';
    const fields = { scenario: keyText(scenario), hostname };
    if (result.kind === 'announced')
      deps.log.info(fields, `switched a DNS record to ${active.region} after a missed move`);
    else
      deps.log.warn({ ...fields, problem: result.message }, 'cannot switch a DNS record after a missed move');
  }
  return isComplete ? caughtUp : placement;
}

// Finds, and where possible removes, what could still run the application after its previous region is fenced.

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
    const sparing = { place: observed.place, spec: context.request.spec, deps: context.deps };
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
  { observations, placement, fenced }: FencingContext & Pick<FencingRun, 'placement' | 'fenced'>,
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
