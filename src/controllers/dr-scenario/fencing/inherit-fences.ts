/**
 * Handles the fences that other scenarios have in this one's namespaces. One whose scenario is deleted or taken over is
 * inherited, and any other is reported if it is an obstacle. The old fence is removed last, so a region is never
 * unfenced in between, and an interrupted transfer is found again:
 *
 *   relabel the objects ─► write the own fence ─► wait until it is enforced ─► remove the old one
 */
import { isDeepStrictEqual } from 'node:util';
import { mainOwnerOf } from '../../../api/object.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { uniqueBy } from '../../../domain/base/alike.ts';
import { isOpenIn, mayReplace, sidesOf } from '../../../domain/executions/fencing/epochs.ts';
import { newestOf } from '../../../domain/executions/fencing/placement.ts';
import { judgeOrphans, moveBehind, restorerOf } from '../../../domain/executions/fencing/recorded-moves.ts';
import { inheritedPlacement, obstacleOf, sideIn } from '../../../domain/executions/ownership/fences.ts';
import { nameFor } from '../../../domain/executions/ownership/owners.ts';
import type { NotOwner } from '../../../domain/records/scenario/ownership-states.ts';
import { contains, selectsEveryWorkload } from '../../../domain/records/scenario/selection.ts';
import { FENCE_READ_TIMEOUT, readFence, removeFence, writeFence } from '../../../recovery/fencing/fence.ts';
import { inheritObjects } from '../../../recovery/fencing/inherit-objects.ts';
import { removalCommand } from '../../../recovery/fencing/policy.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import {
  type DeployerHost,
  inManagementCluster,
  localHost,
} from '../../../recovery/gitops/deployer-hosts.ts';
import { inheritSuspensions } from '../../../recovery/gitops/suspend.ts';
import { ownerChainOf } from '../../../replication/restore/decide-in-target.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { MAX_PARALLEL_REQUESTS, unlessForbidden } from '../../../system/kube/requests.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { type FenceHolder, hasReleasedFences } from '../../scenario-owners.ts';
import { withSpared } from '../../shared-controllers.ts';
import { type FencingContext, isOwnPlacement, type ObservedFence, observedIn } from './read-fences.ts';
import type { FencingRequest, OtherFences } from './request.ts';

interface OtherFence {
  readonly region: string;
  /** The label of its scenario. */
  readonly label: string;
  readonly placement: Placement;
  /** Undefined if its scenario is deleted. */
  readonly holder: FenceHolder | undefined;
}

interface Run extends FencingContext {
  /** Updated with each fence that is written. */
  readonly observations: Map<string, ObservedFence>;
}

/** A failure here must not keep the scenario from fencing. @throws only unexpected errors */
export async function inheritFences(run: Run, signal: AbortSignal): Promise<OtherFences | undefined> {
  const { request, before, deps } = run;
  const scenario = keyText(request.scenario);
  const read = await outcomeOf(readOtherFences(run, signal), signal);
  if (read.kind !== 'done') return { ...before?.others, problem: read.error.message };
  const remaining: OtherFence[] = [];
  let problem: string | undefined;
  let isPending = false;
  for (const fence of read.value) {
    const outcome = await outcomeOf(inherit(fence, read.value, run, signal), signal);
    const result = outcome.kind === 'done' ? outcome.value : 'failed';
    if (outcome.kind !== 'done') problem = outcome.error.message;
    if (result === 'pending') isPending = true;
    if (result !== 'inherited') remaining.push(fence);
  }
  if (problem !== undefined && problem !== before?.others?.problem)
    deps.log.warn({ scenario, problem }, 'cannot take over the fence of an earlier scenario');
  const obstacles = remaining.flatMap((fence) => describeObstacle(fence, run, problem) ?? []);
  const obstacle = obstacles.find(({ state }) => state === 'RunsElsewhere') ?? obstacles[0];
  if (isPending || (obstacle ?? problem) !== undefined) return { obstacle, isPending, problem };
  if (deps.skipsCopyCheck === true && before?.others?.isPending !== true) return before?.others;
  const found = await outcomeOf(findCopy(run, signal), signal);
  if (found.kind === 'done') return { problem, ...found.value };
  deps.log.warn({ scenario, problem: found.error.message }, 'cannot check for a second copy');
  // The last result stands. Without one, a check that could not run is not a pass.
  if (before && before.whereabouts?.doubt === undefined) return { problem, copy: before.others?.copy };
  const uncertainty = `${request.spec.recovery.region} cannot be checked for a second copy of the application: ${found.error.message}`;
  return { problem, uncertainty };
}

