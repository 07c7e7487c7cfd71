/** The conditions of a scenario with their own words, those that do not hold first. */
import type { Condition } from '../../../src/api/v1alpha1/common.ts';
import { isWell } from '../../../src/domain/overview/well.ts';
import type { Instant } from '../../../src/domain/time.ts';
import { Ago } from '../../parts/figures.tsx';
import { formatMessage } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { Body, Cell, Row, RowName, Table } from '../../parts/table.tsx';

const ORDER: readonly Mark[] = ['warn', 'none', 'ok'];

const markOf = (condition: Condition): Mark =>
  condition.status === 'True' ? 'ok' : condition.status === 'Unknown' || isWell(condition) ? 'none' : 'warn';

export function Conditions({ conditions, now }: { conditions: readonly Condition[]; now: Instant }) {
  const sorted = conditions.toSorted((a, b) => ORDER.indexOf(markOf(a)) - ORDER.indexOf(markOf(b)));
  return (
    <Section id="conditions" title="Conditions">
      {sorted.length === 0 ? (
        <p class="empty">The operator has not looked at it yet.</p>
      ) : (
        <Table
          label="Conditions"
          class="compact conditions"
          head={['Condition', 'Reason', 'Since', 'Message']}
        >
          <Body>
            {sorted.map((condition) => (
              <Row key={condition.type}>
                <RowName>
                  <State mark={markOf(condition)}>
                    {condition.type}: {condition.status}
                  </State>
                </RowName>
                <Cell label="Reason">{condition.reason}</Cell>
                <Cell label="Since">
                  <Ago at={condition.lastTransitionTime} now={now} />
                </Cell>
                <Cell class="wide">
                  <bdi>{formatMessage(condition.message)}</bdi>
                </Cell>
              </Row>
            ))}
          </Body>
        </Table>
      )}
    </Section>
  );
}
