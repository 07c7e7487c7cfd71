/** Predicts what an operation on a region would achieve: which applications return, when, and why the others do not. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import type { GroupSpec } from '../../../api/v1alpha1/dr-execution-group.ts';
import {
  type DRPolicySpec,
  type DRPolicyStatus,
  drPolicyKind,
  type RegionCoverage,
} from '../../../api/v1alpha1/dr-policy.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import { alike, indexBy } from '../../base/alike.ts';
import { findCondition } from '../../base/conditions.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { formatDuration, type Instant, type Millis, millis, seconds } from '../../base/time.ts';
import { agentAnswers } from '../../executions/health/region-facts.ts';
import { standsForNamespace } from '../../executions/ownership/owners.ts';
import { type Loss, millisOf } from '../../executions/protection/loss.ts';
import { isPlannedMove, moves } from '../../records/journal/plan-kind.ts';
import {
  activeRegionOf,
  currentNamespaces,
  gatherScenarioFacts,
  isProvided,
  isRejected,
  type OverviewFacts,
  type ScenarioFacts,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { type Dependency, type Ordered, orderScenarios } from '../../records/scenario/order.ts';
import { type LeftOutScenario, ownershipWarnings } from '../../records/scenario/ownership-states.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';
import { isOutdated } from '../overview/coverage-age.ts';
import { isDown } from '../overview/outage.ts';
import {
  type DataPrediction,
  emptyPvcWarnings,
  type Prediction,
  plannedPoint,
  predictData,
} from '../overview/prediction.ts';
import {
  describeSelfFencing,
  gapWarnings,
  isFenceDenied,
  liveCopyWarnings,
  OF_NEWEST_POINT,
  previewFailover,
  unreplicatedWarnings,
  unswitchedHostsOf,
} from '../overview/previews.ts';
import { whyTooNew } from './earlier-time.ts';
import {
  durationOf,
  type GroupRequest,
  isDueFor,
  isInScope,
  predictSchedule,
  selectOwners,
} from './group.ts';
import { memberPredictor, memberRequest, uncopiedPvcFinder } from './member-predictions.ts';

export interface PolicyObject extends NamespacedName {
  readonly spec: DRPolicySpec;
  readonly status: DRPolicyStatus;
}

export interface PlannedScenario extends Prediction {
  readonly key: string;
  readonly namespaces: readonly string[];
  readonly after: readonly string[];
  readonly dependencies: readonly Dependency[];
  /** Since the start of the operation. */
  readonly startMillis: Millis;
  readonly readyMillis: Millis;
  /** Its time alone. Except for a planned move, this is the 95th percentile that its status and its metric show. */
  readonly ownMillis: Millis;
  /** No execution has measured that time yet. */
  readonly isEstimate: boolean;
  /** Only for a failover. */
  readonly loss: Loss | undefined;
  /** For the JSON output: `loss`, if it is limited to a known time. */
  readonly lossMillis: Millis | undefined;
  /** The recovery point. A planned move captures a newer one. */
  readonly point: string | undefined;
  readonly data: DataPrediction;
  /** Why it is not expected to succeed. The operator decides on its own checks. */
  readonly blocker: string | undefined;
  readonly warnings: readonly string[];
}

export interface RegionPlan {
  readonly summary: string;
  readonly totalMillis: Millis;
  readonly scenarios: readonly PlannedScenario[];
  readonly leftOut: readonly LeftOutScenario[];
  /** Namespaces without a scenario. Empty for a selection. */
  readonly unprotected: readonly { readonly name: string; readonly message: string }[];
}

