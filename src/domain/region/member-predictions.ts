/** Combines the predictions of a group's scenarios: none is more certain than what it depends on. Pure. */
import { isPlannedMove } from '../execution/move-kinds.ts';
import { gatherScenarioFacts, type OverviewFacts } from '../overview/facts.ts';
import { OUTCOMES, type Prediction, predict } from '../overview/prediction.ts';
import { heldByRefusals } from './connected.ts';
import { type GroupRequest, isDueFor } from './group.ts';
import { isProvided, type Ordered, orderScenarios, requiredBefore, scenarioKeyOf } from './order.ts';

export const memberRequest = ({ kind, skipPreflight, recoveryPoint = 'latest' }: GroupRequest) => ({
  kind,
  skipPreflight,
  recoveryPoint,
  isInGroup: true,
});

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
  const needs = new Map(
    orderScenarios([...members.map(({ scenario }) => scenario), ...staying]).map(({ key, dependencies }) => [
      key,
      dependencies,
    ]),
  );
  const known = new Map(
    members.map(({ key, scenario }) => [
      key,
      predict(gatherScenarioFacts(scenario, facts), memberRequest(request)),
    ]),
  );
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
      inherited,
    ]
      .flat()
      .reduce((a, b) => (rankOf(b) > rankOf(a) ? b : a));
    known.set(member.key, worst);
    return worst;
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
