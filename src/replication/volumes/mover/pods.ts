/** Starts mover Pods, and follows them to their result. */

import { parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Transfer } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import { between, type Clock, type Millis, millis, seconds } from '../../../domain/base/time.ts';
import { MOVER_CONTAINER, moverPod, type PodRequest } from '../../../domain/data/mover/pod.ts';
import {
  failure,
  type MoverProgress,
  type MoverResult,
  type MoverTask,
  moverProgress,
} from '../../../domain/data/mover/task.ts';
import type { NO_TASK } from '../../../domain/data/mover/waiting.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PODS, PVCS, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { DeadlineExceededError, withinDeadline } from '../../../system/runtime/deadline.ts';
import type { ScenarioName } from '../../scenario.ts';
import { createPod, followPod, notStarted } from '../task-pods.ts';
import type { TransferId } from '../transfers.ts';
import type { MoverAccess, MoverDeps } from './access.ts';
import { uniqueName } from './marks.ts';
import { PodWatch, pauseAfter } from './pod-watch.ts';

export interface MoverJob {
  readonly pod: PodRequest;
  readonly repository: string;
  readonly operation: MoverTask['operation'];
  /** For the start of the Pod, and for a copy that makes no progress. */
  readonly timeout: Millis;
  readonly bytesPerSecond: number | undefined;
}

/** The region's bandwidth is split evenly, so that the limit holds however many of its Pods run. */
export const bandwidthShare = ({ settings: { bytesPerSecond, maxPods } }: MoverAccess): number | undefined =>
  bytesPerSecond === undefined ? undefined : bytesPerSecond / maxPods;

const BIND_POLL = millis(100);
const BIND_POLLS = 30;

/**
 * The scheduler can miss a binding that happens while it rejects the Pod, and then retries only after half a
 * minute or more. So a PVC that binds without a Pod gets a moment to do so.
 */
async function letBind({ mover, region }: MoverAccess, name: string, signal: AbortSignal): Promise<void> {
  const read = () => getOne(region, PVCS, { namespace: MOVER_NAMESPACE, name }, signal);
  let claim = await read();
  const className = textAt(claim, 'spec', 'storageClassName') ?? '';
  const storageClass =
    className === '' ? undefined : await getOne(region, STORAGE_CLASSES, { name: className }, signal);
  if (textAt(storageClass, 'volumeBindingMode') === 'WaitForFirstConsumer') return;
  for (let poll = 0; poll < BIND_POLLS && textAt(claim, 'status', 'phase') === 'Pending'; poll += 1) {
    await mover.clock.sleep(BIND_POLL, signal);
    claim = await read();
  }
}

export const taskOf = (access: MoverAccess, job: Omit<MoverJob, 'pod'>): MoverTask => ({
  version: 2,
  connection: access.connection(job.repository),
  operation: job.operation,
  stallMillis: job.timeout,
  bytesPerSecond: job.bytesPerSecond,
  memoryBytes: parseQuantity(access.settings.memory),
  scratchBytes: parseQuantity(access.settings.cacheSize),
});

/** @throws KubeError */
export const startPod = (access: MoverAccess, job: MoverJob, signal: AbortSignal): Promise<KubeObject> =>
  startWithTask(access, job.pod, taskOf(access, job), signal);

/** @throws KubeError */
export async function startWithTask(
  access: MoverAccess,
  pod: PodRequest,
  task: MoverTask | typeof NO_TASK,
  signal: AbortSignal,
): Promise<KubeObject> {
  for (const claim of [pod.volume?.claim, pod.seed, ...(pod.moreClaims ?? [])])
    if (claim !== undefined) await letBind(access, claim, signal);
  const { azure } = 'connection' in task ? task.connection : access.connection('');
  const usesAzureIdentity = azure !== undefined && azure.accountKey === undefined;
  const manifest = moverPod(
    { ...pod, usesAzureIdentity },
    access.settings,
    uniqueName(access.mover, pod.name),
  );
  return createPod(manifest, task, { region: access.region, clock: access.mover.clock }, signal);
}

const LOG_DEADLINE = seconds(2);

