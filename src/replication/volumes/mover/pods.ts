/** Starts mover Pods, and follows them to their result. */
import { parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Transfer, VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import {
  between,
  type Clock,
  laterBy,
  type Millis,
  millis,
  minutes,
  seconds,
} from '../../../domain/base/time.ts';
import { type MoverDemand, sharesOf } from '../../../domain/data/mover/admission.ts';
import {
  lacksRoom,
  MOVER_CONTAINER,
  moverPod,
  type PodRequest,
  podState,
} from '../../../domain/data/mover/pod.ts';
import { useOf } from '../../../domain/data/mover/repository-use.ts';
import {
  failure,
  type MoverProgress,
  type MoverResult,
  type MoverTask,
  moverProgress,
} from '../../../domain/data/mover/task.ts';
import type { NO_TASK } from '../../../domain/data/mover/waiting.ts';
import { waitsForConsumer } from '../../../domain/data/volumes/provisioning.ts';
import { snapshotTimeoutOf } from '../../../domain/data/volumes/snapshots.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster, Informer, ResourceType } from '../../../system/kube/cluster.ts';
import { getOne, removeOne, typeOf } from '../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { FINISHED, waitAtMost, withinDeadline } from '../../../system/runtime/deadline.ts';
import { deferred } from '../../../system/runtime/disposal.ts';
import type { ScenarioName } from '../../scenario.ts';
import { storageClassNamed } from '../persistent-volumes.ts';
import { capacityOf, lastCapacityOf } from '../region-capacity.ts';
import { createPod, notStarted } from '../task-pods.ts';
import type { TransferId } from '../transfers.ts';
import type { MoverAccess, MoverDeps } from './access.ts';
import { connectionFor, followMover } from './credentials.ts';
import { uniqueName } from './marks.ts';

// Paces the loops that follow a mover Pod. A watch only ends their pauses early. They still read the Pod themselves,
// because a watch on a failing region looks the same as one without changes.

/** Without a watch. Most incremental copies end early, and a slower one may be waiting for a disk to attach. */
export const pauseAfter = (age: Millis): Millis => millis(age < seconds(6) ? 200 + age / 50 : 1000);

/** Ignores the conditions and addresses that a Pod gains while it starts. */
function stageOf(pod: KubeObject | undefined): string {
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return 'gone';
  const state = podState(pod);
  return state.kind === 'starting' && state.detail !== undefined ? 'hindered' : state.kind;
}

interface Watch {
  readonly uid: string | undefined;
  readonly informer: Informer;
  readonly stop: AbortController;
}

/** Watches the Pod of its latest pause, until it is disposed of. */
export class PodWatch {
  readonly #region: Cluster;
  readonly #clock: Clock;
  #watch: Watch | undefined;
  /** The stage for which the last pause ended. A watch that lags behind the reads must not end every pause. */
  #reported = '';
  #onChange: (() => void) | undefined;

  constructor(region: Cluster, clock: Clock) {
    this.#region = region;
    this.#clock = clock;
  }

  /**
   * Returns when the Pod has started, ended, met an obstacle or been deleted, and at the latest after `limit`.
   * @param pod as the caller last read it
   * @throws KubeError, and the signal's reason
   */
  async pause(
    pod: KubeObject,
    { age, limit }: { readonly age: Millis; readonly limit: Millis },
    signal: AbortSignal,
  ): Promise<void> {
    const type = await typeOf(this.#region, PODS, signal);
    const poll = millis(Math.min(pauseAfter(age), limit));
    if (type?.verbs.includes('watch') !== true) return this.#clock.sleep(poll, signal);
    const informer = this.#informerFor(pod, type);
    const changed = new Promise<void>((resolve) => {
      this.#onChange = (): void => {
        const stage = stageOf(informer.get(pod.metadata));
        if (informer.position() === undefined || stage === this.#reported) return;
        this.#reported = stage;
        if (stage !== stageOf(pod)) resolve();
      };
      this.#onChange();
    });
    using _ = deferred(() => (this.#onChange = undefined));
    await waitAtMost(this.#clock, poll, changed, signal);
    if (informer.isWatching()) await waitAtMost(this.#clock, millis(limit - poll), changed, signal);
  }

  [Symbol.dispose](): void {
    this.#watch?.stop.abort(FINISHED);
    this.#watch = undefined;
  }

  #informerFor({ metadata: { name, uid } }: KubeObject, type: ResourceType): Informer {
    if (this.#watch !== undefined && this.#watch.uid === uid) return this.#watch.informer;
    this[Symbol.dispose]();
    const stop = new AbortController();
    const onChange = (): void => this.#onChange?.();
    const only = { namespace: MOVER_NAMESPACE, fieldSelector: `metadata.name=${name}` };
    const informer = this.#region.informer(type, { ...only, onChange, onList: onChange }, stop.signal);
    this.#watch = { uid, informer, stop };
    this.#reported = '';
    return informer;
  }
}

export interface MoverJob {
  readonly pod: PodRequest;
  readonly repository: string;
  readonly operation: MoverTask['operation'];
  /** Default: the one that the operation needs. */
  readonly connection?: MoverTask['connection'] | undefined;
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
  if (waitsForConsumer(await storageClassNamed(textAt(claim, 'spec', 'storageClassName'), region, signal)))
    return;
  for (let poll = 0; poll < BIND_POLLS && textAt(claim, 'status', 'phase') === 'Pending'; poll += 1) {
    await mover.clock.sleep(BIND_POLL, signal);
    claim = await read();
  }
}

/** @throws KubeError, StoreError */
export const taskOf = async (
  access: MoverAccess,
  job: Omit<MoverJob, 'pod'>,
  signal: AbortSignal,
): Promise<MoverTask> => ({
  version: 2,
  connection: job.connection ?? (await connectionFor(access, job.repository, useOf(job.operation), signal)),
  operation: job.operation,
  stallMillis: job.timeout,
  bytesPerSecond: job.bytesPerSecond,
  memoryBytes: parseQuantity(access.settings.memory),
  scratchBytes: parseQuantity(access.settings.cacheSize),
});

/** @throws KubeError, StoreError */
export const startPod = async (access: MoverAccess, job: MoverJob, signal: AbortSignal) =>
  startWithTask(access, job.pod, await taskOf(access, job, signal), signal);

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
  const secret = uniqueName(access.mover, pod.name);
  const manifest = moverPod({ ...pod, usesAzureIdentity }, access.settings, secret);
  return createPod(manifest, task, { region: access.region, clock: access.mover.clock }, signal);
}

const LOG_DEADLINE = seconds(2);

export interface Reporting {
  readonly scenario: ScenarioName;
  readonly transfer: TransferId;
}

/** Publishes the last progress line of a running Pod. A kubelet that cannot be asked only costs the figures. */
export async function reportProgress(
  pod: KubeObject,
  { mover, region }: { readonly mover: MoverDeps; readonly region: Cluster },
  reporting: Reporting,
  signal: AbortSignal,
): Promise<Transfer> {
  const path = `/api/v1/namespaces/${MOVER_NAMESPACE}/pods/${pod.metadata.name}/log?container=${MOVER_CONTAINER}&tailLines=1`;
  const read = (bounded: AbortSignal) => region.raw(path, bounded, { attempts: 1 });
  const line = await outcomeOf(withinDeadline(mover.clock, LOG_DEADLINE, signal, read), signal);
  const progress = line.kind === 'done' ? moverProgress.safeParse(parseJson(line.value)).data : undefined;
  return publishProgress(progress, mover, reporting);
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
  watching: Watching,
  signal: AbortSignal,
): Promise<MoverResult> {
  const [{ mover, region }, { clock }, { reporting, guard, filling }] = [access, access.mover, watching];
  let seen = await startPod(access, job, signal);
  using watch = new PodWatch(region, clock);
  using _ = deferred(() => reporting && mover.transfers.end(reporting.scenario, reporting.transfer));
  const [since, sessions] = [clock.tick(), [[job.repository, useOf(job.operation)]] as const];
  let [checkedAt, startTimeout] = [since, job.timeout];
  for (;;) {
    const age = between(since, clock.tick());
    const untilCheck = REPORT_EVERY - between(checkedAt, clock.tick());
    await watch.pause(seen, { age, limit: millis(Math.max(untilCheck, pauseAfter(age))) }, signal);
    const pod = await getOne(region, PODS, seen.metadata, signal);
    const run = pod && (await followMover(pod, access, { startTimeout, hasTask: true, sessions }, signal));
    if (run === undefined || run.kind === 'PodTerminating')
      return failure('Interrupted', 'the Pod was deleted');
    seen = run.pod;
    // The application's own volume may be on no other node. A Pod that has never run is deleted at once.
    if (lacksRoom(seen) && job.pod.volume?.isSourceReadOnly && !job.pod.isUnreserved) {
      await removeOne(region, seen, signal);
      return await runPod(access, { ...job, pod: { ...job.pod, isUnreserved: true } }, watching, signal);
    }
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
}

/** The limits of a job that no application waits for. */
export const backgroundLimits = (access: MoverAccess, volumes: VolumesSpec | undefined) => ({
  timeout: snapshotTimeoutOf(volumes),
  bytesPerSecond: bandwidthShare(access),
});

/** A scenario's refreshes wait for its check or prune, so those must not stay last forever. */
const DEFAULT_WAIT = minutes(5);
/**
 * Queues the mover's work until its region has room. Restores for a DRExecution do not pass through here.
 * The earliest deadline goes first. @throws what `work` throws, and the signal's reason
 */
export async function admitted<T>(
  access: MoverAccess,
  demand: MoverDemand & { readonly deadline?: number },
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const { mover, region, settings } = access;
  const { kind, deadline = laterBy(mover.clock.now(), DEFAULT_WAIT) } = demand;
  if (kind !== 'Urgent') await capacityOf(access, signal);
  const shares = sharesOf(demand, lastCapacityOf(region), settings.maxPods);
  const slot = { key: `region ${region.name}`, limit: Number.POSITIVE_INFINITY, shares, deadline };
  return mover.slots.run(slot, signal, work);
}
