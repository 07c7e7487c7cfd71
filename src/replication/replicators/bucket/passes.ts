/** Runs the passes of a bucket copy as mover Pods in the standby region. The Pods are the only record of a pass. */

import type { KubeObject } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import type { BucketLocation, BucketSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { type Instant, instant, minutes } from '../../../domain/base/time.ts';
import { moverPod, type PodRun, startOfTask } from '../../../domain/data/mover/pod.ts';
import { notEnabledIn } from '../../../domain/data/mover/settings.ts';
import {
  failure,
  type MoverFailure,
  type MoverResult,
  type RemoteBucket,
} from '../../../domain/data/mover/task.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { removeExactly } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { readSettings } from '../../../system/store/credentials.ts';
import { creatorMetadata } from '../../volumes/kinds.ts';
import { MOVER_LABEL } from '../../volumes/labels.ts';
import { settingsIn } from '../../volumes/mover/access.ts';
import { createPod, followPod, notStarted } from '../../volumes/task-pods.ts';
import { clusterOf, type ReplicatorDeps, type Subject } from '../replicator.ts';

const PASS_ANNOTATION = 'antipode.dev/pass';
const START_TIMEOUT = minutes(5);

/** The pass copies everything that was written before this time. */
export const startOfPass = (pod: KubeObject): Instant => startOfTask(pod) ?? instant(0);

type PassResult = Extract<MoverResult, { kind: 'BucketCopied' }> | MoverFailure;

/** Undefined while the pass runs. @throws KubeError */
async function resultOf(run: PodRun, region: Cluster, signal: AbortSignal): Promise<PassResult | undefined> {
  if (run.kind === 'PodOverdue') return notStarted(run, region, signal);
  if (run.kind !== 'PodEnded') return undefined;
  const { result } = run;
  return result.kind === 'BucketCopied' || result.kind === 'Failed'
    ? result
    : failure('InvalidTask', result.kind);
}

/** All methods throw KubeError and StoreError. */
export interface Passes {
  /**
   * Returns the Pod of this kind of pass, and deletes all others, including one that can never start. `isAlone` is
   * false until those are gone.
   */
  only(
    kind: 'regular' | 'final' | 'none',
    signal: AbortSignal,
  ): Promise<{
    readonly pod: KubeObject | undefined;
    readonly result: PassResult | undefined;
    readonly isAlone: boolean;
  }>;
  /** @returns why it cannot start */
  start(kind: 'regular' | 'final', signal: AbortSignal): Promise<string | undefined>;
  remove(pod: KubeObject, signal: AbortSignal): Promise<void>;
}

export function bucketPasses(
  settings: BucketSpec,
  { scenario, spec, name, epoch }: Subject,
  deps: ReplicatorDeps,
): Passes {
  const { secrets, random, objectiveUid: objective } = deps.replicatorServices;
  const region = () => clusterOf(spec.recovery.region, scenario, deps);
  const id = distinctName(`bucket-${name}`, [scenario.namespace, scenario.name, name], 56);
  const markOf = (kind: string): string =>
    distinctName(`${kind}-${epoch}`, [JSON.stringify([settings.source, settings.recovery])], 63);
  const remove = async (pod: KubeObject, signal: AbortSignal): Promise<void> => {
    await removeExactly(region(), PODS, pod, signal);
  };
  const remoteOf = async (
    location: BucketLocation,
    side: string,
    signal: AbortSignal,
  ): Promise<RemoteBucket> => {
    const { credentials, authority } = await readSettings(
      location,
      secrets,
      signal,
      `replicators[${name}].bucket.${side}.credentialsSecret`,
    );
    const { bucket, prefix, endpoint, forcePathStyle: isPathStyle } = location;
    return {
      path: prefix === undefined ? bucket : `${bucket}/${prefix}`,
      region: location.region,
      endpoint,
      isPathStyle,
      credentials,
      caCertificate: authority,
    };
  };
  return {
    remove,
    only: async (kind, signal) => {
      const { items } = await region().list(
        PODS,
        { namespace: MOVER_NAMESPACE, labelSelector: `${MOVER_LABEL}=${id}` },
        signal,
      );
      const live = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
      const found = live.find(({ metadata }) => metadata.annotations?.[PASS_ANNOTATION] === markOf(kind));
      const following = { region: region(), clock: deps.clock, startTimeout: START_TIMEOUT };
      const run = found && (await followPod(found, following, signal));
      const pod = run?.kind === 'PodWithoutTask' ? undefined : found;
      for (const other of live) if (other !== pod) await remove(other, signal);
      const result = run && (await resultOf(run, region(), signal));
      return { pod, result, isAlone: items.every((item) => item === pod) };
    },
    start: async (kind, signal) => {
      const mover = await settingsIn(region(), signal);
      if (mover === undefined) return notEnabledIn(spec.recovery.region);
      const [from, to] = await Promise.all([
        remoteOf(settings.source, 'source', signal),
        remoteOf(settings.recovery, 'recovery', signal),
      ]);
      const podName = `${id}-${Math.floor(random() * 36 ** 6).toString(36)}`;
      const { labels, annotations } = creatorMetadata({ ...scenario, objective }, 'bucket');
      const marks = {
        labels: { ...labels, [MOVER_LABEL]: id },
        annotations: { ...annotations, [PASS_ANNOTATION]: markOf(kind) },
      };
      const bytesPerSecond = mover.bytesPerSecond && mover.bytesPerSecond / mover.maxPods;
      await createPod(
        moverPod({ name: podName, marks }, mover, podName),
        { version: 1, from, to, epoch, maxDeletions: settings.maxDeletions, bytesPerSecond },
        { region: region(), clock: deps.clock },
        signal,
      );
      return undefined;
    },
  };
}
