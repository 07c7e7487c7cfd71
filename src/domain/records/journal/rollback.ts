/**
 * Decides when a move is rolled back, and describes the rollback. A planned move is on any failure or cancellation
 * before a DNS record is switched. A failover is only if it ends before it has begun to restore. After that, a move
 * only continues forward. Pure.
 */
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { findCondition } from '../../base/conditions.ts';
import { type Instant, toRfc3339 } from '../../base/time.ts';
import { isCancelled, isOpen, isWaived, type Request } from './control.ts';
import { type ExecutionPlan, hasTrait } from './plan-kind.ts';
import { pendingStep, STEP_KINDS, type StepKind, type Steps, subjectOf } from './step-kinds.ts';

const has = (steps: Steps, kind: StepKind): boolean => steps.some((step) => step.kind === kind);

/** Whether a step of this kind has started, and so may have had an effect. */
export const hasBegun = (steps: Steps, kind: StepKind): boolean =>
  steps.some((step) => step.kind === kind && step.startedAt !== undefined);

export const hasSucceeded = (steps: Steps, kind: StepKind): boolean =>
  steps.some((step) => step.kind === kind && step.phase === 'Succeeded');

/** The step that has stopped the application in its source, directly or through the bucket. */
export const sourceStop = (steps: Steps): StepStatus | undefined =>
  steps.find(({ kind, phase }) => (kind === 'Close' || kind === 'SelfFence') && phase === 'Succeeded');

/** Whether the execution fences its source, and so must not vanish halfway. */
export const fencesSource = (steps: Steps): boolean => has(steps, 'Close');

/** Whether the application stays in its source if the execution ends with these steps. */
export const returnsToSource = (plan: ExecutionPlan, steps: Steps): boolean =>
  hasTrait(plan, 'canRollBack') ? !isCommitted(steps) : has(steps, 'Reopen');

const isFailover = (steps: Steps): boolean => steps.some(({ optional }) => optional === true);

/** Whether anything may run, accept writes or receive traffic in the target. */
const hasStartedTarget = (steps: Steps): boolean =>
  (['Restore', 'StartPromotion', 'Promote', 'DNS'] as const).some((kind) => hasBegun(steps, kind));

/** A DNS step that was skipped after it started is no longer checked, so it may have switched the record. */
const mayHaveSwitched = (dnsStep: StepStatus): boolean =>
  dnsStep.phase === 'Succeeded' ||
  dnsStep.appliedAt !== undefined ||
  (isWaived(dnsStep) && dnsStep.startedAt !== undefined);

/** Whether the target receives traffic: a DNS record is switched or, without records, all units and checks are done. */
export function isCommitted(steps: Steps): boolean {
  if (steps.some((step) => step.kind === 'DNS' && mayHaveSwitched(step))) return true;
  const needed = steps.filter(
    ({ kind, aside }) =>
      ['Open', 'Promote', 'Verify', 'Check', 'DNS'].includes(kind) || (kind === 'Restore' && !aside),
  );
  return needed.every((step) => step.phase === 'Succeeded' || isWaived(step));
}

/** A running DNS step may have switched its record without the journal showing it yet. */
const mayRollBack = (steps: Steps): boolean =>
  !isCommitted(steps) && !steps.some(({ kind, phase }) => kind === 'DNS' && phase === 'Running');

/** Whether a planned move still depends on its target region and can be rolled back. */
export const canStillRollBack = (steps: Steps): boolean => !has(steps, 'Reopen') && mayRollBack(steps);

/** Drops the parts of a request that could leave both regions fenced, or swap volumes under running Pods. */
export function effectiveRequest(steps: Steps, request: Request): Request {
  if (hasBegun(steps, 'Stop') || hasBegun(steps, 'Start')) return { ...request, isRetry: false };
  if (!has(steps, 'Close')) return request;
  if (has(steps, 'Reopen'))
    return {
      skip: (request.skip ?? []).filter(
        ({ step }) => step === STEP_KINDS.Withdraw.id || step.startsWith(STEP_KINDS.Revert.id),
      ),
    };
  return request.cancelled === true && !isFailover(steps) && !mayRollBack(steps)
    ? { ...request, cancelled: false, paused: false }
    : request;
}

/** One failed unit does not end a failover. */
function isRollbackDue(steps: Steps, { isIrreversible = false }: Request): boolean {
  const isAborted = steps.some((step) => step.phase === 'Failed' || isCancelled(step));
  if (!isAborted || !has(steps, 'Close') || has(steps, 'Reopen')) return false;
  if (!isFailover(steps)) return mayRollBack(steps);
  const isOver = steps.every((step) => !isOpen(step) || step.kind === 'Resume');
  return isOver && hasBegun(steps, 'Close') && !hasStartedTarget(steps) && !isIrreversible;
}

/** Appends the rollback steps to the journal when a rollback is due. */
export function withRollback(steps: Steps, now: Instant, request: Request = {}): Steps {
  if (!isRollbackDue(steps, request)) return steps;
  const aborted = {
    phase: 'Skipped',
    finishedAt: toRfc3339(now),
    message: 'skipped because the execution is rolling back',
  } as const;
  // A source that may be lost must not hold up the next failover. The fence reconciler unfences it when it answers.
  const isInDoubt = isFailover(steps) && !hasSucceeded(steps, 'Close');
  const reopen: StepStatus = { ...pendingStep('Reopen'), ...(isInDoubt && { optional: true }) };
  return [
    ...steps.map((step) => (isOpen(step) && step.kind !== 'Resume' ? { ...step, ...aborted } : step)),
    ...(hasBegun(steps, 'Open') ? [pendingStep('Withdraw')] : []),
    ...steps
      .filter(({ kind, startedAt }) => kind === 'Demote' && startedAt !== undefined)
      .map((step) => pendingStep('Revert', subjectOf(step))),
    ...(hasBegun(steps, 'Close') ? [reopen] : []),
  ];
}

/** Describes where the application runs after a rollback. */
export function describeRollback(steps: Steps, source: string): string {
  if (!has(steps, 'Reopen')) return `nothing was fenced, and the application is still running in ${source}`;
  const unreverted = steps
    .filter(({ kind, phase }) => kind === 'Revert' && phase === 'Failed')
    .map(subjectOf);
  if (unreverted.length > 0)
    return `the rollback is incomplete: replicator ${unreverted.join(', ')} may be read-only in ${source}. Promote it there manually`;
  return hasSucceeded(steps, 'Reopen')
    ? `rolled back: ${source} is unfenced with the data that it had before the move, and no DNS record was switched`
    : `the rollback is incomplete: ${source} may still be fenced. Check the DRScenario's Fenced condition`;
}

const ROLLED_BACK: DRExecutionReason = 'RolledBack';

export const isRollingBack = ({ steps = [] }: DRExecutionStatus): boolean => has(steps, 'Reopen');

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
  if (plan !== undefined && hasBegun(steps, 'SelfFence') && !hasSucceeded(steps, 'Close'))
    return `ends, and ${plan.sourceRegion} stays fenced if it has fenced itself`;
  if (plan === undefined || !hasBegun(steps, 'Close')) return 'ends';
  return hasStartedTarget(steps) || plan.move?.continues === true
    ? `ends, and ${plan.sourceRegion} stays fenced`
    : `unfences ${plan.sourceRegion}, unless the restore has begun`;
}
