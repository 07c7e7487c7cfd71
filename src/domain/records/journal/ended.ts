/** Determines whether and why an execution has ended. Pure. */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Unparsed } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';

const ENDED: ReadonlySet<string | undefined> = new Set(['Succeeded', 'Failed', 'Refused']);
export const isEndPhase = (phase: string | undefined): boolean => ENDED.has(phase);

export const hasEnded = ({ status }: { readonly status: Pick<DRExecutionStatus, 'phase'> }): boolean =>
  isEndPhase(status.phase);

/** A DR test that was cancelled or aborted has the phase Failed too, but shows nothing about a failover. */
export const hasFailedSteps = ({ phase, conditions }: Unparsed<DRExecutionStatus>): boolean =>
  phase === 'Failed' && findCondition(conditions, 'Complete')?.reason === 'StepsFailed';

/** The reasons of a DR test that has not passed, although no step failed. They are also reasons of `Proven`. */
export const INCONCLUSIVE = ['NothingRan', 'DataNotVerified'] as const;

export const inconclusiveReason = (reason: string | undefined) => INCONCLUSIVE.find((one) => one === reason);

/** Names why an execution waits or has failed, so that views can group executions without reading their messages. */
export function executionCause({ conditions, steps = [] }: Unparsed<DRExecutionStatus> = {}): string {
  const last = findCondition(conditions, 'Complete') ?? findCondition(conditions, 'Admitted');
  const failed = steps
    .filter(({ phase }) => phase === 'Failed')
    .flatMap(({ kind, reason }) => [kind, reason]);
  return [...new Set([last?.reason, ...failed])].filter((code) => code !== undefined).join(' ');
}
