/**
 * Finds the execution to resume from: the scenario's last one that restored something but did not finish.
 * The new execution uses the same recovery point and restores only what is missing. Pure.
 */
import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionSpec, DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { sourceReadAt } from '../protection/point-age.ts';
import { isVerified } from '../protection/point-data.ts';
import { fromRfc3339 } from '../time.ts';
import type { PointFacts } from './choose-point.ts';
import { runsToCompletion } from './dns-dependencies.ts';
import { type Ran } from './plan.ts';
import { type ExecutionPlan, isMove } from './plan-kind.ts';
import { hasTimedOut } from './reducer.ts';
import { subjectOf } from './step-kinds.ts';

export interface Unfinished {
  readonly plan: ExecutionPlan;
  readonly steps: readonly StepStatus[];
  /** RFC 3339. */
  readonly startedAt: string;
}

interface Other {
  readonly spec: Pick<DRExecutionSpec, 'leaveOut'>;
  readonly status: DRExecutionStatus;
}

/** @returns undefined if there is no earlier execution, or it left nothing to do */
export function unfinishedOf(
  executions: readonly Other[],
  scenarioUid: string | undefined,
  recoveryRegion: string | undefined,
): Unfinished | undefined {
  const begun = executions.flatMap(({ spec, status }) => {
    const { plan, steps = [], startedAt, phase } = status;
    const isSameTarget = plan?.scenarioUid === scenarioUid && plan?.recoveryRegion === recoveryRegion;
    const hasRestored = steps.some(({ kind, attempts }) => kind === 'Restore' && attempts !== undefined);
    if (plan === undefined || startedAt === undefined || !isSameTarget || !isMove(plan) || !hasRestored)
      return [];
    // A planned move is never resumed: it was either rolled back, or the scenario is protected in the new region.
    const isComplete =
      plan.move?.planned === true || (phase === 'Succeeded' && (spec.leaveOut ?? []).length === 0);
    return [{ isWhole: isComplete, unfinished: { plan, steps, startedAt } }];
  });
  const last = begun.toSorted((a, b) => a.unfinished.startedAt.localeCompare(b.unfinished.startedAt)).at(-1);
  return last?.isWhole === false ? last.unfinished : undefined;
}

/**
 * Returns the recovery point to resume with, or undefined if the source has been captured since. In that case the
 * source kept serving, and resuming the old attempt would lose the newer data.
 */
export function pointToResumeWith(
  { plan, startedAt }: Unfinished,
  points: readonly PointFacts[],
): string | undefined {
  const began = fromRfc3339(startedAt) ?? 0;
  const isNewer = points.some((point) => isVerified(point) && (sourceReadAt(point) ?? 0) > began);
  return isNewer ? undefined : plan.recoveryPoint;
}

/**
 * Returns the run-once units that must not run again, by unit ID, for the same point and region. An unfinished Job
 * counts only if it has a TTL, because its absence then means that it finished. Other Jobs still exist to be checked.
 */
export function ranBefore(
  { steps }: Unfinished,
  objectOf: (key: string) => KubeObject | undefined,
): ReadonlyMap<string, Ran> {
  return new Map(
    steps.flatMap((step): (readonly [string, Ran])[] => {
      const unit = subjectOf(step);
      const object = objectOf(unit);
      if (step.kind !== 'Restore' || !runsToCompletion(object)) return [];
      if (step.phase === 'Succeeded') return [[unit, 'ended']];
      const hasTtl = at(object, 'spec', 'ttlSecondsAfterFinished') !== undefined;
      return hasTtl && step.appliedAt !== undefined && hasTimedOut(step) ? [[unit, 'begun']] : [];
    }),
  );
}
