/** Places the steps of an execution on a time axis and marks the critical path. Pure. */
import type { DRExecutionStatus, StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  millis,
  parseDuration,
  toRfc3339,
} from '../../../src/domain/base/time.ts';
import { criticalPath } from '../../../src/domain/executions/report/critical-path.ts';

export interface Bar {
  readonly step: StepStatus;
  /** Undefined while it has not started. */
  readonly span: { readonly from: Instant; readonly to: Instant } | undefined;
  readonly isCritical: boolean;
}
export interface Timeline {
  readonly bars: readonly Bar[];
  readonly from: Instant;
  readonly to: Instant;
  /** The RTO deadline, if it falls on the axis. */
  readonly limit: Instant | undefined;
}

/** @param now the end time to use for running steps */
export function timelineOf({ steps = [], plan, startedAt }: DRExecutionStatus, now: Instant): Timeline {
  const soFar = steps.map((step) =>
    step.phase === 'Running' ? { ...step, finishedAt: toRfc3339(now) } : step,
  );
  const critical = new Set(criticalPath(soFar).map(({ id }) => id));
  const bars = soFar.map(
    (step, i): Bar => ({
      step: steps[i] ?? step,
      span: spanOf(step),
      isCritical: critical.has(step.id),
    }),
  );
  const ends = bars.flatMap(({ span }) => span?.to ?? []);
  const from = fromRfc3339(startedAt ?? '') ?? now;
  const last = instant(Math.max(from + 1000, ...ends));
  const limit = limitOf(plan, from);
  // Show the RTO only if that does not compress the steps too much.
  const isNear = limit !== undefined && elapsed(from, limit) < 2 * elapsed(from, last);
  return {
    bars: bars.toSorted((a, b) => (a.span?.from ?? Infinity) - (b.span?.from ?? Infinity)),
    from,
    to: isNear ? instant(Math.max(last, limit)) : last,
    limit: isNear ? limit : undefined,
  };
}

function spanOf({ startedAt, finishedAt }: StepStatus): Bar['span'] {
  const from = fromRfc3339(startedAt ?? '');
  return from === undefined ? undefined : { from, to: fromRfc3339(finishedAt ?? '') ?? from };
}

function limitOf(plan: DRExecutionStatus['plan'], startedAt: Instant): Instant | undefined {
  const rto = parseDuration(plan?.objectives?.rto ?? '');
  return rto === undefined ? undefined : instant((fromRfc3339(plan?.verdictAt ?? '') ?? startedAt) + rto);
}

const TICK_INTERVALS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600].map((seconds) => seconds * 1000);

/** At most ten tick positions, at round times, for an axis of this length. */
export function ticks(length: Millis): readonly Millis[] {
  const step = TICK_INTERVALS.find((interval) => length / interval <= 10) ?? length / 10;
  return Array.from({ length: Math.floor((length * 0.96) / step) + 1 }, (_, i) => millis(i * step));
}

export const axisLabel = (at: Millis): string => {
  const seconds = Math.round(at / 1000);
  return seconds < 60
    ? `${seconds} s`
    : `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
};
