/** Applies the inference rules to a list of objects, as a capture does in several rounds. */

import type { KubeObject } from '../../../src/api/object.ts';
import { edgesIn, missingIn, referenceOf } from '../../../src/domain/graph/references.ts';
import type { ObjectEdge, Reference } from '../../../src/domain/graph/types.ts';
import { cachedInventory } from '../../../src/domain/objects/inventory.ts';
import type { KindLookup } from '../../../src/domain/objects/kinds.ts';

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
