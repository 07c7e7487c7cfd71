/** Step 2 of the wizard: the namespaces and workloads to protect, and the dependencies that are included with them. */
import { useState } from 'preact/hooks';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { Problem, Search, toggled } from '../../parts/field.tsx';
import { count, shortName } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';
import type { StepProps } from './objectives.tsx';
import { leftOut, type Support, servicesIn, supportIn } from './services.ts';
import { type Exclusions, Services, UnitChoice } from './services-of.tsx';
import type { SourcePreview } from './use-draft-preview.ts';

interface Props extends StepProps {
  readonly sourcePreview: SourcePreview;
  /** The existing scenarios. */
  readonly scenarios: readonly ScenarioObject[];
}

export function Selection({ form, onForm, problems, sourcePreview, scenarios }: Props) {
  const [search, setSearch] = useState('');
  const { available, found, isLoading, problem } = sourcePreview;
  const chosen = new Set(form.namespaces);
  // A selected namespace that no longer exists stays in the list, so that it can be deselected.
  const names = [...new Set([...(available ?? []), ...form.namespaces])];
  const shown = names.filter((name) => name.includes(search.trim().toLowerCase()));
  const services = found === undefined ? new Map<string, never>() : servicesIn(found.record);
  const exclusions = {
    exclude: form.exclude,
    onExclude: (exclude: readonly string[]) => onForm({ exclude }),
  };
  const field = (
    <Search label="Search namespaces" hint="Name of a namespace" value={search} onValue={setSearch} />
  );
  return (
    <div class="two">
      <Section id="services" title={`Namespaces in ${form.source}`} aside={field}>
        <p role="status" class="quiet">
          {isLoading
            ? `Reading ${form.source}…`
            : `${count(names.length, 'namespace')}, ${chosen.size} selected`}
        </p>
        <Problem id="namespaces" text={problems.namespaces ?? problem} />
        <Problem id="exclude" text={problems.exclude} />
        {available !== undefined && shown.length === 0 && (
          <p class="empty">No namespace matches the search.</p>
        )}
        {shown.map((name, i) => (
          <fieldset key={name} class="tree">
            <legend>
              <label>
                <input
                  type="checkbox"
                  id={i === 0 ? 'namespaces' : undefined}
                  checked={chosen.has(name)}
                  onChange={() => onForm({ namespaces: toggled(form.namespaces, name) })}
                />{' '}
                <bdi>{name}</bdi>
              </label>
              <Protectors name={name} source={form.source} scenarios={scenarios} />
            </legend>
            {chosen.has(name) && found !== undefined && (
              <Services services={services.get(name) ?? []} record={found.record} {...exclusions} />
            )}
          </fieldset>
        ))}
      </Section>
      <Supporting found={chosen.size === 0 ? undefined : found} {...exclusions} />
    </div>
  );
}

interface ProtectorsProps {
  readonly name: string;
  readonly source: string;
  readonly scenarios: readonly ScenarioObject[];
}

/** Names the scenarios that already protect a namespace, because a namespace may be in several. */
function Protectors({ name, source, scenarios }: ProtectorsProps) {
  const by = scenarios.filter(
    ({ spec }) => spec.source.region === source && spec.resources.namespaces.includes(name),
  );
  return by.length === 0 ? null : (
    <span class="quiet"> protected by {by.map((one) => one.name).join(', ')}</span>
  );
}

/** The scenario's graph shows all of them. */
const MAX_LISTED = 200;

/** The dependencies that are included with the selection, each with the first reason. */
function Supporting({ found, ...exclusions }: Omit<Exclusions, 'record'> & Pick<SourcePreview, 'found'>) {
  if (found === undefined)
    return (
      <Section id="support" title="Included dependencies">
        <p class="empty">Select a namespace to see its dependencies and why each is included.</p>
      </Section>
    );
  const { record } = found;
  const isOut = leftOut(exclusions.exclude);
  const all = supportIn(record, isOut);
  return (
    <Section
      id="support"
      title="Included dependencies"
      aside={<span class="quiet">{count(all.length, 'resource')}</span>}
    >
      <ul class="found">
        {all.slice(0, MAX_LISTED).map(({ id, ...support }) => (
          <li key={id}>
            <UnitChoice id={id} record={record} {...exclusions}>
              <bdi>{shortName(id)}</bdi> {!isOut(id) && <Reason {...support} />}
            </UnitChoice>
          </li>
        ))}
      </ul>
      {all.length > MAX_LISTED && <p class="quiet">And {all.length - MAX_LISTED} more.</p>}
    </Section>
  );
}

const Reason = ({ by, others }: Omit<Support, 'id'>) => (
  <span class="reason">
    {by === undefined ? (
      'is in a selected namespace'
    ) : (
      <>
        needed by <bdi>{shortName(by.object)}</bdi>
        {by.field !== '' && (
          <>
            {' '}
            (<code>{by.field}</code>)
          </>
        )}
        {others > 0 && ` and ${others} more`}
      </>
    )}
  </span>
);
