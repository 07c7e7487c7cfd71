/**
 * A deleted PVC is application data for as long as a Pod uses it. A fence ends that Pod, so a move recreates the PVC on
 * its retained volume. The final capture can then read it, and a rollback starts the Pod with it.
 */

import { at, textAt } from '../../api/fields.ts';
import { isPresent, type KubeObject, objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { claimRef } from '../../domain/data/mover/staging-state.ts';
import { namesPvc } from '../../domain/data/volumes/surviving-volume.ts';
import type { FencedSide } from '../../domain/executions/fencing/pod-membership.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import { retainPvc } from '../../replication/volumes/kept-volumes.ts';
import { volumeNameOf } from '../../replication/volumes/kinds.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listIn, patchOne } from '../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import { rebound } from '../pvc-restore/swap.ts';
import type { FenceTarget } from './fence.ts';
import { livePods } from './stop-pods.ts';

/** @throws KubeError */
export async function deletedPvcsInUse(
  cluster: Cluster,
  side: FencedSide,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const deleted = (await listIn(cluster, PVCS, side, signal)).filter(
    (pvc) => !isPresent(pvc) && textAt(pvc, 'status', 'phase') === 'Bound',
  );
  const pods = deleted.length === 0 ? [] : (await livePods(cluster, side, signal)).filter(isPresent);
  return deleted.filter(({ metadata: { namespace, name } }) =>
    pods.some((pod) => pod.metadata.namespace === namespace && claimNamesOf(at(pod, 'spec')).includes(name)),
  );
}

/**
 * Does the next step for each PVC.
 * @param pvcs as they were before their Pods were stopped
 * @returns those that are not back yet, with any error
 */
export async function recreatePvcs(
  place: FenceTarget,
  pvcs: readonly KubeObject[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const pending: string[] = [];
  for (const pvc of pvcs) {
    const outcome = await outcomeOf(recreatePvc(place, pvc, signal), signal);
    if (outcome.kind !== 'done') pending.push(`${objectKey(pvc)} (${outcome.error.message})`);
    else if (!outcome.value) pending.push(objectKey(pvc));
  }
  return pending;
}

/** @returns whether nothing is left to do. @throws KubeError */
async function recreatePvc(
  { cluster, scenario }: FenceTarget,
  pvc: KubeObject,
  signal: AbortSignal,
): Promise<boolean> {
  const live = await cluster.get(PVCS, pvc.metadata, signal);
  if (live !== undefined) {
    if (!isPresent(live) || textAt(live, 'status', 'phase') === 'Pending') return false;
    // The retention ends if this PVC is used again, so the volume must have its new UID.
    await retainPvc({ cluster, scenario }, live, signal);
    return true;
  }
  const volume = await cluster.get(PERSISTENT_VOLUMES, { name: volumeNameOf(pvc) ?? '' }, signal);
  if (volume === undefined || !namesPvc(volume, pvc)) return true;
  if (claimRef(volume, 'uid') !== undefined)
    await patchOne(cluster, volume, { spec: { claimRef: { uid: null, resourceVersion: null } } }, signal);
  const fresh = rebound(pvc, volume);
  // The fence admits a PVC only with this label.
  const labels = { [SCENARIO_LABEL]: scenarioLabel(scenario), ...pvc.metadata.labels };
  await cluster.create({ ...fresh, metadata: { ...fresh.metadata, labels } }, signal);
  return false;
}
