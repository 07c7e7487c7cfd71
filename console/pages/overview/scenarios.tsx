/** The scenario list, grouped by urgency. The less urgent groups are shortened. */
import { useState } from 'preact/hooks';
import { URGENCIES, type Urgency } from '../../../src/domain/overview/assessment.ts';
import type { AssessedScenario } from '../../../src/domain/overview/overview.ts';
import type { Instant } from '../../../src/domain/time.ts';
import { Button } from '../../parts/button.tsx';
import { Search } from '../../parts/search.tsx';
import { Section } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { Body, Table } from '../../parts/table.tsx';
import { URGENCY_MARKS } from '../../parts/urgency.ts';
import { ScenarioRow } from './scenario-row.tsx';

const TITLES: Readonly<Record<Urgency, { readonly quiet: string; readonly lost?: string }>> = {
  Act: { quiet: 'Action required' },
  Broken: { quiet: 'Would miss their objectives' },
  Busy: { quiet: 'In progress' },
  Moved: { quiet: 'Moved, not protected' },
  Look: { quiet: 'Warnings', lost: 'Running in other regions, with warnings' },
  Fine: { quiet: 'Protected', lost: 'Running in other regions, protected' },
};
const HEAD = ['Scenario', 'State', 'Data at risk (RPO)', 'Recovery time (RTO)', 'Last DR test', 'Next'];

interface Props {
  readonly lines: readonly AssessedScenario[];
  readonly now: Instant;
  readonly isLost: boolean;
}

export function Scenarios({ lines, now, isLost }: Props) {
  const [search, setSearch] = useState('');
  const query = search.trim().toLowerCase();
  const shown = lines.filter((line) => matchesQuery(line, query));
  const field = (
    <Search label="Search scenarios" hint="Name, region or namespace" value={search} onValue={setSearch} />
  );
  return (
    <Section id="scenarios" title="Scenarios" aside={field}>
      {shown.length === 0 ? (
        <p class="empty">
          {lines.length === 0 ? 'No DRScenario exists yet.' : 'No scenario matches the search.'}
        </p>
      ) : (
        <Table label="Scenarios by urgency" class="scenarios" head={HEAD}>
          {URGENCIES.map((urgency) => (
            <Group
              key={urgency}
              urgency={urgency}
              lines={shown.filter(({ line }) => line.urgency === urgency)}
              now={now}
              isLost={isLost}
              isSearched={query !== ''}
            />
          ))}
        </Table>
      )}
    </Section>
  );
}

const matchesQuery = ({ scenario: { namespace, name, spec } }: AssessedScenario, query: string): boolean =>
  [name, namespace, spec.source.region, spec.recovery.region, ...spec.resources.namespaces].some((text) =>
    text.toLowerCase().includes(query),
  );

interface GroupProps extends Props {
  readonly urgency: Urgency;
  readonly isSearched: boolean;
}

function Group({ urgency, lines, now, isLost, isSearched }: GroupProps) {
  const [more, setMore] = useState(0);
  if (lines.length === 0) return null;
  const first = isSearched ? INITIAL_SEARCH_RESULTS : initialRows(urgency, isLost);
  // Two more rows take no more space than the button.
  const shown = lines.length <= first + more + 2 ? lines.length : first + more;
  const next = Math.min(lines.length - shown, ROWS_PER_BATCH);
  const { quiet, lost = quiet } = TITLES[urgency];
  return (
    <Body>
      <tr role="row" class="group">
        <th role="rowheader" scope="rowgroup" colSpan={HEAD.length}>
          <State mark={URGENCY_MARKS[urgency]}>{isLost ? lost : quiet}</State>{' '}
          <span class="quiet">{lines.length}</span>
        </th>
      </tr>
      {lines.slice(0, shown).map((one) => (
        <ScenarioRow key={`${one.line.namespace}/${one.line.name}`} one={one} now={now} />
      ))}
      {next > 0 && (
        <tr role="row" class="more">
          <td role="cell" colSpan={HEAD.length}>
            <Button variant="plain" onClick={() => setMore(more + ROWS_PER_BATCH)}>
              {shown === 0 ? `Show ${next}` : `Show ${next} more`}
            </Button>
          </td>
        </tr>
      )}
    </Body>
  );
}

/** Thousands of rows render slowly, so they are added in batches. */
const ROWS_PER_BATCH = 200;
const INITIAL_SEARCH_RESULTS = 50;

/** During an outage, the unaffected scenarios are mostly hidden. */
const initialRows = (urgency: Urgency, isLost: boolean): number =>
  urgency === 'Fine' ? (isLost ? 0 : 8) : urgency === 'Look' && isLost ? 3 : 25;
