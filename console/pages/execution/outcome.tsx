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
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';
import { formatTimestamps, span } from '../../parts/timestamp.ts';

type Phase = NonNullable<ConsoleExecution['status']['phase']>;

const MARKS: Readonly<Record<Phase, Mark>> = {
  Pending: 'wait',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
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
    <State mark={MARKS[phase]}>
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

export const STEP_MARKS: Readonly<Record<StepStatus['phase'], Mark>> = {
  Pending: 'none',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
  Skipped: 'skip',
};

/** The checks that a DR test ran against the application, and their results. */
export function Checks({ steps }: { steps: readonly StepStatus[] }) {
  const checks = steps.filter(({ kind }) => kind === 'Check' || kind === 'Verify');
  if (checks.length === 0)
    return <p class="empty">The scenario defines no checks, so the test only verified readiness.</p>;
  return (
    <CompactTable label="Checks" head={['Check', 'Result', 'Duration', 'Response']}>
      {checks.map((step) => (
        <Row key={step.id}>
          <RowName>
            <b>{subjectOf(step)}</b>
          </RowName>
          <Cell label="Result">
            {step.notes === undefined ? (
              <State mark={STEP_MARKS[step.phase]}>{step.phase}</State>
            ) : (
              <State mark="warn">Not confirmed</State>
            )}
          </Cell>
          <Cell label="Duration">{durationOf(step)}</Cell>
          <Cell class="wide">
            <bdi>{formatTimestamps(step.message ?? '')}</bdi>
          </Cell>
        </Row>
      ))}
    </CompactTable>
  );
}

function durationOf(step: StepStatus): string {
  const interval = spanOf(step);
  return interval === undefined ? '–' : span(elapsed(interval.from, interval.to));
}
