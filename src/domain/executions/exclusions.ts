/**
 * Determines which objects of a recovery point are not restored: those that the scenario currently excludes, those
 * in the execution's `leaveOut`, and those outside its `objects`. Exclusions also apply to older points, because no
 * newer point can be captured after a region is lost. Pure.
 */
import { objectKey, parseRefKey } from '../../api/object.ts';
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { isPassive } from '../graph/ordering/units.ts';
import { linksIn } from '../graph/references.ts';
import { exclusionMatcher } from '../graph/selection/exclusion.ts';
import type { Resources } from '../graph/selection/select.ts';
import { findServingObjects, servesByRule } from '../graph/selection/serving-objects.ts';
import { cachedInventory } from '../objects/inventory.ts';
import { definedKinds } from '../objects/kind-names.ts';
import type { KindLookup } from '../objects/kinds.ts';
import { objectsOfUnit, type PointView } from '../objects/point-format/point.ts';

export interface RestoreExclusions extends Pick<Resources, 'exclude' | 'excludeKinds'> {
  /** From the execution. A workload includes its whole unit, and a namespace includes everything in it. */
  readonly leaveOut?: DRExecutionSpec['leaveOut'];
  /** From the execution. Only these, their units and their dependencies are restored. Default: everything. */
  readonly objects?: DRExecutionSpec['objects'];
}

type Rename = (key: string) => string;

export type PointObjects = PointView<'objects' | 'units' | 'edges'>;

/**
 * @param renamed maps a key to the recovery region, because conflict messages show that form
 * @returns the source keys
 */
export function excludedKeys(
  point: PointObjects,
  { exclude, excludeKinds, leaveOut = [], objects }: RestoreExclusions,
  renamed: Rename,
): ReadonlySet<string> {
  const named = (texts: readonly string[]) => namedIn(texts, point, renamed);
  const keys = keysIn(point);
  const isExcluded = matching({ exclude, excludeKinds }, point, renamed);
  const excluded = [...keys.filter(isExcluded), ...withIncluded(named(leaveOut), point)];
  if (objects === undefined) return new Set(excluded);
  const chosen = named(objects);
  const wanted = withDependencies(chosen, point);
  const unwanted = keys.filter((key) => !wanted.has(key));
  return new Set([...excluded.filter((key) => !chosen.includes(key)), ...unwanted]);
}

/** Returns the keys of the named objects. Names may use either the source or the recovery region's form. */
export function namedIn(texts: readonly string[], point: PointObjects, renamed: Rename): readonly string[] {
  if (texts.length === 0) return [];
  return keysIn(point).filter(matching({ exclude: [...texts] }, point, renamed));
}

function matching(
  what: Pick<Resources, 'exclude' | 'excludeKinds'>,
  point: PointObjects,
  renamed: Rename,
): (key: string) => boolean {
  const matches = exclusionMatcher(what, kindsIn(point));
  return (key) => [...new Set([key, renamed(key)])].flatMap((text) => parseRefKey(text) ?? []).some(matches);
}

/**
 * Expands the chosen objects to their units, their transitive dependencies with each one's whole unit, and the objects
 * that serve any of these, such as bindings, routes and webhooks.
 */
function withDependencies(chosen: readonly string[], point: PointObjects): ReadonlySet<string> {
  const { units, edges } = point.manifest;
  const objects = point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);
  const known = new Set(keysIn(point));
  // The manifest has only the edges that order its units.
  const links = linksIn(cachedInventory(objects), true).filter(({ certainty }) => certainty === 'certain');
  const needs = Map.groupBy([...edges.flatMap(({ because }) => because), ...links], ({ from }) => from);
  const unitOf = new Map(units.flatMap(({ id, objects: members }) => members.map((key) => [key, id])));
  const wanted = new Set<string>();
  const add = (roots: readonly string[], follows: (rule: string) => boolean): void => {
    const open = [...roots];
    for (let key = open.pop(); key !== undefined; key = open.pop()) {
      if (wanted.has(key) || !known.has(key)) continue;
      wanted.add(key);
      for (const { to, rule } of needs.get(key) ?? []) {
        if (!follows(rule)) continue;
        const unit = unitOf.get(to) ?? to;
        open.push(to, ...(unit === unitOf.get(key) ? [] : unitMembers(unit, point)));
      }
      const namespace = parseRefKey(key)?.namespace;
      if (namespace !== undefined) open.push(`Namespace/${namespace}`);
    }
  };
  add(withIncluded(chosen, point), () => true);
  for (let before = 0; before < wanted.size;) {
    before = wanted.size;
    const served = objects.filter((object) => wanted.has(objectKey(object)));
    const serving = findServingObjects(served, objects, () => false)
      .filter(({ rule }) => !NOT_NEEDED.includes(rule))
      .map(({ object }) => objectKey(object));
    // A shared route or binding does not bring back the others that it serves.
    add(serving, (rule) => !servesByRule(rule) && rule !== 'binding-subject');
  }
  return wanted;
}

/** A release's history and the other workloads behind a Service may have been deleted on purpose. */
const NOT_NEEDED: readonly string[] = ['helm-release', 'answers-service'];

/** Returns the names that match no object in the point. */
export function unmatchedNames(
  texts: readonly string[],
  point: PointObjects,
  renamed: Rename,
): readonly string[] {
  return texts.filter((text) => namedIn([text], point, renamed).length === 0);
}

/** Resolves kind names from the CRDs in the point, because the source may no longer be reachable. */
function kindsIn(point: PointObjects): KindLookup {
  const crds = keysIn(point).filter((key) => key.startsWith('CustomResourceDefinition.'));
  return definedKinds(crds.flatMap((key) => point.object(key) ?? []));
}

const keysIn = ({ manifest }: PointObjects): string[] => manifest.objects.map(({ key }) => key);

const withIncluded = (keys: readonly string[], point: PointObjects): string[] =>
  keys.flatMap((key) => [key, ...includedWith(key, point)]);

function includedWith(key: string, point: PointObjects): readonly string[] {
  const ref = parseRefKey(key);
  if (ref?.kind !== 'Namespace' || ref.group !== '') return unitMembers(key, point);
  return keysIn(point).filter((each) => parseRefKey(each)?.namespace === ref.name);
}

/** Returns the unit of a workload. Unrelated objects can share a unit too, but do not include each other. */
function unitMembers(key: string, point: PointObjects): readonly string[] {
  const main = point.object(key);
  if (main === undefined || isPassive(main)) return [];
  return objectsOfUnit(point.manifest, key) ?? [];
}
