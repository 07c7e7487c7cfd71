/**
 * Collects all source objects that belong to a scenario: the selected objects in its namespaces, their transitive
 * dependencies, and the RBAC bindings that grant them permissions. Used by both capture and verification.
 */
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { exclusion } from '../../domain/graph/exclusion.ts';
import { inclusions } from '../../domain/graph/inclusions.ts';
import type { Kind } from '../../domain/graph/kind-names.ts';
import { kindName } from '../../domain/graph/kinds.ts';
import { chosenKinds, select } from '../../domain/graph/select.ts';
import { NAMESPACED_SERVING_KINDS } from '../../domain/graph/serving-kinds.ts';
import { strangeNames } from '../../domain/graph/strange-names.ts';
import { beyondReach, nextReferences, type SupportOptions } from '../../domain/graph/support.ts';
import type { Inclusion, LeftOut, Reference } from '../../domain/graph/types.ts';
import { unansweredServices } from '../../domain/graph/unanswered.ts';
import { compiledRules } from '../../domain/graph/user-rules/compiled.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { directReader } from '../source/asking.ts';
import type { Kinds, SourceReader } from '../source/reader.ts';
import { type Found, keyOf, type Listed, listNamespaces } from '../source/source.ts';
import { addSupport, objectsOf, type Withheld } from './supporting.ts';

export interface Collection {
  /** The objects to replicate, by refKey. */
  readonly included: ReadonlyMap<string, Found>;
  /** The keys in `included` that the selection matches directly. The others are dependencies. */
  readonly chosen: ReadonlySet<string>;
  /** Every object listed in the selected namespaces, included or not, by refKey. */
  readonly listed: ReadonlyMap<string, Found>;
  readonly leftOut: readonly LeftOut[];
  /** Dependencies that Antipode is not permitted to read. */
  readonly withheld: readonly Withheld[];
  /** The source's MutatingWebhookConfigurations that are neither replicated nor excluded by the user. */
  readonly injectors: readonly KubeObject[];
  /** Sorted refKeys of objects in the namespaces that are not selected, not excluded and not a dependency. */
  readonly notChosen: readonly string[];
  readonly resourceVersions: Readonly<Record<string, string>>;
  readonly missingNamespaces: readonly string[];
  /** One warning for each name in the selection that the source lacks. Empty while API discovery is failing. */
  readonly strange: readonly string[];
  readonly kinds: Kinds;
  /** The options used to find dependencies. They include the user's rules, which the graph also needs. */
  readonly support: SupportOptions;
}

/** Dependency details that a recovery point records. Verification does not need them. */
export interface Evidence {
  /** Why each object is included, by refKey. */
  readonly why: ReadonlyMap<string, Inclusion>;
  /** Required references whose targets do not exist in the source. */
  readonly dangling: readonly Reference[];
  /** References that were not followed because they point into unprotected namespaces. */
  readonly beyond: readonly Reference[];
  /** RefKeys of Services that are included as dependencies but have no backing workload in the point. */
  readonly unanswered: readonly string[];
}

export function evidenceOf({ included, chosen, leftOut, support }: Collection): Evidence {
  const settled = new Set(leftOut.map(({ key }) => key));
  const objects = objectsOf(included);
  return {
    why: inclusions(objects, chosen, support),
    dangling: nextReferences(objects, settled, support).filter(({ optional }) => !optional),
    beyond: beyondReach(objects, settled, support),
    unanswered: support.infer ? unansweredServices(objects, chosen, support.lookup) : [],
  };
}

/** Reads everything directly from the API server. @throws KubeError, InvalidRulesError */
export async function collect(
  spec: DRScenarioSpec,
  source: Cluster,
  signal: AbortSignal,
): Promise<Collection> {
  return collectFrom(spec, await directReader(source, signal), signal);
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
  const excluded = exclusion(resources, kinds.lookup);
  const isChosen = chosenKinds(resources, kinds.lookup);
  const isExcluded = ({ group, kind }: Kind): boolean => excluded({ group, kind, name: '' });
  const isWanted = (type: Kind): boolean =>
    isChosen(type) || (dependencies.infer && NAMESPACED_SERVING_KINDS.has(kindName(type.group, type.kind)));
  const wanted = (type: Kind): boolean => !isExcluded(type) && isWanted(type);
  const listed = await listNamespaces(source, resources.namespaces, wanted, signal);
  const options = { infer: dependencies.infer, lookup: kinds.lookup, excluded, rules };
  const selection = select(
    [...listed.objects.values()].map(({ object }) => object),
    resources,
    kinds.lookup,
  );
  const chosen = new Map(selection.included.flatMap((object) => entryOf(listed, object)));
  const { supported, leftOut, withheld, injectors } = await addSupport(
    { chosen, listed, leftOut: selection.leftOut },
    source,
    options,
    signal,
  );
  const inventory = { kinds: kinds.all, lookup: kinds.lookup, keys: listed.objects.keys(), isListed: wanted };
  return {
    included: supported,
    chosen: new Set(chosen.keys()),
    listed: listed.objects,
    leftOut,
    withheld,
    injectors,
    notChosen: selection.notChosen.map((object) => objectKey(object)).filter((key) => !supported.has(key)),
    resourceVersions: listed.resourceVersions,
    missingNamespaces: listed.missingNamespaces,
    strange: kinds.failed.length > 0 ? [] : strangeNames(resources, inventory),
    kinds,
    support: options,
  };
}

function entryOf(listed: Listed, object: KubeObject): readonly (readonly [string, Found])[] {
  const key = keyOf({ object });
  const found = listed.objects.get(key);
  return found === undefined ? [] : [[key, found]];
}
