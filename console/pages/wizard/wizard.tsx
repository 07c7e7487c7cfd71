/** The three-step wizard that creates or edits a scenario. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useAction, useLive, useWorld } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';
import { Missing, Title } from '../../parts/section.tsx';
import { scenarioHref } from '../../route.ts';
import {
  emptyForm,
  type Field,
  type Form,
  formOf,
  formSpecOf,
  patchOf,
  problemsOf,
  startingNamespace,
} from './form.ts';
import { Objectives } from './objectives.tsx';
import { Review } from './review.tsx';
import { Selection } from './selection.tsx';
import { useSourcePreview } from './use-draft-preview.ts';

interface Step {
  readonly title: string;
  /** The form fields of this step. */
  readonly fields: readonly Field[];
}
const STEPS: readonly Step[] = [
  { title: 'Objectives and regions', fields: ['rpo', 'rto', 'source', 'recovery', 'namespace'] },
  { title: 'Resources', fields: ['namespaces', 'exclude'] },
  { title: 'Review', fields: ['name'] },
];
const DEPTHS = ['nothing', 'services', 'whole'] as const;
const LAST = STEPS.length - 1;

/** @param scenario the scenario to edit; omit it to create one */
export function Wizard({ scenario }: { scenario?: ScenarioObject }) {
  const world = useWorld();
  const { whyDisabled, scenarios } = useLive();
  // Fixed when the wizard opens, so that saving does not undo concurrent changes.
  const [before] = useState(scenario);
  const [defaultNamespace] = useState(
    before?.namespace ?? startingNamespace(world.session?.namespace ?? '', world.regions),
  );
  const [form, setForm] = useState<Form>(() =>
    before === undefined ? emptyForm(defaultNamespace) : formOf(before),
  );
  const [step, setStep] = useState(0);
  const [isTried, setTried] = useState(false);
  const sourcePreview = useSourcePreview(form, before?.spec, DEPTHS[step] ?? 'nothing');
  const { run, isBusy: isSaving, refusal } = useAction();
  const save = async (): Promise<void> => {
    const { namespace, name } = form;
    await (before === undefined
      ? scenarios.create(namespace, name, formSpecOf(form))
      : scenarios.change(namespace, name, patchOf(formSpecOf(formOf(before)), formSpecOf(form))));
    location.hash = scenarioHref(form);
  };
  const all = problemsOf(form, before === undefined ? world.scenarios : []);
  const invalidField = STEPS[step]?.fields.find((field) => all[field] !== undefined);
  const go = (to: number): void => {
    setTried(false);
    setStep(to);
  };
  const next = (event: Event): void => {
    event.preventDefault();
    setTried(true);
    if (invalidField !== undefined) return document.getElementById(invalidField)?.focus();
    if (step === LAST) return run(save);
    if (step === LAST - 1 && form.name === '') setForm({ ...form, name: form.namespaces[0] ?? '' });
    go(step + 1);
  };
  const denial =
    form.namespace === defaultNamespace && defaultNamespace !== ''
      ? whyDisabled(defaultNamespace, 'create DRScenarios')
      : undefined;
  const previewBlocker =
    sourcePreview.problem ?? (sourcePreview.isLoading ? 'Reading the source region…' : undefined);
  const disabledReason = isSaving ? 'Saving…' : (denial ?? (step === LAST ? previewBlocker : undefined));
  const common = {
    form,
    onForm: (changes: Partial<Form>) => setForm((now) => ({ ...now, ...changes })),
    problems: isTried ? all : {},
  };
  return (
    <form class="wizard" onSubmit={next} noValidate>
      <Head step={step}>{before === undefined ? 'New scenario' : `Edit ${before.name}`}</Head>
      {step === 0 && <Objectives {...common} regions={world.regions} isNew={before === undefined} />}
      {step === 1 && <Selection {...common} sourcePreview={sourcePreview} scenarios={world.scenarios} />}
      {step === LAST && <Review {...common} sourcePreview={sourcePreview} before={before} world={world} />}
      <ErrorMessage text={refusal} />
      <footer class="buttons">
        {step > 0 && <Button onClick={() => go(step - 1)}>Back</Button>}
        <Button type="submit" variant="main" disabledReason={disabledReason} onClick={next}>
          {step < LAST ? 'Next' : before === undefined ? 'Start protecting' : 'Save'}
        </Button>
        <a class="button plain" href={before === undefined ? '#/' : scenarioHref(before)}>
          Cancel
        </a>
      </footer>
    </form>
  );
}

function Head({ step, children }: { step: number; children: ComponentChildren }) {
  useEffect(() => document.querySelector<HTMLElement>('h1')?.focus(), [step]);
  return (
    <header class="page-head">
      <Title>{children}</Title>
      <ol class="wizard-steps" aria-label="Steps">
        {STEPS.map(({ title }, i) => (
          <li key={title} aria-current={i === step ? 'step' : undefined}>
            {i + 1}. {title}
          </li>
        ))}
      </ol>
    </header>
  );
}

/** Opens the wizard for an existing scenario. */
export function Change({ namespace, name }: { readonly namespace: string; readonly name: string }) {
  const scenario = useWorld().scenarios.find((one) => one.namespace === namespace && one.name === name);
  return scenario === undefined ? (
    <Missing what="DRScenario" namespace={namespace} name={name} />
  ) : (
    <Wizard scenario={scenario} />
  );
}
