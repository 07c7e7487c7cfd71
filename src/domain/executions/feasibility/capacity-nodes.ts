/**
 * Computes the free capacity of each node in the recovery cluster and whether a pod may be scheduled on it. The rules
 * follow the scheduler, except that inter-pod affinity and topology spread are not checked: "fits" means only that
 * requests, labels and taints allow it.
 */

import { fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Amounts, amountsAt, plus } from '../../base/quantity.ts';
import { isSchedulableNode, type NodeTraits, taintsOf } from '../../objects/nodes.ts';
import { MOVER_NAMESPACE } from '../../objects/own-names.ts';
import { hasTerminated } from '../../objects/pod-phase.ts';
import { type Demand, podAmounts } from './capacity-demand.ts';
import { ownerAmong } from './capacity-owner.ts';

/**
 * Returns the capacity of the nodes that are ready and not cordoned.
 * @param pods all pods in the cluster
 * @param demands workloads whose existing pods (from an earlier recovery) must not be counted twice
 */
export function nodeCapacities(
  nodes: readonly KubeObject[],
  pods: readonly KubeObject[],
  demands: readonly Demand[],
): readonly NodeCapacity[] {
  const requested = requestedByNode(pods, demands);
  return nodes.filter(isSchedulableNode).map((node) => ({
    name: node.metadata.name,
    labels: node.metadata.labels ?? {},
    taints: taintsOf(node),
    allocatable: amountsAt(node, 'status', 'allocatable'),
    requested: requested.get(node.metadata.name) ?? new Map(),
  }));
}

function requestedByNode(
  pods: readonly KubeObject[],
  demands: readonly Demand[],
): ReadonlyMap<string, Amounts> {
  const ownerOf = ownerAmong(demands);
  const requested = new Map<string, Amounts>();
  for (const pod of pods) {
    const node = textAt(pod, 'spec', 'nodeName');
    if (node === undefined || hasTerminated(pod) || ownerOf(pod) !== undefined) continue;
    // Mover Pods end by themselves, and a move starts some of its own before the application.
    if (pod.metadata.namespace === MOVER_NAMESPACE) continue;
    const amounts = plus(podAmounts(fieldsAt(pod, 'spec'), 'requests'), new Map([['pods', 1]]));
    requested.set(node, plus(requested.get(node) ?? new Map(), amounts));
  }
  return requested;
}

export interface NodeCapacity extends NodeTraits {
  readonly allocatable: Amounts;
  /** The total requests of the pods already on the node. */
  readonly requested: Amounts;
}
