/**
 * Decides whether the progress of a pass can wait for a later journal write. Only the start of a step has to be
 * written at once. If the operator is killed before the rest is written, its successor applies those units again. Pure.
 */

import { parseRefKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { seconds } from '../../base/time.ts';
import { subjectOf } from './step-kinds.ts';

/** How far the journal may lag. It must stay well below the failover queue's STALL_TIMEOUT. */
export const MAX_DEFERRAL = seconds(3);

/** A Job, a Pod or a custom resource may run once and then be deleted. Applying it again would run it twice. */
const REPEATABLE_GROUPS: ReadonlySet<string> = new Set([
  '',
  'apps',
  'autoscaling',
  'networking.k8s.io',
  'policy',
  'rbac.authorization.k8s.io',
  'scheduling.k8s.io',
  'storage.k8s.io',
]);

function isRepeatable(key: string): boolean {
  const ref = parseRefKey(key);
  return ref !== undefined && REPEATABLE_GROUPS.has(ref.group) && ref.kind !== 'Pod';
}

/**
 * @param before the journal at the start of the pass; the reducer keeps the identity of unchanged steps
 * @param objectsOf returns the keys of a unit's objects, if they are known
 */
export function isDeferrable(
  before: readonly StepStatus[],
  after: readonly StepStatus[],
  objectsOf: (unit: string) => readonly string[] | undefined,
): boolean {
  const isProgress = (earlier: StepStatus | undefined, step: StepStatus): boolean =>
    earlier?.id === step.id &&
    earlier.phase === 'Running' &&
    step.kind === 'Restore' &&
    (step.phase === 'Running' || step.phase === 'Succeeded') &&
    // A second attempt would not repeat what the notes describe.
    step.notes === earlier.notes &&
    objectsOf(subjectOf(step))?.every(isRepeatable) === true;
  return (
    after.some(({ phase }) => phase === 'Running') &&
    after.every((step, index) => step === before[index] || isProgress(before[index], step))
  );
}
