/**
 * A complete staging volume that no longer suits its PVC is kept until its successor is complete. Both PVCs have the
 * same labels, and the successor names the other. So it takes over as soon as that is deleted or set aside. This also
 * decides the size of both. Pure.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity } from '../../base/quantity.ts';
import { elapsed, type Instant, minutes } from '../../base/time.ts';
import type { ResticCopy, SourceVolume } from '../../objects/point-format/point.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { bytesOf } from './admission.ts';
import { heldContent } from './set-aside.ts';
import { nextAction, type StagingAction, type StagingGoal } from './staging-action.ts';
import type { StagingState } from './staging-state.ts';

// The size of a staging volume. A PVC's request can exceed its capacity, if a resize is pending or has failed.

export const requestedBytes = (claim: KubeObject): number =>
  parseQuantity(textAt(claim, 'spec', 'resources', 'requests', 'storage')) ?? 0;

/** @returns the bytes that the PVC asks for, and the fewest with which the application has what it had in the source */
export function stagingSize(
  claim: KubeObject,
  { blocks, bytes }: Pick<ResticCopy, 'blocks' | 'bytes'>,
  source: SourceVolume | undefined,
): { readonly wanted: number; readonly least: number } {
  // Storage rounds sizes up, so a device can be larger than its PVC requests.
  const wanted = Math.max(requestedBytes(claim), blocks === undefined ? 0 : bytes);
  const capacity = parseQuantity(textAt(source, 'spec', 'capacity', 'storage')) ?? wanted;
  // Some storage does not enforce the capacity.
  return { wanted, least: bytes <= capacity ? Math.min(wanted, capacity) : wanted };
}

/** How the volume that was handed over falls short of its PVC. */
export function shortfallsOf(volume: KubeObject, claim: KubeObject): readonly string[] {
  const [has, asked] = [textAt(volume, 'spec', 'storageClassName'), storageClassOf(claim)?.name];
  const capacity = textAt(volume, 'spec', 'capacity', 'storage');
  return [
    ...(capacity !== undefined && bytesOf(volume) < requestedBytes(claim)
      ? [`its volume has ${capacity}, which is less than it requests. Check that the volume is expanded`]
      : []),
    ...(has !== undefined && asked !== undefined && has !== asked
      ? [`its volume has the StorageClass ${has}, because one of ${asked} could not be filled`]
      : []),
  ];
}

export const SUCCEEDS_ANNOTATION = 'antipode.dev/succeeds';

/** @param all the staging PVCs with the same labels */
export const isSuccessor = ({ metadata }: KubeObject, all: readonly KubeObject[]): boolean =>
  all.some((other) => other.metadata.name === metadata.annotations?.[SUCCEEDS_ANNOTATION]);

/** A successor of the same size and class exists because the application could not use this volume. */
export const isBeingMoved = (staged: KubeObject, all: readonly KubeObject[]): boolean =>
  all.some(
    (other) =>
      isSuccessor(other, [staged]) &&
      requestedBytes(other) === requestedBytes(staged) &&
      storageClassOf(other)?.name === storageClassOf(staged)?.name,
  );

/** Storage that has not provided a volume by then probably cannot. */
export const PROVISIONING_WAIT = minutes(1);

export interface Succession {
  readonly current: StagingState;
  /** Why the current volume should be replaced, although a failover could use it. */
  readonly outdated?: string | undefined;
  readonly successor?: (StagingState & { readonly staged: KubeObject }) | undefined;
  /** The successor gets no storage unless the current volume is deleted, and the bucket's copy has been read back. */
  readonly mustMakeRoom?: boolean;
}

export function nextInSuccession(
  { current, outdated, successor, mustMakeRoom }: Succession,
  goal: StagingGoal,
  now: Instant,
): StagingAction {
  const action = nextAction(current, goal, now);
  const isRefreshed = action.kind === 'ReportFilled' && goal.purpose === 'Refresh';
  if (successor !== undefined && (action.kind === 'Mark' || (isRefreshed && outdated === undefined)))
    return { kind: 'DropSuccessor', staged: successor.staged };
  if (action.kind !== 'Replace' && !isRefreshed) return action;
  const { staged } = action;
  const because = action.kind === 'Replace' ? action.because : outdated;
  const content = textAt(staged, 'status', 'phase') === 'Lost' ? undefined : heldContent(staged);
  if (because === undefined || content === undefined) return action;
  if (goal.purpose === 'Compare') return { kind: 'ReportAbsent' };
  if (goal.purpose === 'HandOver')
    return successor === undefined ? action : { kind: 'SetAside', journal: staged, content };
  if (successor === undefined) return { kind: 'CreateClaim', succeeds: staged };
  const next = nextAction(successor, goal, now);
  if (next.kind === 'ReportFilled' || mustMakeRoom === true)
    return nextAction({ kind: 'Unsuitable', staged, because }, goal, now);
  // A volume that is current and usable protects the data, however long its successor waits for storage.
  if (!isRefreshed) return next;
  if (next.kind === 'AwaitStart') return next.age >= PROVISIONING_WAIT ? action : next;
  if (next.kind !== 'GiveUpStart') return next;
  // Each refresh tries one Pod at most, or it would never end.
  const isOwn = next.age <= elapsed(goal.reread?.since ?? now, now);
  return isOwn ? action : { ...next, kind: 'DeletePod', message: 'retrying to provision a volume' };
}
