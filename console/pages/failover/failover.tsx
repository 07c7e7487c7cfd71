/** Says what a failover costs before it is confirmed, and starts it once its name is typed and a reason given. */
import { useState } from 'preact/hooks';
import { hasEnded } from '../../../src/domain/execution/ended.ts';
import {
  activeRegionOf,
  directionOf,
  isLost,
  isMoved,
  type ScenarioObject,
  type Surveyed,
  survey,
} from '../../../src/domain/overview/facts.ts';
import { lossEnds } from '../../../src/domain/overview/figures.ts';
import { executionsOf } from '../../live/executions.ts';
import { useLive } from '../../live/use-live.ts';
import { useStart } from '../../live/use-start.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Confirmation, missing } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { clock } from '../../parts/moment.ts';
import { withStop } from '../../parts/names.ts';
import { scenarioHref } from '../../route.ts';
import { FailoverCost } from './failover-cost.tsx';

interface Props {
  readonly scenario: ScenarioObject;
  readonly world: World;
}

/** The newest verified point, whichever that is when the failover starts. */
const LATEST = 'latest';

export function Failover({ scenario, world }: Props) {
  const { name, namespace } = scenario;
  // As when it was opened: what was typed for one direction is no consent to the other.
  const [{ from, to }] = useState(() => directionOf(scenario));
  const { start, isStarting, refusal } = useStart(namespace);
  const [point, setPoint] = useState(LATEST);
  const [typed, setTyped] = useState('');
  const facts = survey(scenario, world);
  const [reason, setReason] = useState(() => reasonOf(facts));
  const not =
    useWhyNot(scenario, world) ?? (isStarting ? 'It is being started.' : missing(name, typed, reason));
  const confirm = (): void => {
    if (not === undefined)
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
          <bdi>{withStop(refusal)}</bdi>
        </p>
      )}
      <footer>
        <Button type="submit" look="danger" not={not}>{`Fail over ${name}`}</Button>
        <Button onClick={leave}>Cancel</Button>
      </footer>
    </Dialog>
  );
}

/** Why there can be no failover now, whatever is typed. */
function useWhyNot(scenario: ScenarioObject, { executions }: World): string | undefined {
  const { whyNot } = useLive();
  const { namespace } = scenario;
  // A test that runs gives way.
  const running = executionsOf(scenario, executions).find(
    (one) => !hasEnded(one) && one.spec.kind !== 'Test',
  );
  if (running !== undefined) return `${running.name} runs already.`;
  if (isMoved(scenario)) return `It runs in ${activeRegionOf(scenario)} already.`;
  return whyNot(namespace);
}

const reasonOf = (facts: Surveyed): string =>
  isLost(facts.active) ? `${facts.active?.name} is lost since ${clock(lossEnds(facts))} UTC` : '';
