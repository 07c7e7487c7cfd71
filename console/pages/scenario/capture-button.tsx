/** Requests a recovery point now. */

import { type ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useLive } from '../../live/use-live.ts';
import { useStart } from '../../live/use-start.ts';
import { Button } from '../../parts/button.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';

export function CaptureButton({ scenario }: { scenario: ScenarioObject }) {
  const { whyDisabled } = useLive();
  const { start, isStarting, refusal } = useStart(scenario.namespace);
  const disabledReason = whyDisabled(scenario.namespace) ?? (isStarting ? 'Starting…' : undefined);
  const capture = (keep: boolean) => () =>
    start({ scenario: scenario.name, kind: 'Capture', keep, reason: 'requested in the console' });
  return (
    <div class="buttons actions">
      <Button disabledReason={disabledReason} onClick={capture(false)}>
        Capture now
      </Button>
      <Button disabledReason={disabledReason} onClick={capture(true)}>
        Capture and keep
      </Button>
      <ErrorMessage as="span" text={refusal} />
    </div>
  );
}
