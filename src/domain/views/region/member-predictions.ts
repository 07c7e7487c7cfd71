/** Combines the predictions of a group's scenarios: none is more certain than what it depends on. Pure. */

import type { RegionCoverage } from '../../../api/v1alpha1/dr-policy.ts';
import { indexBy } from '../../base/alike.ts';
import { describeAtRisk } from '../../data/volumes/data-at-risk.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { isPlannedMove } from '../../records/journal/plan-kind.ts';
import {
  currentNamespaces,
  gatherScenarioFacts,
  isProvided,
  type OverviewFacts,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { type Ordered, orderScenarios, requiredBefore } from '../../records/scenario/order.ts';
import { OUTCOMES, type Prediction, predict } from '../overview/prediction.ts';
import { heldByRefusals } from './connected.ts';
import { type GroupRequest, isDueFor } from './group.ts';

export function memberRequest({ kind, skipPreflight, acceptEmpty, recoveryPoint = 'latest' }: GroupRequest) {
  return { kind, skipPreflight, acceptEmpty, recoveryPoint, isInGroup: true };
}

const rankOf = ({ outcome }: Prediction): number => Object.keys(OUTCOMES).indexOf(outcome);

/** The result must be called with the members in their order. */
export function memberPredictor(
  members: readonly Ordered[],
  facts: OverviewFacts,
  request: GroupRequest,
): (member: Ordered) => Prediction {
  const isPlanned = isPlannedMove(request.kind);
  const byKey = new Map(members.map((member) => [member.key, member]));
  const held = isPlanned ? heldByRefusals(members, refusedMoves(members, facts, request)) : undefined;
  const staying = facts.scenarios.filter(
    (one) =>
      !byKey.has(scenarioKeyOf(one)) &&
      isDueFor(request, one) &&
      !isProvided(one) &&
      one.status.ownership === undefined,
  );
  const all = orderScenarios([...members.map(({ scenario }) => scenario), ...staying]);
  const needs = new Map(all.map(({ key, dependencies }) => [key, dependencies]));
  const alone = ({ scenario }: Ordered) =>
    predict(gatherScenarioFacts(scenario, facts), memberRequest(request));
  const known = new Map(members.map((member) => [member.key, alone(member)]));
  const unmetNeeds = needPredictor(facts.scenarios, request, known);
  return (member) => {
    const required = isPlanned ? member.after : requiredBefore(member, (key) => byKey.get(key));
    // A test leaves out the objects that need a controller.
    const used = (needs.get(member.key) ?? []).filter(
      ({ isPlatform }) => request.kind !== 'Test' || isPlatform !== true,
    );
    const inherited = [...required, ...used.map(({ key }) => key)].map((key): Prediction => {
      const outcome = known.get(key)?.outcome;
      if (outcome === undefined)
        return { outcome: 'Uncertain', basis: `it depends on ${key}, which is not included` };
      // The operator starts it without this dependency, and it may or may not work.
      const isAttempted = outcome === 'WillNotReturn' && !required.includes(key);
      return { outcome: isAttempted ? 'Uncertain' : outcome, basis: `it depends on ${key}` };
    });
    const stays = held?.get(member.key);
    const worst = [
      known.get(member.key) ?? [],
      stays === undefined ? [] : ({ outcome: 'WillNotReturn', basis: stays } as const),
      unmetNeeds(member.scenario),
      inherited,
    ]
      .flat()
      .reduce((a, b) => (rankOf(b) > rankOf(a) ? b : a));
    known.set(member.key, worst);
    return worst;
  };
}

/** Judges what the recovery region lacks, and an application cannot start without. One provider of each is enough. */
function needPredictor(
  all: readonly ScenarioObject[],
  request: GroupRequest,
  known: ReadonlyMap<string, Prediction>,
): (scenario: ScenarioObject) => readonly Prediction[] {
  const placeOf = (scenario: ScenarioObject, id: string): string => `${specOf(scenario).source.region}/${id}`;
  const providers = indexBy(all, (one) => (one.status.platform?.serves ?? []).map((id) => placeOf(one, id)));
  const outcomeOf = (one: ScenarioObject) => known.get(scenarioKeyOf(one))?.outcome;
  const isAbsent = (one: ScenarioObject): boolean =>
    isDueFor(request, one) && (outcomeOf(one) ?? 'WillNotReturn') === 'WillNotReturn';
  // A failure elsewhere in an application's scenario need not stop its controller.
  const mayStillRun = (one: ScenarioObject): boolean =>
    outcomeOf(one) !== undefined &&
    one.status.recoveryPoint !== undefined &&
    one.status.platform?.addOn === undefined;
  return (scenario) => {
    const needs = (request.kind === 'Test' ? [] : (scenario.status.platform?.needs ?? [])).filter(
      ({ isOptional, registry }) => isOptional !== true && (registry !== true || request.kind === 'Failover'),
    );
    return [...Map.groupBy(needs, ({ what }) => what)].flatMap(([what, same]): Prediction | [] => {
      const found = same.flatMap(({ id }) => providers.get(placeOf(scenario, id)) ?? []);
      const [first] = found;
      if (first === undefined)
        return {
          outcome: 'Uncertain',
          basis: `it needs ${what}, which was found neither in the recovery region nor in these scenarios: check that it is installed there`,
        };
      if (!found.every(isAbsent)) return [];
      const cause =
        outcomeOf(first) === undefined ? 'is not included: include it' : 'will not return: fix that';
      return {
        outcome: found.some(mayStillRun) ? 'Uncertain' : 'WillNotReturn',
        basis: `it needs ${what} from ${scenarioKeyOf(first)}, which ${cause}, or install one in the recovery region`,
      };
    });
  };
}

/** The keys of the scenarios that are not expected to pass the checks before a planned move. */
function refusedMoves(
  members: readonly Ordered[],
  facts: OverviewFacts,
  request: GroupRequest,
): ReadonlySet<string> {
  const isRefused = ({ scenario }: Ordered): boolean => {
    const checked =
      request.skipPreflight === true
        ? { ...scenario, status: { ...scenario.status, feasibility: undefined } }
        : scenario;
    return predict(gatherScenarioFacts(checked, facts), memberRequest(request)).outcome === 'WillNotReturn';
  };
  return new Set(members.filter(isRefused).map(({ key }) => key));
}

// Warns of PVCs that a policy has seen and no capture has: they are newer than the point, or not selected.

export const capturedPvcs = (scenarios: readonly ScenarioObject[]): readonly string[] =>
  scenarios
    .flatMap(({ status }) => status.volumes ?? [])
    .flatMap(({ claim, hasData }) => (hasData === false ? [] : pvcNameFromKey(claim)));

export function uncopiedPvcFinder(
  entries: RegionCoverage['entries'],
  scenarios: readonly ScenarioObject[],
): (scenario: ScenarioObject) => readonly string[] {
  const captured = new Set(capturedPvcs(scenarios));
  const unseen = Map.groupBy(
    entries.flatMap(({ name, state }) =>
      state === 'Unprotected' && name.includes('/') && !captured.has(name) ? name : [],
    ),
    (name) => name.slice(0, name.indexOf('/')),
  );
  return (scenario) => {
    const pvcs = currentNamespaces(scenario).flatMap((namespace) => unseen.get(namespace) ?? []);
    return pvcs.length === 0 ? [] : [describeAtRisk(pvcs)];
  };
}
