/**
 * Collects all source objects that belong to a scenario: the selected objects in its namespaces, their transitive
 * dependencies, and the RBAC bindings that grant them permissions. Used by both capture and verification.
 */

import { type KubeObject, objectKey, refOf } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Denial } from '../../domain/base/denial.ts';
import type { MissingDependency } from '../../domain/data/platform/missing-dependency.ts';
import {
  isSystemNamespace,
  isSystemPermission,
  KUBE_SYSTEM,
} from '../../domain/graph/selection/cluster-supplied.ts';
import { exclusionMatcher } from '../../domain/graph/selection/exclusion.ts';
import { select, selectedKindMatcher } from '../../domain/graph/selection/select.ts';
import { NAMESPACED_SERVING_KINDS } from '../../domain/graph/selection/serving-objects.ts';
import {
  inclusions,
  nextReferences,
  outOfScopeReferences,
  type SupportOptions,
} from '../../domain/graph/selection/supporting-objects.ts';
import { servicesWithoutBackends, unknownNameWarnings } from '../../domain/graph/selection/warnings.ts';
import type { Inclusion, LeftOut, Reference } from '../../domain/graph/types.ts';
import { compiledRules } from '../../domain/graph/user-rules/compiled.ts';
import { type Kind, kindMatcher } from '../../domain/objects/kind-names.ts';
import { isCustomResource, kindName, kindOf } from '../../domain/objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../domain/objects/pod-template.ts';
import type { Grant } from '../../domain/records/access/grant.ts';
import { CREATE_PERMISSION, captureDenial, referenceDenial } from '../../domain/records/access/objects.ts';
import { replicatedMatcher } from '../../domain/records/scenario/replicator-subjects.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import type { SizeBudget } from '../../system/memory/size-limits.ts';
import { directReader } from '../source/direct-reader.ts';
import type { Kinds, SourceReader } from '../source/reader.ts';
import { keyOf, type Listed, listKinds, listNamespaces, type SourceObject } from '../source/source.ts';
import { listClusterLevel } from './cluster-level.ts';
import { addDependencies, type ForbiddenRead, objectsOf } from './dependencies.ts';

export interface Collection {
  /** The objects to replicate, by refKey. */
  readonly included: ReadonlyMap<string, SourceObject>;
  /** The keys in `included` that the selection matches directly. The others are dependencies. */
  readonly chosen: ReadonlySet<string>;
  /** See `include` in the manifest. */
  readonly include: readonly string[];
  /** Every object listed in the selected namespaces, included or not, by refKey. */
  readonly listed: ReadonlyMap<string, SourceObject>;
  /** Pods and ReplicaSets that are not in `listed`, because their kinds are not selected. */
  readonly unselected?: ReadonlyMap<string, SourceObject>;
  readonly leftOut: readonly LeftOut[];
  /** Dependencies that Antipode is not permitted to read. */
  readonly forbidden: readonly ForbiddenRead[];
  /** Cluster-scoped dependencies that the access rules deny because they serve other teams. */
  readonly denied: readonly MissingDependency[];
  /** The source's MutatingWebhookConfigurations that are neither replicated nor excluded by the user. */
  readonly injectors: readonly KubeObject[];
  /** Sorted refKeys of objects in the namespaces that are not selected, not excluded and not a dependency. */
  readonly notChosen: readonly string[];
  readonly resourceVersions: Readonly<Record<string, string>>;
  readonly missingNamespaces: readonly string[];
  /** One warning for each name in the selection that the source lacks. Empty while API discovery is failing. */
  readonly unknownNameWarnings: readonly string[];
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
  const { kinds } = source;
  const excluded = exclusionMatcher(resources, kinds.lookup);
  const wanted = listedKindMatcher(spec, kinds);
  const inNamespaces = await listNamespaces(source, resources.namespaces, wanted, signal);
  const { listed, components, include } = await listClusterLevel(resources, inNamespaces, source, signal);
  const denial: SupportOptions['denial'] = (target) =>
    referenceDenial(target, source.grant, resources.namespaces, kinds.lookup);
  const { grant } = source;
  const refusal = (object: KubeObject) => captureDenial(object, grant) ?? veleroRefusal(object, spec);
  const options = { infer: dependencies.infer, lookup: kinds.lookup, excluded, rules, denial, refusal };
  const selection = select(
    [...listed.objects.values()].map(({ object }) => object),
    resources,
    kinds.lookup,
    replicatedMatcher(spec),
    components,
  );
  const chosen = new Map(selection.included.flatMap((object) => entryOf(listed, object)));
  const {
    supported,
    leftOut,
    withheld: forbidden,
    denied,
    injectors,
  } = await addDependencies({ chosen, listed, leftOut: selection.leftOut }, source, options, signal);
  const inventory = { kinds: kinds.all, lookup: kinds.lookup, keys: listed.objects.keys(), isListed: wanted };
  return {
    included: supported,
    chosen: new Set(chosen.keys()),
    include,
    listed: listed.objects,
    unselected: await listUnselectedPods(source, listed, supported, wanted, signal),
    leftOut,
    forbidden,
    denied,
    injectors,
    notChosen: selection.notChosen.map((object) => objectKey(object)).filter((key) => !supported.has(key)),
    resourceVersions: listed.resourceVersions,
    missingNamespaces: listed.missingNamespaces,
    unknownNameWarnings: kinds.failed.length > 0 ? [] : unknownNameWarnings(resources, inventory),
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

/** Matches the kinds that are listed in each selected namespace. */
export function listedKindMatcher(
  { resources, dependencies }: DRScenarioSpec,
  kinds: Kinds,
): (type: Kind) => boolean {
  const excluded = exclusionMatcher(resources, kinds.lookup);
  const isChosen = selectedKindMatcher(resources, kinds.lookup);
  const isNamed = kindMatcher(
    (resources.include ?? []).map((name) => name.split('/')[0] ?? ''),
    kinds.lookup,
  );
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

function entryOf(listed: Listed, object: KubeObject): readonly (readonly [string, SourceObject])[] {
  const key = keyOf({ object });
  const found = listed.objects.get(key);
  return found === undefined ? [] : [[key, found]];
}
