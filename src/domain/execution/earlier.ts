/**
 * What an execution goes on from: the last one of its scenario that has restored
 * something and left something to do. It restores the same point, and only what
 * is missing. Pure.
 */
import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionSpec, DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { currentAsOf } from '../protection/point-age.ts';
import { isVerified } from '../protection/point-data.ts';
import { fromRfc3339 } from '../time.ts';
import type { PointFacts } from './choose-point.ts';
import { endsByItself } from './name-needs.ts';
import { type Ran } from './plan.ts';
import { type ExecutionPlan, isMove } from './plan-kind.ts';
import { hasGivenUp } from './reducer.ts';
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

/** @returns undefined when there was none, or when nothing is left to do */
export function unfinishedOf(
  executions: readonly Other[],
  scenarioUid: string | undefined,
  recoveryRegion: string | undefined,
): Unfinished | undefined {
  const begun = executions.flatMap(({ spec, status }) => {
    const { plan, steps = [], startedAt, phase } = status;
    const isIt = plan?.scenarioUid === scenarioUid && plan?.recoveryRegion === recoveryRegion;
    const hasRestored = steps.some(({ kind, attempts }) => kind === 'Restore' && attempts !== undefined);
    if (plan === undefined || startedAt === undefined || !isIt || !isMove(plan) || !hasRestored) return [];
    // A planned move leaves nothing to go on from: it has gone back, or is protected where it went.
    const isWhole =
      plan.move?.planned === true || (phase === 'Succeeded' && (spec.leaveOut ?? []).length === 0);
    return [{ isWhole, unfinished: { plan, steps, startedAt } }];
  });
  const last = begun.toSorted((a, b) => a.unfinished.startedAt.localeCompare(b.unfinished.startedAt)).at(-1);
  return last?.isWhole === false ? last.unfinished : undefined;
}

/**
 * The name of the point to go on with; undefined when the source was captured
 * since: then it has served on, and an old attempt is no reason to lose what came after.
 */
export function pointToGoOnWith(
  { plan, startedAt }: Unfinished,
  points: readonly PointFacts[],
): string | undefined {
  const began = fromRfc3339(startedAt) ?? 0;
  const isNewer = points.some((point) => isVerified(point) && (currentAsOf(point) ?? 0) > began);
  return isNewer ? undefined : plan.recoveryPoint;
}

/**
 * By unit id, of the same point in the same place: what must not run twice. Of what was still at work only that
 * counts which removes itself in the end, since its absence tells that it has come to it; the rest is there to be looked at.
 */
export function ranBefore(
  { steps }: Unfinished,
  objectOf: (key: string) => KubeObject | undefined,
): ReadonlyMap<string, Ran> {
  return new Map(
    steps.flatMap((step): (readonly [string, Ran])[] => {
      const unit = subjectOf(step);
      const object = objectOf(unit);
      if (step.kind !== 'Restore' || !endsByItself(object)) return [];
      if (step.phase === 'Succeeded') return [[unit, 'ended']];
      const vanishes = at(object, 'spec', 'ttlSecondsAfterFinished') !== undefined;
      return vanishes && step.appliedAt !== undefined && hasGivenUp(step) ? [[unit, 'begun']] : [];
    }),
  );
}
