/** Why an execution may not start. */
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';

export interface Violation {
  readonly rule: DRExecutionReason;
  /** The cause and the remedy. */
  readonly message: string;
  /** The cause alone, in words that do not change while it lasts. Absent if the message serves. */
  readonly summary?: string;
  /** The volumes that the request has to name in `acceptEmpty`. */
  readonly empty?: readonly string[];
  /** The operator is about to remove the cause, so a planned move waits for it. */
  readonly isTemporary?: true;
}

export const violation = (rule: Violation['rule'], message?: string, isTemporary = false) =>
  message === undefined ? undefined : { rule, message, ...(isTemporary && { isTemporary }) };
