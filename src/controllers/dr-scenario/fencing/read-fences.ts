/** Reads a scenario's fences, and determines the newest placement from its status, the fences and its annotation. */

import type { RegionPermission } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import type { FenceObservation } from '../../../domain/executions/fencing/decisions.ts';
import { mergedMoves, newestOf, requestedPlacement } from '../../../domain/executions/fencing/placement.ts';
import { describeLacking } from '../../../domain/executions/protection/permissions.ts';
import { FENCE_READ_TIMEOUT, type FenceTarget, readSpared } from '../../../recovery/fencing/fence.ts';
import type { PermissionCheck } from '../../../recovery/fencing/rbac.ts';
import type { Cluster, Principal } from '../../../system/kube/cluster.ts';
import { unlessForbidden } from '../../../system/kube/requests.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import type { Slots } from '../../../system/runtime/slots.ts';
import type { Deps } from '../../deps.ts';
import type { ScenarioOwners } from '../../scenario-owners.ts';
import type { FencingRegion, FencingRequest, FencingResult } from './request.ts';

export interface FencingDeps
  extends Deps<'engine' | 'points' | 'store' | 'objective' | 'clusters'>,
    Deps<'platforms' | 'announcer' | 'clock' | 'log'> {
  /** Limits how many applications are read at once, by active region. */
  readonly surveys: Slots;
  readonly rights: PermissionCheck;
  readonly readFence: (place: FenceTarget, signal: AbortSignal) => Promise<Placement | undefined>;
  /** The labels of the scenarios that have a fence for one of these namespaces. */
  readonly fencesIn: (
    cluster: Cluster,
    namespaces: readonly string[],
    signal: AbortSignal,
  ) => Promise<ReadonlySet<string>>;
  readonly holderOf: ScenarioOwners['holderOf'];
  /** Whether the last check for a second copy is recent enough. */
  readonly skipsCopyCheck?: boolean;
  /** Aborts when the previous region is reachable again. */
  readonly returned: AbortSignal | undefined;
  /** Whether the scenario's group, or failovers without one, are still starting other applications. */
  readonly isGroupBusy: (scenario: Principal) => boolean;
}

export interface ObservedFence extends FenceObservation {
  readonly place: FenceTarget;
  readonly lacks: readonly RegionPermission[];
}

/** What the effects of one run need. */
export interface FencingContext {
  readonly request: FencingRequest;
  readonly before: FencingResult | undefined;
  readonly observations: ReadonlyMap<string, ObservedFence>;
  readonly deps: FencingDeps;
}

export type LocateContext = Omit<FencingContext, 'deps'> & Pick<FencingDeps, 'clock'>;

/** For the region of an action, which is always a reachable one. */
export function observedIn({ observations }: FencingContext, region: string): ObservedFence {
  const observed = observations.get(region);
  if (observed === undefined) throw new Error(`the fence in ${region} has not been read`);
  return observed;
}

/** @returns the fence state of each reachable region */
export async function readFences(
  request: FencingRequest,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, ObservedFence>> {
  const shouldRead = ({ verdict }: FencingRegion) =>
    request.placement !== undefined || (verdict !== 'Failed' && verdict !== 'Unreachable');
  const readRegion = async ({ region, forbidden }: FencingRegion): Promise<[string, ObservedFence][]> => {
    const access = deps.clusters.region(region, request.scenario);
    if (access.kind === 'unavailable') return [];
    const settings = { ...request.spec.replication, known: request.uncopiedData };
    const place = { cluster: access.cluster, scenario: request.scenario, settings };
    const read = async (bounded: AbortSignal): Promise<ObservedFence> => {
      const lacks = await deps.rights(access.cluster, bounded);
      const denied =
        forbidden ?? (lacks.includes('bothWays') ? describeLacking(region, ['bothWays']) : undefined);
      const reading = deps.readFence(place, bounded);
      const fence = await (denied === undefined ? reading : unlessForbidden(reading, undefined));
      const { left, closedAt } = request.placement ?? {};
      const isMissing = left?.region === region && closedAt !== undefined && (fence ?? denied) === undefined;
      const isUnbound = isMissing && (await readSpared(place, bounded)) !== undefined;
      return { place, fence, denied, lacks, isUnbound };
    };
    const outcome = await outcomeOf(withinDeadline(deps.clock, FENCE_READ_TIMEOUT, signal, read), signal);
    // The RegionHealth reports why the region is unreachable.
    return outcome.kind === 'done' ? [[region, outcome.value]] : [];
  };
  return new Map((await Promise.all(request.regions.filter(shouldRead).map(readRegion))).flat());
}

/** Write access to a fence or to the store must not allow fencing namespaces outside the scenario. */
export const isOwnPlacement = (
  { regions }: FencingRequest,
  { active, left = active }: Pick<Placement, 'active' | 'left'>,
): boolean =>
  [active, left].every((side) =>
    regions.some(
      ({ region, namespaces }) =>
        region === side.region && side.namespaces.every((namespace) => namespaces.includes(namespace)),
    ),
  );

/** @param fromLastRun the placement that the last run found, which may not be in the status yet */
export function newestPlacement(
  request: FencingRequest,
  fromLastRun: Placement | undefined,
  observations: ReadonlyMap<string, FenceObservation>,
): Placement | undefined {
  const fences = [...observations.values()]
    .flatMap(({ fence }) => fence ?? [])
    .filter((fence) => isOwnPlacement(request, fence));
  const ended = fences.filter(({ state }) => state !== 'Moving');
  const known = newestOf([
    fromLastRun,
    request.placement,
    ...ended.filter(({ settled }) => settled),
    ...ended,
  ]);
  return (
    requestedPlacement(request.requestedRegion, [known, request.targetPlacement, ...fences], request.spec) ??
    known
  );
}
/** Records the earlier moves in the placement, and so in the fences, where they outlive the scenario and its cluster. */
export function withMoveHistory({ request, observations }: FencingContext, placement: Placement): Placement {
  const inFences = [...observations.values()].map(({ fence }) => fence?.movedBy);
  const movedBy = mergedMoves([...inFences, placement.movedBy, request.movedBy]);
  return movedBy === undefined ? placement : { ...placement, movedBy };
}
