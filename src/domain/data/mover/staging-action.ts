/**
 * Decides the next action for a staging volume. Only three actions destroy data: `StartPod` overwrites the volume,
 * and `Replace` and `Discard` delete it. `nextAction` lets none of them touch the last good data. Pure.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { elapsed, fromRfc3339, type Instant, type Millis, minutes } from '../../base/time.ts';
import type { CopySnapshots } from '../../objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';
import {
  COMPARED_ANNOTATION,
  FILLING_ANNOTATION,
  type FillGoal,
  HANDOVER_ANNOTATION,
  HOLDS_ANNOTATION,
  isComparisonSkipped,
  isFilled,
  OLDER_DATA_ANNOTATION,
} from './fill-journal.ts';
import { startOfTask } from './pod.ts';
import { heldContent, predatesLoss, wouldBeDestroyed } from './set-aside.ts';
import type { BusyState, HandOverStage, IdleState, StagingState } from './staging-state.ts';
import type { MoverResult } from './task.ts';
import {
  evidenceOf,
  isComparisonDue,
  namesOfContent,
  type Reread,
  sameContentPatch,
  sliceToReread,
} from './volume-evidence.ts';
import { LIFETIME } from './waiting.ts';

export interface StagingGoal
  extends Omit<FillGoal, 'snapshot'>,
    Pick<ResticCopy, keyof CopySnapshots | 'sameAs' | 'bytes' | 'sample' | 'excludedPaths'> {
  /**
   * Refresh: hold the snapshot, in the background. Compare: the same for a planned move, if there is a volume.
   * HandOver: hold it, and be reserved for `claim`.
   */
  readonly purpose: 'Refresh' | 'Compare' | 'HandOver';
  /** The application's PVC, as `namespace/name`. */
  readonly claim: string;
  /** The snapshot in the recovery point. It differs from `snapshot` if an earlier copy replaces a damaged one. */
  readonly pointSnapshot: string;
  readonly reread: Reread | undefined;
  /** The recovery point that has `snapshot`, if it is known. */
  readonly point?: string;
  /** For a refresh: when the source last had the data of `snapshot`. */
  readonly copiedAt?: Instant | undefined;
  /** For a refresh: when the last rollback ended, which has abandoned the hand-overs before it. */
  readonly rolledBackAt?: Instant | undefined;
  /** The guard's answer for this PVC: its last good point, while a loss is unconfirmed. */
  readonly lastGood: string | undefined;
  /** The store has lost the snapshot that the volume holds. */
  readonly isOnlyCopy?: boolean | undefined;
  /** The recovery point had to be read from its regional copy. */
  readonly isStoreDown?: boolean | undefined;
  /** The state is that of a volume that was set aside with the content of `snapshot`. */
  readonly isSetAside: boolean;
}

type Staged = { readonly staged: KubeObject };
type Volume = { readonly volume: KubeObject };
type Pod = Staged & { readonly pod: KubeObject };

export type StagingAction =
  | { readonly kind: 'CreateClaim'; readonly succeeds?: KubeObject }
  | ({ readonly kind: 'DropSuccessor' } & Staged)
  | ({ readonly kind: 'StartPod'; readonly waiting?: KubeObject } & Staged)
  | ({ readonly kind: 'AwaitStart' | 'AwaitResult' | 'GiveUpStart'; readonly age: Millis } & Pod)
  | ({ readonly kind: 'RecordResult'; readonly result: MoverResult } & Pod)
  | ({ readonly kind: 'DeletePod'; readonly message: string } & Pod)
  | { readonly kind: 'AwaitPodDeletion' }
  /** The volume already has the content of the snapshot. */
  | { readonly kind: 'AdoptSnapshot'; readonly journal: KubeObject; readonly annotations: object }
  | { readonly kind: 'SetAside'; readonly journal: KubeObject; readonly content: string }
  | ({ readonly kind: 'Replace'; readonly because: string } & Staged)
  | ({ readonly kind: 'RefuseFolder'; readonly owner: string } & Staged & Volume)
  // The steps of a hand-over, in order. The caller creates the application's PVC after `Reserve`.
  | ({ readonly kind: 'Mark' } & Staged & Volume)
  | ({ readonly kind: 'DeleteClaim' } & Staged)
  | { readonly kind: 'AwaitController' }
  | ({ readonly kind: 'Reserve' } & Volume)
  | Abandonment
  /** Makes the volume of an abandoned hand-over a staging volume again. */
  | ({ readonly kind: 'TakeBack' } & Volume)
  // Nothing is left to do.
  | ({ readonly kind: 'ReportFilled' } & Staged)
  | ({ readonly kind: 'ReportReserved' } & Volume)
  | { readonly kind: 'ReportAbsent' | 'ReportTaken' };

export type Abandonment =
  | ({ readonly kind: 'Unmark' } & Volume)
  | ({ readonly kind: 'Discard'; readonly staged: KubeObject | undefined } & Volume);

/** A Pod that is still terminating after this is on a lost node. */
const STUCK_AFTER = minutes(2);
/** An execution needs seconds for a hand-over. One that is older was abandoned. */
const ABANDONED_AFTER = minutes(10);

