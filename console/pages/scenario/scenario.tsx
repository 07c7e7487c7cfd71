/** One scenario: what would be lost now, what there is to recover from, and what proves it. */

import { oriented } from '../../../src/domain/fencing/reverse.ts';
import { isMoved, type ScenarioObject, survey } from '../../../src/domain/overview/facts.ts';
import { lineOf, type ScenarioLine } from '../../../src/domain/overview/overview.ts';
import { volumeLines } from '../../../src/domain/overview/volume-lines.ts';
import { type ConsoleExecution, executionsOf } from '../../live/executions.ts';
import { useWorld } from '../../live/use-live.ts';
import { type World } from '../../live/world.ts';
import { formatMessage } from '../../parts/names.ts';
import { Notice } from '../../parts/notice.tsx';
import { Title } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { URGENCY_MARKS } from '../../parts/urgency.ts';
import { changeHref, executionHref, failoverHref } from '../../route.ts';
import { Failover } from '../failover/failover.tsx';
import { Order } from '../graph/order.tsx';
import { Missing } from '../missing.tsx';
import { Conditions } from './conditions.tsx';
import { Fencing } from './fencing.tsx';
import { History } from './history.tsx';
import { IfLostNow } from './key-figures.tsx';
import { LastTest } from './last-test.tsx';
import { MoveButton } from './move-button.tsx';
import { Points } from './points.tsx';
import { Pvcs } from './pvcs.tsx';
import { TestButton } from './test-button.tsx';

interface Props {
  readonly namespace: string;
  readonly name: string;
  /** Whether it is to be failed over. */
  readonly isDialogOpen: boolean;
}

export function Scenario({ namespace, name, isDialogOpen }: Props) {
  const world = useWorld();
  const scenario = world.scenarios.find((one) => one.namespace === namespace && one.name === name);
  if (scenario === undefined) return <Missing what="DRScenario" namespace={namespace} name={name} />;
  const line = lineOf(survey(scenario, world));
  const executions = executionsOf(scenario, world.executions);
  return (
    <>
      <Head world={world} scenario={scenario} line={line} executions={executions} />
      {isDialogOpen && <Failover scenario={scenario} world={world} />}
      <Trouble scenario={scenario} line={line} />
      <IfLostNow scenario={scenario} world={world} />
      <Fencing scenario={scenario} now={world.now} />
      <Points scenario={scenario} world={world} />
      <Pvcs volumes={volumeLines(scenario)} now={world.now} />
      <Order
        key={`${namespace}/${name}`}
        scenario={scenario}
        isOffline={world.connectionError !== undefined}
      />
      <LastTest executions={executions} now={world.now} />
      <History executions={executions} now={world.now} />
      <Conditions conditions={scenario.status.conditions ?? []} now={world.now} />
    </>
  );
}

interface HeadProps {
  readonly world: World;
  readonly scenario: ScenarioObject;
  readonly line: ScenarioLine;
  readonly executions: readonly ConsoleExecution[];
}

function Head({ world, scenario, line, executions }: HeadProps) {
  return (
    <header class="page-head with-buttons">
      <div>
        <Title>{scenario.name}</Title>
        <p>
          <State mark={URGENCY_MARKS[line.urgency]}>
            <b>{line.state}</b>
          </State>{' '}
          {about(scenario, line)}
        </p>
      </div>
      <div class="buttons">
        <a class="button" href={changeHref(scenario)}>
          Change
        </a>
        {!isMoved(scenario) && (
          <a
            class={`button ${line.remedy === 'Failover' ? 'danger' : 'careful'}`}
            href={failoverHref(scenario)}
          >
            Fail over…
          </a>
        )}
        <MoveButton facts={survey(scenario, world)} />
        <TestButton scenario={scenario} executions={executions} />
      </div>
    </header>
  );
}

function about(scenario: ScenarioObject, { region }: ScenarioLine): string {
  const spec = oriented(scenario.spec, scenario.status.placement);
  const mode = spec.failover.mode === 'Automatic' ? 'automatic' : 'by hand';
  return `runs in ${region}, ${spec.source.region} → ${spec.recovery.region}, namespaces ${spec.resources.namespaces.join(', ')}, failover ${mode}`;
}

/** What needs somebody, in the cluster's words, and what to do about it. */
function Trouble({ scenario: { status }, line }: { scenario: ScenarioObject; line: ScenarioLine }) {
  const { namespace, urgency, why, next, execution } = line;
  const findings = status.feasibility?.findings ?? [];
  return (
    <>
      {why !== undefined && (
        <Notice mark={URGENCY_MARKS[urgency]}>
          <p>
            <bdi>{formatMessage(why)}</bdi>{' '}
            {execution !== undefined && (
              <a href={executionHref({ namespace, name: execution })}>See its steps</a>
            )}
          </p>
          {/* Of a finding it stands there. */}
          {!findings.some(({ remedy }) => remedy === next) && <ToDo text={next} />}
        </Notice>
      )}
      {findings.map(({ object, message, remedy }) => (
        <Notice key={`${object} ${message}`} mark="bad">
          <p>
            <bdi>{object}</bdi>: <bdi>{formatMessage(message)}</bdi>
          </p>
          <ToDo text={remedy} />
        </Notice>
      ))}
    </>
  );
}

const ToDo = ({ text }: { text: string | undefined }) =>
  text === undefined ? null : (
    <p>
      <b>To do:</b> <bdi>{formatMessage(text)}</bdi>
    </p>
  );
