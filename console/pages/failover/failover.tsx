/** The failover dialog. It shows the consequences, and requires the scenario's name and a reason. */
import { useState } from 'preact/hooks';
import { blocks } from '../../../src/domain/execution/move-kinds.ts';
import {
  activeRegionOf,
  directionOf,
  gatherScenarioFacts,
  isLost,
  isMoved,
  type ScenarioFacts,
  type ScenarioObject,
} from '../../../src/domain/overview/facts.ts';
import { lossEnds } from '../../../src/domain/overview/figures.ts';
import { executionsOf } from '../../live/executions.ts';
import { useLive } from '../../live/use-live.ts';
import { useStart } from '../../live/use-start.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Confirmation, missing } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { formatMessage } from '../../parts/names.ts';
import { clock } from '../../parts/timestamp.ts';
import { scenarioHref } from '../../route.ts';
import { FailoverCost } from './failover-cost.tsx';

interface Props {
  readonly scenario: ScenarioObject;
  readonly world: World;
}

/** Selects the newest verified recovery point at the time the failover starts. */
const LATEST = 'latest';

export function Failover({ scenario, world }: Props) {
  const { name, namespace } = scenario;
  // Fixed when the dialog opens: a confirmation for one direction must not apply to the other.
  const [{ from, to }] = useState(() => directionOf(scenario));
  const { start, isStarting, refusal } = useStart(namespace);
  const [point, setPoint] = useState(LATEST);
  const [typed, setTyped] = useState('');
  const facts = gatherScenarioFacts(scenario, world);
  const [reason, setReason] = useState(() => defaultReason(facts));
  const disabledReason =
    useFailoverBlocker(scenario, world) ?? (isStarting ? 'Starting…' : missing(name, typed, reason));
  const confirm = (): void => {
    if (disabledReason === undefined)
      start({ scenario: name, kind: 'Failover', from, recoveryPoint: point, reason: reason.trim() });
  };
  const leave = (): void => location.assign(scenarioHref(scenario));
  return (
    <Dialog title={`Fail over ${name} to ${to}`} onLeave={leave} onConfirm={confirm}>
      <FailoverCost facts={facts} point={point} onPoint={setPoint} />
      <Confirmation
        reason={reason}
        onReason={setReason}
        ask={`Type ${name} to confirm`}
        typed={typed}
        onTyped={setTyped}
      />
      {refusal !== undefined && (
        <p class="error" role="alert">
          <bdi>{formatMessage(refusal)}</bdi>
        </p>
      )}
      <footer>
        <Button type="submit" variant="danger" disabledReason={disabledReason}>{`Fail over ${name}`}</Button>
        <Button onClick={leave}>Cancel</Button>
      </footer>
    </Dialog>
  );
}

/** Why a failover is not possible now, regardless of the input. */
function useFailoverBlocker(scenario: ScenarioObject, { executions }: World): string | undefined {
  const { whyDisabled } = useLive();
  const { namespace } = scenario;

  const running = executionsOf(scenario, executions).find(blocks('Failover'));
  if (running !== undefined) return `${running.name} is already running.`;
  if (isMoved(scenario)) return `The application already runs in ${activeRegionOf(scenario)}.`;
  return whyDisabled(namespace);
}

const defaultReason = (facts: ScenarioFacts): string =>
  isLost(facts.active) ? `${facts.active?.name} has been down since ${clock(lossEnds(facts))} UTC` : '';
