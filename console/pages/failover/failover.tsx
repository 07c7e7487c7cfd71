/** The failover dialog. It shows the consequences, and requires the scenario's name and a reason. */

import { useState } from 'preact/hooks';
import { fromRfc3339 } from '../../../src/domain/base/time.ts';
import {
  directionOf,
  gatherScenarioFacts,
  type ScenarioFacts,
  type ScenarioObject,
} from '../../../src/domain/records/scenario/facts.ts';
import { dependencyWarnings } from '../../../src/domain/records/scenario/order.ts';
import { lossEnds } from '../../../src/domain/views/overview/figures.ts';
import { isDown } from '../../../src/domain/views/overview/outage.ts';
import { expectedRefusal } from '../../../src/domain/views/overview/previews.ts';
import { useLive } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { TextInput, useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { Checkbox, toggled } from '../../parts/field.tsx';
import { formatMessage } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';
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
  const [point, setPoint] = useState(LATEST);
  const facts = gatherScenarioFacts(scenario, world);
  const { whyDisabled } = useLive();
  const [accepted, setAccepted] = useState<string[]>([]);
  const request = { kind: 'Failover', from, recoveryPoint: point } as const;
  const { empty = [] } = expectedRefusal(facts, request) ?? {};
  // The status lists the empty volumes only of the newest point. The refusal of an earlier one names its own.
  const [named, setNamed] = useState('');
  const acceptEmpty =
    point === LATEST
      ? empty.filter((volume) => accepted.includes(volume))
      : [...new Set(named.split(/[\s,]+/).filter((volume) => volume !== ''))];
  const execution = { ...request, scenario: name, ...(acceptEmpty.length > 0 && { acceptEmpty }) };
  const expected = expectedRefusal(facts, execution);
  const blocker = (expected && formatMessage(expected.message)) ?? whyDisabled(namespace);
  const { inputs, action, refusal } = useConfirmedStart(
    { namespace, subject: name, execution, blocker },
    defaultReason(facts),
  );
  const leave = (): void => location.assign(scenarioHref(scenario));
  return (
    <Dialog
      title={`Fail over ${name} to ${to}`}
      onLeave={leave}
      action={{ ...action, label: `Fail over ${name}` }}
    >
      <FailoverCost facts={facts} point={point} onPoint={setPoint} />
      {dependencyWarnings(facts.scenario).map((text) => (
        <p key={text}>{formatMessage(text)}</p>
      ))}
      {empty.map((volume) => (
        <Checkbox
          key={volume}
          class="choice-row"
          checked={accepted.includes(volume)}
          onChange={() => setAccepted(toggled(accepted, volume))}
        >
          <span>
            Start <bdi>{volume}</bdi> empty
          </span>
        </Checkbox>
      ))}
      {point !== LATEST && (
        <div class="confirm">
          <TextInput
            label="Volumes that may start empty (NAMESPACE/PVC, optional)"
            value={named}
            onValue={setNamed}
          />
        </div>
      )}
      {inputs}
      <ErrorMessage text={refusal} />
    </Dialog>
  );
}

const defaultReason = (facts: ScenarioFacts): string =>
  isDown(facts.active, facts.now)
    ? `${facts.active?.name} has been down since ${clock(fromRfc3339(facts.active?.status.failingSince ?? '') ?? lossEnds(facts))} UTC`
    : '';
