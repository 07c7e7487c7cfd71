/**
 * One run of the fence reconciler. Brings the fences in line with the placement, in this order:
 *
 *   fence the previous region ─► unfence the active one ─► record unreplicated changes ─► reverse replication
 *
 * While the previous region is unreachable, replication is reversed without it.
 */

import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { listPublishedRecords } from '../../../dns/external-dns.ts';
import {
  decideFencing,
  type FencingFacts,
  isObservedFenced,
  mayUnfence,
} from '../../../domain/fencing/decisions.ts';
import { withoutRetired } from '../../../domain/fencing/unfenced-regions.ts';
import { toRfc3339 } from '../../../domain/time.ts';
import { fenceRegion, unfenceRegion } from '../../../fencing/fence.ts';
import { livePods, wakePods } from '../../../fencing/stop-pods.ts';
import { describeError } from '../../../kube/log.ts';
import { explainFailure } from '../explain-failure.ts';
import { reverseIfDue, settlePlacement } from './after-fencing.ts';
import { switchDnsAfterEmergency } from './emergency-dns.ts';
import {
  type FencingDeps,
  newestPlacement,
  type ObservedFence,
  readFences,
  withMoveHistory,
} from './read-fences.ts';
import { fenceEarlierRegions, remainingRisk, withCurrentMembers } from './remaining-risks.ts';
import type { FencedCondition, FencingRequest, FencingResult } from './request.ts';
import { liftStandbyFence, withStandbyFence } from './standby-fence.ts';

type Facts = Omit<FencingFacts, 'observations'> & {
  readonly observations: ReadonlyMap<string, ObservedFence>;
};

