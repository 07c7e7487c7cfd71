/** The executions of a scenario, newest first, and its last DR test. */
import { useState } from 'preact/hooks';
import { hasEnded } from '../../../src/domain/records/journal/ended.ts';
import { isDrTest } from '../../../src/domain/records/journal/plan-kind.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { Button } from '../../parts/button.tsx';
import { Ago } from '../../parts/figures.tsx';
import { formatMessage } from '../../parts/names.ts';
import { CollapsibleSection } from '../../parts/section.tsx';
import { CompactTable } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import { executionHref } from '../../route.ts';
import { Checks, Lost, Outcome, RecoveryTime } from '../execution/outcome.tsx';

const INITIAL_ROWS = 8;

export function History({ executions }: { executions: readonly ConsoleExecution[] }) {
  const [isAll, setAll] = useState(false);
  const shown = isAll ? executions : executions.slice(0, INITIAL_ROWS);
  return (
    <CollapsibleSection
      summary={executions.length === 0 ? 'none' : `${executions.length} recorded`}
      id="history"
      title="Executions"
    >
      <CompactTable
        label="Executions"
        rows={shown}
        rowKey={({ name }) => name}
        empty="None yet."
        columns={{
          Execution: (execution) => (
            <>
              <a href={executionHref(execution)}>{execution.name}</a>
              <span class="reason">
                <Ago at={execution.createdAt} />
              </span>
            </>
          ),
          Result: (execution) => <Outcome execution={execution} />,
          'Data loss (RPO)': ({ status }) => <Lost status={status} />,
          'Recovery time (RTO)': ({ status }) => <RecoveryTime status={status} />,
          Reason: ({ spec }) => <bdi>{formatTimestamps(spec.reason)}</bdi>,
        }}
      />
      {shown.length < executions.length && (
        <Button variant="plain" onClick={() => setAll(true)}>{`Show all ${executions.length}`}</Button>
      )}
    </CollapsibleSection>
  );
}

/** The outcome and the checks of the last finished DR test. */
export function LastTest({ executions }: { executions: readonly ConsoleExecution[] }) {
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
            Finished <Ago at={last.status.finishedAt} /> <a href={executionHref(last)}>View report</a>{' '}
            <bdi class="quiet">{formatMessage(last.status.message ?? '')}</bdi>
          </p>
          {last.status.phase !== 'Refused' && <Checks steps={last.status.steps ?? []} />}
        </>
      )}
    </CollapsibleSection>
  );
}
