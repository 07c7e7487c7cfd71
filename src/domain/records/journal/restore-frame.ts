/**
 * Decides what a Restore means for the captures of its scenario. Pure.
 *
 *   preflight ─► changes (captures are held) ─► recapture (a capture is requested)
 *                └── status.unsettledRestore, until a capture succeeds ──┘
 *
 * The status outlives an execution that fails or is deleted, so a capture follows those too.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { StoredExecution } from '../../../api/v1alpha1/stored.ts';
import { isOpen } from './control.ts';
import type { StepKind } from './step-kinds.ts';

type Execution = Pick<StoredExecution, 'spec' | 'status'>;

const CHANGING: readonly (StepKind | undefined)[] = ['Restore', 'Stop', 'Swap'];

/** Whether the application may be partly restored, so that a capture would record a state that it never ran in. */
export function isHalfRestored({ spec, status: { phase, steps = [] } = {} }: Execution): boolean {
  if (spec?.kind !== 'Restore' || phase !== 'Running') return false;
  const changes = steps.filter(({ kind }) => CHANGING.includes(kind));
  return (
    changes.some(({ startedAt }) => startedAt !== undefined) &&
    [...changes, ...steps.filter(({ kind }) => kind === 'Start' || kind === 'Verify')].some(isOpen)
  );
}

/** When a Restore began to wait for its capture, if it still does. */
export const recaptureStart = ({ status }: Execution): string | undefined =>
  status?.steps?.find(({ kind, phase }) => kind === 'Recapture' && phase === 'Running')?.startedAt;

type UnsettledRestore = DRScenarioStatus['unsettledRestore'];

interface Observed {
  readonly region: string | undefined;
  /** Whether a Restore changes the application, or waits for its capture. */
  readonly isRestoring: boolean;
  /** The capture that has just ended. */
  readonly capture: { readonly kind: string; readonly restoreObstacle?: string } | undefined;
}

export function unsettledRestoreAfter(
  before: UnsettledRestore,
  { region, isRestoring, capture }: Observed,
): UnsettledRestore {
  if (region === undefined) return before;
  if (capture?.restoreObstacle !== undefined) return { region, obstacle: capture.restoreObstacle };
  if (capture !== undefined && capture.kind !== 'failed') return undefined;
  if (before?.region === region) return capture === undefined ? before : { region };
  return isRestoring ? { region } : undefined;
}

export const NOT_RECAPTURED =
  'no recovery point has been captured since the restore, so a failover would bring back the earlier state';
