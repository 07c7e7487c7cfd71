/** The scenario page. State, next action and key figures come first; the details follow in collapsed sections. */

import { keptPoints } from '../../../src/domain/data/points/last-good-data.ts';
import {
  gatherScenarioFacts,
  isMoved,
  type ScenarioFacts,
  type ScenarioObject,
  specOf,
} from '../../../src/domain/records/scenario/facts.ts';
import type { NamespacedName } from '../../../src/domain/records/scenario/replicator-subjects.ts';
import { oriented } from '../../../src/domain/records/scenario/reverse-replication.ts';
import { problemsOf } from '../../../src/domain/views/overview/assess.ts';
import { groupByCause, linesOf } from '../../../src/domain/views/overview/causes.ts';
import { lineOf, type ScenarioLine, volumeLines } from '../../../src/domain/views/overview/overview.ts';
import { expectedRefusal } from '../../../src/domain/views/overview/previews.ts';
import { type ConsoleExecution, executionsOf } from '../../live/executions.ts';
import { useWorld } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { Message, Notice } from '../../parts/notice.tsx';
import { Missing, Title } from '../../parts/section.tsx';
import { State, URGENCY_MARKS } from '../../parts/state.tsx';
import { changeHref, executionHref, failoverHref, type Route } from '../../route.ts';
import { Failover } from '../failover/failover.tsx';
import { Order } from '../graph/order.tsx';
import { ActivateButton } from './activate-button.tsx';
import { Conditions } from './conditions.tsx';
import { Pvcs, Replicators, RetainedVolumes } from './data.tsx';
import { Fencing } from './fencing.tsx';
import { History, LastTest } from './history.tsx';
import { KeyFigures } from './key-figures.tsx';
import { MassDeletion } from './mass-deletion.tsx';
import { Plots } from './plots.tsx';
import { Points } from './points.tsx';
import { noticesOf, type ProblemNotice } from './problems.ts';
import { MoveButton, TestButton } from './start-buttons.tsx';

export function Scenario({ namespace, name, page }: Extract<Route, NamespacedName>) {
  const world = useWorld();
  const { now } = world;
  const scenario = world.scenarios.find((other) => other.namespace === namespace && other.name === name);
  if (scenario === undefined) return <Missing what="DRScenario" namespace={namespace} name={name} />;
  const facts = gatherScenarioFacts(scenario, world);
  const own = lineOf(facts);
  const line = linesOf(groupByCause([{ scenario, line: own }], world))[0]?.line ?? own;
  const problems = problemsOf(facts);
  const executions = executionsOf(scenario, world.executions).filter(({ spec }) => spec.kind !== 'Inspect');
  return (
    <>
      <header class="page-head">
        <div class="scenario-title">
          <Title>{name}</Title>
          <State mark={URGENCY_MARKS[line.urgency]}>
            <b>{line.state}</b>
            {world.liveness?.state === 'Stale' && ' (stale)'}
          </State>
        </div>
        <p>{describeSetup(scenario, line)}</p>
      </header>
      {page === 'failover' && <Failover facts={facts} />}
      {noticesOf(scenario, line, problems).map((problem, index) => (
        <Problem key={index} {...problem} namespace={namespace} />
      ))}
      {keptPoints(scenario.status).map((point) => (
        <MassDeletion key={point} scenario={scenario} point={point} />
      ))}
      <Actions world={world} facts={facts} line={line} executions={executions} />
      <KeyFigures facts={facts} line={line} />
      <Plots scenario={scenario} line={line} executions={executions} now={now} />
      <div class="collapsibles">
        <Conditions conditions={scenario.status.conditions ?? []} problems={problems} />
        <Fencing scenario={scenario} />
        <RetainedVolumes volumes={scenario.status.retainedVolumes} />
        <Points scenario={scenario} world={world} />
        <Replicators replicators={scenario.status.replicators ?? []} />
        <Pvcs volumes={volumeLines(scenario, line)} />
        <Order scenario={scenario} />
        <LastTest executions={executions} />
        <History executions={executions} />
      </div>
    </>
  );
}

interface ActionsProps {
  readonly world: World;
  readonly facts: ScenarioFacts;
  readonly line: ScenarioLine;
  readonly executions: readonly ConsoleExecution[];
}

function Actions({ world, facts, line, executions }: ActionsProps) {
  const { scenario } = facts;
  return (
    <div class="buttons actions">
      {(!isMoved(scenario) || expectedRefusal(facts, { kind: 'Failover' }) === undefined) && (
        <a
          class={`button ${line.remedy === 'Failover' ? 'danger' : 'careful'}`}
          href={failoverHref(scenario)}
        >
          Fail over…
        </a>
      )}
      <TestButton scenario={scenario} executions={executions} isRecommended={line.remedy === 'Test'} />
      <MoveButton facts={facts} />
      <ActivateButton scenario={scenario} world={world} />
      <a class="button" href={changeHref(scenario)}>
        Edit
      </a>
    </div>
  );
}

function describeSetup(scenario: ScenarioObject, { region, unreplicated }: ScenarioLine): string {
  const { recovery, resources, failover } = oriented(specOf(scenario), scenario.status.placement);
  const replication = unreplicated ? 'without replication' : `with ${recovery.region} as its recovery region`;
  return `Runs in ${region}, ${replication}. Namespaces: ${resources.namespaces.join(', ')}. Failover mode: ${failover.mode}.`;
}

type ProblemProps = ProblemNotice & { readonly namespace: string };

const Problem = ({ mark, messages, remedy, execution, namespace }: ProblemProps) => (
  <Notice mark={mark}>
    {messages.map((text) => (
      <p key={text}>
        <Message text={text} />{' '}
        {execution !== undefined && (
          <a href={executionHref({ namespace, name: execution })}>View execution</a>
        )}
      </p>
    ))}
    {remedy !== undefined && (
      <p>
        <b>Next:</b> <Message text={remedy} />
      </p>
    )}
  </Notice>
);
