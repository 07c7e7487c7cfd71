/** One row of the scenario list: data loss, recovery time, last DR test and next action. */

import { useMemo } from 'preact/hooks';
import type { Instant } from '../../../src/domain/base/time.ts';
import { directionOf } from '../../../src/domain/records/scenario/facts.ts';
import type { AssessedScenario, ScenarioLine } from '../../../src/domain/views/overview/overview.ts';
import { DataAtRisk, ExpectedRecoveryTime, LastPassedTest } from '../../parts/figures.tsx';
import { Cell, Row, RowName } from '../../parts/table.tsx';
import { URGENCY_MARKS } from '../../parts/urgency.ts';
import { executionHref, failoverHref, scenarioHref } from '../../route.ts';

interface Props {
  readonly one: AssessedScenario;
  readonly now: Instant;
}

/** Memoized, because few of many scenarios change from one second to the next. */
export const ScenarioRow = ({ one, now }: Props) =>
  useMemo(() => <Columns one={one} now={now} />, [one, now]);

const Columns = ({ one: { scenario, line }, now }: Props) => (
  <Row class={URGENCY_MARKS[line.urgency]}>
    <RowName>
      <a href={scenarioHref(line)}>{line.name}</a>{' '}
      <span class="route">
        {directionOf(scenario).from} → {line.recovery}
      </span>
    </RowName>
    <Cell label="Data at risk" class="figure">
      <DataAtRisk figures={line} />
    </Cell>
    <Cell label="Recovery time" class="figure">
      <ExpectedRecoveryTime figures={line} />
    </Cell>
    <Cell label="Last DR test" class="figure">
      <LastPassedTest line={line} now={now} />
    </Cell>
    <Cell class="do">
      <Next line={line} />
    </Cell>
  </Row>
);

function Next({ line }: { line: ScenarioLine }) {
  const action = nextActionOf(line);
  if (action === undefined) return null;
  const [label, href] = action;
  return (
    <a
      class={line.urgency === 'Act' ? 'button careful' : ''}
      href={href}
      aria-label={`${label}: ${line.name}`}
    >
      {label}
    </a>
  );
}

function nextActionOf(line: ScenarioLine): readonly [label: string, href: string] | undefined {
  const { namespace, remedy, execution, next } = line;
  if (remedy === 'Failover') return ['Fail over…', failoverHref(line)];
  if (execution !== undefined) return ['View execution', executionHref({ namespace, name: execution })];
  if (remedy === 'Test') return ['Run a DR test', scenarioHref(line)];
  return next === undefined ? undefined : ['View details', scenarioHref(line)];
}
