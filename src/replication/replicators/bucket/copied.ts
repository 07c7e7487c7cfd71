/** Replicates a bucket by repeated copies. Its data is safe as of the start of the last complete pass. */
import type { KubeObject } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import { type BucketSpec, DEFAULT_MAX_DELETIONS } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../../domain/base/first-few.ts';
import {
  type Instant,
  instant,
  laterBy,
  millis,
  minutes,
  rpoOf,
  seconds,
} from '../../../domain/base/time.ts';
import {
  explainFailure,
  moverPod,
  type PodRun,
  podState,
  startOfTask,
} from '../../../domain/data/mover/pod.ts';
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
import { readSettings } from '../../../system/store/secrets.ts';
import { creatorMetadata, MOVER_LABEL } from '../../volumes/kinds.ts';
import { settingsIn } from '../../volumes/mover/access.ts';
import { createPod, followPod, notStarted } from '../../volumes/task-pods.ts';
import {
  clusterOf,
  describeDoubt,
  failed,
  finished,
  type Observed,
  type Replicator,
  type ReplicatorDeps,
  type Subject,
  stalled,
  waiting,
} from '../replicator.ts';
import { archiveScanner, checkReadable, openBucket, promoteBucket } from './bucket.ts';

const RETRY_DELAY = seconds(5);

function describeFinalPass(pod: KubeObject | undefined, location: string): string {
  const state = pod && podState(pod);
  if (state?.kind === 'running') return `running the final copy to ${location}`;
  const cause = state?.kind === 'starting' && state.detail !== undefined ? `: ${state.detail}` : '';
  return `waiting for the Pod of the final copy to ${location} to start${cause}`;
}

const heldWarning = (count: number): Observed['warning'] =>
  count === 0
    ? undefined
    : {
        reason: 'DeletionsHeld',
        message: `the copy keeps ${counted(count, 'object')} that the source no longer has. If that is intended, raise bucket.maxDeletions above ${Math.max(count, DEFAULT_MAX_DELETIONS)}`,
      };

export function copiedBucket(settings: BucketSpec, subject: Subject, deps: ReplicatorDeps): Replicator {
  const { clock } = deps;
  const { region } = subject.spec.recovery;
  const to = openBucket(settings.recovery, deps);
  const passes = bucketPasses(settings, subject, deps);
  const scan = archiveScanner(to, subject, clock);
  // Just before a pass ends, the lag is this interval plus the duration of the pass.
  const interval = millis(rpoOf(subject.spec) / 3);
  let last: Observed = { state: 'Stalled', message: `copying to ${to.location}; no pass has ended yet` };
  let nextAt: Instant | undefined;
  return {
    replicate: async (overwritable, signal) => {
      if (overwritable === 'InDoubt') return stalled(describeDoubt(subject));
      const { pod, result, isAlone } = await passes.only('regular', signal);
      if (pod !== undefined && result !== undefined) {
        const startedAt = startOfPass(pod);
        last =
          result.kind === 'Failed'
            ? stalled(explainFailure(result, region))
            : {
                state: 'Replicating',
                message: `copying to ${to.location}`,
                safeAsOf: startedAt,
                warning: heldWarning(result.heldDeletions),
              };
        nextAt = result.kind === 'Failed' ? laterBy(clock.now(), RETRY_DELAY) : laterBy(startedAt, interval);
        await passes.remove(pod, signal);
      }
      const isDue = pod === undefined && isAlone && clock.now() >= (nextAt ?? 0);
      const problem = isDue ? await passes.start('regular', signal) : undefined;
      if (problem !== undefined) return stalled(problem);
      return last.state === 'Replicating' ? { ...last, warning: last.warning ?? (await scan(signal)) } : last;
    },
    prepareDemotion: (signal) =>
      checkReadable(to, signal).then(() => finished(`${to.location} is reachable`)),
    demote: async ({ isRollback }, signal) => {
      // Nothing that the target has written is needed, and copying it back could delete from the source.
      if (isRollback) return finished('nothing is copied back');
      const { pod, result, isAlone } = await passes.only('final', signal);
      const problem = pod === undefined && isAlone ? await passes.start('final', signal) : undefined;
      if (problem !== undefined) return failed(problem);
      if (result === undefined) return waiting(describeFinalPass(pod, to.location));
      return result.kind === 'Failed'
        ? failed(explainFailure(result, region))
        : finished(`${to.location} is complete`);
    },
    promote: async (_, signal) => {
      // The epoch comes first: it stops a Pod that is created after the listing below.
      const promoted = await promoteBucket(to, subject, signal);
      return promoted.kind !== 'done' || (await passes.only('none', signal)).isAlone
        ? promoted
        : waiting(`stopping the copy to ${to.location}`);
    },
    test: (_, signal) => checkReadable(to, signal),
  };
}

// Runs the passes of a bucket copy as mover Pods in the replica's region. The Pods are the only record of a pass.

const PASS_ANNOTATION = 'antipode.dev/pass';
const START_TIMEOUT = minutes(5);

/** The pass copies everything that was written before this time. */
const startOfPass = (pod: KubeObject): Instant => startOfTask(pod) ?? instant(0);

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
function bucketPasses(settings: BucketSpec, { scenario, spec, name, epoch }: Subject, deps: ReplicatorDeps) {
  const { secrets, random, objectiveUid: objective } = deps.replicatorServices;
  const region = () => clusterOf(spec.recovery.region, scenario, deps);
  const id = distinctName(`bucket-${name}`, [scenario.namespace, scenario.name, name], 56);
  const markOf = (kind: string): string =>
    distinctName(`${kind}-${epoch}`, [JSON.stringify([settings.source, settings.recovery])], 63);
  const remove = (pod: KubeObject, signal: AbortSignal) => removeExactly(region(), PODS, pod, signal);
  const remoteOf = async (side: 'source' | 'recovery', signal: AbortSignal): Promise<RemoteBucket> => {
    const location = settings[side];
    const field = `replicators[${name}].bucket.${side}.credentialsSecret`;
    const { credentials, authority } = await readSettings(location, secrets, signal, field);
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
    /**
     * Returns the Pod of this kind of pass, and deletes all others, including one that can never start. `isAlone` is
     * false until those are gone.
     */
    only: async (kind: 'regular' | 'final' | 'none', signal: AbortSignal) => {
      const labelSelector = `${MOVER_LABEL}=${id}`;
      const { items } = await region().list(PODS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
      const live = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
      const found = live.find(({ metadata }) => metadata.annotations?.[PASS_ANNOTATION] === markOf(kind));
      const following = { region: region(), clock: deps.clock, startTimeout: START_TIMEOUT };
      const run = found && (await followPod(found, following, signal));
      const pod = run?.kind === 'PodWithoutTask' ? undefined : found;
      for (const other of live) if (other !== pod) await remove(other, signal);
      const result = run && (await resultOf(run, region(), signal));
      return { pod, result, isAlone: items.every((item) => item === pod) };
    },
    /** @returns why it cannot start */
    start: async (kind: 'regular' | 'final', signal: AbortSignal): Promise<string | undefined> => {
      const mover = await settingsIn(region(), signal);
      if (mover === undefined) return notEnabledIn(spec.recovery.region);
      const [from, to] = await Promise.all([remoteOf('source', signal), remoteOf('recovery', signal)]);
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
