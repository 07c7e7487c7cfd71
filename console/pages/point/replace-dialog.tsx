/** Confirms an in-place restore, or the undoing of one. */
import { useState } from 'preact/hooks';
import { inPlaceConsequences, undoRequest } from '../../../src/domain/executions/pvc-restore.ts';
import type { ExecutionObject, ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useLive } from '../../live/use-live.ts';
import type { NewExecution } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { Problem } from '../../parts/field.tsx';
import { formatMessage } from '../../parts/names.ts';

interface Props {
  readonly title: string;
  readonly scenario: ScenarioObject;
  readonly request: NewExecution;
  readonly onLeave: () => void;
}

export function ReplaceDialog({ title, scenario, request, onLeave }: Props) {
  const { whyDisabled } = useLive();
  const { inputs, action, refusal } = useConfirmedStart({
    namespace: scenario.namespace,
    subject: scenario.name,
    execution: request,
    blocker: whyDisabled(scenario.namespace),
  });
  return (
    <Dialog title={title} onLeave={onLeave} action={{ ...action, label: 'Replace the data' }}>
      <ul>
        {inPlaceConsequences(request, scenario).map((text) => (
          <li key={text}>{formatMessage(text)}</li>
        ))}
      </ul>
      {inputs}
      <Problem id="replace" text={refusal} />
    </Dialog>
  );
}

export function UndoButton({
  execution,
  scenario,
}: Pick<Props, 'scenario'> & { execution: ExecutionObject }) {
  const [isOpen, setOpen] = useState(false);
  const request = undoRequest(execution);
  return request === undefined ? null : (
    <div class="buttons">
      <Button onClick={() => setOpen(true)}>Undo this restore…</Button>
      {isOpen && (
        <ReplaceDialog
          title={`Undo ${execution.name}`}
          scenario={scenario}
          request={request}
          onLeave={() => setOpen(false)}
        />
      )}
    </div>
  );
}
