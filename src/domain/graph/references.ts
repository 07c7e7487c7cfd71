/**
 * Applies the inference rules to all objects. The result is the edges between them and the references to objects
 * that are missing.
 */

import { type KubeObject, refKey } from '../../api/object.ts';
import { compareEdges, compareText } from '../base/sorting.ts';
import { cachedInventory, type Inventory, perInventory } from '../objects/inventory.ts';
import type { KindLookup } from '../objects/kinds.ts';
import { CRDS_FIRST_RULE, crdEdges } from './infer/access.ts';
import { admissionEdges } from './infer/admission.ts';
import { producerOf } from './infer/operators.ts';
import type { FoundReference, Rule } from './infer/rule.ts';
import { inferenceTable, type RuleTable, structureTable } from './infer/rules.ts';
import { stateEdges } from './infer/state-first.ts';
import type { ObjectEdge, Reference } from './types.ts';

export interface References {
  /** Edges whose target is among the objects. They are sorted and never lead from an object to itself. */
  readonly edges: readonly ObjectEdge[];
  /** References whose target is neither among the objects nor produced by one of them, sorted. */
  readonly missing: readonly Reference[];
}

/**
 * @param infer if false, only namespaces, CRDs and owners count
 * @param lookup identifies CRDs and owners that are not among the objects; without it they remain unknown
 */
export function references(
  objects: readonly KubeObject[],
  { infer, lookup }: { readonly infer: boolean; readonly lookup?: KindLookup },
): References {
  const inventory = cachedInventory(objects, lookup);
  const unproduced = missingIn(inventory, infer).filter(({ isProduced }) => !isProduced);
  return { edges: edgesIn(inventory, infer), missing: unproduced.map(referenceOf) };
}

/** Returns the edges of {@link references} for objects that are already indexed. */
export function edgesIn(
  inventory: Inventory,
  infer: boolean,
  live: readonly KubeObject[] = [],
): readonly ObjectEdge[] {
  const matched = matchedEdges(inventory, infer, (match) => !isOnlySearched(match));
  const state = stateEdges(inventory, matched, infer, live);
  const inferred = [...matched, ...state, ...(infer ? crdEdges(inventory) : [])];
  const admission = infer ? admissionEdges(inventory, inferred) : [];
  const all = [...inferred, ...admission];
  return all.length === matched.length ? matched : all.toSorted(compareEdges);
}

/** Returns the edges, followed by the search-only links: objects that are captured but not waited for. */
export function linksIn(inventory: Inventory, infer: boolean): readonly ObjectEdge[] {
  // A role for all kinds waits for every CRD, but is not the reason why one is included.
  const edges = edgesIn(inventory, infer).filter(({ rule }) => rule !== CRDS_FIRST_RULE);
  return [...edges, ...matchedEdges(inventory, infer, isOnlySearched)];
}

function matchedEdges(
  inventory: Inventory,
  infer: boolean,
  include: (match: RuleMatch) => boolean,
): readonly ObjectEdge[] {
  return eachSorted(inventory, (from, object) =>
    ruleMatchesOf(object, inventory, infer)
      .flatMap((match) => (include(match) ? (edgeOf(from, match, inventory) ?? []) : []))
      .toSorted(compareEdges),
  );
}

const isOnlySearched = ({ rule, found }: RuleMatch): boolean => (rule.only ?? found.only) === 'search';

/** A reference to an object that is not among the objects. */
export interface Missing {
  readonly from: string;
  readonly match: RuleMatch;
  /**
   * Whether one of the objects produces the target. It is still looked up, because the original is better than a
   * recreated one, but its absence is not reported.
   */
  readonly isProduced: boolean;
}

/** Cached, because both the references to follow and the out-of-scope ones are derived from this list. */
const missing = perInventory(() => new Map<boolean, readonly Missing[]>());

/**
 * Returns the missing targets of {@link references} for objects that are already indexed. Converting every one
 * with {@link referenceOf} is much more expensive, so that is left to the caller.
 */
export function missingIn(inventory: Inventory, infer: boolean): readonly Missing[] {
  return missing(inventory).getOrInsertComputed(infer, () =>
    eachSorted(inventory, (from, object) =>
      ruleMatchesOf(object, inventory, infer)
        .filter(({ key }) => !inventory.objects.has(key))
        .map((match) => ({ from, match, isProduced: producerOf(match.key, inventory) !== undefined })),
    ),
  );
}

/** Sorting objects first, and then the few references of each, is much cheaper than sorting all references. */
function eachSorted<T>(
  inventory: Inventory,
  read: (key: string, object: KubeObject) => readonly T[],
): readonly T[] {
  return [...inventory.objects]
    .toSorted(([a], [b]) => compareText(a, b))
    .flatMap(([key, object]) => read(key, object));
}

/** A reference that a rule found in an object. */
export interface RuleMatch {
  readonly rule: Rule;
  readonly found: FoundReference;
  /** The refKey of the target. */
  readonly key: string;
}

/**
 * Caches the matches of the rules that read only the object itself. Objects are immutable, and each is examined in
 * every round of dependency discovery.
 */
const objectRuleMatches = new WeakMap<RuleTable, WeakMap<KubeObject, readonly RuleMatch[]>>();

/** Returns everything that the rules find in an object, which need not be indexed, in {@link compareEdges} order. */
export function ruleMatchesOf(
  object: KubeObject,
  inventory: Inventory,
  infer: boolean,
): readonly RuleMatch[] {
  const table = infer ? inferenceTable : structureTable;
  const known = objectRuleMatches.getOrInsertComputed(table, () => new WeakMap());
  const rules = table(object);
  const own = known.getOrInsertComputed(object, () =>
    rules.own.flatMap((rule) => rule.find(object).map(toMatch(rule))).toSorted(compareMatches),
  );
  const others = rules.inventory.flatMap((rule) => rule.find(object, inventory).map(toMatch(rule)));
  return others.length === 0 ? own : [...own, ...others].toSorted(compareMatches);
}

const toMatch =
  (rule: Rule) =>
  (found: FoundReference): RuleMatch => ({ rule, found, key: refKey(found.to) });

const compareMatches = (a: RuleMatch, b: RuleMatch): number =>
  compareText(a.key, b.key) ||
  compareText(a.rule.name, b.rule.name) ||
  compareText(a.found.field, b.found.field);

/** @returns undefined if the target is neither present nor produced by an operator, or is the referrer itself */
function edgeOf(from: string, { key, rule, found }: RuleMatch, inventory: Inventory): ObjectEdge | undefined {
  // If an operator will create the missing target, wait for the custom resource that produces it.
  const producer = inventory.objects.has(key) ? undefined : producerOf(key, inventory);
  if (producer === undefined && !inventory.objects.has(key)) return undefined;
  const to = producer === undefined ? key : refKey(producer);
  if (to === from) return undefined;
  const edge = { from, to, rule: rule.name, field: found.field, certainty: rule.certainty };
  return found.matched === undefined ? edge : { ...edge, matched: found.matched };
}

/** Returns the reference with its evidence, for display and for dependency discovery. */
export function referenceOf(missed: Missing): Reference {
  const { from, match } = missed;
  const { rule, found } = match;
  const { to, field, matched } = found;
  const optional = isOptional(missed);
  const reference = { from, to, rule: rule.name, field, certainty: rule.certainty, optional };
  return matched === undefined ? reference : { ...reference, matched };
}

/** Whether the referrer works without the target, or the target is created without being copied. */
export const isOptional = ({ match, isProduced }: Missing): boolean =>
  isProduced || match.found.optional === true;
