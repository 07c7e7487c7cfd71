/** Decides from its Pods and the journal whether the target of a move that is rolling back has run. Pure. */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { isCustom } from '../../objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { objectsOfUnit, type PointManifest } from '../../objects/point-format/point.ts';
import { hasBegun } from './rollback.ts';
import type { TargetActivity } from './rollback-writes.ts';
import { subjectOf } from './step-kinds.ts';

/** A container that is only being created may start before its Pod is deleted. */
const CANNOT_START = ['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName', 'CreateContainerConfigError'];

function mayHaveRun(pod: KubeObject): boolean {
  if (textAt(pod, 'spec', 'nodeName') === undefined) return false;
  const containers = arrayAt(pod, 'status', 'containerStatuses');
  const neverStarted = (container: unknown): boolean =>
    CANNOT_START.includes(textAt(container, 'state', 'waiting', 'reason') ?? '') &&
    !numberAt(container, 'restartCount');
  return containers.length === 0 || !containers.every(neverStarted);
}

/**
 * @param pods the application's Pods in the target, read behind the fence and before any is deleted for this reading
 * @param point undefined if it is not in memory. A rollback does not wait for the store, so any custom resource then counts.
 */
export function targetActivity(
  steps: readonly StepStatus[],
  pods: readonly KubeObject[],
  point?: Pick<PointManifest, 'objects' | 'units'>,
): TargetActivity {
  const earlier = steps.find(({ kind }) => kind === 'Withdraw')?.token;
  if (earlier === 'Ran' || pods.some(mayHaveRun) || hasBegun(steps, 'Promote')) return 'Ran';
  if (earlier === 'Idle') return 'Idle';
  const owners = point && new Set(point.objects.flatMap(({ key, pods: recorded }) => (recorded ? key : [])));
  const hasPods = (key: string): boolean =>
    WORKLOAD_KINDS.some((kind) => key.startsWith(`${kind}/`)) ||
    (owners?.has(key) ?? isCustom(parseRefKey(key)?.group ?? ''));
  const keysOf = (unit: string) => (point && objectsOfUnit(point, unit)) ?? [unit];
  const workloads = steps.filter((step) => step.kind === 'Restore' && keysOf(subjectOf(step)).some(hasPods));
  // Pods that ran may be gone already, so their absence proves nothing.
  const mayBeGone = workloads.some(
    ({ phase, startedAt }) => phase === 'Succeeded' || (startedAt !== undefined && pods.length === 0),
  );
  return mayBeGone ? 'Ran' : 'Idle';
}
