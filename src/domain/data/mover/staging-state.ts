/**
 * The states of a staging volume, derived from its PVC, its PersistentVolume and its Pod. Nothing else is remembered,
 * so work resumes from any state. `staging-action.ts` decides what to do in each. Pure.
 *
 *   Absent ─► Incomplete ─► PodStarting ─► PodRunning ─► PodEnded ─► PodTerminating ─► Holding (or Incomplete)
 *                               ▲                                                         │
 *                               └──────────────────── refresh or comparison ──────────────┤
 *   Delivered ◄─ Reserved ◄─ Released ◄─ Releasing ◄─ Marked ◄──────── hand-over ─────────┘
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339, instant, type Millis, millis } from '../../base/time.ts';
import { MOVER_NAMESPACE } from '../../objects/own-names.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { FILLING_ANNOTATION, HOLDS_ANNOTATION } from './fill-journal.ts';
import { isWaitingPod, type PodRun, podState } from './pod.ts';
import { evidenceOf } from './volume-evidence.ts';

/** A mover Pod has the volume. */
export type BusyState = PodRun & { readonly staged: KubeObject; readonly isNodeLost?: boolean };

/** The staging PVC has no Pod, or one that is `waiting` for a task from this process. */
export type IdleState = { readonly staged: KubeObject; readonly waiting?: KubeObject | undefined } & (
  | { readonly kind: 'Unsuitable'; readonly because: string }
  /** Its folder has the files of the PersistentVolume `owner`. */
  | { readonly kind: 'InSharedFolder'; readonly volume: KubeObject; readonly owner: string }
  /** It is new, or its last Pod did not succeed. */
  | { readonly kind: 'Incomplete'; readonly volume: KubeObject | undefined }
  /** Its last Pod made it equal to a snapshot. */
  | { readonly kind: 'Holding'; readonly volume: KubeObject }
);

/** The PersistentVolume is marked and retained, and is now the journal. */
export type HandOverStage = { readonly volume: KubeObject } & (
  | { readonly kind: 'Marked'; readonly staged: KubeObject }
  /** The staging PVC is gone. While `Releasing`, the volume controller has not noticed that. */
  | { readonly kind: 'Releasing' | 'Released' }
  /** It waits for the PVC `claim`, given as `namespace/name`. */
  | { readonly kind: 'Reserved'; readonly claim: string; readonly isAvailable: boolean }
  /** A PVC of the application has been bound to it, so it may have been written to. */
  | { readonly kind: 'Delivered' }
);

export type StagingState = { readonly kind: 'Absent' } | BusyState | IdleState | HandOverStage;

/** The alias of a seed has the same labels, and no class. */
export const isStagedClaim = (claim: KubeObject): boolean =>
  claim.metadata.deletionTimestamp === undefined && storageClassOf(claim)?.name !== '';

export const claimRef = (volume: KubeObject, field: 'namespace' | 'name' | 'uid'): string | undefined =>
  textAt(volume, 'spec', 'claimRef', field) || undefined;

/** @param staged the staging PVC that the volume names, if it exists */
export function handOverStage(volume: KubeObject, staged: KubeObject | undefined): HandOverStage {
  const [namespace, phase] = [claimRef(volume, 'namespace'), textAt(volume, 'status', 'phase')];
  if (namespace !== MOVER_NAMESPACE && claimRef(volume, 'uid') !== undefined)
    return { kind: 'Delivered', volume };
  if (staged !== undefined) return { kind: 'Marked', volume, staged };
  if (phase === 'Bound') return { kind: 'Releasing', volume };
  if (namespace === MOVER_NAMESPACE) return { kind: 'Released', volume };
  const claim = `${namespace}/${claimRef(volume, 'name')}`;
  return { kind: 'Reserved', volume, claim, isAvailable: phase === 'Available' };
}

interface Obstacles {
  /** Why the application could not use the volume. */
  readonly unsuitable?: string | undefined;
  /** Another PersistentVolume that has the same folder. */
  readonly folderOwner?: string | undefined;
}

export function idleState(
  staged: KubeObject,
  volume: KubeObject | undefined,
  { unsuitable, folderOwner }: Obstacles,
): IdleState {
  if (unsuitable !== undefined) return { kind: 'Unsuitable', staged, because: unsuitable };
  if (volume === undefined) return { kind: 'Incomplete', staged, volume };
  if (folderOwner !== undefined) return { kind: 'InSharedFolder', staged, volume, owner: folderOwner };
  const { [HOLDS_ANNOTATION]: holds, [FILLING_ANNOTATION]: filling } = staged.metadata.annotations ?? {};
  return { kind: holds !== undefined && filling === undefined ? 'Holding' : 'Incomplete', staged, volume };
}

/** The task that the journal awaits. Each is identified by its start, which is recorded before a Pod gets it. */
export const openTaskOf = (staged: KubeObject): number | undefined =>
  staged.metadata.annotations?.[FILLING_ANNOTATION] === undefined
    ? undefined
    : evidenceOf(staged, instant(0)).startedAt;

/** Whether a waiting Pod has nothing to tell the journal. Its last result is recorded, and must not count again. */
export function isSpent(pod: KubeObject, staged: KubeObject): boolean {
  if (!isWaitingPod(pod)) return false;
  const [open, state] = [openTaskOf(staged), podState(pod)];
  return open === undefined || (state.kind === 'ended' && (state.taskId ?? open) !== open);
}

/** From its creation to its end, by the clocks of its own cluster. Zero if that is more than its last task. */
export function runTimeOf(pod: KubeObject): Millis {
  if (isWaitingPod(pod)) return millis(0);
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  const start = fromRfc3339(pod.metadata.creationTimestamp);
  const end = fromRfc3339(textAt(container, 'state', 'terminated', 'finishedAt'));
  return millis(start === undefined || end === undefined ? 0 : Math.max(0, end - start));
}