export function planRegion(
  request: GroupRequest,
  facts: OverviewFacts,
  policies: readonly PolicyObject[],
): RegionPlan {
  const { group } = request;
  const { owners, leftOut } = selectOwners(request, facts.scenarios);
  const members = orderScenarios(owners);
  const schedule = predictSchedule(members, request);
  const warningsOf = warningFinder(members, facts.scenarios, request);
  const uncopiedPvcs = uncopiedPvcFinder(coverageEntries(group.region, policies), facts.scenarios);
  const predictionOf = memberPredictor(members, facts, request);
  const scenarios = members.map((member): PlannedScenario => {
    const { key, scenario, after, dependencies } = member;
    const prediction = predictionOf(member);
    const blocker = prediction.outcome === 'WillNotReturn' ? prediction.basis : undefined;
    const { warnings, ...ofPoint } = planPoint(
      gatherScenarioFacts(scenario, facts),
      request,
      uncopiedPvcs(scenario),
    );
    return {
      key,
      namespaces: currentNamespaces(scenario),
      after,
      dependencies,
      ...(schedule.get(key) ?? { startMillis: millis(0), readyMillis: millis(0) }),
      ownMillis: millis(durationOf(scenario, request.kind, 'predictedP95Millis')),
      isEstimate: (scenario.status.rto?.basis ?? 'prior') === 'prior',
      ...prediction,
      ...ofPoint,
      lossMillis: ofPoint.loss && millisOf(ofPoint.loss),
      blocker,
      warnings: [
        ...warnings.filter((text) => text !== blocker),
        ...warningsOf(scenario),
        ...(moves(request.kind) ? [...unreplicatedWarnings(scenario), ...unswitchedHostsOf(scenario)] : []),
      ],
    };
  });
  const isWhole = (group.only ?? group.matchLabels) === undefined;
  const unprotected = isWhole ? withoutScenario(request, facts.scenarios, policies) : [];
  const returning = scenarios.filter(({ blocker }) => blocker === undefined);
  const totalMillis = millis(Math.max(0, ...returning.map(({ readyMillis }) => readyMillis)));
  const untested = scenarios.filter(({ isEstimate }) => isEstimate).length;
  const plan = { totalMillis, scenarios, leftOut, unprotected };
  return { summary: summarizePlan(request, plan, untested), ...plan };
}

/** @param uncopied warnings about the PVCs that no capture has seen */
function planPoint(
  facts: ScenarioFacts,
  request: GroupRequest,
  uncopied: readonly string[],
): Pick<PlannedScenario, 'point' | 'loss' | 'data' | 'warnings'> {
  const wanted = { ...memberRequest(request), from: activeRegionOf(facts.scenario) };
  const point = plannedPoint(facts, wanted);
  const loss = request.kind === 'Failover' ? previewFailover(facts, wanted.recoveryPoint).loss : undefined;
  const live = request.kind === 'Failover' ? liveCopyWarnings(facts) : [];
  const warnings = [...gapWarnings(facts, 'PreflightFailed', 'TestFailed'), ...uncopied, ...live];
  if (typeof point === 'string') return { point: undefined, loss, data: 'Incomplete', warnings };
  const known = { point: point.name, loss, data: predictData(facts, point, live.length > 0) };
  return point.name === facts.scenario.status.recoveryPoint?.name
    ? { ...known, ...(uncopied.length > 0 && { data: 'Incomplete' }), warnings }
    : {
        ...known,
        warnings: [...emptyPvcWarnings(point), ...gapWarnings(facts, ...OF_NEWEST_POINT), ...live],
      };
}

function warningFinder(
  members: readonly Ordered[],
  all: readonly ScenarioObject[],
  request: GroupRequest,
): (scenario: ScenarioObject) => readonly string[] {
  const chosen = new Set(members.map(({ key }) => key));
  const staying = orderScenarios(
    all
      .filter((scenario) => isDueFor(request, scenario) && scenario.status.ownership === undefined)
      .filter((scenario) => whyTooNew(scenario, request.recoveryPoint) === undefined),
  ).filter(({ key, scenario }) => !chosen.has(key) && !isProvided(scenario));
  const arrived =
    request.kind === 'Test'
      ? []
      : all.filter((scenario) => !isDueFor(request, scenario) || isProvided(scenario));
  const present = new Set(
    [...members.map(({ scenario }) => scenario), ...arrived].flatMap(currentNamespaces),
  );
  const leftBehind = indexBy(staying, ({ dependencies }) => dependencies.map(({ key }) => key));
  return (scenario) => {
    const { after = [], ignore = [] } = specOf(scenario).dependencies;
    const absent = [...(scenario.status.calls ?? []).map(({ namespace }) => namespace), ...after].filter(
      (name) => !present.has(name) && !ignore.includes(name),
    );
    const dependents =
      request.kind === 'Test' ? [] : (leftBehind.get(scenarioKeyOf(scenario)) ?? []).map(({ key }) => key);
    return [
      ...ownershipWarnings(scenario.status),
      ...(absent.length === 0
        ? []
        : [`it calls the namespace ${firstFew([...new Set(absent)], 5)}, which is not included`]),
      ...(dependents.length === 0
        ? []
        : [`it is needed by ${firstFew(dependents, 5)}, which is not included`]),
    ];
  };
}

