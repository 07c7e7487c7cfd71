/** Names the steps of an execution, places them on a time axis and marks the critical path. Pure. */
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
import { criticalPath, type StepSpan, spanOf } from '../../../src/domain/executions/report/critical-path.ts';
import { subjectOf } from '../../../src/domain/records/journal/step-kinds.ts';
import { partsOf, shortName } from '../../parts/names.ts';

export interface Bar {
  readonly step: StepStatus;
  /** Undefined while it has not started. */
  readonly span: StepSpan | undefined;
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
  const from = fromRfc3339(startedAt) ?? now;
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

function limitOf(plan: DRExecutionStatus['plan'], startedAt: Instant): Instant | undefined {
  const rto = parseDuration(plan?.objectives?.rto);
  return rto === undefined ? undefined : instant((fromRfc3339(plan?.verdictAt) ?? startedAt) + rto);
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

// Display names of execution steps.

const NAMES: Readonly<Record<StepStatus['kind'], (subject: string) => string>> = {
  Prepare: () => 'Prepare the recovery region',
  Suspend: () => 'Suspend Flux and Argo CD',
  Resume: () => 'Resume Flux and Argo CD',
  Close: () => 'Fence the source region',
  Capture: () => 'Take the final capture',
  Clear: () => 'Remove leftover objects',
  SelfFence: () => 'Fence the source region through the bucket',
  Open: () => 'Unfence the target region',
  Withdraw: () => 'Roll back: fence the target region',
  Reopen: () => 'Roll back: unfence the source region',
  PrepareDemotion: (name) => `Prepare the demotion of ${name}`,
  Demote: (name) => `Demote ${name}`,
  StartPromotion: (name) => `Start the promotion of ${name}`,
  Promote: (name) => `Promote ${name}`,
  Revert: (name) => `Roll back the promotion of ${name}`,
  Clone: (name) => `Test the replica of ${name}`,
  Fill: (pvc) => `Prepare a volume for ${shortName(pvc)}`,
  PutBack: (pvc) => `Put files back into ${shortName(pvc)}`,
  Stop: () => 'Stop the Pods',
  Recapture: () => 'Capture the restored state',
  Swap: () => 'Swap the volumes',
  Start: () => 'Start the Pods',
  VerifyData: () => 'Check the databases',
  Verify: () => 'Verify that the application serves',
  Scenario: (key) => key,
  Restore: shortName,
  DNS: (hostname) => `Switch DNS for ${hostname}`,
  Check: (name) => `Check: ${name}`,
  Cleanup: () => 'Clean up the DR test',
  Report: () => 'Write the report',
};

export const stepName = (step: StepStatus): string => NAMES[step.kind](subjectOf(step));

/** The namespace of the unit that a Restore step restores. Empty for other steps. */
export const placeOf = (step: StepStatus): string =>
  step.kind === 'Restore' ? partsOf(subjectOf(step)).namespace : '';
