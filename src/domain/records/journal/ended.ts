/** Determines whether an execution has ended, whatever its result. Pure. */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';

const ENDED: ReadonlySet<string | undefined> = new Set(['Succeeded', 'Failed', 'Refused']);
export const isEndPhase = (phase: string | undefined): boolean => ENDED.has(phase);

export const hasEnded = ({ status }: { readonly status: Pick<DRExecutionStatus, 'phase'> }): boolean =>
  isEndPhase(status.phase);
