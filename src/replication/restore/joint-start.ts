/** Creates the Pods that a restored StatefulSet holds back. domain/workloads/joint-start.ts explains why. */
import { controllerOf, type KubeObject, objectKey } from '../../api/object.ts';
import type { PointManifest } from '../../domain/protection/point.ts';
import {
  holdsBackPods,
  memberPod,
  ordinalsToStart,
  revisionFor,
} from '../../domain/workloads/joint-start.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { createIfAbsent } from '../../kube/create-if-absent.ts';
import { getOne, listOf, POD, PVC } from '../volumes/kinds.ts';

const REVISION = { group: 'apps', kind: 'ControllerRevision' };

/** Idempotent. It does nothing for other workloads. @throws KubeError */
export async function startMembersTogether(
  set: KubeObject,
  { volumes = [] }: Pick<PointManifest, 'volumes'>,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  if (!holdsBackPods(set)) return;
  const { namespace = '', uid } = set.metadata;
  const pods = await listOf(target, POD, { namespace }, signal);
  // Its existence shows that admission policies and fences accept these Pods from the controller.
  const sibling = pods.find(
    (pod) => controllerOf(pod)?.uid === uid && pod.metadata.deletionTimestamp === undefined,
  );
  if (sibling === undefined) return;
  const pvcs = await listOf(target, PVC, { namespace }, signal);
  const withData = new Set(
    volumes.filter(({ strategy }) => strategy !== 'Exclude').map(({ claim }) => claim),
  );
  for (const ordinal of ordinalsToStart(set, {
    pods,
    pvcs,
    hasData: (pvc) => withData.has(objectKey(pvc)),
  })) {
    const name = revisionFor(set, ordinal);
    const revision =
      name === undefined ? undefined : await getOne(target, REVISION, { namespace, name }, signal);
    if (revision !== undefined)
      await createIfAbsent(memberPod(set, ordinal, revision, sibling), target, signal);
  }
}
