/** The scenario list: under each cause the states that it led to, each explained once. Long groups are shortened. */
import { useMemo, useState } from 'preact/hooks';
import { directionOf, scenarioKeyOf } from '../../../src/domain/records/scenario/facts.ts';
import { type Advice, type Cause, groupByCause, linesOf } from '../../../src/domain/views/overview/causes.ts';
import type { AssessedScenario, ScenarioLine } from '../../../src/domain/views/overview/overview.ts';
import { useNow } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Search } from '../../parts/field.tsx';
import { DataAtRisk, ExpectedRecoveryTime, LastPassedTest } from '../../parts/figures.tsx';
import { count } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { State, URGENCY_MARKS } from '../../parts/state.tsx';
import { Body, Cell, Row, RowName, Table } from '../../parts/table.tsx';
import { executionHref, failoverHref, scenarioHref } from '../../route.ts';

const HEAD = ['Scenario', 'Data at risk (RPO)', 'Recovery time (RTO)', 'Last DR test', 'Next'];
const INITIAL_ROWS = 8;
/** Keeps all consequences of an outage on one screen. */
const INITIAL_OUTAGE_ROWS = 3;
const INITIAL_SEARCH_RESULTS = 50;
/** Thousands of rows render slowly, so they are added in batches. */
const ROWS_PER_BATCH = 200;

export function Scenarios({ causes, world }: { causes: readonly Cause[]; world: World }) {
  const [search, setSearch] = useState('');
  const query = search.trim().toLowerCase();
  const shown =
    query === ''
      ? causes
      : groupByCause(
          linesOf(causes).filter((line) => matchesQuery(line, query)),
          world,
        );
  const field = (
    <Search label="Search scenarios" hint="Name, region or namespace" value={search} onValue={setSearch} />
  );
  const heading = world.liveness?.state === 'Stale' ? 'Scenarios, as last reported' : 'Scenarios';
  return (
    <Section id="scenarios" title={heading} aside={field}>
      {shown.length === 0 && (
        <p class="empty">
          {causes.length === 0 ? 'No DRScenario exists yet.' : 'No scenario matches the search.'}
        </p>
      )}
      {shown.map(({ region = '', title, consequences }) => (
        <div key={region} class="cause">
          {title === undefined ? shown.length > 1 && <h3>Other scenarios</h3> : <h3>Because {title}</h3>}
          <Table label={title ?? 'Scenarios by urgency'} class="scenarios" head={HEAD}>
            {consequences.flatMap(({ urgency, state, advice }) =>
              advice.map((one, index) => (
                <Group key={`${urgency} ${state} ${index}`} advice={one} first={initialRows(query, title)} />
              )),
            )}
          </Table>
        </div>
      ))}
    </Section>
  );
}

const initialRows = (query: string, outage: string | undefined): number =>
  query !== '' ? INITIAL_SEARCH_RESULTS : outage === undefined ? INITIAL_ROWS : INITIAL_OUTAGE_ROWS;

const matchesQuery = ({ scenario: { namespace, name, spec } }: AssessedScenario, query: string): boolean =>
  [name, namespace, spec.source.region, spec.recovery.region, ...spec.resources.namespaces].some((text) =>
    text.toLowerCase().includes(query),
  );

function Group({ advice, first }: { advice: Advice; first: number }) {
  const [more, setMore] = useState(0);
  const lines = advice.scenarios;
  // Two more rows take no more space than the button.
  const shown = lines.length <= first + more + 2 ? lines.length : first + more;
  const next = Math.min(lines.length - shown, ROWS_PER_BATCH);
  return (
    <Body>
      <tr role="row" class="group">
        <th role="rowheader" scope="rowgroup" colSpan={HEAD.length}>
          <Explanation advice={advice} />
        </th>
      </tr>
      {lines.slice(0, shown).map((one) => (
        <ScenarioRow key={scenarioKeyOf(one.line)} one={one} />
      ))}
      {next > 0 && (
        <tr role="row" class="more">
          <td role="cell" colSpan={HEAD.length}>
            <Button variant="plain" onClick={() => setMore(more + ROWS_PER_BATCH)}>
              {`Show ${next} more`}
            </Button>
          </td>
        </tr>
      )}
    </Body>
  );
}

function Explanation({ advice: { scenarios, why, next } }: { advice: Advice }) {
  const { urgency, state, name } = scenarios[0].line;
  const isExample = (part: 'why' | 'next'): boolean =>
    scenarios.some(({ line }) => line[part] !== scenarios[0].line[part]);
  return (
    <>
      <State mark={URGENCY_MARKS[urgency]}>{state}</State>{' '}
      <span class="quiet">{count(scenarios.length, 'scenario')}</span>
      {why !== undefined && (
        <p>
          {isExample('why') && `For example (${name}): `}
          <Message text={why} />
        </p>
      )}
      {next !== undefined && (
        <p>
          <b>Next{isExample('next') && ` (for ${name})`}:</b> <Message text={next} />
        </p>
      )}
    </>
  );
}

/**
 * One row of the scenario list: data loss, recovery time, last DR test and next action.
 * Memoized, because few of many scenarios change from one second to the next.
 */
const ScenarioRow = ({ one }: { one: AssessedScenario }) =>
  useMemo(() => <Columns {...one} />, [one, useNow()]);

const Columns = ({ scenario, line }: AssessedScenario) => (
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
      <LastPassedTest line={line} />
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
