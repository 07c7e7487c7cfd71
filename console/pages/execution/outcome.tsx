/** The outcome of an execution: its phase, its checks, and its results against the objectives in its plan. */

import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { elapsed, millis, parseDuration } from '../../../src/domain/base/time.ts';
import { spanOf } from '../../../src/domain/executions/report/critical-path.ts';
import { reportedLoss } from '../../../src/domain/executions/report/report-loss.ts';
import { inconclusiveReason } from '../../../src/domain/records/journal/ended.ts';
import { wasRolledBack } from '../../../src/domain/records/journal/rollback.ts';
import { subjectOf } from '../../../src/domain/records/journal/step-kinds.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { DurationVsTarget, LossVsTarget } from '../../parts/figures.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { CompactTable } from '../../parts/table.tsx';
import { formatTimestamps, span } from '../../parts/timestamp.ts';

/** For an execution and for a step. */
export const PHASE_MARKS: Readonly<Record<StepStatus['phase'] | 'Refused', Mark>> = {
  Pending: 'none',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
  Skipped: 'skip',
  Refused: 'skip',
};

const INCONCLUSIVE = { NothingRan: 'ran no Pods', DataNotVerified: 'did not verify all data' };

export const Outcome = ({ execution: { spec, status } }: { execution: ConsoleExecution }) => {
  const { phase = 'Pending' } = status;
  if (wasRolledBack(status)) return <State mark="warn">{spec.kind} rolled back</State>;
  const reason = inconclusiveReason(findCondition(status.conditions ?? [], 'Complete')?.reason);
  if (reason !== undefined)
    return (
      <State mark="warn">
        {spec.kind} {INCONCLUSIVE[reason]}
      </State>
    );
  return (
    <State mark={phase === 'Pending' ? 'wait' : PHASE_MARKS[phase]}>
      {spec.kind} {phase.toLowerCase()}
    </State>
  );
};

interface Props {
  readonly status: ConsoleExecution['status'];
}

export function Lost({ status: { report, plan } }: Props) {
  if (report === undefined) return <span class="quiet">–</span>;
  return <LossVsTarget loss={reportedLoss(report)} target={parseDuration(plan?.objectives?.rpo ?? '')} />;
}

export function RecoveryTime({ status: { report, plan } }: Props) {
  if (report === undefined) return <span class="quiet">–</span>;
  const target = parseDuration(plan?.objectives?.rto ?? '');
  return <DurationVsTarget value={millis(report.achievedRtoMillis)} target={target} />;
}

/** The checks that a DR test ran against the application, and their results. */
export const Checks = ({ steps }: { steps: readonly StepStatus[] }) => (
  <CompactTable
    label="Checks"
    rows={steps.filter(({ kind }) => kind === 'Check' || kind === 'Verify')}
    rowKey={({ id }) => id}
    empty="The scenario defines no checks, so the test only verified readiness."
    columns={{
      Check: (step) => <b>{subjectOf(step)}</b>,
      Result: ({ notes, phase }) => (
        <State mark={notes ? 'warn' : PHASE_MARKS[phase]}>{notes ? 'Not confirmed' : phase}</State>
      ),
      Duration: durationOf,
      Response: ({ message = '' }) => <bdi>{formatTimestamps(message)}</bdi>,
    }}
  />
);

function durationOf(step: StepStatus): string {
  const interval = spanOf(step);
  return interval === undefined ? '–' : span(elapsed(interval.from, interval.to));
}
