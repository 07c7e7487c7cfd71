/** The checks that a DR test ran against the application, and their results. */

import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { elapsed } from '../../../src/domain/base/time.ts';
import { spanOf } from '../../../src/domain/executions/report/critical-path.ts';
import { subjectOf } from '../../../src/domain/records/journal/step-kinds.ts';
import { span } from '../../parts/duration.ts';
import { type Mark, State } from '../../parts/state.tsx';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';

export const STEP_MARKS: Readonly<Record<StepStatus['phase'], Mark>> = {
  Pending: 'none',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
  Skipped: 'skip',
};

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
