/** The dependency graph as a searchable diagram or list, with the dependencies of the selected unit. */
import { useMemo, useState } from 'preact/hooks';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { Button, Toggle } from '../../parts/button.tsx';
import { Search } from '../../parts/field.tsx';
import { count, shortName } from '../../parts/names.ts';
import { unitFinder } from './find-units.ts';
import { Picture } from './picture.tsx';
import { Reasons } from './reasons.tsx';
import { namespaceOf, namespaceText } from './sketch.ts';
import { type Choice, useChoice } from './use-choice.ts';
import { Waves } from './waves.tsx';

/** The breakpoint at which the styles turn tables into cards. */
const NARROW = '(max-width: 760px)';

export function Graph({ record }: { record: GraphRecord }) {
  const [isList, setList] = useState(() => matchMedia(NARROW).matches);
  const [search, setSearch] = useState('');
  const choice = useChoice(record);
  const find = useMemo(() => unitFinder(record), [record]);
  const matches = useMemo(() => find(search), [find, search]);
  const hint = isList ? LIST_HINT : DIAGRAM_HINT;
  return (
    <div class="graph">
      <div class="buttons">
        <Search label="Find a unit" hint="Find a unit" value={search} onValue={setSearch} />
        <Toggle label="View" options={['Diagram', 'List']} isOn={isList} onChoose={setList} />
        <span class="quiet" role="status">
          {matches === undefined ? hint : `${count(matches.size, 'unit')} found`}
        </span>
      </div>
      {isList ? (
        <Waves record={record} matches={matches} choice={choice} />
      ) : (
        <div class="beside">
          <Picture record={record} matches={matches} choice={choice} />
          <section class="panel" aria-label="Selected unit">
            <CollapseButtons choice={choice} />
            {matches !== undefined && <SearchResults units={[...matches]} choice={choice} />}
            {choice.unit === undefined ? (
              <p class="quiet">Select a unit to see its dependencies and the reasons for them.</p>
            ) : (
              <Reasons record={record} unit={choice.unit} onChoose={choice.choose} />
            )}
          </section>
        </div>
      )}
    </div>
  );
}

const DIAGRAM_HINT =
  'Units on the left start first. Transitive dependencies are hidden until you select a unit.';
const LIST_HINT =
  'A unit starts as soon as its dependencies are ready. It is listed in its earliest possible wave.';

/** Buttons that collapse the expanded namespaces again. */
function CollapseButtons({ choice: { open, fold } }: { choice: Choice }) {
  const namespaces = [...(open ?? [])];
  if (namespaces.length === 0) return null;
  return (
    <div class="buttons">
      {namespaces.map((namespace) => (
        <Button key={namespace} variant="plain" onClick={() => fold([namespace])}>
          Collapse {namespaceText(namespace)}
        </Button>
      ))}
      {namespaces.length > 1 && (
        <Button variant="plain" onClick={() => fold(namespaces)}>
          Collapse all
        </Button>
      )}
    </div>
  );
}

const MAX_SEARCH_RESULTS = 12;

/** Lists the search results, because in the diagram they may be collapsed or out of view. */
const SearchResults = ({ units, choice }: { units: readonly string[]; choice: Choice }) => (
  <ul>
    {units.slice(0, MAX_SEARCH_RESULTS).map((id) => (
      <li key={id}>
        <Button variant="plain" onClick={() => choice.choose(id)}>
          {shortName(id)}
        </Button>{' '}
        <span class="quiet">{namespaceText(namespaceOf(id))}</span>
      </li>
    ))}
    {units.length > MAX_SEARCH_RESULTS && <li class="quiet">and {units.length - MAX_SEARCH_RESULTS} more</li>}
  </ul>
);