/** The last progress line of a running Pod. A kubelet that cannot be asked only costs the figures. */
async function progressOf(pod: KubeObject, region: Cluster, clock: Clock, signal: AbortSignal) {
  const path = `/api/v1/namespaces/${MOVER_NAMESPACE}/pods/${pod.metadata.name}/log?container=${MOVER_CONTAINER}&tailLines=1`;
  try {
    const line = await withinDeadline(clock, LOG_DEADLINE, signal, (bounded) =>
      region.raw(path, bounded, { attempts: 1 }),
    );
    return moverProgress.safeParse(parseJson(line)).data;
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError || error instanceof DeadlineExceededError))
      throw error;
    return undefined;
  }
}

export interface Reporting {
  readonly scenario: ScenarioName;
  readonly transfer: TransferId;
}

/** Publishes the progress of a running Pod. */
export async function reportProgress(
  pod: KubeObject,
  { mover, region }: { readonly mover: MoverDeps; readonly region: Cluster },
  reporting: Reporting,
  signal: AbortSignal,
): Promise<Transfer> {
  return publishProgress(await progressOf(pod, region, mover.clock, signal), mover, reporting);
}

export function publishProgress(
  progress: MoverProgress | undefined,
  mover: MoverDeps,
  { scenario, transfer }: Reporting,
): Transfer {
  const remaining =
    progress === undefined || progress.bytesPerSecond <= 0
      ? {}
      : { secondsRemaining: Math.ceil((progress.bytesTotal - progress.bytesDone) / progress.bytesPerSecond) };
  const reported = { ...transfer, ...progress, ...remaining };
  mover.transfers.report(scenario, reported);
  return reported;
}

/** Short copies end before their first report, and so cause no status writes. */
export const REPORT_EVERY = seconds(3);

export interface Watching {
  readonly reporting?: Reporting;
  /** While the storage is filling the Pod's volume, for up to `limit`, the timeout for its start does not run. */
  readonly filling?:
    | { readonly limit: Millis; isInProgress(signal: AbortSignal): Promise<boolean> }
    | undefined;
  /** Asked every few seconds and at the end. @returns why the copy must not go on or count */
  readonly guard?: ((signal: AbortSignal) => Promise<string | undefined>) | undefined;
}

/** Runs a Pod to its end. The caller removes it. @throws KubeError */
export async function runPod(
  access: MoverAccess,
  job: MoverJob,
  { reporting, guard, filling }: Watching,
  signal: AbortSignal,
): Promise<MoverResult> {
  const { mover, region } = access;
  const { clock } = mover;
  let seen = await startPod(access, job, signal);
  const watch = new PodWatch(region, clock);
  const since = clock.tick();
  let checkedAt = since;
  let startTimeout = job.timeout;
  try {
    for (;;) {
      const age = between(since, clock.tick());
      const untilCheck = REPORT_EVERY - between(checkedAt, clock.tick());
      await watch.pause(seen, { age, limit: millis(Math.max(untilCheck, pauseAfter(age))) }, signal);
      const pod = await getOne(region, PODS, seen.metadata, signal);
      const run = pod && (await followPod(pod, { region, clock, startTimeout, hasTask: true }, signal));
      if (run === undefined || run.kind === 'PodTerminating')
        return failure('Interrupted', 'the Pod was deleted');
      seen = run.pod;
      const isOverdue = run.kind === 'PodOverdue';
      if (run.kind !== 'PodEnded' && !isOverdue && between(checkedAt, clock.tick()) < REPORT_EVERY) continue;
      checkedAt = clock.tick();
      const isStarting = isOverdue || run.kind === 'PodStarting';
      if (isStarting && filling && age < filling.limit && (await filling.isInProgress(signal))) {
        startTimeout = millis(run.age + job.timeout);
        if (reporting !== undefined) mover.transfers.report(reporting.scenario, reporting.transfer);
      } else if (isOverdue) return await notStarted(run, region, signal);
      const objection = await guard?.(signal);
      if (objection !== undefined) return failure('Interrupted', objection);
      if (run.kind === 'PodEnded') return run.result;
      if (run.kind === 'PodRunning' && reporting !== undefined)
        await reportProgress(run.pod, access, reporting, signal);
    }
  } finally {
    watch.close();
    if (reporting !== undefined) mover.transfers.end(reporting.scenario, reporting.transfer);
  }
}