const reportsOn = (region: string, policies: readonly PolicyObject[]) =>
  policies.flatMap((policy) => {
    const { spec, status } = policy;
    if (spec.source.region === region) return { ...policy, coverage: status.coverage };
    return spec.recovery.region === region && status.following
      ? { ...policy, coverage: status.recoveryCoverage }
      : [];
  });

/** Lists each namespace and PVC, or each object, once, although several policies may report on a region. */
export function coverageEntries(
  region: string,
  policies: readonly PolicyObject[],
  part?: 'objects',
): RegionCoverage['entries'] {
  const entries = reportsOn(region, policies).flatMap(
    ({ coverage }) => (part ? coverage?.[part] : coverage)?.entries ?? [],
  );
  return alike(entries, ({ name }) => [name]).map(
    (same) => same.find(({ state }) => state === 'Unprotected') ?? same[0],
  );
}

function withoutScenario(
  request: GroupRequest,
  scenarios: readonly ScenarioObject[],
  policies: readonly PolicyObject[],
): RegionPlan['unprotected'] {
  const { region } = request.group;
  const covered = new Set(
    scenarios
      .filter((scenario) => !isRejected(scenario) && standsForNamespace(scenario))
      .flatMap((scenario) => {
        const { suspend, source, resources } = specOf(scenario);
        if (suspend) return [];
        if (isDueFor(request, scenario)) return currentNamespaces(scenario);
        return source.region === region ? resources.namespaces : [];
      }),
  );
  const isLost = ({ name, state }: { readonly name: string; readonly state: string }): boolean =>
    state === 'Unprotected' && !name.includes('/') && !covered.has(name);
  if (request.kind === 'Failback')
    return policies
      .filter(({ spec }) => [spec.source.region, spec.recovery.region].includes(region))
      .flatMap(({ status }) => status.recoveryCoverage?.entries.filter(isLost) ?? []);
  const suspended = scenarios
    .filter(isInScope(request))
    .filter(
      (scenario) =>
        specOf(scenario).suspend &&
        activeRegionOf(scenario) === region &&
        scenario.status.ownership === undefined,
    )
    .flatMap((scenario) =>
      currentNamespaces(scenario).map((name) => ({
        name,
        state: 'Unprotected',
        message: `its scenario ${scenario.name} is suspended`,
      })),
    );
  const entries = new Map(
    [...suspended, ...coverageEntries(region, policies)].map((entry) => [entry.name, entry]),
  );
  return [...entries.values()].filter(isLost);
}

export const parsedPolicies = (objects: readonly KubeObject[]): readonly PolicyObject[] =>
  objects.flatMap((object) => {
    const parsed = parseResource(object, drPolicyKind);
    const { namespace = '', name } = object.metadata;
    return parsed.kind === 'valid' ? { namespace, name, spec: parsed.spec, status: parsed.status } : [];
  });

/** Names exactly the scenarios that the user has seen, from the namespace that needs the fewest permissions. */
export function confirmedGroup(
  { region, atOnce }: GroupSpec,
  { scenarios }: RegionPlan,
  operatorNamespace: string,
): Pick<GroupRequest, 'namespace' | 'group'> {
  const only = scenarios.map(({ key }) => key);
  const [namespace = '', other] = new Set(only.map((key) => key.split('/')[0]));
  return other === undefined
    ? { namespace, group: { region, only, atOnce } }
    : { namespace: operatorNamespace, group: { region, only, atOnce, allNamespaces: true } };
}

export function groupConsequence(request: GroupRequest, { regions, scenarios, now }: OverviewFacts): string {
  const { kind } = request;
  const { region } = request.group;
  if (kind === 'Test')
    return 'the copies reach each other as their NetworkPolicies allow, and nothing else; production is not affected';
  if (isPlannedMove(kind))
    return 'each application is down during its move, and lacks its dependencies from their move until its own';
  const source = regions.find(({ name }) => name === region);
  const state = isDown(source, now) ? `${region} is down` : `${region} may still be serving`;
  const unfenceable = selectOwners(request, scenarios)
    .owners.filter((scenario) => isFenceDenied(scenario, region))
    .map(scenarioKeyOf);
  return unfenceable.length === 0
    ? `${state}. If it answers, each application is fenced and captured first. Otherwise ${describeSelfFencing(agentAnswers(source?.status))}`
    : `${state}. It will NOT be fenced for ${firstFew(unfenceable, 5)} until Antipode has the permission: see kubectl dr status. Both regions can then run them (split-brain risk)`;
}

