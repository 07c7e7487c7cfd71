/** Reads the rollback state of a planned move from its status, for display. rollback.ts makes the decisions. Pure. */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { findCondition } from '../../base/conditions.ts';
import { hasBegun, hasStartedTarget, isCommitted } from './rollback.ts';

const ROLLED_BACK: DRExecutionReason = 'RolledBack';

export const isRollingBack = ({ steps = [] }: DRExecutionStatus): boolean =>
  steps.some(({ kind }) => kind === 'Reopen');

/** Whether the move was aborted before a DNS record was switched. */
export const wasAborted = ({ conditions = [] }: DRExecutionStatus): boolean =>
  findCondition(conditions, 'Complete')?.reason === ROLLED_BACK;

/** Whether the move was aborted and the source region is unfenced. The rollback itself can fail. */
export const wasRolledBack = (status: DRExecutionStatus): boolean =>
  wasAborted(status) &&
  (status.steps ?? []).every(({ kind, phase }) =>
    kind === 'Revert' ? phase !== 'Failed' : kind !== 'Reopen' || phase === 'Succeeded',
  );

/** Returns why it is too late to cancel the execution, or undefined if it can be cancelled. */
export function tooLateToCancel(status: DRExecutionStatus): string | undefined {
  const { plan, steps = [] } = status;
  if (plan === undefined) return undefined;
  if (isRollingBack(status)) return `it is already rolling back to ${plan.sourceRegion}`;
  return plan.move?.planned === true && isCommitted(steps)
    ? `${plan.recoveryRegion} already receives traffic, so it can no longer roll back`
    : undefined;
}

/** Describes the effect of cancelling, to complete the sentence "it …". */
export function describeCancellation({ plan, steps = [] }: DRExecutionStatus): string {
  if (plan?.move?.planned === true)
    return `rolls back to ${plan.sourceRegion}, unless the DNS cutover has started`;
  if (plan === undefined || !hasBegun(steps, 'Close')) return 'ends';
  return hasStartedTarget(steps) || plan.move?.continues === true
    ? `ends, and ${plan.sourceRegion} stays fenced`
    : `unfences ${plan.sourceRegion}, unless the restore has begun`;
}