/** Reports errors in the result. @throws only when `signal` aborts */
export async function reconcileFences(
  request: FencingRequest,
  before: FencingResult | undefined,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<FencingResult> {
  const observations = await readFences(request, deps, signal);
  const newest = newestPlacement(request, before?.placement, observations);
  let placement = newest && withoutRetired(newest, request.spec.failover.retiredRegions);
  const toResult = (state: Pick<FencingResult, 'placement' | 'condition' | 'divergence'>): FencingResult => ({
    ...state,
    divergence: state.divergence ?? before?.divergence,
    gates: [...observations].map(([region, observation]) =>
      regionFenceStatus(region, observation, state.placement),
    ),
    denials: [...observations.values()].flatMap(({ denied }) => denied ?? []),
  });
  const active = placement?.active.region ?? request.spec.source.region;
  const { gate } = observations.get(active) ?? {};
  if (
    gate !== undefined &&
    gate.epoch > (placement?.epoch ?? 0) &&
    isObservedFenced(observations.get(active), active)
  )
    return toResult({
      placement,
      condition: decisionRequired(
        request,
        `${active} was fenced by an execution whose result is unknown to this operator`,
      ),
    });
  try {
    if (placement !== undefined && (await liftStandbyFence(request, placement, observations, signal))) {
      const lifted = toResult({ placement: undefined, condition: undefined });
      return {
        ...lifted,
        gates: lifted.gates.map(({ region, closable }) => ({ region, closable })),
        liftedEpoch: placement.epoch,
      };
    }
    placement = await withStandbyFence(request, placement, observations, deps, signal);
    if (placement === undefined) return toResult({ placement, condition: undefined });
    const isAwake = before?.placement?.epoch === placement.epoch && wasUnfenced(before, active);
    placement = withMoveHistory(placement, request, observations);
    placement = await withCurrentMembers(request, placement, deps, signal);
    placement = await fenceEarlierRegions(placement, observations, deps.clock.now(), signal);
    await switchDnsAfterEmergency(request, placement, deps, signal);
    const failed = request.regions.flatMap(({ region, verdict }) => (verdict === 'Failed' ? [region] : []));
    const facts = {
      placement,
      observations,
      failed,
      ...(await signsOfUse(request, placement, observations, deps, signal)),
    };
    const fenceProblem =
      placement.left && (await fencePreviousRegion(request, facts, placement.left, signal));
    const isEmpty = fenceProblem === undefined && observations.has(placement.left?.region ?? '');
    const unfenceProblem = await unfenceActiveRegion(facts, { isEmpty, isAwake }, signal);
    const condition =
      fenceProblem && unfenceProblem
        ? { ...unfenceProblem, message: `${unfenceProblem.message}: ${fenceProblem.message}` }
        : (unfenceProblem ?? fenceProblem);
    if (condition?.reason === 'RegionSilent')
      placement = await reverseIfDue(request, placement, observations, deps, signal);
    if (condition !== undefined) return toResult({ placement, condition });
    if (isEmpty && placement.closedAt === undefined) {
      // The remaining stages take longer. Yield first, because other scenarios may be waiting to fence.
      const closedAt = toRfc3339(deps.clock.now());
      return toResult({
        placement: { ...placement, closedAt },
        condition: inProgress(`listing the unreplicated changes in ${placement.left?.region}`),
      });
    }
    const settled = await settlePlacement(request, placement, observations, deps, signal);
    placement = await reverseIfDue(request, settled.placement, observations, deps, signal);
    const final = settledCondition(request, placement);
    const risk =
      final.reason === 'OtherRegionClosed'
        ? await remainingRisk(request, placement, observations, signal)
        : undefined;
    return toResult({ ...settled, placement, condition: risk ?? final });
  } catch (error) {
    signal.throwIfAborted();
    const condition = inProgress(`${explainFailure(error)}; retrying`);
    const { namespace, name } = request.scenario;
    if (condition.message !== before?.condition?.message)
      deps.log.warn(
        { scenario: `${namespace}/${name}`, error: describeError(error) },
        'cannot reconcile the fences',
      );
    return { ...toResult({ placement, condition }), hasFailed: true };
  }
}

/** Whether that run found the region unfenced, with no Pods left to recreate. */
const wasUnfenced = ({ gates, condition }: FencingResult, active: string): boolean =>
  gates.some(({ region, state }) => region === active && state === 'Open') &&
  condition?.reason !== 'GateClosed' &&
  condition?.reason !== 'RegionClosing';

const inProgress = (message: string): FencedCondition => ({ reason: 'RegionClosing', message });

export const decisionRequired = (
  { scenario: { namespace, name } }: Pick<FencingRequest, 'scenario'>,
  why: string,
): FencedCondition => ({
  reason: 'PersonDecides',
  message: `${why}. Choose the region to run the application in, and Antipode will fence the other one: kubectl dr open ${name} REGION -n ${namespace}`,
});

function settledCondition(
  request: FencingRequest,
  { active, left, state, settled }: Placement,
): FencedCondition {
  if (left === undefined && state === 'Partial')
    return decisionRequired(
      request,
      `the application only partly started in ${active.region}, so no region is fenced until another failover completes`,
    );
  if (left !== undefined && settled !== true)
    return {
      reason: 'RegionSilent',
      message: `${left.region} is fenced. Unreplicated changes will appear in status.divergence once both regions are reachable.`,
    };
  const message = `the application can run only in ${active.region}${left === undefined ? '' : `: ${left.region} is fenced`}`;
  return { reason: 'OtherRegionClosed', message };
}

/** @returns why the region is not fenced yet, or undefined if it is. @throws KubeError */
async function fencePreviousRegion(
  request: FencingRequest,
  facts: Facts,
  left: Side,
  signal: AbortSignal,
): Promise<FencedCondition | undefined> {
  const { region } = left;
  const decision = decideFencing(facts, left);
  const observed = facts.observations.get(region);
  if (decision.kind === 'denied')
    return {
      reason: 'NotFenced',
      message: `${region} is not fenced. Stop the application there manually (split-brain risk). Cause: ${decision.why}`,
    };
  if (decision.kind === 'doubt')
    return decisionRequired(request, `${region} is not fenced, because ${decision.why}`);
  if (decision.kind === 'close' && observed !== undefined) {
    const { kind, message } = await fenceRegion(
      observed.place,
      decision.gate,
      decision.gate.left ?? left,
      signal,
    );
    return kind === 'done' ? undefined : inProgress(`${region} is being fenced: ${message}`);
  }
  if (facts.placement.closedAt !== undefined) return undefined;
  return {
    reason: 'RegionSilent',
    message: `${region} is not fenced: its API server is unreachable. Workloads there may still accept writes (split-brain risk). Antipode keeps retrying; block traffic to ${region} until fencing completes.`,
  };
}

/**
 * Also runs for a region that was never fenced, because its fence object tells a replacement operator that the
 * application is there.
 * @throws KubeError
 */
async function unfenceActiveRegion(
  facts: Facts,
  { isEmpty, isAwake }: { readonly isEmpty: boolean; readonly isAwake: boolean },
  signal: AbortSignal,
): Promise<FencedCondition | undefined> {
  const { placement, observations } = facts;
  const { region } = placement.active;
  const observed = observations.get(region);
  const wasFenced = isObservedFenced(observed, region);
  const stillFenced: FencedCondition = {
    reason: 'GateClosed',
    message: `the active region, ${region}, is still fenced`,
  };
  if (observed === undefined || !mayUnfence(facts, isEmpty)) return wasFenced ? stillFenced : undefined;
  const { kind } = await unfenceRegion(observed.place, placement, signal);
  if (kind === 'done' && !isAwake && !(await wakePods(observed.place.cluster, placement, signal)))
    return inProgress(`Pods in ${region} will be recreated once they have terminated`);
  return wasFenced || (kind === 'waiting' && observed.gate !== undefined) ? stillFenced : undefined;
}

/** Checked only right before fencing, because an administrator may just have switched back. @throws KubeError */
async function signsOfUse(
  { scenario, spec: { dns } }: FencingRequest,
  { active, left }: Placement,
  observations: ReadonlyMap<string, ObservedFence>,
  { objective }: FencingDeps,
  signal: AbortSignal,
): Promise<Pick<FencingFacts, 'dnsRegions' | 'runsOnlyInLeft'>> {
  const [inActive, inPrevious] = [observations.get(active.region), left && observations.get(left.region)];
  if (!left || !inPrevious || inPrevious.denied !== undefined || isObservedFenced(inPrevious, left.region))
    return { dnsRegions: [], runsOnlyInLeft: false };
  const hostnames = dns.records.map(({ hostname }) => hostname);
  const names = hostnames.length === 0 ? [] : await listPublishedRecords(objective, scenario, signal);
  const hasPods = async ({ place }: ObservedFence, side: Side) =>
    (await livePods(place.cluster, side, signal)).length > 0;
  return {
    dnsRegions: names
      .filter(({ hostname }) => hostnames.includes(hostname))
      .flatMap(({ region }) => region ?? []),
    runsOnlyInLeft:
      inActive !== undefined && !(await hasPods(inActive, active)) && (await hasPods(inPrevious, left)),
  };
}

function regionFenceStatus(
  region: string,
  observation: ObservedFence,
  placement: Placement | undefined,
): FenceStatus {
  const status = { region, closable: observation.denied === undefined };
  const isEarlier = placement?.earlier?.some((side) => side.region === region) === true;
  if (isEarlier && status.closable) return { ...status, state: 'Closing' };
  if (observation.gate === undefined) return status;
  const isEnding = placement?.left?.region === region && placement.closedAt === undefined;
  const closed = isEnding ? 'Closing' : 'Closed';
  return {
    ...status,
    epoch: observation.gate.epoch,
    state: isObservedFenced(observation, region) ? closed : 'Open',
  };
}
