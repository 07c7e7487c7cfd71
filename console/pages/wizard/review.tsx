/** Step 3 of the wizard: the name, the summary and the manifest. */

import { dump } from 'js-yaml';
import { useState } from 'preact/hooks';
import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Message, Notice, Paragraph } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { type Form, type FormSpec, manifestOf, specOf } from './form.ts';
import { NameField, type StepProps } from './objectives.tsx';
import { Changes, Outcome } from './outcome.tsx';
import type { Answer, Question } from './pvc-questions.ts';
import type { SourcePreview } from './use-draft-preview.ts';

interface Props extends StepProps {
  readonly formSpec: FormSpec;
  readonly questions: readonly Question[];
  readonly sourcePreview: SourcePreview;
  /** The scenario being edited. Undefined for a new one. */
  readonly before: ScenarioObject | undefined;
  readonly world: World;
}

export function Review({ formSpec, questions, sourcePreview, before, world, ...step }: Props) {
  const { form, onForm } = step;
  const spec = specOf(formSpec, before?.spec);
  const { found, isLoading, problem } = sourcePreview;
  return (
    <div class="two">
      <div class="stack">
        {before === undefined && (
          <NameField id="name" label="Name" help="It cannot be changed later" {...step} />
        )}
        {before !== undefined && <Changes spec={spec} before={before.spec} />}
        {problem !== undefined && (
          <Notice mark="warn">
            There is no preview of {form.source}: <Message text={problem} />
          </Notice>
        )}
        <p role="status" class="quiet">
          {isLoading && `Reading ${form.source}…`}
        </p>
        {found !== undefined && !isLoading && problem === undefined && (
          <>
            {questions.map((question) => (
              <PvcQuestion
                key={question.pvc}
                {...question}
                onAnswer={(answer) => onForm({ answers: { ...form.answers, [question.pvc]: answer } })}
              />
            ))}
            <Outcome form={form} found={found} before={before} world={world} />
          </>
        )}
      </div>
      <Manifest form={form} spec={spec} isNew={before === undefined} />
    </div>
  );
}

const ANSWERS: readonly (readonly [Answer, string])[] = [
  ['LiveCopy', 'Copy it while in use: it has plain files, and no database'],
  ['Exclude', 'Do not copy its data: it starts empty after a failover'],
  ['Later', 'Decide later: it may not be protected until then'],
];

const LIVE_COPY =
  'Its storage has no snapshots, so its files would be read while they change. That suits uploads and documents. If it has a database, decide later: Antipode locks one that it recognises, such as SQLite, unless you allow this copy';

const PvcQuestion = ({
  pvc,
  obstacle,
  answer,
  onAnswer,
}: Question & { onAnswer: (answer: Answer) => void }) => (
  <fieldset class="tree">
    <legend>PVC {pvc}</legend>
    <Paragraph
      class="quiet"
      text={obstacle === undefined ? LIVE_COPY : `Its data cannot be copied: ${obstacle}`}
    />
    {ANSWERS.filter(([value]) => value !== 'LiveCopy' || obstacle === undefined).map(([value, label]) => (
      <label key={value} class="choice-row">
        <input type="radio" name={pvc} checked={answer === value} onChange={() => onAnswer(value)} />
        {label}
      </label>
    ))}
  </fieldset>
);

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
