/**
 * Resolves the edges in `spec.dependencies.edges` (`before` and `after`, often without API groups) to edges
 * between objects.
 */
import { type ObjectRef, parseRefKey, refKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { compareText } from '../../base/sorting.ts';
import { type KindLookup, NO_LOOKUP } from '../../objects/kinds.ts';
import { parseObjectName } from '../selection/exclusion.ts';
import type { LeftOut, ObjectEdge, UnknownEdge } from '../types.ts';

export type ExplicitEdge = DRScenarioSpec['dependencies']['edges'][number];

export const EXPLICIT_RULE = 'explicit';

/**
 * An edge that names an excluded object (a completed Job, a generated Pod) is already satisfied and is skipped.
 * The first name that matches no object, or several, is returned as an `unknown-edge` result.
 * @param keys the keys of all objects
 * @param lookup resolves kind names
 */
export function explicitEdges(
  specified: readonly ExplicitEdge[],
  keys: Iterable<string>,
  leftOut: readonly LeftOut[],
  lookup: KindLookup = NO_LOOKUP,
): { readonly kind: 'edges'; readonly edges: readonly ObjectEdge[] } | UnknownEdge {
  const find = nameResolver(keys, leftOut, lookup);
  const edges: ObjectEdge[] = [];
  for (const [index, edge] of specified.entries()) {
    const before = find(edge.before);
    const after = find(edge.after);
    if (before.kind === 'unknown-edge') return { ...before, edge };
    if (after.kind === 'unknown-edge') return { ...after, edge };
    if (before.kind === 'left-out' || after.kind === 'left-out') continue;
    const field = `spec.dependencies.edges[${index}]`;
    edges.push({ from: after.key, to: before.key, rule: EXPLICIT_RULE, field, certainty: 'certain' });
  }
  return { kind: 'edges', edges };
}

type ResolvedName =
  | { readonly kind: 'object'; readonly key: string }
  | { readonly kind: 'left-out' }
  | Omit<UnknownEdge, 'edge'>;

function nameResolver(
  keys: Iterable<string>,
  leftOut: readonly LeftOut[],
  lookup: KindLookup,
): (text: string) => ResolvedName {
  const objects = byName(keys);
  const absent = byName(leftOut.map(({ key }) => key));
  return (text) => {
    const named = parseObjectName(text, lookup);
    const unknown = { kind: 'unknown-edge', key: text } as const;
    if (named === undefined) return unknown;
    const candidates = (objects.get(named.name) ?? []).filter(named.matches);
    // The core group wins: `Service/shop/web` is the core Service even where another API has a kind of that name.
    const core = candidates.filter(({ group }) => group === '');
    const [only, ...others] = core.length === 1 ? core : candidates;
    if (only !== undefined && others.length === 0) return { kind: 'object', key: refKey(only) };
    if (only !== undefined) return { ...unknown, candidates: candidates.map(refKey).toSorted(compareText) };
    return (absent.get(named.name) ?? []).some(named.matches) ? { kind: 'left-out' } : unknown;
  };
}

const byName = (keys: Iterable<string>): ReadonlyMap<string, readonly ObjectRef[]> =>
  Map.groupBy(
    [...keys].flatMap((key) => parseRefKey(key) ?? []),
    ({ name }) => name,
  );
