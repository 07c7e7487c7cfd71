/** Names why an execution waits or has failed, so that views can group executions without reading their messages. Pure. */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Unparsed } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';

export function executionCause({ conditions, steps = [] }: Unparsed<DRExecutionStatus> = {}): string {
  const last = findCondition(conditions, 'Complete') ?? findCondition(conditions, 'Admitted');
  const failed = steps
    .filter(({ phase }) => phase === 'Failed')
    .flatMap(({ kind, reason }) => [kind, reason]);
  return [...new Set([last?.reason, ...failed])].filter((code) => code !== undefined).join(' ');
}
