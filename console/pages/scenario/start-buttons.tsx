/**
 * The buttons that start a DR test, a Switchover or a Failback. A move lists its consequences before the confirmation.
 */
import { useState } from 'preact/hooks';
import { blocks } from '../../../src/domain/records/journal/plan-kind.ts';
import type { ScenarioFacts, ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { conditionOf } from '../../../src/domain/views/overview/assessment.ts';
import { type MovePreview, previewMove } from '../../../src/domain/views/overview/previews.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { useLive, useStart } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { formatMessage } from '../../parts/names.ts';
import { ErrorMessage, Messages } from '../../parts/notice.tsx';

const VERBS = { Switchover: 'Switch over', Failback: 'Fail back' } as const;

export function MoveButton({ facts }: { facts: ScenarioFacts }) {
  const { whyDisabled } = useLive();
  // The direction is fixed when the dialog opens: a confirmation for one direction must not apply to the other.
  const [openPreview, setOpenPreview] = useState<MovePreview>();
  const preview = previewMove(facts);
  const fenced = conditionOf(facts, 'Fenced');
  // The page already shows the message of that condition.
  const blocker =
    fenced === undefined ? preview.blocker : preview.blocker?.replace(`: ${fenced.message}`, '');
  const disabledReason =
    blocker === undefined
      ? whyDisabled(facts.scenario.namespace)
      : formatMessage(`${preview.kind} is not possible: ${blocker}`);
  return (
    <>
      <Button
        disabledReason={disabledReason}
        onClick={() => setOpenPreview(preview)}
      >{`${VERBS[preview.kind]}…`}</Button>
      {openPreview !== undefined && (
        <MoveDialog
          scenario={facts.scenario}
          preview={preview.from === openPreview.from ? preview : openPreview}
          notNow={disabledReason}
          onLeave={() => setOpenPreview(undefined)}
        />
      )}
    </>
  );
}

interface Props {
  readonly scenario: ScenarioObject;
  readonly preview: MovePreview;
  readonly notNow: string | undefined;
  readonly onLeave: () => void;
}

function MoveDialog({ scenario: { namespace, name }, preview, notNow, onLeave }: Props) {
  const { kind, from, to, consequences } = preview;
  const { inputs, action } = useConfirmedStart({
    namespace,
    subject: name,
    execution: { scenario: name, kind, from },
    blocker: notNow,
  });
  const label = `${VERBS[kind]} ${name}`;
  return (
    <Dialog title={`${label} to ${to}`} onLeave={onLeave} action={{ ...action, label }}>
      <p class="loss">
        The application is <b>down</b> during the move.
      </p>
      <Messages texts={consequences} />
      {inputs}
    </Dialog>
  );
}

interface TestProps {
  readonly scenario: ScenarioObject;
  /** The executions of this scenario. */
  readonly executions: readonly ConsoleExecution[];
  /** Whether a DR test is the next action for the scenario. */
  readonly isRecommended: boolean;
}

/** Starts a DR test of the latest recovery point, or explains why that is not possible. */
export function TestButton({ scenario, executions, isRecommended }: TestProps) {
  const { start, notNow, refusal } = useStart(scenario.namespace);
  const running = executions.find(blocks('Test'));
  const disabledReason =
    notNow ??
    (scenario.status.recoveryPoint === undefined
      ? 'There is no verified recovery point to test.'
      : undefined) ??
    (running && `${running.name} is running, and only one execution can run at a time.`);
  return (
    <>
      <Button
        variant={isRecommended ? 'main' : ''}
        disabledReason={disabledReason}
        onClick={() => start({ scenario: scenario.name, kind: 'Test', reason: 'requested in the console' })}
      >
        Run DR test
      </Button>
      <ErrorMessage as="span" text={refusal} />
    </>
  );
}
