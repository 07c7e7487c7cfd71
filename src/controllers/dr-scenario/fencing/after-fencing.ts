/** The stages after a move: reversing replication, and settling the previous region once it is fenced. */

import { type DivergenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { MAX_MEMBERS, type Placement } from '../../../api/v1alpha1/placement.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import { adoptionPolicyOf } from '../../../domain/graph/gitops/adoption.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compiled.ts';
import { reversedSpec } from '../../../domain/records/scenario/reverse-replication.ts';
import { findStrangers } from '../../../recovery/fencing/divergence/strangers.ts';
import type { FenceTarget } from '../../../recovery/fencing/fence.ts';
import { localHost } from '../../../recovery/gitops/deployer-hosts.ts';
import { resumeDeployers } from '../../../recovery/gitops/suspend.ts';
import { wantedPoint } from '../../../replication/points/wanted-point.ts';
import { linkAbort } from '../../../system/runtime/deadline.ts';
import { openDeparture } from '../../departure-point.ts';
import { hasReleasedFences } from '../../scenario-owners.ts';
import { settleLeftRegion, surveyRegion } from '../../settle-left-region.ts';
import { type FencingContext, type FencingDeps } from './read-fences.ts';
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
