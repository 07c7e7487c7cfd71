/** Groups the PVCs of software that no profile recognises. Pure. */
import { controllerOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { isReady } from '../../objects/nodes.ts';
import { type ConsistencyGroup, setsBy } from './consistency-groups.ts';

/**
 * Without a profile, the PVCs of a Pod, and those of a StatefulSet's ready Pods, may be one database.
 * @param users the Pods by key of the PVC
 */
export function workloadGroups(
  users: ReadonlyMap<string, readonly KubeObject[]>,
): readonly ConsistencyGroup[] {
  const workloadOf = (pod: KubeObject): string => {
    const owner = controllerOf(pod);
    return owner?.kind === 'StatefulSet' && isReady(pod)
      ? `${pod.metadata.namespace}/${owner.name}`
      : objectKey(pod);
  };
  // A PVC that several workloads share does not tie them together.
  const keyOf = (claim: string) =>
    [...new Set(users.get(claim)?.map(workloadOf))].toSorted().join() || undefined;
  return setsBy([...users.keys()].toSorted(), keyOf).map((claims) => ({ claims, members: [] }));
}
