/** Finds the workloads that a fence has to cover. */
import { isDeepStrictEqual } from 'node:util';
import { controllerOf, groupOf, type KubeObject, objectKey, refOf } from '../../../api/object.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { between, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { mayHaveController } from '../../../domain/data/platform/controllers.ts';
import { isObservedFenced } from '../../../domain/executions/fencing/decisions.ts';
import { nextEpoch } from '../../../domain/executions/fencing/epochs.ts';
import { arrivalIn } from '../../../domain/executions/fencing/placement.ts';
import {
  componentsOf,
  isStranger,
  membersOf,
  sideOf,
  withNewMembers,
} from '../../../domain/executions/fencing/pod-membership.ts';
import { MAX_PREFLIGHT_WAIT, standbyPlacement } from '../../../domain/executions/fencing/standby-fence.ts';
import { isSystemNamespace } from '../../../domain/graph/selection/cluster-supplied.ts';
import { exclusionMatcher } from '../../../domain/graph/selection/exclusion.ts';
import { hasLabels, selectedKindMatcher } from '../../../domain/graph/selection/select.ts';
import { isCustom } from '../../../domain/objects/kinds.ts';
import { ownerChainOf } from '../../../replication/restore/decide-in-target.ts';
import { listIn, MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import {
  CRON_JOBS,
  DAEMON_SETS,
  DEPLOYMENTS,
  JOBS,
  PODS,
  STATEFUL_SETS,
} from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { answerWithin } from '../../optional-read.ts';
import type { FencingContext, ObservedFence } from './read-fences.ts';
import type { FencingRequest, FencingResult } from './request.ts';

/** Both regions may be accepting writes meanwhile. */
const STORE_WAIT = seconds(2);

type Members = Pick<FencingResult, 'coveredPoint' | 'components'> & { readonly placement: Placement };

/** @throws StoreError */
export async function readMembers(
  { request: { scenario, point, spec }, deps }: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<Members> {
  const { left, active } = placement;
  if (point === undefined || left === undefined) return { placement };
  const manifest = await deps.points(spec, scenario).manifest(point, signal);
  if (manifest?.sourceRegion !== active.region) return { placement };
  return {
    placement: {
      ...placement,
      left: withNewMembers(left, active, manifest.objects),
      active: withNewMembers(active, active, manifest.objects),
    },
    coveredPoint: point,
    components: componentsOf(manifest.objects, active.namespaces),
  };
}

/** @returns undefined if the store fails or is slow. Then fence the known members, and call {@link readMembers}. */
export async function membersWithoutDelay(
  context: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<Members | undefined> {
  const { request, before, deps } = context;
  const { point } = request;
  const isCovered =
    point === before?.coveredPoint && isDeepStrictEqual(before?.placement?.left, placement.left);
  if (point === undefined || isCovered) return { placement, coveredPoint: point };
  const answer = await answerWithin(deps.clock, STORE_WAIT, signal, (bounded) =>
    readMembers(context, placement, bounded),
  );
  return answer.kind === 'answered' ? answer.value : undefined;
}

const WORKLOADS = [DEPLOYMENTS, STATEFUL_SETS, DAEMON_SETS, CRON_JOBS, JOBS, PODS];

/**
 * Finds the workloads that were added in a region which `kubectl dr open` gives up. No recovery point has them if the
 * failover was unfinished. As when replication is reversed, those from before the application's arrival are not its own.
 * @throws KubeError
 */
export async function withAddedWorkloads(
  { scenario, spec, targetPlacement }: Pick<FencingRequest, 'scenario' | 'spec' | 'targetPlacement'>,
  placement: Placement,
  observations: ReadonlyMap<string, ObservedFence>,
  signal: AbortSignal,
): Promise<Placement> {
  const { left, execution, standby } = placement;
  if (left?.members === undefined || (execution ?? standby) !== undefined) return placement;
  const observed = observations.get(left.region);
  if (observed === undefined || observed.denied !== undefined || isObservedFenced(observed, left.region))
    return placement;
  const { arrivedAt } = arrivalIn(left.region, [observed.fence, targetPlacement]);
  if (arrivedAt === undefined) return placement;
  const lists = await Promise.all(
    WORKLOADS.map((type) => listIn(observed.place.cluster, type, left, signal)),
  );
  const { resources } = spec;
  const [isChosen, isExcluded] = [selectedKindMatcher(resources), exclusionMatcher(resources)];
  const isSelected = (object: KubeObject): boolean => {
    const { namespace = '' } = object.metadata;
    // The scenario's exclusions have the names of its source.
    const ref = {
      ...refOf(object),
      namespace: resources.namespaces[left.namespaces.indexOf(namespace)] ?? namespace,
    };
    return !isSystemNamespace(namespace) && hasLabels(object, resources) && isChosen(ref) && !isExcluded(ref);
  };
  // An operator's Pods are covered through the resource that owns them, if that is the application's.
  const owned = await inParallel(lists.flat(), MAX_PARALLEL_REQUESTS, async (object) => {
    const owner = controllerOf(object);
    if (owner === undefined)
      return isStranger(object, scenario, arrivedAt) || !isSelected(object) ? [] : [object];
    if (!isCustom(groupOf(owner.apiVersion))) return [];
    const owners = await ownerChainOf(observed.place.cluster, object, signal);
    const isOwn = owners.some(isSelected) && !owners.some((one) => isStranger(one, scenario, arrivedAt));
    return isOwn ? [object, ...owners] : [];
  });
  const added = owned.flat().map((object) => ({ key: objectKey(object) }));
  const members = [...left.members, ...membersOf(added, left.namespaces)];
  return {
    ...placement,
    left: { ...left, ...sideOf(left.region, left.namespaces, members) },
  };
}

/**
 * Plans the fence that `spec.gitOps.fenceStandby` asks for.
 * @returns the standby placement, or else the current one. @throws StoreError
 */
export async function planStandbyFence(
  run: FencingContext & Pick<FencingResult, 'placement' | 'uncheckedSince'>,
  point: string,
  signal: AbortSignal,
): Promise<Placement | undefined> {
  const { request, deps, placement, uncheckedSince } = run;
  const { scenario, spec, inheritedEpoch, role } = request;
  const manifest = await deps.points(spec, scenario).manifest(point, signal);
  if (manifest?.sourceRegion !== spec.source.region) return placement;
  const mayWait =
    uncheckedSince !== undefined && between(uncheckedSince, deps.clock.tick()) < MAX_PREFLIGHT_WAIT;
  // The fence must not stop the recovery region's own add-on.
  if (role === 'Provided' || (mayWait && mayHaveController(manifest))) return placement;
  const start = {
    epoch: nextEpoch([placement, { epoch: inheritedEpoch }]),
    startedAt: toRfc3339(deps.clock.now()),
  };
  return standbyPlacement(spec, placement, manifest.objects, start);
}
