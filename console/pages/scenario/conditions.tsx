/** The conditions of a scenario, collapsed, because the top of the page has its problems. */

import type { Condition } from '../../../src/api/v1alpha1/common.ts';
import type { Instant } from '../../../src/domain/base/time.ts';
import { isSummaryCondition } from '../../../src/domain/records/scenario/summary-conditions.ts';
import { needsAttention } from '../../../src/domain/views/overview/assess.ts';
import type { Problem } from '../../../src/domain/views/overview/assessment.ts';
import { Ago } from '../../parts/figures.tsx';
import { count } from '../../parts/names.ts';
import { Paragraphs } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { Cell, CompactTable, MessageCell, Row, RowName } from '../../parts/table.tsx';

const ORDER: readonly Mark[] = ['warn', 'none', 'ok'];

interface Props {
  readonly conditions: readonly Condition[];
  readonly problems: readonly Problem[];
  readonly now: Instant;
}

export function Conditions({ conditions, problems, now }: Props) {
  const markOf = (condition: Condition): Mark => {
    if (condition.status === 'True') return 'ok';
    return condition.status === 'False' && needsAttention(condition, problems) ? 'warn' : 'none';
  };
  const sorted = conditions
    .filter((condition) => !isSummaryCondition(condition))
    .toSorted((a, b) => ORDER.indexOf(markOf(a)) - ORDER.indexOf(markOf(b)));
  const advice = problems.filter(
    ({ severity, urgency, condition, execution }) =>
      severity === 'Info' && urgency === 'Fine' && (condition ?? execution) === undefined,
  );
  return (
    <CollapsibleSection id="conditions" title="Conditions" summary={count(sorted.length, 'condition')}>
      {sorted.length === 0 && <p class="empty">The operator has not reconciled this scenario yet.</p>}
      <Paragraphs texts={advice.map(({ why = '' }) => why)} />
      <CompactTable label="Conditions" class="conditions" head={['Condition', 'Reason', 'Since', 'Message']}>
        {sorted.map((condition) => (
          <Row key={condition.type}>
            <RowName>
              <State mark={markOf(condition)}>
                {condition.type === 'Closable' ? 'Fencing permitted' : condition.type}: {condition.status}
              </State>
            </RowName>
            <Cell label="Reason">{condition.reason}</Cell>
            <Cell label="Since">
              <Ago at={condition.lastTransitionTime} now={now} />
            </Cell>
            <MessageCell text={condition.message} />
          </Row>
        ))}
      </CompactTable>
    </CollapsibleSection>
  );
}
