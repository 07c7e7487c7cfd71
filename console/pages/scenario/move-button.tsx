/** The Switchover or Failback button, and its dialog, which lists the consequences before the confirmation. */
import { useState } from 'preact/hooks';
import type { ScenarioFacts, ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { conditionOf } from '../../../src/domain/views/overview/assessment.ts';
import { type MovePreview, previewMove } from '../../../src/domain/views/overview/previews.ts';
import { useLive } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { formatMessage } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';

const VERBS = { Switchover: 'Switch over', Failback: 'Fail back' } as const;

export function MoveButton({ facts }: { facts: ScenarioFacts }) {
  const { whyDisabled } = useLive();
  // Fixed when the dialog opens: a confirmation for one direction must not apply to the other.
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
          preview={openPreview}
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
  const { inputs, action, refusal } = useConfirmedStart({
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
      <ul>
        {consequences.map((text) => (
          <li key={text}>{formatMessage(text)}</li>
        ))}
      </ul>
      {inputs}
      <ErrorMessage text={refusal} />
    </Dialog>
  );
}
