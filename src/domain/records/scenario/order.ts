/**
 * Orders scenarios: dependencies first, then by priority. A dependency inherits the priority of its dependents, and the
 * scenarios of a cycle start together. The operator, the previews and `antipode recover` all use this order. Pure.
 */

import { indexBy, uniqueBy } from '../../base/alike.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { minutes } from '../../base/time.ts';
import { stronglyConnectedComponents } from '../../graph/ordering/topology.ts';
import {
  activeRegionOf,
  currentNamespaces,
  isProvided,
  isRejected,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from './facts.ts';
import { ownershipWarnings } from './ownership-states.ts';

export interface Dependency {
  /** `namespace/name` of the scenario. */
  readonly key: string;
  readonly evidence: string;
  readonly isDeclared: boolean;
  /** It only brings a controller. That may run although its scenario fails, and keeps running in the source. */
  readonly isPlatform?: boolean;
  /** Only a controller calls it, for example to read the metric of an autoscaler. */
  readonly isOptional?: boolean | undefined;
}

/** Whether a failover cannot start without it. */
export const isRequired = ({ isPlatform, isOptional }: Dependency): boolean =>
  isPlatform !== true && isOptional !== true;

/** Of several entries for one target, a Map then keeps a required one. */
export const optionalFirst = <T extends Pick<Dependency, 'evidence' | 'isOptional'>>(
  all: readonly T[],
): readonly T[] => all.toSorted((a, b) => Number(b.isOptional ?? false) - Number(a.isOptional ?? false));

/** Its scenario may wait for a person or for DNS long after the controller has started. */
export const MAX_PLATFORM_WAIT = minutes(5);

export interface Ordered {
  readonly key: string;
  readonly scenario: ScenarioObject;
  readonly priority: number;
  readonly dependencies: readonly Dependency[];
  /** The keys of the scenarios that start together, including this one. */
  readonly cycle: readonly string[];
  /** The keys of the scenarios that its cycle waits for. They all come earlier. */
  readonly after: readonly string[];
}

/** The scenarios whose failure keeps this one from failing over. It only waits for the others. */
export const requiredBefore = (
  member: Ordered,
  find: (key: string) => Ordered | undefined,
): readonly string[] => {
  // A cycle through a controller also joins applications that do not need each other.
  const [required, outside] = [new Set([member.key]), new Set(member.after)];
  for (const key of required) {
    const { dependencies = [] } = key === member.key ? member : (find(key) ?? {});
    if (!outside.has(key)) for (const one of dependencies.filter(isRequired)) required.add(one.key);
  }
  return member.after.filter((key) => required.has(key));
};

export function orderScenarios(scenarios: readonly ScenarioObject[]): readonly Ordered[] {
  // A rejected scenario can name any namespace, and would hold back the applications of other teams.
  const find = dependencyFinder(scenarios.filter((one) => !isRejected(one)));
  const dependenciesOf: typeof find = (scenario) => (isRejected(scenario) ? [] : find(scenario));
  const priorityOf = (scenario: ScenarioObject): number => specOf(scenario).priority ?? 0;
  const sorted = scenarios.toSorted(
    (a, b) => priorityOf(b) - priorityOf(a) || (scenarioKeyOf(a) < scenarioKeyOf(b) ? -1 : 1),
  );
  const nodes = new Map(
    sorted.map((scenario) => [scenarioKeyOf(scenario), { scenario, dependencies: dependenciesOf(scenario) }]),
  );
  const needs = new Map(
    [...nodes].map(([key, { dependencies }]) => [key, dependencies.map((one) => one.key)]),
  );
  const priorities = new Map(sorted.map((scenario) => [scenarioKeyOf(scenario), priorityOf(scenario)]));
  const dependentsFirst = stronglyConnectedComponents([...nodes.keys()], needs).toReversed();
  return dependentsFirst
    .flatMap((cycle) => {
      const members = new Set(cycle);
      const after = [...new Set(cycle.flatMap((key) => needs.get(key) ?? []))].filter(
        (key) => !members.has(key),
      );
      const priority = Math.max(...cycle.map((key) => priorities.get(key) ?? 0));
      for (const key of after) priorities.set(key, Math.max(priority, priorities.get(key) ?? 0));
      return cycle.flatMap((key) => {
        const node = nodes.get(key);
        return node === undefined ? [] : { ...node, key, priority, cycle, after };
      });
    })
    .toReversed();
}

function dependencyFinder(
  scenarios: readonly ScenarioObject[],
): (scenario: ScenarioObject) => readonly Dependency[] {
  // During a region's move, some applications have left and others have not.
  const placesOf = (scenario: ScenarioObject): readonly string[] => [
    ...specOf(scenario).resources.namespaces.map((name) => `${specOf(scenario).source.region}/${name}`),
    ...currentNamespaces(scenario).map((name) => `${activeRegionOf(scenario)}/${name}`),
  ];
  const inRegion = (scenario: ScenarioObject, ids: readonly string[] = []): readonly string[] =>
    ids.map((id) => `${specOf(scenario).source.region}/${id}`);
  const owners = indexBy(scenarios, placesOf);
  const providers = indexBy(scenarios, (one) => inRegion(one, one.status.platform?.serves));
  const grantors = indexBy(scenarios, (one) =>
    inRegion(
      one,
      one.status.platform?.needs?.flatMap(({ id, isMutual }) => (isMutual ? id : [])),
    ),
  );
  return (scenario) => {
    const { source, dependencies } = specOf(scenario);
    const { infer, after = [], ignore = [] } = dependencies;
    const inferred = (scenario.status.calls ?? [])
      .filter(({ namespace }) => infer && !ignore.includes(namespace))
      .map((call) => ({ ...call, isDeclared: false }));
    const declared = after.map((namespace) => ({
      namespace,
      evidence: 'spec.dependencies.after',
      isDeclared: true,
    }));
    const found = [...inferred, ...declared].flatMap(({ namespace, ...rest }) =>
      (
        owners.get(`${activeRegionOf(scenario)}/${namespace}`) ??
        owners.get(`${source.region}/${namespace}`) ??
        []
      ).map((one) => ({ key: scenarioKeyOf(one), ...rest })),
    );
    const platform = (infer ? (scenario.status.platform?.needs ?? []) : []).flatMap(
      ({ id, what, registry }) =>
        (providers.get(`${source.region}/${id}`) ?? [])
          .filter((one) => !currentNamespaces(one).some((name) => ignore.includes(name)))
          .map(scenarioKeyOf)
          .map((key) => ({ key, evidence: what, isDeclared: false, isPlatform: registry !== true })),
    );
    // This closes a cycle, so a controller starts together with the applications that grant it its permissions.
    const granted = (infer ? (scenario.status.platform?.serves ?? []) : [])
      .flatMap((id) => grantors.get(`${source.region}/${id}`) ?? [])
      .map(scenarioKeyOf)
      .map((key) => ({ key, evidence: 'its RoleBindings', isDeclared: false, isPlatform: true }));
    const all = optionalFirst<Dependency>([...granted, ...platform, ...found]);
    return uniqueBy(all, ({ key }) => key).filter(({ key }) => key !== scenarioKeyOf(scenario));
  };
}

/** Describes the dependents of each scenario that has any. A team does not learn the names of another team's. */
export function describeDependents(order: readonly Ordered[]): ReadonlyMap<string, string> {
  const dependents = indexBy(order, ({ dependencies }) => dependencies.map(({ key }) => key));
  return new Map(
    [...dependents].map(([key, all]) => {
      const own = all.flatMap(({ scenario }) =>
        key.startsWith(`${scenario.namespace}/`) ? scenario.name : [],
      );
      const others =
        all.length === own.length
          ? ''
          : `${counted(all.length - own.length, 'scenario')} in other namespaces`;
      return [key, [firstFew(own.toSorted(), 5), others].filter(Boolean).join(', and ')];
    }),
  );
}

/** For the confirmation of a single move. */
export function dependencyWarnings(scenario: ScenarioObject): readonly string[] {
  const { neededBy, calls = [], platform: { needs = [], shared } = {} } = scenario.status;
  const needed = [
    ...new Set([...calls.map(({ namespace }) => namespace), ...(specOf(scenario).dependencies.after ?? [])]),
  ];
  return [
    ...ownershipWarnings(scenario.status).map((text) => `warning: ${text}`),
    ...(neededBy === undefined
      ? []
      : [
          `warning: it is needed by ${neededBy}, which this does not move. To move them together, use kubectl dr region`,
        ]),
    ...[...new Set(needs.map(({ what }) => what))].map(
      (what) => `warning: the target region lacks ${what}. Install it, or move its scenario first`,
    ),
    ...(isProvided(scenario) ? ['warning: the target region has its own installation of this add-on'] : []),
    ...(shared === undefined
      ? []
      : [`fencing leaves ${firstFew(shared, 3)} running while other applications there use it`]),
    ...(needed.length === 0 ? [] : [`it needs the namespace ${firstFew(needed, 5)} in the target region`]),
  ];
}

/** Whether the scenarios before it leave too little capacity. */
export const lacksRoom = ({ status }: ScenarioObject): boolean =>
  status.feasibility?.findings.some(({ reason }) => reason === 'RegionTooSmall') === true;
