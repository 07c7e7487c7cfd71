/** Creates the Pods that a restored StatefulSet holds back. domain/data/workloads/joint-start.ts explains why. */

import { controllerOf, isPresent, type KubeObject } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Instant } from '../../domain/base/time.ts';
import { profilesOf } from '../../domain/data/databases/profiles.ts';
import {
  arePeersDue,
  holdsBackPods,
  type Members,
  memberPod,
  ordinalsToStart,
  revisionFor,
} from '../../domain/data/workloads/joint-start.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent, getOne, listOf } from '../../system/kube/requests.ts';
import { PODS, PVCS } from '../../system/kube/resource-types.ts';

const REVISION = { group: 'apps', kind: 'ControllerRevision' };

export interface JointStart extends Pick<Members, 'hasData'> {
  readonly spec: DRScenarioSpec;
  readonly now: Instant;
}

/** Idempotent. It does nothing for other workloads. @throws KubeError */
export async function startMembersTogether(
  set: KubeObject,
  { hasData, spec, now }: JointStart,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  if (!holdsBackPods(set)) return;
  const { namespace = '', uid } = set.metadata;
  const pods = await listOf(target, PODS, { namespace }, signal);
  const members = pods.filter((pod) => controllerOf(pod)?.uid === uid && isPresent(pod));
  // Its existence shows that admission policies and fences accept these Pods from the controller.
  const [sibling] = members;
  if (sibling === undefined || !arePeersDue(members, profilesOf(spec.replication.databases), now)) return;
  const pvcs = await listOf(target, PVCS, { namespace }, signal);
  for (const ordinal of ordinalsToStart(set, { pods, pvcs, hasData })) {
    const name = revisionFor(set, ordinal);
    const revision =
      name === undefined ? undefined : await getOne(target, REVISION, { namespace, name }, signal);
    if (revision !== undefined)
      await createIfAbsent(memberPod(set, ordinal, revision, sibling), target, signal);
  }
}
