/** Names the operators that ran in the target before a CRD was restored. Some check only at their start which kinds exist. */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, refOf } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { type Clock, seconds } from '../../../domain/base/time.ts';
import { allowsWatch } from '../../../domain/data/platform/controllers.ts';
import { podsOfWorkload } from '../../../domain/data/workloads/unready-pods.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { CRDS, PODS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { isVisible } from '../../dr-scenario/feasibility/platform.ts';
import { readPlatform } from '../../dr-scenario/feasibility/platform-survey.ts';
import { answerWithin, readIfAllowed } from '../../optional-read.ts';

/** A warm standby or an earlier execution may have restored the CRD, so its age decides. */
export async function lateCrdNotes(
  objects: readonly KubeObject[],
  target: Cluster,
  clock: Clock,
  signal: AbortSignal,
): Promise<string[]> {
  const crds = objects.filter(({ kind }) => kind === CRDS.kind);
  if (crds.length === 0) return [];
  const answer = await answerWithin(clock, seconds(15), signal, async (bounded) => {
    const restored = (
      await inParallel(crds, MAX_PARALLEL_REQUESTS, (crd) => readIfAllowed(refOf(crd), target, bounded))
    ).flatMap((crd) => (crd?.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] ? crd.metadata : []));
    if (restored.length === 0) return [];
    const notes: string[] = [];
    for (const { key, workload, rules } of (await readPlatform(target, { clock, signal: bounded }))
      .controllers) {
      const watched = restored.filter(({ name }) => {
        const [resource = '', group = ''] = name.split(/\.(.*)/);
        return [...rules.values()].flat().some((rule) => allowsWatch(rule, { group, resource }));
      });
      if (watched.length === 0 || !isVisible(key, target)) continue;
      const starts = await containerStarts(workload, target, bounded);
      const late = watched.flatMap(({ name, creationTimestamp = '' }) =>
        starts.some((start) => start < creationTimestamp) ? name : [],
      );
      const { namespace, name } = workload.metadata;
      if (late.length > 0)
        notes.push(
          `${key} started before the CRD ${firstFew(late, 2)} was restored, and may ignore that kind. In ${target.name}, run: kubectl -n ${namespace} rollout restart ${workload.kind.toLowerCase()}/${name}`,
        );
    }
    return notes;
  });
  return answer.kind === 'answered'
    ? answer.value
    : [
        `Operators that ran before their CRDs were restored may need a restart. They could not be listed: ${answer.problem}`,
      ];
}

/** @returns when each running container of the workload started, in RFC 3339. @throws KubeError */
async function containerStarts(workload: KubeObject, cluster: Cluster, signal: AbortSignal) {
  const pods = await listOf(cluster, PODS, { namespace: workload.metadata.namespace ?? '' }, signal);
  return podsOfWorkload(workload, pods)
    .flatMap((pod) => arrayAt(pod, 'status', 'containerStatuses'))
    .flatMap((status) => textAt(status, 'state', 'running', 'startedAt') ?? []);
}
