/** Groups scenarios by the cause of their state, so that the CLI and the console say each thing once. Pure. */
import { alike } from '../../base/alike.ts';
import { isOpen } from '../../records/journal/control.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import {
  type ExecutionObject,
  gatherScenarioFacts,
  isLost,
  type OverviewFacts,
  scenarioKeyOf,
} from '../../records/scenario/facts.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';
import { URGENCIES, type Urgency } from './assessment.ts';
import { isDown } from './outage.ts';
import type { AssessedScenario, ScenarioLine } from './overview.ts';

type Scenarios = readonly [AssessedScenario, ...AssessedScenario[]];

export interface Cause {
  /** The region that is out. Undefined for the scenarios whose state no outage explains. */
  readonly region: string | undefined;
  /** Such as `eu-west is down`. Undefined without a region. */
  readonly title: string | undefined;
  readonly consequences: readonly Consequence[];
}

/** The scenarios that one cause has put in the same state. */
export interface Consequence {
  readonly urgency: Urgency;
  readonly state: string;
  readonly scenarios: Scenarios;
  /** One for each different explanation. Every scenario is in exactly one. */
  readonly advice: readonly Advice[];
}

export interface Advice {
  readonly scenarios: Scenarios;
  readonly why: string | undefined;
  readonly next: string | undefined;
  /** The texts are those of the first scenario. The others have different names or figures. */
  readonly isExample: boolean;
  /** The arguments of `kubectl dr` for the next action. */
  readonly command: string | undefined;
}

/**
 * Outages come first, and within each cause the most urgent state.
 * @param assessed any part of the result of `assessAll`
 */
export function groupByCause(assessed: readonly AssessedScenario[], facts: OverviewFacts): readonly Cause[] {
  const groups = runningGroups(facts.executions);
  const all = assessed
    .map((one) => asMember(one, groups.get(scenarioKeyOf(one.scenario)), facts))
    .toSorted((a, b) => URGENCIES.indexOf(a.line.urgency) - URGENCIES.indexOf(b.line.urgency));
  return alike(all, ({ line }) => [line.outage])
    .map((affected): Cause => {
      const region = affected[0].line.outage;
      return {
        region,
        title: region && titleOf(region, facts),
        consequences: alike(affected, ({ line }) => [line.urgency, line.state]).map(consequenceOf),
      };
    })
    .toSorted((a, b) => Number(a.region === undefined) - Number(b.region === undefined));
}

/** The scenarios as their causes describe them, which takes a running failover of their region into account. */
export const linesOf = (causes: readonly Cause[]): readonly AssessedScenario[] =>
  causes.flatMap(({ consequences }) => consequences.flatMap(({ scenarios }) => scenarios));

function titleOf(name: string, { regions, now }: OverviewFacts): string {
  const region = regions.find((one) => one.name === name);
  if (!isLost(region)) return `${name} is unreachable`;
  return `${name} is ${isDown(region, now) ? 'down' : 'recovering'}`;
}

/** By scenario, the move of a whole region that has yet to finish it. */
const runningGroups = (executions: readonly ExecutionObject[]): ReadonlyMap<string, ExecutionObject> =>
  new Map(
    executions
      .filter(
        ({ spec, status }) =>
          spec.group !== undefined &&
          spec.kind !== 'Test' &&
          spec.control?.cancelled !== true &&
          status.phase === 'Running',
      )
      .flatMap((group) =>
        (group.status.steps ?? []).filter(isOpen).map((step) => [subjectOf(step), group] as const),
      ),
  );

/** A scenario's own status does not show that its region is being moved, which changes the next action. */
function asMember(
  one: AssessedScenario,
  group: ExecutionObject | undefined,
  facts: OverviewFacts,
): AssessedScenario {
  if (group === undefined) return one;
  const { remedy, next: _next, ...line } = one.line;
  const { running } = gatherScenarioFacts(one.scenario, facts);
  const target = `${group.name} -n ${group.namespace}`;
  if (line.awaitsDns === true && running?.spec.partOf?.name === group.name)
    return {
      ...one,
      line: {
        ...line,
        cause: target,
        next: `check the applications, then approve the cutover of all scenarios: kubectl dr switch-dns ${target}`,
      },
    };
  if (remedy !== 'Failover' || group.spec.kind !== 'Failover') return one;
  const waiting: Pick<ScenarioLine, 'urgency' | 'why' | 'next'> =
    group.spec.control?.paused === true
      ? { urgency: 'Act', why: `${group.name} is paused`, next: `resume it: kubectl dr resume ${target}` }
      : { urgency: 'Busy', why: `${group.name} starts each scenario in turn, after its dependencies` };
  return { ...one, line: { ...line, ...waiting, cause: target, state: 'Down, failover queued' } };
}

function consequenceOf(scenarios: Scenarios): Consequence {
  const { urgency, state } = scenarios[0].line;
  const advice = alike(scenarios, ({ scenario, line: { region, recovery, reason, cause, remedy } }) => [
    scenario.spec.suspend,
    region,
    recovery,
    scenario.status.vanished?.point !== undefined,
    reason,
    cause,
    remedy,
  ]).map((same): Advice => {
    const { why, next } = same[0].line;
    const isExample = same.some(({ line }) => line.why !== why || line.next !== next);
    return { scenarios: same, why, next, isExample, command: commandFor(same) };
  });
  return { urgency, state, scenarios, advice };
}

export const commandOf = ({
  remedy,
  name,
  namespace,
}: NamespacedName & { readonly remedy?: ScenarioLine['remedy'] }): string | undefined =>
  remedy && `${remedy.toLowerCase()} ${name} -n ${namespace}`;

function commandFor(scenarios: Scenarios): string | undefined {
  const [{ line, scenario }] = scenarios;
  // A region's failover cannot name a recovery point, and leaves suspended scenarios out.
  const needsOwn = scenario.status.vanished?.point !== undefined || scenario.spec.suspend;
  if (line.remedy === undefined || scenarios.length === 1 || needsOwn) return commandOf(line);
  const scope = scenarios.every((one) => one.line.namespace === line.namespace)
    ? `-n ${line.namespace}`
    : '-A';
  return `region ${line.remedy.toLowerCase()} ${line.region} ${scope}`;
}
