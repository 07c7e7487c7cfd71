/** The outcome and the checks of the last finished DR test. */

import type { Instant } from '../../../src/domain/base/time.ts';
import { hasEnded } from '../../../src/domain/records/journal/ended.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { Ago } from '../../parts/figures.tsx';
import { formatMessage } from '../../parts/names.ts';
import { CollapsibleSection } from '../../parts/section.tsx';
import { executionHref } from '../../route.ts';
import { Checks } from '../execution/checks.tsx';
import { Outcome } from '../execution/outcome.tsx';

export function LastTest({ executions, now }: { executions: readonly ConsoleExecution[]; now: Instant }) {
  const last = executions.find((execution) => execution.spec.kind === 'Test' && hasEnded(execution));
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
