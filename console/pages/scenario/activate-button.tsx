/** The console's equivalent of `kubectl dr open`: makes one region the active one, and fences the other. */

import { useState } from 'preact/hooks';
import { RUNS_IN_ANNOTATION } from '../../../src/api/v1alpha1/placement.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import {
  type ActivationPreview,
  activationConsequences,
  activationRefusal,
  previewActivation,
} from '../../../src/domain/views/overview/activation-preview.ts';
import { executionsOf } from '../../live/executions.ts';
import { useAction, useLive } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { useTypedName } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { NO_CHOICE, Select } from '../../parts/field.tsx';
import { formatMessage } from '../../parts/names.ts';
import { Messages } from '../../parts/notice.tsx';

export function ActivateButton({ scenario, world }: { scenario: ScenarioObject; world: World }) {
  const { whyDisabled } = useLive();
  const [isOpen, setOpen] = useState(false);
  const [requested, setRequested] = useState<{ readonly region: string; readonly epoch: number }>();
  const executions = executionsOf(scenario, world.executions);
  const preview = previewActivation(scenario, executions);
  if (preview.regions.length === 0) return null;
  const disabledReason =
    whyDisabled(scenario.namespace, 'patch DRScenarios') ??
    // Without the executions, a running move would be missed and the epoch could be too low.
    (world.areExecutionsCurrent ? undefined : 'The DRExecutions of this scenario cannot be read.') ??
    (preview.blocker && formatMessage(preview.blocker));
  return (
    <>
      <Button disabledReason={disabledReason} onClick={() => setOpen(true)}>
        Set active region…
      </Button>
      {/* The epoch advances when the operator applies the request. */}
      {requested?.epoch === preview.epoch && (
        <span class="why" role="status">
          Requested {requested.region} as the active region.
        </span>
      )}
      {isOpen && (
        <ActivateDialog
          scenario={scenario}
          preview={preview}
          blockerFor={(region) => {
            const refusal = activationRefusal(scenario, executions, region);
            return disabledReason ?? (refusal && formatMessage(refusal));
          }}
          onClose={() => setOpen(false)}
          onRequested={(region) => setRequested({ region, epoch: preview.epoch })}
        />
      )}
    </>
  );
}

interface DialogProps {
  readonly scenario: ScenarioObject;
  readonly preview: ActivationPreview;
  readonly blockerFor: (region: string) => string | undefined;
  readonly onClose: () => void;
  readonly onRequested: (region: string) => void;
}

function ActivateDialog({ scenario, preview, blockerFor, onClose, onRequested }: DialogProps) {
  const { patch } = useLive();
  const { name } = scenario;
  // Fixed when the dialog opens: the confirmation must not apply after another move.
  const [epoch] = useState(preview.epoch);
  const [region, setRegion] = useState('');
  const options = preview.regions.toSorted().map((one) => [one, one] as const);
  const typed = useTypedName(name);
  const { run, refusal } = useAction();
  const disabledReason =
    blockerFor(region) ??
    (epoch === preview.epoch
      ? undefined
      : `${name} has moved since you opened this dialog. Cancel and review its state.`) ??
    (region === '' ? 'Choose a region first.' : undefined) ??
    typed.missing;
  const confirm = (): void =>
    run(async () => {
      const annotations = { [RUNS_IN_ANNOTATION]: `${region}@${epoch}` };
      await patch('drscenarios', scenario, { metadata: { annotations } });
      onRequested(region);
      onClose();
    });
  const action = {
    label: region === '' ? 'Activate' : `Activate ${region}`,
    disabledReason,
    confirm,
    refusal,
  };
  return (
    <Dialog title={`Set the active region of ${name}`} onLeave={onClose} action={action}>
      <p>
        Use this when it is unclear where the application should run, or when its region is fenced. To move it
        with its data, use a switchover, failback or failover instead.
      </p>
      <label class="field">
        <span>Active region</span>
        <Select value={region} onValue={setRegion} options={[NO_CHOICE, ...options]} />
      </label>
      <Messages
        aria-live="polite"
        aria-label="Consequences"
        texts={region === '' ? [] : activationConsequences(scenario, preview, region)}
      />
      <div class="confirm">{typed.input}</div>
    </Dialog>
  );
}
