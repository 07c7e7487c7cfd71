/**
 * Decides whether the target of a planned move may have accepted writes before the rollback. Clients inside its cluster
 * reach it before DNS is switched, and nothing copies their writes back. Only an observation rules that out. Pure.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { RolledBackWrites } from '../../../api/v1alpha1/placement.ts';
import { formatDuration, millis } from '../../base/time.ts';
import { hasBegun, isCommitted } from './rollback.ts';

/** The `token` of the withdraw step: while it stops the target's Pods, and once the target has none. */
export const WITHDRAWAL = { stopping: 'Ran', stopped: 'Stopped', neverRan: 'NeverRan' } as const;

/** Returns the period in which the target of an uncommitted planned move may have accepted writes, if there is one. */
export function rolledBackWrites(steps: readonly StepStatus[] = []): RolledBackWrites | undefined {
  const since = steps.find(({ kind }) => kind === 'Open')?.startedAt;
  const { token, finishedAt } = steps.find(({ kind }) => kind === 'Withdraw') ?? {};
  if (since === undefined || !hasBegun(steps, 'Close') || isCommitted(steps) || token === WITHDRAWAL.neverRan)
    return undefined;
  return { since, ...(token === WITHDRAWAL.stopped && finishedAt !== undefined && { until: finishedAt }) };
}

export function describeWrites({ since, until }: RolledBackWrites, source: string, target: string): string {
  const period =
    until === undefined
      ? `from ${since} until it is fenced (not confirmed yet)`
      : `for up to ${formatDuration(millis(Math.max(1000, Date.parse(until) - Date.parse(since))))} (${since} to ${until})`;
  return `${target} may have accepted writes ${period}, which are not in ${source}. Its PVCs are kept`;
}