export function nextAction(state: StagingState, goal: StagingGoal, now: Instant): StagingAction {
  const action = towardsGoal(state, goal, now);
  const safe = goal.isSetAside ? forSetAside(action, goal) : reused(guarded(action, goal, now), goal);
  return 'waiting' in state && state.waiting !== undefined
    ? besideWaiting(safe, { pod: state.waiting, staged: state.staged }, goal, now)
    : safe;
}

/** A complete volume is refreshed instead of replaced, unless it holds another copy than it is marked with. */
function reused(action: StagingAction, { purpose }: StagingGoal): StagingAction {
  if (action.kind !== 'Discard' || purpose !== 'Refresh') return action;
  const { volume, staged } = action;
  if (volume.metadata.annotations?.[OLDER_DATA_ANNOTATION] !== undefined) return action;
  if (staged === undefined) return { kind: 'TakeBack', volume };
  const isBound =
    textAt(volume, 'status', 'phase') === 'Bound' && staged.metadata.deletionTimestamp === undefined;
  return isBound ? { kind: 'Unmark', volume } : { kind: 'AwaitController' };
}

/** A waiting Pod can write to the volume, so it is gone before the volume gets any other use. */
function besideWaiting(action: StagingAction, held: Pod, goal: StagingGoal, now: Instant): StagingAction {
  // An old Pod goes only when its successor follows, so that a cloud disk stays attached between refreshes.
  const isOld = goal.purpose === 'Refresh' && elapsed(startOfTask(held.pod) ?? now, now) > LIFETIME;
  if (action.kind === 'StartPod' && !isOld) return { ...action, waiting: held.pod };
  return action.kind === 'AdoptSnapshot' || action.kind === 'ReportFilled'
    ? action
    : { ...held, kind: 'DeletePod', message: 'stopping its waiting mover Pod' };
}

/** Sets the volume aside if the action would destroy data that may exist nowhere else. */
function guarded(action: StagingAction, goal: StagingGoal, now: Instant): StagingAction {
  if (action.kind !== 'StartPod' && action.kind !== 'Replace' && action.kind !== 'Discard') return action;
  const journal = action.kind === 'Discard' ? action.volume : action.staged;
  const content = heldContent(journal);
  if (content === undefined || (action.kind === 'StartPod' && namesOfContent(goal).includes(content)))
    return action;
  const isGuarded = goal.lastGood !== undefined && predatesLoss(journal, [goal.lastGood]);
  // The source may be gone, and nothing has shown yet that the bucket can fill another volume.
  const isReplacedInOutage =
    action.kind === 'Replace' &&
    goal.purpose === 'HandOver' &&
    journal.metadata.annotations?.[COMPARED_ANNOTATION] === undefined;
  // A refresh spares only a last copy, or a PVC that is emptied routinely would cost another volume each time.
  const isUnjudgedLoss =
    (goal.purpose !== 'Refresh' || goal.isOnlyCopy === true) && wouldBeDestroyed(journal, goal, now);
  if (!isGuarded && !isReplacedInOutage && !isUnjudgedLoss) return action;
  // The volume is retained. Its PVC must go first, or the next refresh would find and use it.
  if (action.kind === 'Discard' && action.staged !== undefined)
    return { kind: 'DeleteClaim', staged: action.staged };
  return { kind: 'SetAside', journal, content };
}

/** A volume that was set aside is only compared and handed over. If that is not possible, the usual one is filled. */
function forSetAside(action: StagingAction, { pointSnapshot }: StagingGoal): StagingAction {
  if (action.kind === 'CreateClaim' || action.kind === 'Replace') return { kind: 'ReportAbsent' };
  return action.kind === 'Discard'
    ? { kind: 'AdoptSnapshot', journal: action.volume, annotations: { [HOLDS_ANNOTATION]: pointSnapshot } }
    : action;
}

function towardsGoal(state: StagingState, goal: StagingGoal, now: Instant): StagingAction {
  switch (state.kind) {
    case 'Absent':
      return { kind: goal.purpose === 'Compare' ? 'ReportAbsent' : 'CreateClaim' };
    case 'Unsuitable':
    case 'InSharedFolder':
    case 'Incomplete':
    case 'Holding':
      return whenIdle(state, goal, now);
    case 'PodWithoutTask':
    case 'PodStarting':
    case 'PodOverdue':
    case 'PodRunning':
    case 'PodEnded':
    case 'PodTerminating':
      return whenBusy(state, goal, now);
    case 'Marked':
    case 'Releasing':
    case 'Released':
    case 'Reserved':
    case 'Delivered':
      return duringHandOver(state, goal, now);
  }
}

