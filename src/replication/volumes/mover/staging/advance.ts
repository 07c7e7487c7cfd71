/**
 * The executor for staging volumes. It observes the state, asks `nextInSuccession`, and carries that out until it has to
 * wait. Refreshes, comparisons and hand-overs all go through it.
 */

import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { millis } from '../../../../domain/base/time.ts';
import { needsOnlyComparison } from '../../../../domain/data/mover/fill-journal.ts';
import type { StagingAction } from '../../../../domain/data/mover/staging-action.ts';
import {
  nextInSuccession,
  PROVISIONING_WAIT,
  requestedBytes,
  SUCCEEDS_ANNOTATION,
  type Succession,
} from '../../../../domain/data/mover/staging-size.ts';
import { type BusyState, type IdleState, idleState } from '../../../../domain/data/mover/staging-state.ts';
import { folderOwner } from '../../../../domain/data/volumes/folders.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import { KubeError } from '../../../../system/kube/errors.ts';
import { getOne, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import { orError } from '../../../../system/runtime/deadline.ts';
import { StoreError } from '../../../../system/store/store.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import { hasVolume } from '../../kinds.ts';
import { volumeOfClaim, volumesInFolderOf } from '../../persistent-volumes.ts';
import { notStarted } from '../../task-pods.ts';
import { removeMoverObjects } from '../remove.ts';
import { describeRun, describeStart, recordResult, withWayOut } from './follow-fill.ts';
import { abandon, mark, observeHandOver, reserve, takeBack } from './hand-over.ts';
import { holdDisk } from './holder.ts';
import { isPartOf, setAside } from './set-aside.ts';
import { releaseDevice } from './staged-device.ts';
import {
  createStagedClaim,
  goalOf,
  handOversIn,
  mustMakeRoom,
  refuseSharedFolder,
  type StagingId,
  sizeOf,
  stagedClaims,
  stagingSelector,
  whyOutdated,
  whyUnsuitable,
} from './staging.ts';
import type { Staging } from './staging-request.ts';
import { startFill } from './start-fill.ts';
import { isOnLostNode, stopAwaitingNode, stopAwaitingRoom } from './volume-reach.ts';
import { awaitAnswer, followFiller, mayHaveStaleMount } from './waiting-filler.ts';

export type Outcome =
  | StagingProgress
  | { readonly kind: 'absent' }
  | { readonly kind: 'filled'; readonly staged: KubeObject }
  | { readonly kind: 'reserved'; readonly volume: KubeObject };

/**
 * A background refresh and an execution may work on the same volume, but never at the same time. The volume
 * controller writes to the same objects, so a write conflict only means that the step has to be repeated.
 */
export async function withStagingLock<T>(
  staging: StagingId & Pick<Staging, 'region'> & { readonly mover: Pick<Staging['mover'], 'slots'> },
  signal: AbortSignal,
  step: () => Promise<T>,
): Promise<T | StagingProgress> {
  const key = `staging ${staging.region.name} ${stagingSelector(staging)}`;
  try {
    return await staging.mover.slots.run({ key, limit: 1 }, signal, step);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Conflict') throw error;
    return { kind: 'waiting', message: `retrying after a write conflict: ${error.message}` };
  }
}

/** Ends the loop if another writer keeps undoing an action. */
const MAX_ACTIONS = 6;

/** Call it with the staging lock. @throws KubeError, StoreError */
export async function advance(staging: Staging, signal: AbortSignal): Promise<Outcome> {
  for (let count = 0; count < MAX_ACTIONS; count += 1) {
    const action = await decide(await observe(staging, signal), staging, signal);
    if (staging.purpose === 'HandOver') await holdDisk(action, staging, signal);
    const outcome = await perform(action, staging, signal);
    if (outcome !== undefined) return outcome;
  }
  return { kind: 'waiting', message: 'preparing its volume' };
}

/** The API server dates a Pod's deletion, so its clock must agree before a volume is given up for a stuck Pod. */
async function decide(state: Succession, staging: Staging, signal: AbortSignal): Promise<StagingAction> {
  const [goal, now] = [goalOf(staging), staging.mover.clock.now()];
  const action = nextInSuccession(state, goal, now);
  if (state.current.kind !== 'PodTerminating' || action.kind === 'AwaitPodDeletion') return action;
  const byRegion = nextInSuccession(state, goal, (await staging.region.time(signal)) ?? now);
  return byRegion.kind === 'AwaitPodDeletion' ? byRegion : action;
}

async function observe(staging: Staging, signal: AbortSignal): Promise<Succession> {
  const { region } = staging;
  const [marked] = await handOversIn(region, stagingSelector(staging), signal);
  if (marked !== undefined) return { current: await observeHandOver(marked, region, signal) };
  const [staged, next] = await stagedClaims(region, stagingSelector(staging), signal);
  if (staged === undefined) return { current: { kind: 'Absent' } };
  const current = await observeClaim(staged, next, staging, signal);
  const successor = next && (await observeClaim(next, undefined, staging, signal));
  const lacksStorage = successor?.kind === 'PodOverdue' && !hasVolume(successor.staged);
  return {
    current,
    successor,
    outdated: whyOutdated(staged, staging),
    mustMakeRoom:
      lacksStorage && staging.purpose === 'Refresh' && (await mustMakeRoom(staged, staging, signal)),
  };
}

async function observeClaim(
  staged: KubeObject,
  successor: KubeObject | undefined,
  staging: Staging,
  signal: AbortSignal,
): Promise<BusyState | IdleState> {
  const { region } = staging;
  const pod = await getOne(region, PODS, staged.metadata, signal);
  if (pod !== undefined) {
    const run = await followFiller({ pod, staged }, staging, signal);
    // Its Pod would wait until its timeout for a volume that is no longer wanted.
    const isUnbound = (run?.kind === 'PodStarting' || run?.kind === 'PodOverdue') && !hasVolume(staged);
    const because = isUnbound ? await whyUnsuitable(staged, undefined, staging, signal) : undefined;
    if (because !== undefined) return { kind: 'Unsuitable', staged, because, waiting: pod };
    if (run !== undefined) return { ...run, staged, isNodeLost: await isOnLostNode(pod, region, signal) };
  }
  const volume = await volumeOfClaim(staged, region, signal);
  if (pod !== undefined && mayHaveStaleMount(pod, volume, staging))
    return { kind: 'PodWithoutTask', pod, staged, age: millis(0) };
  const idle = idleState(staged, volume, {
    unsuitable: await whyUnsuitable(staged, volume, staging, signal, successor),
    folderOwner:
      volume && folderOwner(volume, await volumesInFolderOf(volume, region, signal))?.metadata.name,
  });
  return { ...idle, waiting: pod };
}

const HANDING_OVER: Outcome = { kind: 'waiting', message: 'handing its filled volume over', isBrief: true };
const TAKEN =
  'a DRExecution has taken its pre-filled volume. Repeat the execution to use it. Otherwise another one is filled once the PVC has been captured again, after a rollback or 10 minutes';

/** @returns undefined if the next action can follow at once */
async function perform(
  action: StagingAction,
  staging: Staging,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const { region } = staging;
  switch (action.kind) {
    case 'CreateClaim': {
      const created = await createStagedClaim(staging, signal, action);
      return typeof created === 'string' ? { kind: 'failed', message: created } : undefined;
    }
    case 'StartPod': {
      const started = await orError(startFill(action, staging, signal), StoreError, signal);
      if (started instanceof StoreError) {
        if (!needsOnlyComparison(action.staged.metadata.annotations, goalOf(staging))) throw started;
        return { kind: 'waiting', message: withWayOut(started.message, action.staged, staging) };
      }
      return started.kind === 'failed'
        ? { ...started, message: withWayOut(started.message, action.staged, staging) }
        : started;
    }
    case 'AwaitStart':
      if (await stopAwaiting(action, staging, signal)) return undefined;
      return describeStart(action, staging, signal);
    case 'AwaitResult':
      if (await awaitAnswer(action, staging, signal)) return undefined;
      return describeRun(action, staging, signal);
    case 'GiveUpStart':
      if (await stopAwaiting(action, staging, signal)) return undefined;
      return recordResult(await notStarted(action, region, signal), action, staging, signal);
    case 'RecordResult':
      return recordResult(action.result, action, staging, signal);
    case 'DeletePod':
      await removeOne(region, action.pod, signal);
      return { kind: 'waiting', message: action.message };
    case 'AwaitPodDeletion':
      return { kind: 'waiting', message: 'waiting for the previous mover Pod to end', isQueued: true };
    case 'AdoptSnapshot':
      await patchOne(region, action.journal, { metadata: { annotations: action.annotations } }, signal);
      return undefined;
    case 'SetAside':
      await setAside(action.journal, action.content, staging, signal);
      return { kind: 'waiting', message: 'its pre-filled volume is set aside', isBrief: true };
    case 'Replace':
      return replace(action, staging, signal);
    case 'DropSuccessor':
      await remove(action.staged, staging, signal);
      return undefined;
    case 'RefuseFolder':
      return { kind: 'failed', message: await refuseSharedFolder(action, region, signal) };
    case 'Mark':
      return (await releaseDevice(action, staging, signal)) ?? mark(action, staging, signal);
    case 'DeleteClaim':
      await removeOne(region, action.staged, signal);
      return HANDING_OVER;
    case 'AwaitController':
      return HANDING_OVER;
    case 'Reserve':
      await reserve(action.volume, staging, signal);
      return HANDING_OVER;
    case 'Unmark':
    case 'Discard':
      await abandon(action, region, signal);
      return undefined;
    case 'TakeBack':
      return takeBack(action.volume, staging, signal);
    case 'ReportFilled':
      return { kind: 'filled', staged: action.staged };
    case 'ReportReserved':
      return { kind: 'reserved', volume: action.volume };
    case 'ReportAbsent':
      return { kind: 'absent' };
    case 'ReportTaken':
      return { kind: 'failed', message: TAKEN };
  }
}

const remove = (staged: KubeObject, staging: Staging, signal: AbortSignal): Promise<void> =>
  removeMoverObjects(staging.region, stagingSelector(staging), signal, (object) => isPartOf(staged, object));

async function replace(
  { staged, because }: Extract<StagingAction, { kind: 'Replace' }>,
  staging: Staging,
  signal: AbortSignal,
): Promise<Outcome> {
  const { mover, region, claim } = staging;
  mover.log.info({ cluster: region.name, claim: objectKey(claim), because }, 'replacing a pre-filled volume');
  await remove(staged, staging, signal);
  return { kind: 'waiting', message: `a new volume is filled, because ${because}` };
}

/**
 * If storage does not provide the size that the PVC requests, the size that it had in the source is tried.
 * @returns whether the Pod was deleted
 */
async function stopAwaiting(
  start: Pick<BusyState, 'staged' | 'pod' | 'age'>,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const [{ staged, age }, { least, wanted }] = [start, sizeOf(staging)];
  const isLate = age >= Math.min(PROVISIONING_WAIT, snapshotTimeoutOf(staging.volumes) / 2);
  const isTooLarge = least < wanted && least < requestedBytes(staged) && !hasVolume(staged);
  // A successor may wait, because its predecessor has the data.
  const isNeeded =
    staging.purpose === 'HandOver' || staged.metadata.annotations?.[SUCCEEDS_ANNOTATION] === undefined;
  if (!isNeeded || !isLate || !isTooLarge)
    return (await stopAwaitingNode(start, staging, signal)) || stopAwaitingRoom(start, staging, signal);
  await remove(staged, staging, signal);
  // If it is refused, the next step reports why.
  await createStagedClaim(staging, signal, { bytes: least });
  return true;
}
