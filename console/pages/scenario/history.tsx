/** The executions of a scenario, newest first, and its last DR test. */
import { useState } from 'preact/hooks';
import type { Instant } from '../../../src/domain/base/time.ts';
import { hasEnded } from '../../../src/domain/records/journal/ended.ts';
import { isDrTest } from '../../../src/domain/records/journal/plan-kind.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { Button } from '../../parts/button.tsx';
import { Ago } from '../../parts/figures.tsx';
import { formatMessage } from '../../parts/names.ts';
import { CollapsibleSection } from '../../parts/section.tsx';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import { executionHref } from '../../route.ts';
import { Checks, Lost, Outcome, RecoveryTime } from '../execution/outcome.tsx';

const INITIAL_ROWS = 8;
const HEAD = ['Execution', 'Result', 'Data loss (RPO)', 'Recovery time (RTO)', 'Reason'];

export function History({ executions, now }: { executions: readonly ConsoleExecution[]; now: Instant }) {
  const [isAll, setAll] = useState(false);
  const shown = isAll ? executions : executions.slice(0, INITIAL_ROWS);
  return (
    <CollapsibleSection
      summary={executions.length === 0 ? 'none' : `${executions.length} recorded`}
      id="history"
      title="Executions"
    >
      {shown.length === 0 ? (
        <p class="empty">None yet.</p>
      ) : (
        <CompactTable label="Executions" head={HEAD}>
          {shown.map((execution) => (
            <Execution key={execution.name} execution={execution} now={now} />
          ))}
        </CompactTable>
      )}
      {shown.length < executions.length && (
        <Button variant="plain" onClick={() => setAll(true)}>{`Show all ${executions.length}`}</Button>
      )}
    </CollapsibleSection>
  );
}

const Execution = ({ execution, now }: { execution: ConsoleExecution; now: Instant }) => (
  <Row>
    <RowName>
      <a href={executionHref(execution)}>{execution.name}</a>
      <span class="reason">
        <Ago at={execution.createdAt} now={now} />
      </span>
    </RowName>
    <Cell label="Result">
      <Outcome execution={execution} />
    </Cell>
    <Cell label="Data loss">
      <Lost status={execution.status} />
    </Cell>
    <Cell label="Recovery time">
      <RecoveryTime status={execution.status} />
    </Cell>
    <Cell class="wide">
      <bdi>{formatTimestamps(execution.spec.reason)}</bdi>
    </Cell>
  </Row>
);

/** The outcome and the checks of the last finished DR test. */
export function LastTest({ executions, now }: { executions: readonly ConsoleExecution[]; now: Instant }) {
  const last = executions.find((execution) => isDrTest(execution.spec) && hasEnded(execution));
  return (
    <CollapsibleSection
      summary={
        last === undefined ? (
          'none'
        ) : (
          <>
            <Outcome execution={last} />
            {last.status.plan && ` in ${last.status.plan.recoveryRegion}`}
          </>
        )
      }
      needsAttention={last?.status.phase === 'Failed'}
      id="last-test"
      title="Last DR test"
    >
      {last === undefined ? (
        <p class="empty">
          No DR test has run yet. A DR test restores the latest recovery point into isolated namespaces, runs
          the configured checks, then cleans up.
        </p>
      ) : (
        <>
          <p class="outcome">
            Finished <Ago at={last.status.finishedAt} now={now} />{' '}
            <a href={executionHref(last)}>View report</a>{' '}
            <bdi class="quiet">{formatMessage(last.status.message ?? '')}</bdi>
          </p>
          {last.status.phase !== 'Refused' && <Checks steps={last.status.steps ?? []} />}
        </>
      )}
    </CollapsibleSection>
  );
}
