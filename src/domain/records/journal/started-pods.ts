import { parseRefKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { isCustom } from '../../objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { objectsOfUnit, type PointManifest } from '../../objects/point-format/point.ts';
import { hasBegun } from './rollback.ts';
import { subjectOf } from './step-kinds.ts';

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
