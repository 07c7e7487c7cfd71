/** Lets Antipode's own Pods run in a cluster whose nodes are all tainted. */

import { tolerationsFor } from '../../domain/data/volumes/scheduling.ts';
import { isSchedulableNode } from '../../domain/objects/nodes.ts';
import type { Cluster } from './cluster.ts';
import { listOf, unlessForbidden } from './requests.ts';
import { NODES } from './resource-types.ts';

/**
 * The tolerations for a Pod that may run on any node.
 * @param tolerations those that it has already. They stay as they are if a node accepts them, or if listing nodes is
 *   forbidden. A Pod that then cannot be scheduled reports the taint.
 * @throws KubeError
 */
export async function tolerationsIn(
  cluster: Cluster,
  signal: AbortSignal,
  tolerations: readonly unknown[] = [],
): Promise<readonly unknown[]> {
  const nodes = await unlessForbidden(listOf(cluster, NODES, {}, signal), undefined);
  return nodes === undefined
    ? tolerations
    : [...tolerations, ...tolerationsFor(undefined, nodes.filter(isSchedulableNode), { tolerations })];
}
