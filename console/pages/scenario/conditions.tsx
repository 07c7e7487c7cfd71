/** The conditions of a scenario, collapsed, because the top of the page has its problems. */

import type { Condition } from '../../../src/api/v1alpha1/common.ts';
import { isSummaryCondition } from '../../../src/domain/records/scenario/summary-conditions.ts';
import { needsAttention } from '../../../src/domain/views/overview/assess.ts';
import { describeReason, PLAIN_NAMES, type Problem } from '../../../src/domain/views/overview/assessment.ts';
import { Ago } from '../../parts/figures.tsx';
import { count } from '../../parts/names.ts';
import { Message, Paragraphs } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { CompactTable } from '../../parts/table.tsx';

const ORDER: readonly Mark[] = ['warn', 'none', 'ok'];

interface Props {
  readonly conditions: readonly Condition[];
  readonly problems: readonly Problem[];
}

export function Conditions({ conditions, problems }: Props) {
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
      <Paragraphs texts={advice.map(({ why = '' }) => why)} />
      <CompactTable
        label="Conditions"
        class="conditions"
        rows={sorted}
        rowKey={({ type }) => type}
        empty="The operator has not reconciled this scenario yet."
        columns={{
          Condition: (one) => (
            <State mark={markOf(one)}>{`${PLAIN_NAMES[one.type] ?? one.type}: ${one.status}`}</State>
          ),
          Reason: ({ reason }) => describeReason(reason),
          Since: ({ lastTransitionTime }) => <Ago at={lastTransitionTime} />,
          Message: ({ message }) => <Message text={message} />,
        }}
      />
    </CollapsibleSection>
  );
}