/**
 * A move without a fence or a usable record shows only in the workloads that it has restored. Those of a deleted scenario
 * are inherited once an administrator has chosen a region, or they would not be replicated back. @throws KubeError
 */
async function findCopy(run: Run, signal: AbortSignal): Promise<Omit<OtherFences, 'problem'>> {
  const { request, observations, deps } = run;
  const [own, sides] = [scenarioLabel(request.scenario), sidesOf(request.spec)];
  const { place } = observations.get(request.spec.recovery.region) ?? {};
  const { execution, closedAt, reversed } = ownPlacement(run) ?? {};
  if (place === undefined || (execution ?? closedAt ?? reversed) !== undefined) return {};
  // Antipode cannot have restored what it may not read.
  const live = await unlessForbidden(livePods(place.cluster, sides[1], signal), []);
  const staying = live.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const pods = uniqueBy(staying, (pod) => mainOwnerOf(pod)?.uid ?? pod);
  const chains = await inParallel(pods, MAX_PARALLEL_REQUESTS, async (pod) =>
    [pod].concat(await unlessForbidden(ownerChainOf(place.cluster, pod, signal), [])),
  );
  const byRestorer = Map.groupBy(chains, (chain) => chain.map(restorerOf).find(Boolean) ?? '');
  const verdict = request.requestedRegion ? 'copy' : judgeOrphans(request.spec, request.role);
  const mayInherit = request.inheritsFences && verdict !== 'add-on';
  const orphans = [...byRestorer.keys()].filter((label) => label && mayInherit && !deps.holderOf(label));
  // The recovery region comes last, because only its labels lead to the others.
  for (const one of sides.filter(({ region }) => request.requestedRegion && observations.has(region)))
    for (const label of orphans) await inheritObjects(observedIn(run, one.region).place, label, one, signal);
  const uncertainty = `${sides[1].region} runs workloads that a deleted scenario has restored, and the preflight checks have yet to show whether they are a second copy. See the Feasible condition`;
  if (verdict === 'unknown' && orphans.length > 0 && !byRestorer.has(own)) return { uncertainty };
  const objects = [own, ...orphans].flatMap((label) => byRestorer.get(label) ?? []).flat();
  return { copy: moveBehind(objects, request.spec, request.inheritedEpoch) };
}

/** @returns the newest first. @throws KubeError, DeadlineExceededError */
async function readOtherFences(
  { request, observations, deps }: Run,
  signal: AbortSignal,
): Promise<OtherFence[]> {
  const fences: OtherFence[] = [];
  for (const { region, namespaces } of request.regions) {
    const cluster = observations.get(region)?.place.cluster;
    if (cluster === undefined) continue;
    for (const label of await deps.fencesIn(cluster, namespaces, signal)) {
      if (label === scenarioLabel(request.scenario)) continue;
      const placement = await readFence({ cluster, scenario: label }, signal);
      if (placement !== undefined) fences.push({ region, label, placement, holder: deps.holderOf(label) });
    }
  }
  return fences.toSorted((a, b) => b.placement.epoch - a.placement.epoch);
}

const ownPlacement = ({ request, before, observations }: Run): Placement | undefined =>
  newestOf([before?.placement, request.placement, ...[...observations.values()].map(({ fence }) => fence)]);

const isHeir = (request: FencingRequest, { holder, placement }: OtherFence): boolean =>
  isOwnPlacement(request, placement) &&
  (holder === undefined ? request.inheritsFences : holder.successor === keyText(request.scenario));

