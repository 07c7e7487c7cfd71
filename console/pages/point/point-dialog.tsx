/** What a user can do with one recovery point: see its changes and files, open a copy, or restore PVCs. */
import { useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { pvcNameFromKey } from '../../../src/domain/data/volumes/unprotected.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useLive, useStart } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { Checkbox, Problem, toggled } from '../../parts/field.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import { Contents } from './contents.tsx';
import { ReplaceDialog } from './replace-dialog.tsx';

interface Props {
  readonly scenario: ScenarioObject;
  readonly point: PointStatus;
  readonly onLeave: () => void;
}

export function PointDialog({ scenario, point, onLeave }: Props) {
  const { whyDisabled } = useLive();
  const { start, isStarting, refusal } = useStart(scenario.namespace);
  const pvcs = (scenario.status.volumes ?? [])
    .filter(({ strategy }) => strategy === 'Mover')
    .map(({ claim }) => claim);
  const [objects, setObjects] = useState(pvcs.length === 1 ? pvcs : []);
  const [isReplacing, setReplacing] = useState(false);
  const base = { scenario: scenario.name, recoveryPoint: point.name, reason: 'requested in the console' };
  const title = `Recovery point of ${formatTimestamps(point.capturedAt)}`;
  if (isReplacing)
    return (
      <ReplaceDialog
        title={`Restore ${point.name} in place`}
        scenario={scenario}
        request={{ ...base, kind: 'Restore', objects, inPlace: true }}
        onLeave={onLeave}
      />
    );
  const notNow = whyDisabled(scenario.namespace) ?? (isStarting ? 'Starting…' : undefined);
  const copyTo = `${objects[0]?.split('/').at(-1)}-copy${point.sequence ?? ''}`;
  return (
    <Dialog title={title} isWide onLeave={onLeave}>
      <h3>Contents</h3>
      <Contents scenario={scenario} point={point.name} pvcs={pvcs.map(pvcNameFromKey)} />
      <h3>Application</h3>
      <div class="buttons">
        <Button disabledReason={notNow} onClick={() => start({ ...base, kind: 'Test', keepFor: '4h' })}>
          Run an isolated copy for 4 hours
        </Button>
      </div>
      <h3>PVCs</h3>
      {pvcs.length === 0 && (
        <p class="quiet">The mover copies no PVC of this scenario. Read other volumes in an isolated copy.</p>
      )}
      {pvcs.map((pvc) => (
        <Checkbox
          key={pvc}
          class="pick"
          checked={objects.includes(pvc)}
          onChange={() => setObjects(toggled(objects, pvc))}
        >
          {pvcNameFromKey(pvc)}
        </Checkbox>
      ))}
      {pvcs.length > 0 && (
        <div class="buttons">
          <Button
            disabledReason={notNow ?? (objects.length === 1 ? undefined : 'Select one PVC.')}
            onClick={() => start({ ...base, kind: 'Restore', objects, copyTo })}
          >
            Restore beside the original
          </Button>
          <Button
            variant="careful"
            disabledReason={notNow ?? (objects.length > 0 ? undefined : 'Select PVCs.')}
            onClick={() => setReplacing(true)}
          >
            Restore in place…
          </Button>
        </div>
      )}
      <Problem id="point-action" text={refusal} />
    </Dialog>
  );
}
