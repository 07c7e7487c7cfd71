/** Step 3 of the wizard: the name, the summary and the manifest. */

import { dump } from 'js-yaml';
import { useState } from 'preact/hooks';
import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { described, Field } from '../../parts/field.tsx';
import { Message, Notice } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { type Form, formSpecOf, manifestOf, specOf } from './form.ts';
import type { StepProps } from './objectives.tsx';
import { Outcome } from './outcome.tsx';
import type { SourcePreview } from './use-draft-preview.ts';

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

interface ManifestProps {
  readonly form: Form;
  readonly spec: DRScenarioSpec;
  readonly isNew: boolean;
}

/** Shows the scenario as a YAML manifest, for users who keep it in Git. */
function Manifest({ form, spec, isNew }: ManifestProps) {
  const [isCopied, setCopied] = useState(false);
  const text = dump(manifestOf(form, spec), { lineWidth: 100, noRefs: true });
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
  };
  return (
    <Section id="manifest" title="Manifest">
      <p class="quiet">
        {isNew
          ? 'Apply it here, or copy it into Git. The result is the same.'
          : 'If this scenario is managed in Git, change it there. The next sync would undo a change made here.'}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard */}
      <pre tabIndex={0} aria-label="Manifest as YAML">
        {text}
      </pre>
      <div class="buttons">
        <Button onClick={() => void copy()}>{isCopied ? 'Copied' : 'Copy'}</Button>
      </div>
    </Section>
  );
}
