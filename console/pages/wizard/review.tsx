/** Step 3 of the wizard: the name, the summary and the manifest. */
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { World } from '../../live/world.ts';
import { described, Field } from '../../parts/field.tsx';
import { Message, Notice } from '../../parts/notice.tsx';
import { formSpecOf, specOf } from './form.ts';
import { Manifest } from './manifest.tsx';
import type { StepProps } from './objectives.tsx';
import { Outcome } from './outcome.tsx';
import type { SourcePreview } from './use-source-preview.ts';

interface Props extends StepProps {
  readonly sourcePreview: SourcePreview;
  /** The scenario being edited. Undefined for a new one. */
  readonly before: ScenarioObject | undefined;
  readonly world: World;
}

export function Review({ form, onForm, problems, sourcePreview, before, world }: Props) {
  const spec = specOf(formSpecOf(form), before?.spec);
  const { found, isLoading, problem } = sourcePreview;
  return (
    <div class="two">
      <div class="stack">
        {before === undefined && (
          <Field id="name" label="Name" help="It cannot be changed later" problem={problems.name}>
            <input
              {...described('name', problems.name)}
              value={form.name}
              autocapitalize="none"
              spellcheck={false}
              onInput={(event) => onForm({ name: event.currentTarget.value.trim() })}
            />
          </Field>
        )}
        {problem !== undefined && (
          <Notice mark="bad">
            <Message text={problem} />
          </Notice>
        )}
        <p role="status" class="quiet">
          {isLoading && `Reading ${form.source}…`}
        </p>
        {found !== undefined && !isLoading && problem === undefined && (
          <Outcome form={form} found={found} spec={spec} before={before} world={world} />
        )}
      </div>
      <Manifest form={form} spec={spec} isNew={before === undefined} />
    </div>
  );
}
