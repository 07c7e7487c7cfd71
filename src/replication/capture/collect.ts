/**
 * Collects all source objects that belong to a scenario: the selected objects in its namespaces, their transitive
 * dependencies, and the RBAC bindings that grant them permissions. It also computes their restore order.
 * Used by both capture and verification.
 */
import { isPresent, type KubeObject, objectKey, refOf } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Denial } from '../../domain/base/denial.ts';
import { buildGraph } from '../../domain/graph/ordering/order.ts';
import { clusterComponents, isClusterLevel } from '../../domain/graph/selection/cluster-components.ts';
import {
  isSystemNamespace,
  isSystemPermission,
  KUBE_SYSTEM,
} from '../../domain/graph/selection/cluster-supplied.ts';
import { exclusionMatcher, patternMatcher } from '../../domain/graph/selection/exclusion.ts';
import { type Resources, select, selectedKindMatcher } from '../../domain/graph/selection/select.ts';
import { NAMESPACED_SERVING_KINDS } from '../../domain/graph/selection/serving-objects.ts';
import {
  inclusions,
  nextReferences,
  outOfScopeReferences,
  type SupportOptions,
} from '../../domain/graph/selection/supporting-objects.ts';
import {
  presumedComponentWarning,
  selectsNothing,
  servicesWithoutBackends,
  unknownNameWarnings,
} from '../../domain/graph/selection/warnings.ts';
import type { Inclusion, Reference } from '../../domain/graph/types.ts';
import { compiledRules } from '../../domain/graph/user-rules/compile.ts';
import { type Kind, kindMatcher } from '../../domain/objects/kind-names.ts';
import { isCustomResource, kindName, kindOf } from '../../domain/objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../domain/objects/pod-template.ts';
import { allows, type Grant, toUseShared } from '../../domain/records/access/grant.ts';
import { CREATE_PERMISSION, captureDenial, referenceDenial } from '../../domain/records/access/objects.ts';
import { replicatedMatcher } from '../../domain/records/scenario/replicator-subjects.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import type { SizeBudget } from '../../system/memory/size-limits.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Unorderable } from '../engine.ts';
import { directReader, getFrom, type Kinds, type SourceReader } from '../source/reader.ts';
import {
  isCopyable,
  keyOf,
  type Listed,
  listClusterWide,
  listKinds,
  listNamespaces,
  type SourceObject,
} from '../source/source.ts';
import { addDependencies, type Dependencies, objectsOf } from './dependencies.ts';

export interface Collection extends Dependencies {
  /** The keys in `included` that the selection matches directly. The others are dependencies. */
  readonly chosen: ReadonlySet<string>;
  /** See `include` in the manifest. */
  readonly include: readonly string[];
  /** Every object listed in the selected namespaces, included or not, by refKey. */
  readonly listed: ReadonlyMap<string, SourceObject>;
  /** Pods and ReplicaSets that are not in `listed`, because their kinds are not selected. */
  readonly unselected?: ReadonlyMap<string, SourceObject>;
  /** Sorted refKeys of objects in the namespaces that are not selected, not excluded and not a dependency. */
  readonly notChosen: readonly string[];
  readonly resourceVersions: Readonly<Record<string, string>>;
  readonly missingNamespaces: readonly string[];
  /** What the selection names and does not get. Unknown names are omitted while API discovery is failing. */
  readonly selectionWarnings: readonly string[];
  readonly kinds: Kinds;
  readonly grant: Grant | undefined;
  /** The options used to find dependencies. They include the user's rules, which the graph also needs. */
  readonly support: SupportOptions;
}

/** Dependency details that a recovery point records. Verification does not need them. */
export interface DependencyDetails {
  /** Why each object is included, by refKey. */
  readonly why: ReadonlyMap<string, Inclusion>;
  /** Required references whose targets do not exist in the source. */
  readonly dangling: readonly Reference[];
  /** References that were not followed because they point into unprotected namespaces. */
  readonly unprotected: readonly Reference[];
  /** RefKeys of Services that are included as dependencies but have no backing workload in the point. */
  readonly servicesWithoutBackend: readonly string[];
}

export function dependencyDetailsOf({ included, chosen, leftOut, support }: Collection): DependencyDetails {
  const settled = new Set(leftOut.map(({ key }) => key));
  const objects = objectsOf(included);
  return {
    why: inclusions(objects, chosen, support),
    dangling: nextReferences(objects, settled, support).filter(({ optional }) => !optional),
    unprotected: outOfScopeReferences(objects, settled, support),
    servicesWithoutBackend: support.infer ? servicesWithoutBackends(objects, chosen, support.lookup) : [],
  };
}

