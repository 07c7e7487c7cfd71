/**
 * Finds the execution to resume from: the scenario's last one that restored something but did not finish.
 * The new execution uses the same recovery point and restores only what is missing. Pure.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { sourceReadAt } from '../../data/points/point-age.ts';
import { isVerified } from '../../data/points/point-data.ts';
import { type ExecutionPlan, isMoveOf } from '../../records/journal/plan-kind.ts';
import { hasSucceeded } from '../../records/journal/rollback.ts';
import type { Executed } from '../fencing/placement.ts';
import type { PointFacts } from './choose-point.ts';

export interface Unfinished {
  readonly plan: ExecutionPlan;
  readonly steps: readonly StepStatus[];
  /** RFC 3339. */
  readonly startedAt: string;
  /** It has stopped the application in the source, and nobody has unfenced that since. */
  readonly holdsSource?: boolean;
}

/**
 * @param epoch that of the scenario's placement
 * @returns undefined if there is no earlier execution, or it left nothing to do
 */
export function unfinishedOf(
  executions: readonly Pick<Executed, 'spec' | 'status'>[],
  scenarioUid: string | undefined,
  recoveryRegion: string | undefined,
  epoch = 0,
): Unfinished | undefined {
  const begun = executions.flatMap(({ spec, status }) => {
    const { plan, steps = [], startedAt, phase } = status;
    const isSameTarget = isMoveOf(scenarioUid, plan) && plan?.recoveryRegion === recoveryRegion;
    const hasRestored = steps.some(({ kind, attempts }) => kind === 'Restore' && attempts !== undefined);
    if (plan === undefined || startedAt === undefined || !isSameTarget || !hasRestored) return [];
    // A planned move is never resumed: it was either rolled back, or the scenario is protected in the new region.
    const isComplete =
      plan.move?.planned === true || (phase === 'Succeeded' && (spec.leaveOut ?? []).length === 0);
    const holdsSource = hasSucceeded(steps, 'Close') && epoch <= (plan.move?.epoch ?? 0);
    return { isComplete, unfinished: { plan, steps, startedAt, ...(holdsSource && { holdsSource }) } };
  });
  const last = begun.toSorted((a, b) => a.unfinished.startedAt.localeCompare(b.unfinished.startedAt)).at(-1);
  return last?.isComplete === false ? last.unfinished : undefined;
}

/**
 * Returns the recovery point to resume with, or undefined if the source has been captured since. In that case the
 * source kept serving, and resuming the old attempt would lose the newer data.
 */
export function pointToResumeWith(
  { plan, startedAt, holdsSource = false }: Unfinished,
  points: readonly PointFacts[],
): string | undefined {
  const began = fromRfc3339(startedAt) ?? 0;
  const isNewer = points.some((point) => isVerified(point) && (sourceReadAt(point) ?? 0) > began);
  return isNewer && !holdsSource ? undefined : plan.recoveryPoint;
}
