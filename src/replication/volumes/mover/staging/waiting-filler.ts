/**
 * Waiting movers in the recovery region. One has the name and labels of any other Pod of its staging volume, and each
 * task is in the volume's journal before it is sent. So a process without the connection sees an ordinary fill.
 */

import { at } from '../../../../api/fields.ts';
import { isPresent, type KubeObject } from '../../../../api/object.ts';
import { elapsed, instant, type Millis, millis, seconds } from '../../../../domain/base/time.ts';
import { isCrowdedNode } from '../../../../domain/data/mover/admission.ts';
import { COMPARED_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { isWaitingPod, type PodRun } from '../../../../domain/data/mover/pod.ts';
import { type BusyState, isSpent, openTaskOf } from '../../../../domain/data/mover/staging-state.ts';
import type { MoverResult } from '../../../../domain/data/mover/task.ts';
import type { Occasion } from '../../../../domain/data/mover/waiting.ts';
import { driverOf } from '../../../../domain/data/volumes/drivers.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import { KubeError } from '../../../../system/kube/errors.ts';
import { getOne, removeOne } from '../../../../system/kube/requests.ts';
import { PVCS } from '../../../../system/kube/resource-types.ts';
import { isRejection } from '../../../../system/request-outcome.ts';
import { waitAtMost } from '../../../../system/runtime/deadline.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import { capacityOf } from '../../region-capacity.ts';
import type { Filler, WaitingPod } from '../../waiting-movers.ts';
import type { MoverAccess } from '../access.ts';
import { followMover } from '../credentials.ts';
import { type MoverJob, startPod, startWithTask, taskOf } from '../pods.ts';
import { type Duty, WaitingMover, waitWith } from '../waiting-mover.ts';
import { goalOf } from './staging.ts';
import type { Staging } from './staging-request.ts';

/** Long enough to attach a cloud disk. */
const ATTACH_TIMEOUT = seconds(60);
/** The staging lock is held meanwhile. */
const ANSWER_WAIT = seconds(1);

type Held = Pick<BusyState, 'pod' | 'staged'>;

const entryOf = ({ metadata }: KubeObject, staging: Staging): Filler | undefined =>
  staging.mover.waiting
    ?.of(staging)
    .filter((one) => one.kind === 'Filler')
    .find(({ podUid }) => podUid === metadata.uid);

export const fillerIn = (pod: KubeObject, staging: Staging): WaitingPod | undefined =>
  entryOf(pod, staging)?.pod;

/** A Pod does not notice when a node's path gets another disk, and an execution must see what the application will. */
export const mayHaveStaleMount = (
  pod: KubeObject,
  volume: KubeObject | undefined,
  staging: Staging,
): boolean =>
  staging.purpose !== 'Refresh' &&
  at(volume, 'spec', 'csi') === undefined &&
  entryOf(pod, staging)?.hasRefreshed === true;

/** Adds what the status of a waiting Pod does not show. @returns undefined if it is ready for a task. @throws KubeError */
export async function followFiller(
  { pod, staged }: Held,
  staging: Staging,
  signal: AbortSignal,
): Promise<PodRun | undefined> {
  const [{ mover, volumes, restic }, filler] = [staging, fillerIn(pod, staging)];
  const taskId = isWaitingPod(pod) ? openTaskOf(staged) : undefined;
  const task = taskId === undefined ? undefined : filler?.task(taskId);
  const age = taskId === undefined ? undefined : elapsed(instant(taskId), mover.clock.now());
  const isIdle = isWaitingPod(pod) && (taskId === undefined || task?.result !== undefined);
  const sessions = isIdle ? [] : [[restic.repository, 'Read', taskId] as const];
  const access = { ...staging, secondKey: volumes?.mover?.credentialsSecret };
  const following = { startTimeout: snapshotTimeoutOf(volumes), sessions, age };
  const run = await followMover(pod, access, following, signal);
  if (!isWaitingPod(pod) || (run.kind !== 'PodRunning' && run.kind !== 'PodEnded')) return run;
  if (age === undefined || isSpent(pod, staged))
    return run.kind === 'PodRunning' && filler !== undefined ? undefined : { ...run, kind: 'PodWithoutTask' };
  if (run.kind === 'PodEnded') return run;
  // The task was recorded, but never sent.
  if (task === undefined) filler?.end();
  return task?.result === undefined ? { ...run, age } : { kind: 'PodEnded', pod, age, result: task.result };
}

/** Saves polling. @returns whether the result has arrived */
export async function awaitAnswer(
  { pod, staged }: Held,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const task = fillerIn(pod, staging)?.task(openTaskOf(staged) ?? 0);
  // A comparison shares its step with other work.
  if (task === undefined || staging.purpose === 'Compare') return false;
  await waitAtMost(staging.mover.clock, ANSWER_WAIT, task.answered, signal);
  return task.result !== undefined;
}

/** Call it when the result is in the journal. @param staged as it was before. @returns whether the Pod stays */
export function keepAfter(result: MoverResult, { pod, staged }: Held, staging: Staging): boolean {
  const filler = fillerIn(pod, staging);
  const isHandOverNext = staged.metadata.annotations?.[COMPARED_ANNOTATION] === 'started';
  if (filler === undefined || result.kind !== 'Restored' || isHandOverNext) return false;
  filler.collect(openTaskOf(staged) ?? 0);
  return true;
}

const occasionOf = ({ purpose, rpo }: Staging): Occasion =>
  purpose === 'Refresh' ? { kind: 'Copies', rpo, isStandby: !!rpo } : { kind: 'Move', isStandby: true };

type Wait = { readonly limit: Millis; readonly driver: string | undefined };

/** @returns how long the Pod may wait after this task, if it may. @throws KubeError */
export async function waitAfterFill(
  staged: KubeObject,
  access: MoverAccess,
  staging: Staging,
  signal: AbortSignal,
): Promise<Wait | undefined> {
  if (goalOf(staging).isForHandOver) return undefined;
  const volume = await volumeOfClaim(staged, staging.region, signal);
  const limit = volume && (await waitWith(volume, occasionOf(staging), access, signal));
  return volume && limit !== undefined ? { limit, driver: driverOf(volume) } : undefined;
}

interface Fill {
  readonly job: MoverJob;
  readonly taskId: number;
  readonly wait: Wait | undefined;
  /** The volume's Pod, if it has one. */
  readonly waiting: KubeObject | undefined;
}

/** Gives the task to the volume's waiting Pod, or to a new Pod. @throws KubeError */
export async function startFillTask(
  { job, taskId, wait, waiting }: Fill,
  access: MoverAccess,
  staging: Staging,
  signal: AbortSignal,
): Promise<void> {
  const { mover, region, settings } = access;
  const task = { ...(await taskOf(access, job, signal)), taskId };
  const hasRefreshed = staging.purpose === 'Refresh';
  if (waiting !== undefined) {
    // If it has ended meanwhile, the journal shows an interrupted fill, and the next step starts another.
    const filler = entryOf(waiting, staging);
    if (filler === undefined) return;
    filler.hasRefreshed ||= hasRefreshed;
    filler.pod.keepFor(wait?.limit ?? millis(0));
    filler.pod.send(task, access);
    return;
  }
  if (wait !== undefined && mover.waiting?.hasRoom(staging, occasionOf(staging), settings.maxPods) === true)
    try {
      const pod = await startWithTask(access, { ...job.pod, waiting: settings.waiting }, task, signal);
      const filler = new WaitingMover(access, dutyOf(pod, taskId, wait, access), wait.limit);
      const podUid = pod.metadata.uid;
      return mover.waiting.add(staging, { kind: 'Filler', pod: filler, podUid, hasRefreshed });
    } catch (error) {
      if (!(error instanceof KubeError) || !isRejection(error)) throw error;
      mover.log.warn({ cluster: region.name, error: error.message }, 'a waiting mover was refused');
      mover.waiting.pause(staging);
    }
  await startPod(access, job, signal);
}

const dutyOf = (pod: KubeObject, firstTask: number, { driver }: Wait, access: MoverAccess): Duty => ({
  start: async () => pod,
  startTimeout: ATTACH_TIMEOUT,
  firstTask,
  // `nextAction` replaces it.
  isIrreplaceable: () => true,
  isInTheWay: async (signal, node) =>
    !isPresent(await getOne(access.region, PVCS, pod.metadata, signal)) ||
    isCrowdedNode(node, driver, await capacityOf(access, signal)),
  // Stopping a fill would leave the volume with a mixture of two recovery points.
  remove: async (mayBeWorking, signal) => {
    if (!mayBeWorking) await removeOne(access.region, pod, signal);
  },
});
