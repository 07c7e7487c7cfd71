/** What people ask of an execution while it runs, as it changes the journal. Pure. */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { Control } from '../../api/v1alpha1/dr-execution-control.ts';
import { stepReason } from '../stored-text.ts';
import { type Instant, toRfc3339 } from '../time.ts';
import { PREPARE, STEP_KINDS } from './step-kinds.ts';

/** What `control` asks that was not done yet. */
export interface Request extends Pick<Control, 'paused' | 'cancelled' | 'skip'> {
  /** Whether failed steps are to be tried again in this pass. */
  readonly isRetry?: boolean;
  /** Whether no name may begin to move. */
  readonly isHoldingNames?: boolean;
}

export const isCancelled = (step: StepStatus): boolean => stepReason(step) === 'Cancelled';
/** Left out by a person: what needs it goes on without it. */
export const isWaived = ({ waived }: StepStatus): boolean => waived !== undefined;

export const maySkip = ({ kind }: Pick<StepStatus, 'kind'>): boolean =>
  kind === 'Restore' || kind === 'DNS' || kind === 'Check' || kind === 'Withdraw';

export const isOpen = ({ phase }: StepStatus): boolean => phase === 'Pending' || phase === 'Running';
const isLost = (step: StepStatus): boolean =>
  (step.phase === 'Failed' || step.phase === 'Skipped') && !isWaived(step);

const isHeldUp = (step: StepStatus): boolean => stepReason(step) === 'DependencyNotMet';

export function obey(
  steps: readonly StepStatus[],
  { cancelled, skip = [], isRetry = false }: Request,
  now: Instant,
): readonly StepStatus[] {
  const comments = new Map(skip.map(({ step, comment }) => [step, comment]));
  const isLeftOut = (step: StepStatus): boolean =>
    comments.has(step.id) && maySkip(step) && (isOpen(step) || isLost(step));
  const finishedAt = toRfc3339(now);
  if (cancelled === true) return steps.map((step) => cancel(step, finishedAt));
  const mayRetry = isRetry && steps.some(isLost);
  // What was held up by a step that is left out now has another chance.
  const isFreed = steps.some(isLeftOut);
  return steps.map((step): StepStatus => {
    if (isLeftOut(step)) return leaveOut(step, comments.get(step.id) ?? '', finishedAt);
    // What was in the way is looked for anew: it may be another thing by now.
    const isRetried = mayRetry && (isLost(step) || step.id === PREPARE);
    return isRetried || (isFreed && isHeldUp(step)) ? asPlanned(step) : step;
  });
}

const leaveOut = (
  { reason: _reason, ...step }: StepStatus,
  comment: string,
  finishedAt: string,
): StepStatus => ({
  ...step,
  phase: 'Skipped',
  finishedAt,
  waived: comment,
  message: `left out on request: ${comment}`,
});

function cancel(step: StepStatus, finishedAt: string): StepStatus {
  if (!isOpen(step) || STEP_KINDS[step.kind].isInevitable === true) return step;
  const phase = step.phase === 'Running' ? 'Failed' : 'Skipped';
  return { ...step, phase, finishedAt, reason: 'Cancelled', message: 'cancelled on request' };
}

/** That a gate may have been written, or a name has moved, stays known: the way back depends on it. */
function asPlanned({ id, kind, needs, aside, objects, startedAt, appliedAt }: StepStatus): StepStatus {
  return {
    id,
    kind,
    phase: 'Pending',
    ...((kind === 'Close' || kind === 'Open') && startedAt !== undefined ? { startedAt } : {}),
    ...(kind === 'DNS' && appliedAt !== undefined ? { appliedAt } : {}),
    ...(needs === undefined ? {} : { needs }),
    ...(aside === undefined ? {} : { aside }),
    ...(objects === undefined ? {} : { objects }),
  };
}
