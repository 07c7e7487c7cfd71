/** What people are told of the way back of a planned move, which rollback.ts decides. Pure. */
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { findCondition } from '../conditions.ts';
import { isCommitted } from './rollback.ts';

const ROLLED_BACK: DRExecutionReason = 'RolledBack';

export const isGoingBack = ({ steps = [] }: DRExecutionStatus): boolean =>
  steps.some(({ kind }) => kind === 'Reopen');

/** It has ended before a name had moved. */
export const wasGivenUp = ({ conditions = [] }: DRExecutionStatus): boolean =>
  findCondition(conditions, 'Complete')?.reason === ROLLED_BACK;

/** It was given up, and the region that it was to leave is open: the way back can fail too. */
export const wentBack = (status: DRExecutionStatus): boolean =>
  wasGivenUp(status) &&
  (status.steps ?? []).every(({ kind, phase }) => kind !== 'Reopen' || phase === 'Succeeded');

/** Why it is too late to cancel an execution; undefined when it is not. */
export function tooLateToCancel(status: DRExecutionStatus): string | undefined {
  const { plan, steps = [] } = status;
  if (plan?.move?.planned !== true) return undefined;
  if (isGoingBack(status)) return `it is going back to ${plan.sourceRegion} already`;
  return isCommitted(steps)
    ? `users are sent to ${plan.recoveryRegion} already, so it only goes forward`
    : undefined;
}

/** Completes "it …". */
export const whenCancelled = ({ plan }: DRExecutionStatus): string =>
  plan?.move?.planned === true
    ? `goes back to ${plan.sourceRegion}, unless a name has begun to move`
    : 'ends';
