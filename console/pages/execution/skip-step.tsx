/** The form for skipping a step of a running execution. */
import { useState } from 'preact/hooks';
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { Control } from '../../../src/api/v1alpha1/dr-execution-control.ts';
import { Button } from '../../parts/button.tsx';
import { placeOf, stepName } from './step-name.ts';

type Skip = NonNullable<Control['skip']>[number];

interface Props {
  readonly steps: readonly StepStatus[];
  readonly onSkip: (skip: Skip) => void;
}

export function SkipStep({ steps, onSkip }: Props) {
  const [step, setStep] = useState('');
  const [comment, setComment] = useState('');
  const disabledReason =
    step === '' ? 'Choose a step first.' : comment.trim() === '' ? 'Enter a reason first.' : undefined;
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
          <select value={step} onChange={(event) => setStep(event.currentTarget.value)}>
            <option value="">Choose…</option>
            {steps.map((candidate) => (
              <option key={candidate.id} value={candidate.id}>
                {stepName(candidate)} {placeOf(candidate)}: {candidate.phase}
              </option>
            ))}
          </select>
        </label>
        <label>
          <span>Reason (recorded in the report)</span>
          <input
            value={comment}
            maxLength={1024}
            onInput={(event) => setComment(event.currentTarget.value)}
          />
        </label>
        <Button type="submit" disabledReason={disabledReason} onClick={submit}>
          Skip step
        </Button>
      </form>
    </details>
  );
}
