/** Step 2 of the wizard: the namespaces and workloads to protect, and the dependencies that are included with them. */
import { useState } from 'preact/hooks';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { Problem } from '../../parts/field.tsx';
import { count } from '../../parts/names.ts';
import { Search } from '../../parts/search.tsx';
import { Section } from '../../parts/section.tsx';
import type { StepProps } from './objectives.tsx';
import { servicesIn } from './services.ts';
import { Services } from './services-of.tsx';
import { Supporting } from './supporting.tsx';
import type { SourcePreview } from './use-source-preview.ts';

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
  const choose = (name: string, isOn: boolean): void =>
    onForm({ namespaces: isOn ? [...form.namespaces, name] : form.namespaces.filter((one) => one !== name) });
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
                  onChange={(event) => choose(name, event.currentTarget.checked)}
                />{' '}
                <bdi>{name}</bdi>
              </label>
              <Protectors name={name} source={form.source} scenarios={scenarios} />
            </legend>
            {chosen.has(name) && found !== undefined && (
              <Services
                services={services.get(name) ?? []}
                record={found.record}
                exclude={form.exclude}
                onExclude={(exclude) => onForm({ exclude })}
              />
            )}
          </fieldset>
        ))}
      </Section>
      <Supporting
        found={chosen.size === 0 ? undefined : found}
        exclude={form.exclude}
        onExclude={(exclude) => onForm({ exclude })}
      />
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
