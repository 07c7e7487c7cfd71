/** Computes the status of a running execution: its current activity, or the user action that it waits for. Pure. */
import { truncate } from '../../../api/truncate.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Control } from '../../../api/v1alpha1/dr-execution-control.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { conditionUpdate, findCondition, withConditions } from '../../../domain/base/conditions.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import type { Instant } from '../../../domain/base/time.ts';
import type { Request } from '../../../domain/records/journal/control.ts';
import { awaitsCutover, type ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import { runningSteps } from '../../../domain/records/journal/reducer.ts';
import { describeStep } from '../../../domain/records/journal/step-kinds.ts';

/** The schema's limit for `status.message`. */
export const MAX_STATUS_MESSAGE = 4096;

export const condition = conditionUpdate<DRExecutionReason, 'Admitted' | 'Complete' | 'Serving'>;

/** Converts `spec.control` into a request for the reducer. */
export const requestOf = (plan: ExecutionPlan, control: Control | undefined): Request => ({
  ...control,
  isIrreversible: plan.move?.continues === true,
  isHoldingNames: plan.namesOnRequest === true && control?.moveNames !== true,
});

/** Whether the execution is paused, which also prevents it from ending. */
export const isPaused = (control: Control | undefined): boolean =>
  control?.paused === true && control.cancelled !== true;

export function unfinishedStatus(
  status: DRExecutionStatus,
  control: Control | undefined,
  generation: number,
  now: Instant,
): DRExecutionStatus {
  const activity = awaitsCutover(status, control)
    ? 'only the DNS cutover remains: run kubectl dr switch-dns, or set spec.control.moveNames'
    : activityOf(status.steps ?? []);
  const pausedMessage = `paused on request: no further step starts until spec.control.paused is false${activity === '' ? '' : `; still running: ${activity}`}`;
  const message = isPaused(control) ? truncate(pausedMessage, MAX_STATUS_MESSAGE) : activity;
  const previous = findCondition(status.conditions ?? [], 'Complete');
  const running = previous?.reason === 'Paused' ? 'the execution was resumed' : (previous?.message ?? '');
  const update = isPaused(control)
    ? condition('Complete', 'Unknown', 'Paused', message)
    : condition('Complete', 'Unknown', 'StepsRunning', running);
  const conditions = withConditions(status.conditions ?? [], [update], generation, now);
  return { ...status, message, conditions };
}

function activityOf(steps: readonly StepStatus[]): string {
  const activities = runningSteps(steps).map((step) =>
    step.message === undefined ? describeStep(step) : `${describeStep(step)} (${step.message})`,
  );
  return firstFew(activities, 3, '; ');
}
