/** Groups zones or probes by the cause of their failure, so that a message states each cause once. */
import { alike } from '../../base/alike.ts';
import { firstFew } from '../../base/first-few.ts';

export interface NamedCause {
  readonly name: string;
  readonly cause: string;
}

/** Applies to the names in each group and to the number of groups. The status lists every zone. */
const MAX_LISTED = 4;

/**
 * Describes each group of items once, and joins the descriptions with semicolons.
 * @param describe formats a group; items belong to the same group if it formats them identically
 */
export function summarizeGroups<Item extends { readonly name: string }>(
  items: readonly Item[],
  describe: (names: string, item: Item, count: number) => string,
): string {
  const groups = alike(items, (item) => [describe('', item, 1)]).map((group) => {
    const names = group.map(({ name }) => name);
    return describe(firstFew(names, MAX_LISTED), group[0], group.length);
  });
  return firstFew(groups, MAX_LISTED, '; ');
}

/** Returns, for example, `a, b: connection refused; c: HTTP status 503`. */
export const summarizeCauses = (items: readonly NamedCause[]): string =>
  summarizeGroups(items, (names, { cause }) => `${names}: ${cause}`);

/** Lists the distinct causes without names. They are sorted, so that equal sets give equal text. */
export const distinctCauses = (items: readonly NamedCause[]): string =>
  firstFew([...new Set(items.map(({ cause }) => cause))].toSorted(), MAX_LISTED);