/** One sentence for each policy of the region. */
export function describeCoverageOf(
  region: string,
  policies: readonly PolicyObject[],
  now: Instant,
): readonly string[] {
  const counts = (of: RegionCoverage['pvcs'], what: string): string =>
    `${counted(of.protected, what)} protected, ${of.backedUp === undefined ? '' : `${of.backedUp} only backed up, `}${of.unprotected} not, ${of.ignored} ignored`;
  const sentences = reportsOn(region, policies).map(({ namespace, name, coverage, spec, status }) => {
    const covered = spec.source.region === region ? findCondition(status.conditions, 'Covered') : undefined;
    if (coverage !== undefined && covered?.status !== 'Unknown' && isOutdated(coverage, now))
      return `DRPolicy ${namespace}/${name}: unknown (not updated since ${coverage.observedAt}: run kubectl dr doctor)`;
    const objects = coverage?.objects?.counts;
    const added = objects
      ? `; ${counts(objects, 'cluster-scoped or system object')}, ${objects.present} in both regions`
      : '';
    const stale =
      covered?.status === 'Unknown'
        ? ` (not read since ${covered.lastTransitionTime}: ${covered.message})`
        : '';
    return `DRPolicy ${namespace}/${name}: ${coverage === undefined ? 'unknown' : `${counts(coverage.namespaces, 'namespace')}; ${counts(coverage.pvcs, 'PVC')}`}${added}${stale}`;
  });
  return sentences.length === 0
    ? [`No DRPolicy reports on ${region}, so namespaces without a scenario are not known`]
    : sentences;
}

const listed = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .flatMap(([text, count]) => (count === 0 ? [] : `${count} ${text}`))
    .join(', ');

/**
 * Sums up the plan of a region in one sentence. A namespace counts as its worst scenario does.
 * @param unmeasured the number of scenarios whose time is estimated
 */
function summarizePlan(
  { kind, group }: GroupRequest,
  { scenarios, unprotected, leftOut, totalMillis }: Omit<RegionPlan, 'summary'>,
  unmeasured: number,
): string {
  const namespacesOf = (is: (scenario: PlannedScenario) => boolean) =>
    scenarios.filter(is).flatMap(({ namespaces }) => namespaces);
  const rest = new Set([...namespacesOf(() => true), ...unprotected.map(({ name }) => name)]);
  const total = counted(rest.size, 'namespace');
  const [moveVerb, returnVerb] = rest.size === 1 ? ['moves', 'returns'] : ['move', 'return'];
  const count = (is: (scenario: PlannedScenario) => boolean): number =>
    new Set(namespacesOf(is).filter((name) => rest.has(name))).size;
  const remove = (outcome: Prediction['outcome']): number =>
    namespacesOf((one) => one.outcome === outcome).filter((name) => rest.delete(name)).length;
  const lost = unprotected.filter(({ name }) => rest.delete(name)).length + remove('WillNotReturn');
  const time = scenarios.every(({ outcome }) => outcome === 'WillNotReturn')
    ? ''
    : `about ${formatDuration(seconds(Math.round(totalMillis / 1000)))}${unmeasured === 0 ? '' : ` (estimated for ${counted(unmeasured, 'untested scenario')})`}`;
  const caveats = (): string =>
    listed({
      'with missing data': count(({ data }) => data === 'Incomplete'),
      'with doubtful data': count(({ data }) => data === 'Doubtful'),
      'with warnings': count(({ warnings }) => warnings.length > 0),
    });
  // A test is itself the check, and a planned move runs the checks before it stops anything.
  if (kind !== 'Failover')
    return [
      `${rest.size} of ${total} ${kind === 'Test' ? 'can be tested' : moveVerb}${time && ` in ${time}`}`,
      caveats(),
    ]
      .filter(Boolean)
      .join(', ');
  const others = listed({
    'will need a person': remove('NeedsAction'),
    uncertain: remove('Uncertain'),
    'will not return': lost,
    'left out as newer than the chosen time': leftOut.filter(({ isTooNew }) => isTooNew).length,
  });
  const expected = count(({ outcome }) => outcome === 'Expected');
  const details = [listed({ tested: rest.size - expected, expected }), caveats()].filter(Boolean).join('; ');
  return `If ${group.region} fails over now, ${rest.size} of ${total} ${returnVerb}${details && ` (${details})`}${others && `; ${others}`}${time && `. It takes ${time}`}`;
}
