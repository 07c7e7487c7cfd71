/** Distinguishes a pending execution that is blocked from one that is about to start. Pure. */
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';

/** These clear without anyone's help. */
const PROGRESSING: readonly string[] = [
  'ReadingRecoveryPoint',
  'FailoversAtOnce',
  'WaitsForDependency',
  'OneExecutionAtATime',
] satisfies readonly DRExecutionReason[];

/** @param admitted the `Admitted` condition of a Failover */
export const isFailoverBlocked = (
  admitted: { readonly status?: string; readonly reason?: string } | undefined,
): boolean => admitted?.status === 'Unknown' && !PROGRESSING.includes(admitted.reason ?? '');
