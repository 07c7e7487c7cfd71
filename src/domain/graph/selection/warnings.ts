/**
 * Finds the mistakes in a selection: names that the source does not have, nothing to protect, and Services without
 * workloads. A typo in an exclusion would otherwise silently copy the Secret that it was meant to exclude.
 */
import { type KubeObject, type ObjectRef, objectKey, parseRefKey, refKey } from '../../../api/object.ts';
import { cachedInventory } from '../../objects/inventory.ts';
import { type Kind, kindAliases, kindMatcher } from '../../objects/kind-names.ts';
import { type KindLookup, kindName, kindOf } from '../../objects/kinds.ts';
import { isClusterSpecificKind } from '../operators/state.ts';
import type { LeftOut } from '../types.ts';
import { presumedComponentCause } from './cluster-components.ts';
import { parseObjectName, patternMatcher } from './exclusion.ts';
import { type Resources } from './select.ts';
import { hasSelector } from './serving-objects.ts';

/** The part of the source cluster that the selection covers. */
export interface SelectedSource {
  readonly kinds: readonly (Kind & { readonly namespaced: boolean })[];
  readonly lookup: KindLookup;
  /** refKeys of everything in the selected namespaces. */
  readonly keys: Iterable<string>;
  /** Whether the objects of a kind are among `keys`. */
  readonly isListed: (kind: Kind) => boolean;
}

/** Returns one warning for each name in `resources` that matches nothing in the source. */
export function unknownNameWarnings(resources: Resources, source: SelectedSource): readonly string[] {
  const { includeKinds = [], excludeKinds = [], exclude = [], include = [] } = resources;
  const refs =
    exclude.length + include.length === 0 ? [] : [...source.keys].flatMap((key) => parseRefKey(key) ?? []);
  return [
    ...includeKinds.flatMap((text) => unknownKindWarning(text, text, 'includeKinds', source)),
    ...excludeKinds.flatMap((text) => unknownKindWarning(text, text, 'excludeKinds', source)),
    ...include
      .filter((text) => !refs.some(patternMatcher([text], source.lookup)))
      .map(
        (text) =>
          `spec.resources.include lists ${text}, which matches no cluster-scoped object and none in spec.resources.namespaces: correct or remove it`,
      ),
    ...exclude.flatMap((text) => unknownObjectWarning(text, refs, resources.namespaces, source)),
  ];
}

/** @param text the whole entry, which begins with `kind` */
function unknownKindWarning(
  kind: string,
  text: string,
  field: string,
  { kinds, lookup }: SelectedSource,
): readonly string[] {
  if (kinds.some(kindMatcher([kind], lookup))) return [];
  const [wanted = ''] = kind.toLowerCase().split('.');
  const similar = kinds.find((candidate) =>
    [...kindAliases(candidate, lookup)].some((name) => isSimilar(name, wanted)),
  );
  const hint =
    similar === undefined
      ? 'run kubectl api-resources to list the available kinds'
      : `did you mean ${kindName(similar.group, similar.kind)}?`;
  return [`spec.resources.${field} lists ${text}, but the source cluster has no such kind: ${hint}`];
}

function unknownObjectWarning(
  text: string,
  refs: readonly ObjectRef[],
  namespaces: readonly string[],
  source: SelectedSource,
): readonly string[] {
  const [kind = '', ...segments] = text.split('/');
  const matchesKind = kindMatcher([kind], source.lookup);
  const matchingKinds = source.kinds.filter(matchesKind);
  if (matchingKinds.length === 0) return unknownKindWarning(kind, text, 'exclude', source);
  const named = parseObjectName(text, source.lookup);
  const isFullyListed = matchingKinds.every(
    (candidate) => candidate.namespaced && source.isListed(candidate),
  );
  // Objects in other namespaces are only read when something refers to them, so they cannot be checked.
  const isElsewhere = segments.length === 2 && !namespaces.includes(segments[0] ?? '');
  if (refs.some(patternMatcher([text], source.lookup))) return [];
  if (!isFullyListed || isElsewhere || refs.some((ref) => named?.matches(ref) ?? false)) return [];
  const similar = refs.find((ref) => matchesKind(ref) && isSimilar(ref.name, named?.name ?? ''));
  const hint = similar === undefined ? '' : `: did you mean ${refKey(similar)}?`;
  return [`spec.resources.exclude lists ${text}, but the source cluster has no such object${hint}`];
}

/** Warns of a selected workload that counts as the cluster's own only because of a setting. */
export function presumedComponentWarning(component: KubeObject): string | [] {
  const cause = presumedComponentCause(component);
  if (cause === undefined) return [];
  return `${objectKey(component)} is neither copied nor fenced, because it uses ${cause} in a system namespace: move it to another namespace, or exclude it`;
}

/** Whether two names differ in one place only, by at most two characters. */
function isSimilar(a: string, b: string): boolean {
  const shortest = Math.min(a.length, b.length);
  let start = 0;
  while (start < shortest && a[start] === b[start]) start += 1;
  let end = 0;
  while (end < shortest - start && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  return shortest > 2 && Math.max(a.length, b.length) - start - end <= 2;
}

/**
 * Detects a selection with nothing to protect, meaning only empty namespaces. A namespace that holds only
 * cluster-specific objects, such as a storage system's disks, counts as in use and is restored without them.
 */
export function selectsNothing(objects: readonly KubeObject[], leftOut: readonly LeftOut[]): boolean {
  return (
    objects.every((object) => kindOf(object) === 'Namespace') &&
    !leftOut.some(({ key }) => {
      const { group = '', kind = '' } = parseRefKey(key) ?? {};
      return isClusterSpecificKind(group, kind);
    })
  );
}

/**
 * Finds Services that are included in a recovery point without any workload behind them.
 * Calls to these Services will fail after a restore. A Service with an owner is skipped, because the owner creates
 * its backends.
 * @param chosen refKeys of the objects that the user selected directly, which are not reported
 */
export function servicesWithoutBackends(
  objects: readonly KubeObject[],
  chosen: ReadonlySet<string>,
  lookup?: KindLookup,
): readonly string[] {
  const inventory = cachedInventory(objects, lookup);
  return objects
    .filter((object) => hasSelector(object) && (object.metadata.ownerReferences ?? []).length === 0)
    .map(objectKey)
    .filter((key) => !chosen.has(key) && inventory.workloadsBehind(key).length === 0);
}
