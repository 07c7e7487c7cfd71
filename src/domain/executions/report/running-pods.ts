/** Determines whether the readiness of a restored point shows that Pods of the application are running. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { kindOf } from '../../objects/kinds.ts';
import { keepsPodsRunning, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import type { PointView } from '../../objects/point-format/point.ts';
import type { ExecutionPlan } from '../../records/journal/plan-kind.ts';
import { hasSucceeded } from '../../records/journal/rollback.ts';
import { evidenceOf } from '../../records/journal/serving.ts';

/** Custom resources and DaemonSets can be ready without a single Pod. So can a workload that had none in the source. */
export function hasRunningWorkload(point: PointView<'units' | 'objects'>): boolean {
  const neverRan = new Set(
    point.manifest.objects
      .filter(({ stood }) => stood !== undefined && (stood.available ?? 0) === 0)
      .map(({ key }) => key),
  );
  return point.manifest.units
    .flatMap(({ objects }) => objects)
    .flatMap((key) => (neverRan.has(key) ? [] : (point.object(key) ?? [])))
    .filter((object) => WORKLOAD_KINDS.includes(kindOf(object)) && kindOf(object) !== 'DaemonSet.apps')
    .some(keepsPodsRunning);
}

/** A passed check was answered by a Pod. */
export const isKnownToRunPods = ({ noWorkloads }: ExecutionPlan, steps: readonly StepStatus[]): boolean =>
  noWorkloads !== true || evidenceOf(steps) === 'Served' || hasSucceeded(steps, 'Check');
