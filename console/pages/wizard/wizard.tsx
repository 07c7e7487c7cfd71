/** The three-step wizard that creates or edits a scenario. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useAction, useLive, useWorld } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';
import { Missing, Title } from '../../parts/section.tsx';
import { changeHref, scenarioHref } from '../../route.ts';
import {
  emptyForm,
  type Field,
  type Form,
  formOf,
  formSpecOf,
  patchOf,
  problemsOf,
  startingNamespace,
  withNameFollowing,
} from './form.ts';
import { Objectives } from './objectives.tsx';
import { type Question, questionsOf, volumesSpecOf } from './pvc-questions.ts';
import { Review } from './review.tsx';
import { Selection } from './selection.tsx';
import { type SourcePreview, useSourcePreview } from './use-draft-preview.ts';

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

/** The form of a new scenario that was neither saved nor cancelled, for a user who has left the wizard and returns. */
let unsaved: Form | undefined;

interface Props {
  /** The scenario to edit. Omit it to create one. */
  readonly scenario?: ScenarioObject;
  /** The step in the address, so that the browser's history moves between the steps. */
  readonly step: number;
}

export function Wizard({ scenario, step: requested }: Props) {
  const world = useWorld();
  const live = useLive();
  // Fixed when the wizard opens, so that saving does not undo concurrent changes.
  const [before] = useState(scenario);
  const [defaultNamespace] = useState(
    before?.namespace ??
      world.onlyNamespace ??
      startingNamespace(world.session?.namespace ?? '', world.regions),
  );
  const [form, setForm] = useState(() =>
    before ? formOf(before) : (unsaved ?? emptyForm(defaultNamespace)),
  );
  const all = problemsOf(form, before === undefined ? world.scenarios : []);
  // An address cannot skip a step that is incomplete.
  const step = STEPS.findIndex(
    ({ fields }, i) => i === Math.min(requested, LAST) || fields.some((field) => field in all),
  );
  const hrefOf = (to: number): string => `${before ? changeHref(before) : '#/new'}/${to + 1}`;
  const [isTried, setTried] = useState(false);
  useLayoutEffect(() => {
    setTried(false);
    if (step !== requested) location.replace(hrefOf(step));
  }, [requested]);
  const sourcePreview = useSourcePreview(form, before?.spec, DEPTHS[step] ?? 'nothing');
  const questions = questionsOf(sourcePreview.found?.volumes ?? [], form.answers, before);
  const formSpec = formSpecOf(form, volumesSpecOf(questions, before?.spec.replication.volumes));
  const patch = before && patchOf(formSpecOf(formOf(before)), formSpec);
  const { run, isBusy: isSaving, refusal } = useAction();
  const forget = (): void => {
    if (before === undefined) unsaved = undefined;
  };
  const save = async (): Promise<void> => {
    const { namespace, name } = form;
    await (patch
      ? live.patch('drscenarios', form, { spec: patch })
      : live.create('drscenarios', { namespace, name }, formSpec));
    forget();
    location.hash = scenarioHref(form);
  };
  // Only another selection needs the source region, which may be down.
  const needsPreview = patch === undefined || 'resources' in patch || 'source' in patch;
  const disabledReason =
    (isSaving ? 'Saving…' : undefined) ??
    (form.namespace === defaultNamespace && defaultNamespace !== ''
      ? live.whyDisabled(defaultNamespace, before ? 'patch DRScenarios' : 'create DRScenarios')
      : undefined) ??
    (step === LAST && needsPreview ? whyNotReviewed(sourcePreview, questions) : undefined);
  const next = (event: Event): void => {
    event.preventDefault();
    setTried(true);
    const invalidField = STEPS[step]?.fields.find((field) => field in all);
    if (invalidField !== undefined) return document.getElementById(invalidField)?.focus();
    if (step === LAST) return run(save);
    location.hash = hrefOf(step + 1);
  };
  const onForm = (changes: Partial<Form>): void =>
    setForm((now) =>
      before ? { ...now, ...changes } : (unsaved = withNameFollowing(now, { ...now, ...changes })),
    );
  const common = { form, onForm, problems: isTried ? all : {} };
  return (
    <form class="wizard" onSubmit={next} noValidate>
      <Head step={step}>{before === undefined ? 'New scenario' : `Edit ${before.name}`}</Head>
      {step === 0 && <Objectives {...common} regions={world.regions} isNew={before === undefined} />}
      {step === 1 && <Selection {...common} sourcePreview={sourcePreview} scenarios={world.scenarios} />}
      {step === LAST && (
        <Review
          {...common}
          formSpec={formSpec}
          questions={questions}
          sourcePreview={sourcePreview}
          before={before}
          world={world}
        />
      )}
      <ErrorMessage text={refusal} />
      <footer class="buttons">
        {step > 0 && <Button onClick={() => location.assign(hrefOf(step - 1))}>Back</Button>}
        <Button type="submit" variant="main" disabledReason={disabledReason} onClick={next}>
          {step < LAST ? 'Next' : before === undefined ? 'Start protecting' : 'Save'}
        </Button>
        <a class="button plain" href={before === undefined ? '#/' : scenarioHref(before)} onClick={forget}>
          Cancel
        </a>
      </footer>
    </form>
  );
}

function whyNotReviewed(
  { problem, isLoading }: SourcePreview,
  questions: readonly Question[],
): string | undefined {
  const open = questions.find(({ answer }) => answer === undefined);
  return (
    problem ??
    (isLoading ? 'Reading the source region…' : open && `Choose what to do with PVC ${open.pvc} first.`)
  );
}

function Head({ step, children }: { step: number; children: ComponentChildren }) {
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
export function Change({ namespace, name, step }: { namespace: string; name: string; step: number }) {
  const scenario = useWorld().scenarios.find((one) => one.namespace === namespace && one.name === name);
  return scenario === undefined ? (
    <Missing what="DRScenario" namespace={namespace} name={name} />
  ) : (
    <Wizard scenario={scenario} step={step} />
  );
}
