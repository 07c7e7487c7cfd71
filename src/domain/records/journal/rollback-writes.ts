/**
 * Decides whether the target of a planned move may have accepted writes before the rollback. Clients inside its cluster
 * reach it before DNS is switched, and nothing copies their writes back. Only an observation rules that out. Pure.
 */
import { parseRefKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { RolledBackWrites } from '../../../api/v1alpha1/placement.ts';
import { formatDuration, millis } from '../../base/time.ts';
import { isCustom } from '../../objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { objectsOfUnit, type PointManifest } from '../../objects/point-format/point.ts';
import { hasBegun, isCommitted } from './rollback.ts';
import { subjectOf } from './step-kinds.ts';

/** The `token` of the withdraw step: while it stops the target's Pods, and once the target has none. */
export const WITHDRAWAL = { stopping: 'Ran', stopped: 'Stopped', neverRan: 'NeverRan' } as const;

/**
 * Whether a step may have started Pods in the target. Their state cannot rule that out, because a Pod that has run may
 * be gone, or be replaced by one that cannot start.
 * @param point undefined if it is not in memory. A rollback does not wait for the store, so any custom resource then counts.
 */
export function mayHaveStartedPods(
  steps: readonly StepStatus[],
  point?: Pick<PointManifest, 'objects' | 'units'>,
): boolean {
  const owners = point && new Set(point.objects.flatMap(({ key, pods }) => (pods ? key : [])));
  const hasPods = (key: string): boolean =>
    WORKLOAD_KINDS.some((kind) => key.startsWith(`${kind}/`)) ||
    (owners?.has(key) ?? isCustom(parseRefKey(key)?.group ?? ''));
  const keysOf = (unit: string) => (point && objectsOfUnit(point, unit)) ?? [unit];
  const workloads = steps.filter((step) => step.kind === 'Restore' && keysOf(subjectOf(step)).some(hasPods));
  return hasBegun(workloads, 'Restore') || hasBegun(steps, 'Promote');
}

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
