/** Starts a DR test of the latest recovery point, or explains why that is not possible. */
import { blocks } from '../../../src/domain/records/journal/plan-kind.ts';

import { type ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { useLive } from '../../live/use-live.ts';
import { useStart } from '../../live/use-start.ts';
import { Button } from '../../parts/button.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';

interface Props {
  readonly scenario: ScenarioObject;
  /** The executions of this scenario. */
  readonly executions: readonly ConsoleExecution[];
  /** Whether a DR test is the next action for the scenario. */
  readonly isRecommended: boolean;
}

export function TestButton({ scenario, executions, isRecommended }: Props) {
  const { whyDisabled } = useLive();
  const { start, isStarting, refusal } = useStart(scenario.namespace);
  const running = executions.find(blocks('Test'));
  const disabledReason =
    whyDisabled(scenario.namespace) ??
    (scenario.status.recoveryPoint === undefined
      ? 'There is no verified recovery point to test.'
      : undefined) ??
    (running && `${running.name} is running, and only one execution can run at a time.`) ??
    (isStarting ? 'Starting…' : undefined);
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
