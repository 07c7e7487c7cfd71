/** Inspects the mover Job of a ReplicationSource: whether its Pod is running, and if not, why. */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { conditionOf } from '../../../domain/graph/readiness/verdict.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { listOf, POD } from '../kinds.ts';

const JOB = { group: 'batch', kind: 'Job' } as const;

/** @throws KubeError */
export async function moverRuns(origin: KubeObject, source: Cluster, signal: AbortSignal): Promise<boolean> {
  const jobs = await jobsOf(origin, source, signal);
  return jobs.some((job) => (numberAt(job, 'status', 'ready') ?? 0) > 0);
}

/** Returns why no mover is running, as a clause that points to what to check. @throws KubeError */
export async function whyNoMover(origin: KubeObject, source: Cluster, signal: AbortSignal): Promise<string> {
  const { namespace = '' } = origin.metadata;
  for (const { metadata } of await jobsOf(origin, source, signal)) {
    const labelSelector = `batch.kubernetes.io/job-name=${metadata.name}`;
    const [pod] = await listOf(source, POD, { namespace, labelSelector }, signal);
    if (pod !== undefined) return describePod(pod);
  }
  return 'it has no Pod; check its Events, and the VolumeSnapshot and PVC that VolSync creates for it';
}

async function jobsOf(
  { metadata: { namespace = '', uid } }: KubeObject,
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const jobs = await listOf(source, JOB, { namespace }, signal);
  return jobs.filter(({ metadata: { ownerReferences = [] } }) =>
    ownerReferences.some((owner) => owner.uid === uid),
  );
}

function describePod(pod: KubeObject): string {
  const scheduled = conditionOf(pod, 'PodScheduled');
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  const why =
    (scheduled?.status === 'False' ? scheduled.message : undefined) ??
    textAt(container, 'state', 'waiting', 'message') ??
    textAt(container, 'state', 'waiting', 'reason') ??
    'check its Events';
  return `its Pod ${pod.metadata.name} is ${textAt(pod, 'status', 'phase') ?? 'not started'}: ${why}`;
}
