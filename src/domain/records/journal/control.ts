/** Applies the user's `spec.control` requests (cancel, skip, retry) to the journal of a running execution. Pure. */

import { definedFields } from '../../../api/fields.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Control } from '../../../api/v1alpha1/dr-execution-control.ts';
import type { Unparsed } from '../../../api/v1alpha1/stored.ts';
import { type Instant, toRfc3339 } from '../../base/time.ts';
import { PREPARE, STEP_KINDS } from './step-kinds.ts';

/** The requests in `spec.control` that apply to this pass. */
export interface Request extends Pick<Control, 'paused' | 'cancelled' | 'skip'> {
  /** Whether failed steps are to be tried again in this pass. */
  readonly isRetry?: boolean;
  /** Whether DNS steps must not start yet. */
  readonly isHoldingNames?: boolean;
  /** Whether the source must stay fenced, whatever the outcome. */
  readonly isIrreversible?: boolean;
}

export const isCancelled = (step: StepStatus): boolean => step.reason === 'Cancelled';
/** Whether the user skipped the step, or a failover went without it. Its dependants continue. */
export const isWaived = ({ waived, reason }: StepStatus): boolean =>
  waived !== undefined || reason === 'Omitted';

export const maySkip = ({ kind, optional }: Pick<StepStatus, 'kind' | 'optional'>): boolean =>
  optional === true ||
  [
    'Restore',
    'Verify',
    'VerifyData',
    'DNS',
    'Check',
    'Withdraw',
    'Promote',
    'Revert',
    'Clone',
    'Recapture',
    'Scenario',
  ].includes(kind);

export const isOpen = ({ phase }: Unparsed<Pick<StepStatus, 'phase'>>): boolean =>
  phase === 'Pending' || phase === 'Running';
export const isUnsuccessful = (step: StepStatus): boolean =>
  (step.phase === 'Failed' || step.phase === 'Skipped') && !isWaived(step);

export function applyControl(
  steps: readonly StepStatus[],
  { cancelled, skip = [], isRetry = false }: Request,
  now: Instant,
): readonly StepStatus[] {
  const comments = new Map(skip.map(({ step, comment }) => [step, comment]));
  const isSkipRequested = (step: StepStatus): boolean =>
    comments.has(step.id) && maySkip(step) && (isOpen(step) || isUnsuccessful(step));
  const finishedAt = toRfc3339(now);
  if (cancelled === true) return steps.map((step) => cancel(step, finishedAt));
  const mayRetry = isRetry && steps.some(isUnsuccessful);
  // Steps that were blocked by a newly skipped step become runnable again.
  const isFreed = steps.some(isSkipRequested);
  return steps.map((step): StepStatus => {
    if (isSkipRequested(step)) return skipOnRequest(step, comments.get(step.id) ?? '', finishedAt);
    // A retry also repeats `prepare`, because the conflicts may have changed.
    const isRetried = mayRetry && (isUnsuccessful(step) || step.id === PREPARE);
    return isRetried || (isFreed && step.reason === 'DependencyNotMet') ? resetStep(step) : step;
  });
}

const skipOnRequest = (
  { reason: _reason, ...step }: StepStatus,
  comment: string,
  finishedAt: string,
): StepStatus => ({
  ...step,
  phase: 'Skipped',
  finishedAt,
  waived: comment,
  message: `skipped on request: ${comment}`,
});

function cancel(step: StepStatus, finishedAt: string): StepStatus {
  if (!isOpen(step) || STEP_KINDS[step.kind].isInevitable === true) return step;
  const phase = step.phase === 'Running' ? 'Failed' : 'Skipped';
  return { ...step, phase, finishedAt, reason: 'Cancelled', message: 'cancelled on request' };
}

/** Resets a step, but keeps the record that it may have changed a fence, a role or DNS, or started Pods. Rollback depends on that. */
function resetStep(step: StepStatus): StepStatus {
  const { id, kind, needs, aside, optional, objects, predicted, startedAt, appliedAt } = step;
  return {
    id,
    kind,
    phase: 'Pending',
    ...(['Close', 'SelfFence', 'Open', 'Demote', 'StartPromotion', 'Promote', 'Restore'].includes(kind) &&
      definedFields({ startedAt })),
    ...(kind === 'DNS' && definedFields({ appliedAt })),
    ...definedFields({ needs, aside, objects, predicted }),
    ...(optional && { optional }),
  };
}
