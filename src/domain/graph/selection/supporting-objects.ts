/**
 * Discovers the unselected objects that the selected ones depend on, by following references transitively
 * (serving-objects.ts finds those that no reference leads to). Pure: it returns the references to look up next. The
 * capture fetches them, adds the results and calls again, until no references are left.
 */
import { type KubeObject, type ObjectRef, objectKey, refKey, refOf } from '../../../api/object.ts';
import type { Denial } from '../../base/denial.ts';
import { compareText } from '../../base/sorting.ts';
import { cachedInventory } from '../../objects/inventory.ts';
import type { KindLookup } from '../../objects/kinds.ts';
import { protectedNamespaceRules } from '../infer/rules.ts';
import { isOptional, linksIn, missingIn, referenceOf } from '../references.ts';
import type { Inclusion, Reference } from '../types.ts';
import { applyRules } from '../user-rules/apply.ts';
import { NO_RULES, type UserRules } from '../user-rules/compile.ts';
import { isSuppliedByCluster, isSystemPermission } from './cluster-supplied.ts';
import { findServingObjects } from './serving-objects.ts';

export interface SupportOptions {
  readonly infer: boolean;
  readonly lookup: KindLookup;
  /** Matches the objects that the user excludes even if they are referenced: `exclusionMatcher(resources)`. */
  readonly excluded: (ref: ObjectRef) => boolean;
  /** The user's rules. Their dependencies are looked up like inferred ones. */
  readonly rules?: UserRules;
  /** Why the access rules forbid following a reference. Default: none is forbidden. */
  readonly denial?: (target: Target) => Denial | undefined;
}

/**
 * Returns the references to look up next, one per object, sorted. The list is empty once every object that `known`
 * refers to is known, was already requested, or is not followed.
 * @param requested refKeys that were already requested, whether found or not; initially the keys of the omitted
 *   objects
 */
export function nextReferences(
  known: readonly KubeObject[],
  requested: ReadonlySet<string>,
  options: SupportOptions,
): readonly Reference[] {
  const namespaces = namespacesOf(known);
  return onePerTarget(known, requested, options, (target) => isFollowed(target, namespaces, options));
}

/**
 * Returns the references that are not followed because their target is in an unprotected namespace, and the
 * reference is only likely or may point to another application's objects. There is one per object, sorted. They
 * are reported so that the user can add the namespace. So are those that the access rules deny.
 */
export function outOfScopeReferences(
  known: readonly KubeObject[],
  requested: ReadonlySet<string>,
  options: SupportOptions,
): readonly Reference[] {
  const namespaces = namespacesOf(known);
  const isOutOfScope = (target: Target) =>
    !isSuppliedByCluster(target.to) && !isFollowed(target, namespaces, options);
  return onePerTarget(known, requested, options, isOutOfScope);
}

type Namespaces = ReadonlySet<string | undefined>;

/** The namespaces that count as protected, because the objects are in them. */
export const namespacesOf = (known: readonly KubeObject[]): Namespaces =>
  new Set(
    known.filter((object) => !isSystemPermission(refOf(object))).map(({ metadata }) => metadata.namespace),
  );

function onePerTarget(
  known: readonly KubeObject[],
  requested: ReadonlySet<string>,
  { infer, lookup, excluded, rules = NO_RULES }: SupportOptions,
  wanted: (target: Target) => boolean,
): readonly Reference[] {
  const found = new Map<string, Reference>();
  const isWanted = (key: string, target: Target, optional: boolean): boolean => {
    const earlier = found.get(key);
    // A target that one referrer requires stays required, even if it is optional for another.
    if (earlier !== undefined && (!earlier.optional || optional)) return false;
    return !requested.has(key) && !excluded(target.to) && wanted(target);
  };
  for (const missing of missingIn(cachedInventory(known, lookup), infer)) {
    const { key, rule, found: inferred } = missing.match;
    const target = { to: inferred.to, rule: rule.name };
    if (isWanted(key, target, isOptional(missing))) found.set(key, referenceOf(missing));
  }
  // Rules with `needs.match` can only match known objects, so they never require a lookup.
  const namingRules = rules.needs.filter(({ needs }) => needs.by === 'object');
  for (const reference of applyRules(namingRules, known).missing) {
    const key = refKey(reference.to);
    if (isWanted(key, reference, reference.optional)) found.set(key, reference);
  }
  return [...found.values()];
}

type Target = Pick<Reference, 'to' | 'rule'>;

/**
 * Skips the objects that every cluster provides. For rules that may point to another application's objects, it
 * also skips unprotected namespaces, which would otherwise be pulled into the recovery point.
 */
function isFollowed({ to, rule }: Target, namespaces: Namespaces, { denial }: SupportOptions): boolean {
  if (denial?.({ to, rule }) !== undefined) return false;
  return !isSuppliedByCluster(to) && (!protectedNamespaceRules.has(rule) || namespaces.has(to.namespace));
}

export interface InclusionOptions {
  readonly infer: boolean;
  readonly lookup?: KindLookup;
  /** Whether the references of a rule count. Default: all do. */
  readonly follows?: (rule: string) => boolean;
}

/**
 * Explains why each object is in a recovery point: the user selected it, an included object refers to it, or it
 * serves an included object. The reason given follows the shortest chain back to the selection.
 * @param objects all included objects
 * @param chosen refKeys of the objects that the user selected directly
 * @returns the reasons by refKey, sorted; an object that cannot be reached from the selection has no entry
 */
export function inclusions(
  objects: readonly KubeObject[],
  chosen: ReadonlySet<string>,
  options: InclusionOptions,
): ReadonlyMap<string, Inclusion> {
  const selected = objects.map(objectKey).filter((key) => chosen.has(key));
  const reasons = new Map<string, Inclusion>(
    selected.toSorted(compareText).map((key) => [key, { kind: 'selected' }]),
  );
  const links = linksIn(cachedInventory(objects, options.lookup), options.infer).filter(
    ({ rule }) => options.follows?.(rule) !== false,
  );
  const from = Map.groupBy(links, (edge) => edge.from);
  const isKnown = (object: KubeObject) => reasons.has(objectKey(object));
  for (let before = -1; before < reasons.size;) {
    before = reasons.size;
    // Searches breadth first, by adding to the map while iterating over it.
    for (const [by] of reasons)
      for (const { to, rule, field, certainty } of from.get(by) ?? [])
        if (!reasons.has(to)) reasons.set(to, { kind: 'supports', by, rule, field, certainty });
    if (!options.infer) continue;
    const rest = objects.filter((object) => !isKnown(object));
    const served = findServingObjects(objects.filter(isKnown), rest, () => false);
    for (const { object, ...reason } of served)
      reasons.set(objectKey(object), { kind: 'supports', ...reason });
  }
  return new Map([...reasons].toSorted(([a], [b]) => compareText(a, b)));
}
