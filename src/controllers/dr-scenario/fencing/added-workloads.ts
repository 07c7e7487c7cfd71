/**
 * Finds the workloads that were added in a region which `kubectl dr open` gives up. No recovery point has them if the
 * failover was unfinished. As when replication is reversed, those from before the application's arrival are not its own.
 */
import { controllerOf, groupOf, type KubeObject, objectKey, refOf } from '../../../api/object.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { isObservedFenced } from '../../../domain/executions/fencing/decisions.ts';
import { arrivalIn } from '../../../domain/executions/fencing/placement.ts';
import { isStranger, membersOf, sideOf } from '../../../domain/executions/fencing/pod-membership.ts';
import { isSystemNamespace } from '../../../domain/graph/selection/cluster-supplied.ts';
import { exclusionMatcher } from '../../../domain/graph/selection/exclusion.ts';
import { hasLabels, selectedKindMatcher } from '../../../domain/graph/selection/select.ts';
import { isCustom } from '../../../domain/objects/kinds.ts';
import { ownerChainOf } from '../../../replication/restore/owner-chain.ts';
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
import type { ObservedFence } from './read-fences.ts';
import type { FencingRequest } from './request.ts';

const WORKLOADS = [DEPLOYMENTS, STATEFUL_SETS, DAEMON_SETS, CRON_JOBS, JOBS, PODS];

/** @throws KubeError */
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