/** Reads everything directly from the API server. @throws KubeError, InvalidRulesError, ScenarioTooLargeError */
export async function collect(
  spec: DRScenarioSpec,
  source: Cluster,
  signal: AbortSignal,
  budget?: SizeBudget,
): Promise<Collection> {
  return collectFrom(spec, await directReader(source, signal, budget), signal);
}

/** @throws KubeError, InvalidRulesError */
export async function collectFrom(
  spec: DRScenarioSpec,
  source: SourceReader,
  signal: AbortSignal,
): Promise<Collection> {
  const { resources, dependencies } = spec;
  const rules = compiledRules(spec);
  const { kinds, grant } = source;
  const excluded = exclusionMatcher(resources, kinds.lookup);
  const wanted = listedKindMatcher(spec, kinds);
  const inNamespaces = await listNamespaces(source, resources.namespaces, wanted, signal);
  const { listed, components, include } = await listClusterLevel(resources, inNamespaces, source, signal);
  const denial: SupportOptions['denial'] = (target) =>
    referenceDenial(target, grant, resources.namespaces, kinds.lookup);
  const refusal = (object: KubeObject) => captureDenial(object, grant) ?? veleroRefusal(object, spec);
  const options = { infer: dependencies.infer, lookup: kinds.lookup, excluded, rules, denial, refusal };
  const isReplicated = replicatedMatcher(spec);
  const selection = select(objectsOf(listed.objects), resources, kinds.lookup, isReplicated, components);
  const chosen = new Map(
    selection.included
      .flatMap((object) => listed.objects.get(objectKey(object)) ?? [])
      .map((one) => [keyOf(one), one]),
  );
  const found = await addDependencies({ ...selection, chosen, listed }, source, options, signal);
  const inventory = { kinds: kinds.all, lookup: kinds.lookup, keys: listed.objects.keys(), isListed: wanted };
  const unknown = kinds.failed.length > 0 ? [] : unknownNameWarnings(resources, inventory);
  const ofCluster = [...components].flatMap((key) => listed.objects.get(key)?.object ?? []);
  const presumed = select(ofCluster, resources, kinds.lookup).included.flatMap(presumedComponentWarning);
  return {
    ...found,
    chosen: new Set(chosen.keys()),
    include,
    listed: listed.objects,
    unselected: await listUnselectedPods(source, listed, found.included, wanted, signal),
    notChosen: selection.notChosen.map(objectKey).filter((key) => !found.included.has(key)),
    resourceVersions: listed.resourceVersions,
    missingNamespaces: listed.missingNamespaces,
    selectionWarnings: [...unknown, ...presumed],
    kinds,
    grant,
    support: options,
  };
}

/** A point records the Pods of its workloads even if it selects no Pods, unless the operator may not list them. */
async function listUnselectedPods(
  source: SourceReader,
  { namespaces }: Listed,
  included: Collection['included'],
  wanted: (type: Kind) => boolean,
  signal: AbortSignal,
): Promise<Listed['objects']> {
  const types = [PODS, { group: 'apps', kind: 'ReplicaSet' }]
    .filter((type) => !wanted(type))
    .flatMap(({ group, kind }) => source.kinds.lookup(group, kind) ?? []);
  const runsPods = ({ object }: SourceObject): boolean =>
    object.metadata.namespace !== undefined &&
    (isCustomResource(object) || WORKLOAD_KINDS.includes(kindOf(object)));
  if (types.length === 0 || ![...included.values()].some(runsPods)) return new Map();
  return (await listKinds(source, types, namespaces, signal, () => undefined)).objects;
}

/** Velero backs up whole namespaces, and must not get the Secrets of kube-system for the sake of a binding. */
const veleroRefusal = (object: KubeObject, { replication, resources }: DRScenarioSpec): Denial | undefined =>
  replication.engine === 'velero' &&
  isSystemPermission(refOf(object)) &&
  !resources.namespaces.includes(KUBE_SYSTEM)
    ? { cause: "Velero backs up only the scenario's namespaces", remedy: CREATE_PERMISSION }
    : undefined;

const kindOfPattern = (pattern: string): string => pattern.split('/')[0] ?? '';

