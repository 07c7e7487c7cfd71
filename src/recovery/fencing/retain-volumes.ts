/** Keeps the deletion of Pods from destroying their volumes. */

import { arrayAt, textAt } from '../../api/fields.ts';
import { isPresent, type KubeObject } from '../../api/object.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { retainPvc } from '../../replication/volumes/kept-volumes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listIn, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';

const uses = (pod: KubeObject, { metadata }: KubeObject): boolean =>
  pod.metadata.namespace === metadata.namespace &&
  arrayAt(pod, 'spec', 'volumes').some(
    (volume) =>
      (textAt(volume, 'persistentVolumeClaim', 'claimName') ??
        `${pod.metadata.name}-${textAt(volume, 'name')}`) === metadata.name,
  );

/** It is being deleted, or a Pod owns it: as an ephemeral volume, or by a StatefulSet's retention policy. */
const goesWithPod = (pvc: KubeObject): boolean =>
  !isPresent(pvc) || pvc.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod') === true;

/**
 * Retains the volumes of these Pods, or only those that would go with them.
 * @throws KubeError if one of those is not retained. The others do not delay a fence: settling the region repeats this
 */
export async function retainVolumesOf(
  place: { readonly cluster: Cluster; readonly scenario: ScenarioName },
  pods: readonly KubeObject[],
  which: 'all' | 'endangered',
  signal: AbortSignal,
): Promise<void> {
  const namespaces = [...new Set(pods.flatMap(({ metadata }) => metadata.namespace ?? []))];
  const pvcs = await listIn(place.cluster, PVCS, { namespaces }, signal);
  await inParallel(pvcs, MAX_PARALLEL_REQUESTS, async (pvc) => {
    if (!pods.some((pod) => uses(pod, pvc))) return;
    if (goesWithPod(pvc)) await retainPvc(place, pvc, signal);
    else if (which === 'all') await outcomeOf(retainPvc(place, pvc, signal), signal);
  });
}