/** Takes the steps in the diagram above, as far as they can be taken now. @throws KubeError */
async function inherit(
  fence: OtherFence,
  all: readonly OtherFence[],
  run: Run,
  signal: AbortSignal,
): Promise<'inherited' | 'pending' | 'refused'> {
  const { request, observations } = run;
  const { region, label, placement, holder } = fence;
  const observed = observations.get(region);
  if (observed === undefined || observed.denied !== undefined || !isHeir(request, fence)) return 'refused';
  // Its scenario may still write it.
  if (holder?.hasGivenWay === false) return 'pending';
  const wanted = inheritedPlacement(placement, ownPlacement(run), request.spec);
  const side = wanted && sideIn(wanted, region);
  if (wanted === undefined || side === undefined) return 'refused';
  if (await isAbandoned(fence, all, run, signal)) return 'refused';
  if (!(await hasReleasedFences(label, run.deps.objective, signal))) return 'pending';
  const { place } = observed;
  await inheritObjects(place, label, side, signal);
  if (mayReplace(observed.fence, wanted)) {
    const sparing = { place, spec: request.spec, deps: run.deps };
    const covered = isOpenIn(wanted, region) ? side : await withSpared(side, sparing, signal);
    const unwritten = await writeFence(place, wanted, covered, signal);
    if (unwritten?.kind !== 'failed') observations.set(region, { ...observed, fence: wanted });
    if (unwritten !== undefined) return 'pending';
  }
  await inheritDeployers(fence, run, signal);
  // `antipode recover` writes a fence without a scenario, and its newer placement must be inherited first.
  if (!isDeepStrictEqual(await readFence({ ...place, scenario: label }, signal), placement)) return 'pending';
  // Access rules let a scenario write only its own fence. This one covers no namespace that it may not fence.
  await removeFence({ cluster: sharedClient(place.cluster), scenario: label }, signal);
  return 'inherited';
}

/** A fence never waits for deployers, because their management cluster may have failed with a region. */
async function inheritDeployers(
  { region, label }: OtherFence,
  { request: { scenario, spec }, deps: { clusters, clock, log } }: Run,
  signal: AbortSignal,
): Promise<void> {
  if (spec.gitOps?.suspend === false) return;
  const access = clusters.region(region, scenario);
  if (access.kind === 'unavailable') return;
  const inheritIn = (host: DeployerHost, bounded: AbortSignal) =>
    inheritSuspensions(scenario, label, host, bounded);
  const local = await outcomeOf(inheritIn(localHost(access.cluster), signal), signal);
  const remote = await inManagementCluster(access, { clock, time: FENCE_READ_TIMEOUT }, signal, inheritIn);
  const problem = local.kind === 'done' ? remote.problem : local.error.message;
  if (problem !== undefined)
    log.warn(
      { scenario: keyText(scenario), earlier: label, problem },
      'cannot take over the deployers that an earlier scenario has suspended: resume them manually',
    );
}

/** Whether a user has undone the move by hand, and left only the open fence. @throws KubeError */
async function isAbandoned(
  { label, placement: { active, left, closedAt } }: OtherFence,
  all: readonly OtherFence[],
  { observations }: Run,
  signal: AbortSignal,
): Promise<boolean> {
  const [inActive, inLeft] = [observations.get(active.region), left && observations.get(left.region)];
  if (left === undefined || inActive === undefined || inLeft === undefined) return false;
  const isClosed = (placement: Placement | undefined): boolean =>
    placement !== undefined && !isOpenIn(placement, left.region);
  const earlier = all.find((other) => other.label === label && other.region === left.region);
  if (isClosed(earlier?.placement) || isClosed(inLeft.fence)) return false;
  return closedAt !== undefined || (await livePods(inActive.place.cluster, active, signal)).length === 0;
}

function describeObstacle(
  { region, label, placement, holder }: OtherFence,
  run: Run,
  problem: string | undefined,
): NotOwner | undefined {
  const { scenario, spec, regions } = run.request;
  // An open fence speaks for the closed one only while that cannot be read.
  const unread = run.observations.has(placement.left?.region ?? '') ? undefined : placement.left;
  const closed = isOpenIn(placement, region) ? unread : sideIn(placement, region);
  if (closed === undefined || ![spec.source.region, spec.recovery.region].includes(closed.region))
    return undefined;
  const isLeaving = holder === undefined || holder.successor === keyText(scenario);
  const isWider = holder?.resources !== undefined && contains(holder.resources, spec.resources);
  const state = obstacleOf({
    closed,
    active: ownPlacement(run)?.active.region ?? spec.source.region,
    namespaces: regions.find((one) => one.region === closed.region)?.namespaces ?? [],
    selectsEveryWorkload: selectsEveryWorkload(spec.resources),
    holder: isWider ? 'Wider' : isLeaving ? 'Leaving' : 'Other',
  });
  const who =
    holder === undefined
      ? `a deleted scenario (get it back with kubectl dr export or, to let the application start there, run in ${closed.region}: ${removalCommand(label)})`
      : nameFor(scenario, holder);
  const cause = problem === undefined ? '' : `, and the fence cannot be taken over (${problem})`;
  return state && { state, message: `${closed.region} is fenced by ${who}${cause}` };
}
