/**
 * Explains why each object is in a recovery point: the user selected it, an included object refers to it, or it
 * serves an included object. The reason given follows the shortest chain back to the selection.
 */
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { compareText } from '../../base/sorting.ts';
import { cachedInventory } from '../../objects/inventory.ts';
import type { KindLookup } from '../../objects/kinds.ts';
import { linksIn } from '../references.ts';
import type { Inclusion, ObjectEdge } from '../types.ts';
import { findServingObjects } from './serving-objects.ts';

export interface InclusionOptions {
  readonly infer: boolean;
  readonly lookup?: KindLookup;
  /** Whether the references of a rule count. Default: all do. */
  readonly follows?: (rule: string) => boolean;
}

/**
 * @param objects all included objects
 * @param chosen refKeys of the objects that the user selected directly
 * @returns the reasons by refKey, sorted; an object that cannot be reached from the selection has no entry
 */
export function inclusions(
  objects: readonly KubeObject[],
  chosen: ReadonlySet<string>,
  options: InclusionOptions,
): ReadonlyMap<string, Inclusion> {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const reasons = new Map<string, Inclusion>();
  for (const key of [...byKey.keys()].toSorted(compareText)) {
    if (chosen.has(key)) reasons.set(key, { kind: 'selected' });
  }
  const links = linksIn(cachedInventory(objects, options.lookup), options.infer);
  const from = groupBy(
    links.filter(({ rule }) => options.follows?.(rule) !== false),
    (edge) => edge.from,
  );
  const isKnown = (object: KubeObject) => reasons.has(objectKey(object));
  for (let before = -1; before < reasons.size;) {
    before = reasons.size;
    followReferences(reasons, from);
    if (!options.infer) continue;
    const rest = objects.filter((object) => !isKnown(object));
    const served = findServingObjects(objects.filter(isKnown), rest, () => false);
    for (const { object, by, rule, field, certainty } of served) {
      reasons.set(objectKey(object), { kind: 'supports', by, rule, field, certainty });
    }
  }
  return new Map([...reasons].toSorted(([a], [b]) => compareText(a, b)));
}

/** Searches breadth first, by adding to the map while iterating over it. */
function followReferences(
  reasons: Map<string, Inclusion>,
  from: ReadonlyMap<string, readonly ObjectEdge[]>,
): void {
  for (const [by] of reasons) {
    for (const { to, rule, field, certainty } of from.get(by) ?? []) {
      if (!reasons.has(to)) reasons.set(to, { kind: 'supports', by, rule, field, certainty });
    }
  }
}
