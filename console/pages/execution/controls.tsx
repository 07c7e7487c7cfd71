/** Controls for a pending or running execution. They match the CLI's `pause`, `approve` and related commands. */
import { useState } from 'preact/hooks';
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { Control } from '../../../src/api/v1alpha1/dr-execution-control.ts';
import { isWaived, maySkip } from '../../../src/domain/records/journal/control.ts';
import { awaitsCutover, takesDnsApproval } from '../../../src/domain/records/journal/plan-kind.ts';
import { describeCancellation, tooLateToCancel } from '../../../src/domain/records/journal/rollback.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { useAction, useLive, useWorld } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { NO_CHOICE, Select, TextInput } from '../../parts/field.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';
import { placeOf, stepName } from './timeline.ts';

export function Controls({ execution }: { execution: ConsoleExecution }) {
  const { whyDisabled, patch } = useLive();
  const { executions } = useWorld();
  const { run, isBusy, refusal } = useAction();
  const [isConfirmingCancel, setConfirmingCancel] = useState(false);
  const { namespace, name, spec, status } = execution;
  const { control = {} } = spec;
  const steps = status.steps ?? [];
  const disabledReason = whyDisabled(namespace, 'patch DRExecutions');
  const sendControl = (changes: Control): void => {
    setConfirmingCancel(false);
    run(() => patch('drexecutions', execution, { spec: { control: changes } }));
  };
  const button = (label: string, changes: Control, variant: 'main' | '' = '') => (
    <Button variant={variant} disabledReason={disabledReason} onClick={() => sendControl(changes)}>
      {label}
    </Button>
  );
  const skippable = steps.filter((step) => maySkip(step) && step.phase !== 'Succeeded' && !isWaived(step));
  const isDnsAwaited =
    spec.group === undefined ||
    executions.some((one) => one.spec.partOf?.name === name && awaitsCutover(one.status, one.spec.control));
  const late = tooLateToCancel(status);
  const whyNotCancel = disabledReason ?? (late && `Too late: ${late}.`);
  // A planned move that continues despite the cancellation may still need a step skipped.
  if (control.cancelled === true && late === undefined)
    return <p class="quiet">The execution was cancelled and {describeCancellation(status)}.</p>;
  return (
    <section class="steering" aria-label="Execution controls">
      <div class="buttons">
        {spec.approval === 'Required' &&
          control.approved !== true &&
          button('Approve', { approved: true }, 'main')}
        {button(control.paused === true ? 'Resume' : 'Pause', { paused: control.paused !== true })}
        {takesDnsApproval(execution) &&
          control.moveNames !== true &&
          button('Switch DNS', { moveNames: true }, isDnsAwaited ? 'main' : '')}
        {steps.some(({ phase }) => phase === 'Failed') &&
          button('Retry failed steps', { retry: (control.retry ?? 0) + 1 })}
        <Button variant="careful" disabledReason={whyNotCancel} onClick={() => setConfirmingCancel(true)}>
          Cancel…
        </Button>
      </div>
      {isConfirmingCancel && (
        <Dialog
          title={`Cancel ${name}?`}
          onLeave={() => setConfirmingCancel(false)}
          action={{
            label: 'Confirm cancellation',
            decline: 'Let it continue',
            disabledReason: whyNotCancel ?? (isBusy ? 'Sending the previous request…' : undefined),
            confirm: () => sendControl({ cancelled: true }),
          }}
        >
          <p>
            The {spec.kind} then {describeCancellation(status)}. A cancelled execution cannot be resumed.
          </p>
        </Dialog>
      )}
      {skippable.length > 0 && disabledReason === undefined && (
        <SkipStep
          steps={skippable}
          onSkip={(skip) => sendControl({ skip: [...(control.skip ?? []), skip] })}
        />
      )}
      <ErrorMessage text={refusal} />
    </section>
  );
}

type Skip = NonNullable<Control['skip']>[number];

interface Props {
  readonly steps: readonly StepStatus[];
  readonly onSkip: (skip: Skip) => void;
}

/** The form for skipping a step of a running execution. */
function SkipStep({ steps, onSkip }: Props) {
  const [step, setStep] = useState('');
  const [comment, setComment] = useState('');
  const disabledReason =
    step === '' ? 'Choose a step first.' : comment.trim() === '' ? 'Enter a reason first.' : undefined;
  const options = steps.map((one) => [one.id, `${stepName(one)} ${placeOf(one)}: ${one.phase}`] as const);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (disabledReason !== undefined) return;
    onSkip({ step, comment: comment.trim() });
    setStep('');
    setComment('');
  };
  return (
    <details>
      <summary>Skip a step</summary>
      <form class="confirm" onSubmit={submit}>
        <label>
          <span>Step</span>
          <Select value={step} onValue={setStep} options={[NO_CHOICE, ...options]} />
        </label>
        <TextInput label="Reason (recorded in the report)" value={comment} onValue={setComment} />
        <Button type="submit" disabledReason={disabledReason} onClick={submit}>
          Skip step
        </Button>
      </form>
    </details>
  );
}
