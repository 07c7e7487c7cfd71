/**
 * Finds the steps that determined the duration of an execution. Each one started when its predecessor ended, so only
 * speeding up one of them shortens the execution. This is the critical path method on recorded times. Pure.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { elapsed, formatDuration, fromRfc3339, type Instant, type Millis, millis } from '../../base/time.ts';
import { STEP_KINDS, type StepKind } from '../../records/journal/step-kinds.ts';

export interface StepSpan {
  readonly from: Instant;
  readonly to: Instant;
}

/**
 * The time interval during which a step ran.
 * Returns undefined if the step has not started or not finished.
 */
export function spanOf({
  startedAt,
  finishedAt,
}: Pick<StepStatus, 'startedAt' | 'finishedAt'>): StepSpan | undefined {
  const [from, to] = [fromRfc3339(startedAt), fromRfc3339(finishedAt)];
  return from === undefined || to === undefined ? undefined : { from, to };
}

export interface CriticalStep {
  readonly id: string;
  readonly took: Millis;
}

/** The recovery is complete when the last of these steps ends. Later steps do not delay it. */
const GOALS: ReadonlySet<StepKind> = new Set(['Restore', 'DNS']);

interface Timed extends StepSpan {
  readonly step: StepStatus;
}

/**
 * Returns the path in order, or nothing if no unit was restored. Steps without timestamps, such as those that an
 * earlier execution completed, count as taking no time.
 */
export function criticalPath(steps: readonly StepStatus[]): readonly CriticalStep[] {
  const times = new Map<string, Timed>();
  for (const step of steps) {
    const span = spanOf(step);
    if (span !== undefined) times.set(step.id, { step, ...span });
  }
  const path: CriticalStep[] = [];
  const ends = [...times.values()].filter(({ step }) => GOALS.has(step.kind));
  for (let at = lastOf(ends); at !== undefined;) {
    const { step, from, to } = at;
    path.unshift({ id: step.id, took: millis(Math.max(0, elapsed(from, to))) });
    // Remove visited steps, so that a clock that was set back cannot cause a cycle.
    times.delete(step.id);
    at = lastOf(STEP_KINDS[step.kind].needs(step, steps).flatMap(({ id }) => times.get(id) ?? []));
  }
  return path;
}

const lastOf = (all: readonly Timed[]): Timed | undefined => all.toSorted((a, b) => b.to - a.to)[0];

/** The schema's limit on the steps in a report's critical path. */
export const MAX_CRITICAL_STEPS = 64;

/** Formats the path for the report. If it is too long, only the slowest steps are kept. */
export function describePath(path: readonly CriticalStep[]): { id: string; took: string }[] {
  const longest = new Set(path.toSorted((a, b) => b.took - a.took).slice(0, MAX_CRITICAL_STEPS));
  return path.filter((step) => longest.has(step)).map(({ id, took }) => ({ id, took: formatDuration(took) }));
}
