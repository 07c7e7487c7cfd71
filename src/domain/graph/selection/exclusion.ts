/** Matches objects against the user's exclusions by kind or by name, such as `secret/shop/db`. Pure. */
import type { ObjectRef } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { kindMatcher } from '../../objects/kind-names.ts';
import { type KindLookup, NO_LOOKUP } from '../../objects/kinds.ts';

/**
 * Returns a predicate for the objects that the user excludes, even if something refers to them. An `exclude` entry
 * without a namespace matches in every namespace.
 * @param lookup the source cluster's kind names; if the source is lost, `definedKinds` of a recovery point's
 *   objects
 */
export function exclusionMatcher(
  { exclude = [], excludeKinds = [] }: Pick<DRScenarioSpec['resources'], 'exclude' | 'excludeKinds'>,
  lookup: KindLookup = NO_LOOKUP,
): (ref: ObjectRef) => boolean {
  const matchesKind = kindMatcher(excludeKinds, lookup);
  const named = exclude.flatMap((text) => parseObjectName(text, lookup) ?? []);
  const byName = Map.groupBy(named, ({ name }) => name);
  const matchesPattern = patternMatcher(
    exclude.filter((text) => text.includes('*')),
    lookup,
  );
  return (ref) =>
    matchesKind(ref) ||
    matchesPattern(ref) ||
    (byName.get(ref.name) ?? []).some((entry) => entry.matches(ref));
}

/** Matches `Kind/name` to cluster-scoped objects and `Kind/namespace/name` to others, with `*` in names. */
export function patternMatcher(
  patterns: readonly string[] = [],
  lookup: KindLookup = NO_LOOKUP,
): (ref: ObjectRef) => boolean {
  const matchers = patterns.map((pattern) => {
    const [kind = '', ...place] = pattern.split('/');
    const [name = '', namespace] = place.toReversed();
    const matchesKind = kindMatcher([kind], lookup);
    return (ref: ObjectRef) =>
      ref.namespace === namespace && matchesWildcard(name, ref.name) && matchesKind(ref);
  });
  return (ref) => matchers.some((matches) => matches(ref));
}

/** Parses an object name such as `secret/shop/db`. Returns undefined if the text is malformed. */
export function parseObjectName(text: string, lookup: KindLookup = NO_LOOKUP) {
  const [kind = '', second = '', third, ...more] = text.split('/');
  if (kind === '' || second === '' || third === '' || more.length > 0) return undefined;
  const [namespace, name] = third === undefined ? [undefined, second] : [second, third];
  const matchesKind = kindMatcher([kind], lookup);
  return {
    name,
    matches: (ref: ObjectRef) =>
      ref.name === name && (namespace === undefined || ref.namespace === namespace) && matchesKind(ref),
  };
}
