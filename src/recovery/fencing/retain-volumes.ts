/** Keeps the deletion of Pods from destroying their volumes. */

import { arrayAt, at, textAt } from '../../api/fields.ts';
import { controllerOf, isPresent, type KubeObject } from '../../api/object.ts';
import { uniqueBy } from '../../domain/base/alike.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { retainPvc } from '../../replication/volumes/kept-volumes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { listIn, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';

const pvcsOf = (pod: KubeObject): readonly { readonly namespace: string; readonly name: string }[] =>
  arrayAt(pod, 'spec', 'volumes').flatMap((volume) => {
    const name =
      at(volume, 'ephemeral') === undefined
        ? textAt(volume, 'persistentVolumeClaim', 'claimName')
        : `${pod.metadata.name}-${textAt(volume, 'name')}`;
    return name === undefined ? [] : { namespace: pod.metadata.namespace ?? '', name };
  });

/** It is being deleted, or a Pod owns it: as an ephemeral volume, or by a StatefulSet's retention policy. */
const goesWithPod = (pvc: KubeObject): boolean =>
  !isPresent(pvc) || pvc.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod') === true;

/** The Pods of a Job stop together, because the Job is suspended. */
const stoppedWith = (pod: KubeObject): string =>
  controllerOf(pod)?.kind === 'Job' ? `${controllerOf(pod)?.uid}` : keyText(pod.metadata);

/**
 * Retains the volumes of these Pods, or only those that would go with them, and then stops the Pods. One is left running
 * only if its volume might go with it. Other failures delay nothing, because settling the region repeats this.
 * @throws KubeError if a Pod was left running
 */
export async function withVolumesRetained(
  place: { readonly cluster: Cluster; readonly scenario: ScenarioName },
  { pods, which }: { readonly pods: readonly KubeObject[]; readonly which: 'all' | 'endangered' },
  stop: (pods: readonly KubeObject[]) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const keys = uniqueBy(pods.flatMap(pvcsOf), keyText);
  const namespaces = [...new Set(keys.map(({ namespace }) => namespace))];
  const listed = await outcomeOf(listIn(place.cluster, PVCS, { namespaces }, signal), signal);
  const retain = async (key: (typeof keys)[number]): Promise<void> => {
    const pvc =
      listed.kind === 'done'
        ? listed.value.find(({ metadata }) => keyText(metadata) === keyText(key))
        : await place.cluster.get(PVCS, key, signal);
    if (pvc === undefined) return;
    if (goesWithPod(pvc)) await retainPvc(place, pvc, signal);
    else if (which === 'all') await outcomeOf(retainPvc(place, pvc, signal), signal);
  };
  const errors = new Map<string, Error>();
  await inParallel(keys, MAX_PARALLEL_REQUESTS, async (key) => {
    const outcome = await outcomeOf(retain(key), signal);
    if (outcome.kind !== 'done') errors.set(keyText(key), outcome.error);
  });
  const held = pods.filter((pod) => pvcsOf(pod).some((key) => errors.has(keyText(key)))).map(stoppedWith);
  await stop(pods.filter((pod) => !held.includes(stoppedWith(pod))));
  for (const error of errors.values()) throw error;
}
