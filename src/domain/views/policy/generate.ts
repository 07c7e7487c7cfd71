/**
 * Decides which scenarios a policy keeps. It never deletes one: a deselected application is suspended, and a deleted one
 * keeps its scenario, so that it can be restored. Only another scenario that takes over ends its protection. Pure.
 */

import { arrayAt, type Fields, withoutDefaults } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { boundedName, distinctName } from '../../../api/ownership.ts';
import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { type DRPolicySpec, drPolicySpec } from '../../../api/v1alpha1/dr-policy.ts';
import { type DRScenarioSpec, drScenarioKind, MAX_SCENARIO_NAME } from '../../../api/v1alpha1/dr-scenario.ts';
import { indexBy } from '../../base/alike.ts';
import { type Instant, minutes } from '../../base/time.ts';
import { type RegionalContent, WHY_REGIONAL } from '../../data/platform/regional.ts';
import { DR_TEST_LABEL } from '../../executions/dr-test/network-policies.ts';
import { STARTS_IN_RECOVERY_LABEL } from '../../executions/fencing/epochs.ts';
import { decideOwners, POLICY_LABEL, SUSPENDED_LABEL } from '../../executions/ownership/owners.ts';
import { replicasOf } from '../../graph/readiness/replicas.ts';
import { isSystemNamespace, KUBE_SYSTEM } from '../../graph/selection/cluster-supplied.ts';
import { type Labels, matches, selectorAt } from '../../objects/labels.ts';
import { namespaceMapper } from '../../objects/namespace-mapping.ts';
import { MOVER_NAMESPACE, STAND_IN_LABEL } from '../../objects/own-names.ts';
import { covers } from '../../records/access/grant.ts';
import {
  activeRegionOf,
  isRejected,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { selectsOnlySettings } from '../../records/scenario/selection.ts';
import { isMovePhase } from '../../records/scenario/summary-conditions.ts';
import type { PolicyObject } from '../region/plan.ts';

export const POLICY_FIELD_MANAGER = 'antipode-policy';
const TIER_LABEL = 'antipode.dev/tier';
/** On namespaces. */
const APPLICATION_LABEL = 'antipode.dev/application';
export const IGNORE_LABEL = 'antipode.dev/ignore';

export interface SourceNamespace {
  readonly name: string;
  readonly labels: Labels;
  /** It has no workload, PVC or settings, or is being deleted. */
  readonly isEmpty: boolean;
  readonly isFenced: boolean;
  readonly isStarting?: boolean;
  /** It has an installation that each region needs for itself, so a wildcard does not select it. */
  readonly regional?: RegionalContent | undefined;
  readonly createdAt?: Instant | undefined;
  /** A scenario has restored it, or has moved an application into it. */
  readonly hasMoved?: boolean;
}

const START_TIME = minutes(5);

/** A point from before a workload was first ready would record that as its normal state, and no restore would wait for it. */
export const areStarting = (workloads: readonly KubeObject[], now: Instant): boolean =>
  workloads.every(
    ({ metadata }) => Math.abs(now - Date.parse(metadata.creationTimestamp ?? '')) < START_TIME,
  ) &&
  workloads
    .flatMap((workload) => replicasOf(workload) ?? [])
    .some(({ available, wanted }) => available < wanted);

type NamedAndLabelled = Pick<SourceNamespace, 'name' | 'labels' | 'regional'>;

/** Gives the reason for a namespace whose data needs no protection either: the user's word, or that it holds only copies. */
export function whyDataIgnored(
  { name, labels }: NamedAndLabelled,
  ignore: readonly string[] = [],
): string | undefined {
  if (name === MOVER_NAMESPACE || (labels[DR_TEST_LABEL] ?? labels[STAND_IN_LABEL]) !== undefined)
    return 'it belongs to Antipode';
  if (labels[IGNORE_LABEL] === 'true') return `it has the label ${IGNORE_LABEL}`;
  return covers(ignore, name) ? 'it is listed in namespaces.ignore' : undefined;
}

export function whyIgnored(namespace: NamedAndLabelled, ignore?: readonly string[]): string | undefined {
  const { name, regional } = namespace;
  if (isSystemNamespace(name)) return 'it belongs to the cluster';
  return regional !== undefined && regional.owner !== 'Plugin' && regional.others.length === 0
    ? WHY_REGIONAL[regional.owner]
    : whyDataIgnored(namespace, ignore);
}

/** @returns the index of its tier, or -1 if the policy does not select the namespace */
export function tierIndexOf(namespace: NamedAndLabelled, spec: DRPolicySpec): number {
  const { namespaces = {}, tiers } = spec;
  const { include = ['*'], ignore } = namespaces;
  const index = tiers.findIndex(({ matchLabels = {} }) => matches({ matchLabels }, namespace.labels));
  if (isSystemNamespace(namespace.name)) {
    if (!include.includes(namespace.name) && patternsIn(namespace.name, spec.objects?.include).length === 0)
      return -1;
    return index < 0 ? tiers.length - 1 : index;
  }
  const isSelected =
    whyDataIgnored(namespace, ignore) === undefined &&
    namespace.regional?.owner !== 'Antipode' &&
    (namespace.regional ? include.includes(namespace.name) : covers(include, namespace.name)) &&
    matches(selectorAt(namespaces, 'selector') ?? {}, namespace.labels);
  return isSelected ? index : -1;
}

/** Every cluster has kube-system, so its scenario holds the cluster-scoped objects too. */
const patternsIn = (namespace: string, patterns: readonly string[] = []): readonly string[] =>
  patterns.filter((pattern) => (pattern.split('/').slice(1).at(-2) ?? KUBE_SYSTEM) === namespace);

function resourcesOf(namespaces: readonly string[], spec: DRPolicySpec): Fields {
  const common = { ...spec.template?.resources, namespaces };
  const system = namespaces.find(isSystemNamespace);
  if (system === undefined) return common;
  const include = patternsIn(system, spec.objects?.include);
  const exclude = [...new Set([...(common.exclude ?? []), ...patternsIn(system, spec.objects?.ignore)])];
  return {
    ...common,
    ...(spec.namespaces?.include?.includes(system) !== true && { includeKinds: ['Namespace'] }),
    ...(include.length > 0 && { include }),
    ...(exclude.length > 0 && { exclude }),
  };
}

export const isGeneratedBy =
  ({ namespace, name, spec }: PolicyObject) =>
  (scenario: ScenarioObject): boolean =>
    scenario.namespace === namespace &&
    scenario.labels?.[POLICY_LABEL] === name &&
    scenario.spec.source.region === spec.source.region;

/** The scenarios of each namespace of a region, including those that recover into it. A rejected spec names none. */
export function scenariosByNamespace(
  region: string,
  scenarios: readonly ScenarioObject[],
): (namespace: string) => readonly ScenarioObject[] {
  const namespacesOf = (scenario: ScenarioObject): readonly string[] => {
    if (isRejected(scenario)) return [];
    const spec = specOf(scenario);
    if (spec.source.region === region) return spec.resources.namespaces;
    return spec.recovery.region === region ? spec.resources.namespaces.map(namespaceMapper(spec)) : [];
  };
  const index = indexBy(scenarios, namespacesOf);
  return (namespace) => index.get(namespace) ?? [];
}

/**
 * A scenario with workloads keeps a policy out of its namespace, even if a user has suspended it or it has only some of
 * them. One that another policy has given up does not.
 */
export const hasScenario = (naming: readonly ScenarioObject[]): boolean =>
  naming.some(
    (scenario) =>
      scenario.labels?.[SUSPENDED_LABEL] !== 'deselected' && !selectsOnlySettings(specOf(scenario).resources),
  );

/** Its application was first deployed in the recovery region, and has not moved since. A rollback is no move. */
export const hasStartedInRecovery = ({ labels, spec, status }: ScenarioObject): boolean =>
  labels?.[STARTS_IN_RECOVERY_LABEL] === 'true' && status.activeRegion !== spec.source.region;

interface Application {
  readonly name: string;
  readonly namespaces: readonly string[];
  readonly tier: Pick<DRScenarioSpec, 'objectives' | 'priority'> & { readonly name: string | undefined };
  readonly suspendedBecause: string | undefined;
  readonly startsInRecovery?: boolean;
}

/**
 * @param source the namespaces that are known. The scenarios of others only follow changes to the policy.
 * @param recovery the namespaces of the recovery region that have a scenario of this policy, or may get one
 */
export function generateScenarios(
  policy: PolicyObject,
  source: readonly SourceNamespace[] | undefined,
  scenarios: readonly ScenarioObject[],
  queued?: ReadonlySet<string>,
  recovery: readonly SourceNamespace[] = [],
): readonly KubeObject[] {
  const { spec } = policy;
  const naming = scenariosByNamespace(spec.source.region, scenarios);
  const owners = decideOwners(scenarios, queued);
  const own = scenarios.filter(isGeneratedBy(policy));
  const written = new Set(own.flatMap((scenario) => scenario.spec.resources.namespaces));
  const taken = new Set(
    scenarios
      .filter((one) => one.namespace === policy.namespace && !isGeneratedBy(policy)(one))
      .map(({ name }) => name),
  );
  const usable = new Map(source?.filter(({ isFenced }) => !isFenced).map((one) => [one.name, one]));
  const inRecovery = new Map(recovery.map((one) => [one.name, one]));
  const needsScenario = (one: SourceNamespace): boolean =>
    !one.isEmpty &&
    one.isStarting !== true &&
    !written.has(one.name) &&
    !hasScenario(naming(one.name)) &&
    tierIndexOf(one, spec) >= 0;
  const added = Map.groupBy([...usable.values()].filter(needsScenario), (one) => {
    const name = scenarioNameOf(one);
    return taken.has(name) ? distinctName(name, [policy.name], MAX_SCENARIO_NAME) : name;
  });
  const tierOf = (namespaces: readonly SourceNamespace[]) =>
    spec.tiers[Math.min(...namespaces.map((one) => tierIndexOf(one, spec)).filter((index) => index >= 0))];
  const existing = own.map((scenario): Application => {
    const { name, labels = {} } = scenario;
    const { objectives, priority } = scenario.spec;
    const tier = spec.tiers.find((one) => one.name === labels[TIER_LABEL]) ?? {
      name: labels[TIER_LABEL],
      objectives,
      priority,
    };
    const kept = owners.namespacesOf(scenario);
    const startsInRecovery = hasStartedInRecovery(scenario);
    const isHome = startsInRecovery || activeRegionOf(scenario) === spec.source.region;
    const atHome = startsInRecovery
      ? kept.flatMap((one) => inRecovery.get(one) ?? [])
      : [...kept.flatMap((one) => usable.get(one) ?? []), ...(added.get(name) ?? [])];
    const seen = isHome && !isMovePhase(scenario.status.phase) ? atHome : [];
    const current = tierOf(seen);
    const isDeselected = seen.length === 0 ? labels[SUSPENDED_LABEL] === 'deselected' : current === undefined;
    const { state, owner } = owners.standings.get(scenarioKeyOf(scenario)) ?? {};
    const isHandwritten = state === 'TakenOver' && owner?.labels?.[POLICY_LABEL] === undefined;
    return {
      name,
      namespaces: [...new Set([...kept, ...seen.map((one) => one.name)])],
      tier: current ?? tier,
      startsInRecovery,
      suspendedBecause: isDeselected ? 'deselected' : isHandwritten ? 'handwritten' : undefined,
    };
  });
  const known = new Set([...taken, ...own.map(({ name }) => name)]);
  const applicationsOf = (groups: typeof added) =>
    [...groups].flatMap(([name, namespaces]): readonly Application[] => {
      const tier = tierOf(namespaces);
      return tier === undefined || known.has(name)
        ? []
        : [{ name, namespaces: namespaces.map((one) => one.name), tier, suspendedBecause: undefined }];
    });
  const created = applicationsOf(added);
  for (const { name } of created) known.add(name);
  // A scenario that has moved cannot take another namespace, because its fences list them.
  const newcomers = Map.groupBy(recovery.filter(needsScenario), (one) => {
    const name = scenarioNameOf(one);
    return known.has(name) ? distinctName(name, [policy.name, one.name], MAX_SCENARIO_NAME) : name;
  });
  const followed = applicationsOf(newcomers).map((one) => ({ ...one, startsInRecovery: true }));
  return [...existing, ...created, ...followed].map((application) => manifestOf(application, policy));
}

/** A system namespace shares its scenario with no application. */
export const applicationOf = ({ name, labels }: NamedAndLabelled): string =>
  (isSystemNamespace(name) || isSystemNamespace(labels[APPLICATION_LABEL])
    ? name
    : labels[APPLICATION_LABEL] || name
  )
    .toLowerCase()
    .replaceAll(/[_.]/g, '-');

export const scenarioNameOf = (namespace: NamedAndLabelled): string =>
  boundedName(applicationOf(namespace), MAX_SCENARIO_NAME);

/** It has no owner reference, so that deleting the policy leaves it. Users can add the fields that it lacks, such as `dns`. */
function manifestOf(
  { name, namespaces, tier, suspendedBecause, startsInRecovery }: Application,
  policy: PolicyObject,
): KubeObject {
  const { source, recovery, template } = policy.spec;
  // A scenario is rejected if it has a hook for another application's namespace.
  const hooks = template?.replication.hooks.filter(({ namespace }) => namespaces.includes(namespace));
  const labels = {
    [POLICY_LABEL]: policy.name,
    ...(startsInRecovery === true && { [STARTS_IN_RECOVERY_LABEL]: 'true' }),
    ...(tier.name !== undefined && { [TIER_LABEL]: tier.name }),
    ...(suspendedBecause !== undefined && { [SUSPENDED_LABEL]: suspendedBecause }),
  };
  return {
    apiVersion: API_VERSION,
    kind: drScenarioKind.kind,
    metadata: { namespace: policy.namespace, name, labels },
    spec: {
      ...withoutDefaults(
        template ? { ...template, replication: { ...template.replication, hooks } } : {},
        TEMPLATE_DEFAULTS,
      ),
      source,
      recovery,
      objectives: tier.objectives,
      priority: tier.priority,
      resources: resourcesOf(namespaces, policy.spec),
      ...(suspendedBecause !== undefined && { suspend: true }),
    },
  };
}

/** Describes the template's hooks that no generated scenario has or is about to get, as after a typo. */
export function unusedHooks(
  { template }: DRPolicySpec,
  manifests: readonly KubeObject[],
  source: readonly SourceNamespace[],
): readonly string[] {
  const used = manifests.flatMap((one) => arrayAt(one, 'spec', 'resources', 'namespaces'));
  return (template?.replication.hooks ?? [])
    .filter(
      ({ namespace }) =>
        !used.includes(namespace) && !source.some((one) => one.name === namespace && one.isStarting),
    )
    .map(
      ({ name, namespace }) =>
        `spec.template.replication.hooks[${name}] never runs, because the policy has no scenario for the namespace ${namespace}: correct or remove it`,
    );
}

/** The policy must not own a field that it has only by default, or it would revert a user's hooks and checks. */
const TEMPLATE_DEFAULTS = drPolicySpec.shape.template.parse({});
