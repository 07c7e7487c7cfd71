/**
 * Applies the inference rules to all objects. The result is the edges between them and the references to objects
 * that are missing.
 */

import { type KubeObject, refKey } from '../../api/object.ts';
import { compareEdges, compareText } from '../base/sorting.ts';
import { type Inventory, perInventory } from '../objects/inventory.ts';
import { CRDS_FIRST_RULE, crdEdges } from './infer/access.ts';
import { admissionEdges } from './infer/admission.ts';
import { producerOf } from './infer/operators.ts';
import type { FoundReference, Rule } from './infer/rule.ts';
import { inferenceTable, type RuleTable, structureTable } from './infer/rules.ts';
import { stateEdges } from './infer/state-first.ts';
import type { ObjectEdge, Reference } from './types.ts';

/** Returns the edges whose target is among the objects. They are sorted and never lead from an object to itself. */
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
 * Returns the references whose target is not among the objects, sorted. Converting every one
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
  const others = rules.inventory.flatMap((rule) => rule.findAmong(object, inventory).map(toMatch(rule)));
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
function edgeOf(from: string, match: RuleMatch, inventory: Inventory): ObjectEdge | undefined {
  // If an operator will create the missing target, wait for the custom resource that produces it.
  const to = inventory.objects.has(match.key) ? match.key : producerOf(match.key, inventory);
  return to === undefined || to === from ? undefined : { from, to, ...evidenceOf(match) };
}

function evidenceOf({ rule, found: { field, matched } }: RuleMatch): Omit<ObjectEdge, 'from' | 'to'> {
  return { rule: rule.name, field, certainty: rule.certainty, ...(matched !== undefined && { matched }) };
}

/** Returns the reference with its evidence, for display and for dependency discovery. */
export function referenceOf(missed: Missing): Reference {
  const { from, match } = missed;
  return { from, to: match.found.to, ...evidenceOf(match), optional: isOptional(missed) };
}

/** Whether the referrer works without the target, or the target is created without being copied. */
export const isOptional = ({ match, isProduced }: Missing): boolean =>
  isProduced || match.found.optional === true;
