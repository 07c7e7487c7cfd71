/**
 * Decides when to give up on a VolSync sync. A copy can take any amount of time, so the timeouts measure time without
 * progress: either VolSync is not working on the sync, or it is but no mover has run. Pure.
 */
import { between, type Millis, minutes, type Tick } from '../../base/time.ts';
import type { SyncState } from './volsync.ts';

/** Allows for storage that copies whole volumes before the mover starts and after it ends. */
const MIN_STUCK_TIMEOUT = minutes(30);

type Waiting = Extract<SyncState, { kind: 'waiting' }>;

export interface SyncProgress {
  readonly turn: Waiting['turn'];
  /** When VolSync last reported the sync as in progress. */
  readonly lastActiveAt: Tick;
  /** When a mover was last seen running, or the sync passed from one end to the other. */
  readonly lastMoverAt: Tick;
}

export const initialSyncProgress = (since: Tick): SyncProgress => ({
  turn: 'origin',
  lastActiveAt: since,
  lastMoverAt: since,
});

export function updateSyncProgress(
  progress: SyncProgress,
  { turn, moving }: Waiting,
  moverRuns: boolean,
  now: Tick,
): SyncProgress {
  const hasSwitchedEnd = turn !== progress.turn;
  return {
    turn,
    lastActiveAt: moving || hasSwitchedEnd ? now : progress.lastActiveAt,
    lastMoverAt: moverRuns || hasSwitchedEnd ? now : progress.lastMoverAt,
  };
}

export type Overdue =
  /** VolSync is not working on the sync. */
  | { readonly kind: 'idle' }
  /** VolSync reports the sync as in progress, but no mover has run. */
  | { readonly kind: 'stuck'; readonly after: Millis };

/** @param timeout how long VolSync may take to start. @returns undefined while the caller should keep waiting */
export function syncOverdue(
  { lastActiveAt, lastMoverAt }: SyncProgress,
  { moving }: Waiting,
  timeout: Millis,
  now: Tick,
): Overdue | undefined {
  if (!moving) return between(lastActiveAt, now) >= timeout ? { kind: 'idle' } : undefined;
  const after = timeout > MIN_STUCK_TIMEOUT ? timeout : MIN_STUCK_TIMEOUT;
  return between(lastMoverAt, now) >= after ? { kind: 'stuck', after } : undefined;
}
