/** Removes leader election state that describes other data than the volumes now have. */

import { type KubeObject, objectKey } from '../../api/object.ts';
import { claimsOf, expectedPods } from '../../domain/data/startup/members.ts';
import { staleElectionKeys } from '../../domain/graph/selection/leader-election.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listOf, patchOne } from '../../system/kube/requests.ts';
import { CONFIG_MAPS, PODS, PVCS } from '../../system/kube/resource-types.ts';

/** Idempotent. It changes nothing while a member exists. @throws KubeError */
export async function resetElection(
  set: KubeObject,
  isRestored: (pvc: KubeObject) => boolean,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { namespace = '' } = set.metadata;
  const members = expectedPods(set);
  const objects = [
    ...(await listOf(cluster, { group: '', kind: 'Endpoints' }, { namespace }, signal)),
    ...(await listOf(cluster, CONFIG_MAPS, { namespace }, signal)),
  ].filter((object) => staleElectionKeys(object, members, []).length > 0);
  if (objects.length === 0) return;
  const claims = new Set(members.flatMap(claimsOf));
  const pvcs = await listOf(cluster, PVCS, { namespace }, signal);
  if (!pvcs.some((pvc) => claims.has(objectKey(pvc)) && isRestored(pvc))) return;
  // The Pods are read last, so a member that starts now and takes the lock makes the patch conflict.
  const pods = await listOf(cluster, PODS, { namespace }, signal);
  for (const object of objects) {
    const keys = staleElectionKeys(object, members, pods);
    const annotations = Object.fromEntries(keys.map((key) => [key, null]));
    if (keys.length > 0) await patchOne(cluster, object, { metadata: { annotations } }, signal);
  }
}
