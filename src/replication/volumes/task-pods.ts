/** Creates a Pod with its task, and reads its state. The mover and the bucket replicator both run such Pods. */

import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Clock, formatDuration, type Millis, seconds, toRfc3339 } from '../../domain/base/time.ts';
import {
  type PodRun,
  podRun,
  podState,
  STARTED_ANNOTATION,
  taskSecretOf,
} from '../../domain/data/mover/pod.ts';
import {
  type BucketTask,
  failure,
  type MoverFailure,
  type MoverTask,
  TASK_FILE,
} from '../../domain/data/mover/task.ts';
import type { NO_TASK } from '../../domain/data/mover/waiting.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { createIfAbsent, getOne, listOf } from '../../system/kube/requests.ts';
import { EVENTS, SECRETS } from '../../system/kube/resource-types.ts';
import { tolerationsIn } from '../../system/kube/tolerations.ts';

interface Site {
  readonly region: Cluster;
  readonly clock: Clock;
}

/** The Pod is created first and owns its Secret, so that no credentials are ever left behind. @throws KubeError */
export async function createPod(
  manifest: KubeObject,
  task: MoverTask | BucketTask | typeof NO_TASK,
  { region, clock }: Site,
  signal: AbortSignal,
): Promise<KubeObject> {
  const annotations = { ...manifest.metadata.annotations, [STARTED_ANNOTATION]: toRfc3339(clock.now()) };
  // The caller places a Pod that has a PVC, because the volume must suit the application too.
  const hasPvc = arrayAt(manifest, 'spec', 'volumes').some((one) => fieldsAt(one, 'persistentVolumeClaim'));
  const spec = {
    ...fieldsAt(manifest, 'spec'),
    ...(!hasPvc && { tolerations: await tolerationsIn(region, signal) }),
  };
  const metadata = { ...manifest.metadata, annotations };
  const pod = await region.create({ ...manifest, metadata, spec }, signal);
  const { name, uid = '' } = pod.metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name, uid }];
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: MOVER_NAMESPACE, name: taskSecretOf(pod), ownerReferences },
    stringData: { [TASK_FILE]: JSON.stringify(task) },
  };
  await createIfAbsent(secret, region, signal);
  return pod;
}

/** A Pod never starts if the operator was interrupted between creating it and its Secret. @throws KubeError */
export async function lacksTask(pod: KubeObject, region: Cluster, signal: AbortSignal): Promise<boolean> {
  if (podState(pod).kind !== 'starting') return false;
  const key = { namespace: MOVER_NAMESPACE, name: taskSecretOf(pod) };
  // A scenario's client cannot read these Secrets, which hold the credentials of all teams.
  return (await getOne(sharedClient(region), SECRETS, key, signal)) === undefined;
}

export interface Following extends Site {
  readonly startTimeout: Millis;
  /** The caller has created the Pod's Secret itself. */
  readonly hasTask?: boolean;
}

/** The step by which every mover Pod is followed. It remembers nothing, and never waits for the Pod. @throws KubeError */
export async function followPod(
  pod: KubeObject,
  { region, clock, startTimeout, hasTask = false }: Following,
  signal: AbortSignal,
): Promise<PodRun> {
  return podRun(pod, {
    now: clock.now(),
    startTimeout,
    lacksTask: !hasTask && (await lacksTask(pod, region, signal)),
  });
}

/** The result of a Pod that is overdue. @throws KubeError */
export async function notStarted(
  { pod, age }: Pick<PodRun, 'pod' | 'age'>,
  region: Cluster,
  signal: AbortSignal,
): Promise<MoverFailure> {
  const waited = formatDuration(seconds(Math.floor(age / 1000)));
  return failure('NotStarted', `after ${waited}: ${await whyNotStarted(pod, region, signal)}`);
}

/** Why a volume is not provisioned or mounted is reported only in Events. @throws KubeError */
export async function whyNotStarted(pod: KubeObject, region: Cluster, signal: AbortSignal): Promise<string> {
  const state = podState(pod);
  // The Pod's PVC has the same name.
  const fieldSelector = `type=Warning,involvedObject.name=${pod.metadata.name}`;
  const events = await listOf(region, EVENTS, { namespace: MOVER_NAMESPACE, fieldSelector }, signal);
  const detail = state.kind === 'starting' ? state.detail : undefined;
  return (
    detail ?? textAt(events.at(-1), 'message') ?? `Pod ${MOVER_NAMESPACE}/${pod.metadata.name} is starting`
  );
}