function whenIdle(state: IdleState, goal: StagingGoal, now: Instant): StagingAction {
  if (state.kind === 'Unsuitable') return { ...state, kind: 'Replace' };
  // It is not replaced, because the next one would get the same folder.
  if (state.kind === 'InSharedFolder') return { ...state, kind: 'RefuseFolder' };
  const { staged, volume } = state;
  const annotations = sameContentPatch(staged, goal);
  if (annotations !== undefined) return { kind: 'AdoptSnapshot', journal: staged, annotations };
  const evidence = evidenceOf(staged, now);
  const isReadDue =
    isComparisonDue(evidence, goal.reread, now) ||
    sliceToReread(evidence, goal.reread, goal.bytes, now) !== undefined;
  if (volume === undefined || isReadDue || !isFilled(staged.metadata.annotations, goal, now))
    return { kind: 'StartPod', staged };
  return goal.purpose === 'HandOver' ? { kind: 'Mark', staged, volume } : { kind: 'ReportFilled', staged };
}

function whenBusy(state: BusyState, goal: StagingGoal, now: Instant): StagingAction {
  const { staged, pod } = state;
  // An execution does not wait for the node to return, unless it has no store to fill another volume from.
  const isLost = state.isNodeLost === true && goal.purpose !== 'Refresh' && goal.isStoreDown !== true;
  if (state.kind === 'PodTerminating')
    return isLost || (ageOf(pod.metadata.deletionTimestamp, now) ?? 0) > STUCK_AFTER
      ? { kind: 'Replace', staged, because: 'its last mover Pod is stuck on a lost node' }
      : { kind: 'AwaitPodDeletion' };
  if (isLost) return { ...state, kind: 'DeletePod', message: 'the node of its mover Pod is lost' };
  if (isComparisonSkipped(staged.metadata.annotations, goal))
    return { ...state, kind: 'DeletePod', message: 'stopping the comparison of its pre-filled volume' };
  if (state.kind !== 'PodEnded' && delaysHandOver(staged, goal))
    return { ...state, kind: 'DeletePod', message: 'stopping the refresh of its pre-filled volume' };
  switch (state.kind) {
    case 'PodWithoutTask':
      return { ...state, kind: 'DeletePod', message: 'replacing a mover Pod that has no task' };
    case 'PodStarting':
      return { ...state, kind: 'AwaitStart' };
    case 'PodOverdue':
      return { ...state, kind: 'GiveUpStart' };
    case 'PodRunning':
      return { ...state, kind: 'AwaitResult' };
    case 'PodEnded':
      return { ...state, kind: 'RecordResult' };
  }
}

/** Whether the Pod would overwrite the data that the hand-over needs, or is a check that waits for a store that is down. */
function delaysHandOver(staged: KubeObject, goal: StagingGoal): boolean {
  const { [FILLING_ANNOTATION]: filling, [COMPARED_ANNOTATION]: compared } =
    staged.metadata.annotations ?? {};
  const wanted = namesOfContent(goal);
  if (goal.purpose !== 'HandOver' || filling === undefined || !wanted.includes(heldContent(staged) ?? ''))
    return false;
  return !wanted.includes(filling) || (goal.isStoreDown === true && compared === undefined);
}

function duringHandOver(state: HandOverStage, goal: StagingGoal, now: Instant): StagingAction {
  const { volume } = state;
  const { [HOLDS_ANNOTATION]: holds, [HANDOVER_ANNOTATION]: startedAt } = volume.metadata.annotations ?? {};
  if (goal.purpose === 'Compare') return { kind: 'ReportAbsent' };
  if (goal.purpose === 'Refresh') {
    const isRolledBack = (fromRfc3339(startedAt) ?? now) < (goal.rolledBackAt ?? 0);
    const isRecent = !isRolledBack && (ageOf(startedAt, now) ?? ABANDONED_AFTER) < ABANDONED_AFTER;
    // Only a later copy shows that the source still has the data. The store may be damaged without anyone knowing.
    const mayBeLastCopy =
      state.kind !== 'Delivered' && (goal.copiedAt ?? now) <= (fromRfc3339(startedAt) ?? 0);
    return isRecent || mayBeLastCopy ? { kind: 'ReportTaken' } : abandonment(state);
  }
  if (state.kind === 'Delivered' || holds !== goal.pointSnapshot) return abandonment(state);
  switch (state.kind) {
    case 'Marked':
      return { kind: 'DeleteClaim', staged: state.staged };
    case 'Releasing':
      return { kind: 'AwaitController' };
    case 'Released':
      return { kind: 'Reserve', volume };
    case 'Reserved':
      if (state.claim !== goal.claim) return { kind: 'Reserve', volume };
      // If the volume controller met the PVC before it knew of the reservation, it would bind them 15 seconds later.
      return state.isAvailable ? { kind: 'ReportReserved', volume } : { kind: 'AwaitController' };
  }
}

/** Ends a hand-over that no execution continues. The volume is deleted unless the application has had it. */
export const abandonment = (state: HandOverStage): Abandonment =>
  state.kind === 'Delivered'
    ? { kind: 'Unmark', volume: state.volume }
    : { kind: 'Discard', volume: state.volume, staged: state.kind === 'Marked' ? state.staged : undefined };

function ageOf(time: string | undefined, now: Instant): Millis | undefined {
  const at = fromRfc3339(time);
  return at === undefined ? undefined : elapsed(at, now);
}
