/** How often the steps of an execution are checked, and how their results are batched into journal writes. Pure. */

import { parseRefKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type Millis, millis, minutes, parseDuration, seconds } from '../../base/time.ts';
import type { ExecutionPlan } from './plan-kind.ts';
import { subjectOf } from './step-kinds.ts';

/** How often a step is checked while watches report when its objects are ready. */
export const WATCHED_POLL_INTERVAL = seconds(2);

/** How long a pass waits for the only running step, which delays no other. */
export const SINGLE_STEP_WAIT = seconds(2);

const BATCH_TIME = { least: millis(200), perStep: millis(4), most: seconds(3) };

/**
 * How long the result of a step waits for those of slower steps, so that one write records them all. Every write
 * contains the whole journal, so a long journal is written less often.
 * @param steps the length of the journal
 */
export const batchTime = (steps: number): Millis =>
  millis(Math.min(Math.max(BATCH_TIME.least, steps * BATCH_TIME.perStep), BATCH_TIME.most));

/** How long an object that has become ready waits for others. It is shorter, because they may take minutes. */
export const readinessBatchTime = (steps: number): Millis => millis(batchTime(steps) / 4);

/** A planned move's downtime is a chain of short waits, so a step that has just begun is checked more often. */
export const plannedMovePoll = (stepAge: Millis): Millis => millis(stepAge < seconds(5) ? 100 : 500);

/** Each round of health checks starts a client in every member of every database. */
export const VERIFY_INTERVAL = millis(2000);

/** Pods are down during the rollback of a restore, so it is checked often until one obstacle has lasted a while. */
export const rollbackPoll = (waited: Millis): Millis =>
  millis(Math.min(Math.max(seconds(1), Math.round(waited / 5)), seconds(15)));

/** How long a failover waits for the source's Pods to stop, and then for its final capture. */
export const SOURCE_STEP_LIMIT = minutes(1);

export const stepTimeoutOf = (plan: ExecutionPlan): Millis => parseDuration(plan.stepTimeout) ?? minutes(5);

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
 * Decides whether the progress of a pass can wait for a later journal write. Only the start of a step has to be
 * written at once. If the operator is killed before the rest is written, its successor applies those units again.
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