/** Matches the kinds that are listed in each selected namespace. */
export function listedKindMatcher(
  { resources, dependencies }: DRScenarioSpec,
  kinds: Kinds,
): (type: Kind) => boolean {
  const excluded = exclusionMatcher(resources, kinds.lookup);
  const isChosen = selectedKindMatcher(resources, kinds.lookup);
  const isNamed = kindMatcher((resources.include ?? []).map(kindOfPattern), kinds.lookup);
  // The cluster's components are recognised from the whole namespace.
  const needsAll = resources.namespaces.some(isSystemNamespace);
  const isExcluded = ({ group, kind }: Kind): boolean => excluded({ group, kind, name: '' });
  const isWanted = (type: Kind): boolean =>
    needsAll ||
    isNamed(type) ||
    isChosen(type) ||
    (dependencies.infer && NAMESPACED_SERVING_KINDS.has(kindName(type.group, type.kind)));
  return (type) => !isExcluded(type) && isWanted(type);
}

interface ClusterLevel {
  /** With the included objects. */
  readonly listed: Listed;
  /** The keys of the cluster's own objects. */
  readonly components: ReadonlySet<string>;
  /** See `include` in the manifest. */
  readonly include: readonly string[];
}

/**
 * Reads the cluster-scoped objects of `resources.include`, and finds the cluster's own components in a selection.
 * @throws KubeError
 */
async function listClusterLevel(
  { include = [] }: Resources,
  listed: Listed,
  source: SourceReader,
  signal: AbortSignal,
): Promise<ClusterLevel> {
  if (include.length === 0 && !listed.namespaces.some(isSystemNamespace))
    return { listed, components: new Set(), include: [] };
  const { all, lookup } = source.kinds;
  const allowed = include.filter((name) => allows(source.grant, toUseShared(name, 'namespaces')));
  const named = allowed.map(kindOfPattern);
  // A plugin's roles show which custom resources are its own.
  const isWanted = kindMatcher([...named, 'ClusterRole', 'ClusterRoleBinding'], lookup);
  const types = all.filter((type) => !type.namespaced && isCopyable(type) && isWanted(type));
  const found = (await Promise.all(types.map((type) => listClusterWide(source, type, signal)))).flat();
  const isIncluded = patternMatcher(allowed, lookup);
  const objects = new Map(listed.objects);
  for (const one of found) if (isIncluded(refOf(one.object))) objects.set(keyOf(one), one);
  const known = new Map([...objects, ...found.map((one) => [keyOf(one), one] as const)]);
  return {
    listed: { ...listed, objects },
    components: clusterComponents(objectsOf(known).filter(isClusterLevel)),
    include: allowed.flatMap((pattern) => {
      const [kind = '', name, namespaced] = pattern.split('/');
      const matching = namespaced === undefined ? types.filter(kindMatcher([kind], lookup)) : [];
      return matching.map((type) => `${kindName(type.group, type.kind)}/${name}`).toSorted();
    }),
  };
}

type Order = Extract<ReturnType<typeof buildGraph>, { kind: 'graph' }> | Unorderable;

/**
 * Computes the restore order of the collected objects, or reports why there is none.
 * @param live see {@link buildGraph}
 */
export function restoreOrderOf(
  { included, listed, missingNamespaces, leftOut, support }: Collection,
  spec: DRScenarioSpec,
  live: readonly KubeObject[] = objectsOf(listed),
): Order {
  const objects = objectsOf(included);
  if (selectsNothing(objects, leftOut)) return { kind: 'nothing-selected', missingNamespaces };
  const { infer, edges } = spec.dependencies;
  const order = buildGraph(objects, edges, infer, leftOut, support.rules, live);
  return order.kind === 'graph' ? order : { kind: 'unorderable', problem: order };
}

/**
 * Finds the namespaces that were deleted during a capture. Kubernetes empties one kind by kind, so the capture may have
 * only a part of it: too much to count as a mass deletion, and too little to run.
 * Reads from the API server, because the watch of namespaces may lag behind the others. @throws KubeError
 */
export async function deletedNamespaceMessages(
  { listed }: Pick<Collection, 'listed'>,
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const namespaces = [...listed.values()].filter(
    ({ type, object }) => type.group === '' && type.kind === 'Namespace' && isPresent(object),
  );
  const messages = await inParallel(namespaces, MAX_PARALLEL_REQUESTS, async ({ type, object }) => {
    const { name, uid } = object.metadata;
    const live = await getFrom(source, type, { name }, signal);
    return isPresent(live) && live?.metadata.uid === uid
      ? []
      : [`namespace ${name} was deleted during the capture, which will be repeated`];
  });
  return messages.flat();
}
