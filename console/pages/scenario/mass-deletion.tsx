/** The two answers to a mass deletion: restore from the point before it, or confirm it and release that point. */
import { useState } from 'preact/hooks';
import { intactPointUpTo } from '../../../src/domain/data/points/last-good-data.ts';
import {
  describeLosses,
  hasDeletionMarker,
  openLosses,
  withoutDeletionMarker,
} from '../../../src/domain/data/points/source-losses.ts';
import { massDeletionMarker } from '../../../src/domain/objects/point-format/stored-text.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useAction, useLive, useWorld } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { useTypedName } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { Paragraph } from '../../parts/notice.tsx';
import { PointDialog } from '../point/point-dialog.tsx';

interface Props {
  readonly scenario: ScenarioObject;
  /** The last point before a loss. Each is confirmed separately. */
  readonly point: string;
}

export function MassDeletion({ scenario, point }: Props) {
  const [open, setOpen] = useState<'restore' | 'confirm'>();
  const { recoveryPoints = [] } = scenario.status;
  const intact = intactPointUpTo(point, recoveryPoints) ?? point;
  const source = recoveryPoints.find(({ name }) => name === intact);
  const close = (): void => setOpen(undefined);
  return (
    <div class="buttons actions" role="group" aria-label={`Mass deletion after ${point}`}>
      {source && (
        <Button variant="main" onClick={() => setOpen('restore')}>
          Restore from the last good point…
        </Button>
      )}
      <Button variant="careful" onClick={() => setOpen('confirm')}>
        Confirm the deletion…
      </Button>
      <span class="why">The deletion came after {point}.</span>
      {open === 'restore' && source && <PointDialog scenario={scenario} point={source} onLeave={close} />}
      {open === 'confirm' && <ConfirmDialog scenario={scenario} point={point} onLeave={close} />}
    </div>
  );
}

function ConfirmDialog({
  scenario: { namespace, name, status },
  point,
  onLeave,
}: Props & { onLeave: () => void }) {
  const { whyDisabled, patch } = useLive();
  const { keep } = useWorld().points.find((one) => one.namespace === namespace && one.name === point) ?? {};
  const marker = massDeletionMarker(status.vanished);
  const typed = useTypedName(name);
  const { run, refusal } = useAction();
  const disabledReason =
    whyDisabled(namespace, 'patch RecoveryPoints') ??
    // Otherwise the patch would confirm nothing, and could erase a user's reason for keeping the point.
    (hasDeletionMarker(keep, marker)
      ? typed.missing
      : `RecoveryPoint ${point} has no marker to remove right now.`);
  const spec = { keep: withoutDeletionMarker(keep, marker) ?? null };
  const confirm = (): void =>
    run(() => patch('recoverypoints', { namespace, name: point }, { spec }).then(onLeave));
  return (
    <Dialog
      title={`Confirm the deletion in ${name}`}
      onLeave={onLeave}
      action={{ label: 'Release the good copies', disabledReason, confirm, refusal }}
    >
      <Paragraph text={describeLosses(openLosses(status.vanished).filter((loss) => loss.point === point))} />
      <p class="loss">
        Confirm only if the deletion was intended, or you have restored and checked the data. Retention can
        then prune {point}, and the pre-filled volumes with its data are deleted.
      </p>
      <div class="confirm">{typed.input}</div>
    </Dialog>
  );
}
