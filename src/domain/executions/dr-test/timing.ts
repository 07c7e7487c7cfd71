/** Decides how long a DR test's checks may take, and whether its namespaces outlive it. Pure. */
import type { DRExecutionSpec, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { CheckSpec } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { firstFew } from '../../base/first-few.ts';
import {
  fromRfc3339,
  type Instant,
  laterBy,
  type Millis,
  parseDuration,
  seconds,
  toRfc3339,
} from '../../base/time.ts';
import { drTestNamespace } from '../../data/transforms/test-namespaces.ts';
import { isCancelled } from '../../records/journal/control.ts';
import type { ExecutionPlan } from '../../records/journal/plan-kind.ts';
import { hasSucceeded } from '../../records/journal/rollback.ts';

/** @returns undefined if they are removed at once, which they always are unless they were isolated */
export function copyKeptUntil(
  { keepFor, keepFailedFor }: Pick<DRExecutionSpec, 'keepFor' | 'keepFailedFor'>,
  steps: readonly StepStatus[] = [],
): Instant | undefined {
  if (!hasSucceeded(steps, 'Prepare') || steps.some(isCancelled)) return undefined;
  const hasFailed = steps.some(({ kind, phase }) => kind !== 'Cleanup' && phase === 'Failed');
  const period = parseDuration((hasFailed ? keepFailedFor : undefined) ?? keepFor);
  const endedAt = fromRfc3339(steps.find(({ kind }) => kind === 'Cleanup')?.startedAt);
  return period === undefined || endedAt === undefined ? undefined : laterBy(endedAt, period);
}

export function describeKeptCopy({ drill, recoveryRegion }: ExecutionPlan, until: Instant): string {
  const namespaces = drill?.namespaces.map((name) => drTestNamespace(drill.id, name)) ?? [];
  return `The copy stays in ${recoveryRegion} until ${toRfc3339(until)}, or until this DRExecution is deleted: namespace ${firstFew(namespaces, 5)}`;
}

/** The time that a DR test check has to pass. */
export const checkTimeout = ({ timeout }: Pick<CheckSpec, 'timeout'>): Millis =>
  parseDuration(timeout) ?? seconds(30);
