/** Confirms a restore that may overwrite something, or the undoing of one. */
import { useState } from 'preact/hooks';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import { inPlaceConsequences, undoRequest } from '../../../src/domain/executions/pvc-restore.ts';
import {
  activeRegionOf,
  type ExecutionObject,
  type ScenarioObject,
} from '../../../src/domain/records/scenario/facts.ts';
import type { NewExecution } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { Messages } from '../../parts/notice.tsx';

interface Props {
  readonly title: string;
  readonly scenario: ScenarioObject;
  readonly request: NewExecution;
  readonly onLeave: () => void;
}

export function RestoreDialog({ title, scenario, request, onLeave }: Props) {
  const { inputs, action } = useConfirmedStart({
    namespace: scenario.namespace,
    subject: scenario.name,
    execution: request,
  });
  const label = request.inPlace === true ? 'Replace the data' : 'Restore';
  return (
    <Dialog title={title} onLeave={onLeave} action={{ ...action, label }}>
      <Messages texts={consequencesOf(request, scenario)} />
      {inputs}
    </Dialog>
  );
}

function consequencesOf(request: NewExecution, scenario: ScenarioObject): readonly string[] {
  const { objects = [], path, inPlace, undo } = request;
  if (inPlace === true || undo !== undefined) return inPlaceConsequences(request, scenario);
  const target = `${firstFew(objects, 10)} in ${activeRegionOf(scenario)}`;
  return path === undefined
    ? [
        `This restores ${target}`,
        'A missing object is recreated with its missing dependencies, and a missing PVC with its data if the mover or a CSI snapshot copied it',
        'An object that exists is reverted, and saved in the bucket first. A PVC that exists keeps its current data',
      ]
    : [
        `This puts ${path} back into ${target}, with its owner, mode and times`,
        'Files that have changed since are replaced, and those that were added stay',
        'No Pod is stopped, and this can be undone',
      ];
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
        <RestoreDialog
          title={`Undo ${execution.name}`}
          scenario={scenario}
          request={request}
          onLeave={() => setOpen(false)}
        />
      )}
    </div>
  );
}
