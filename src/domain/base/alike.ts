/** Finds the items that have the same key, so that a view prints one of them. Pure. */

/** Keeps the last item of each key, in the position of the first. */
export const uniqueBy = <T>(items: readonly T[], keyOf: (item: T) => unknown): T[] => [
  ...new Map(items.map((item) => [keyOf(item), item])).values(),
];

/** Groups items that have several keys each. */
export function indexBy<T, K>(
  items: Iterable<T>,
  keysOf: (item: T) => Iterable<K>,
): ReadonlyMap<K, readonly T[]> {
  const index = new Map<K, T[]>();
  for (const item of items) for (const key of keysOf(item)) index.getOrInsert(key, []).push(item);
  return index;
}

/** The groups are in the order of their first items. */
export function alike<T>(
  items: readonly T[],
  keyOf: (item: T) => readonly unknown[],
): readonly (readonly [T, ...T[]])[] {
  return [...Map.groupBy(items, (item) => JSON.stringify(keyOf(item))).values()].flatMap(
    ([first, ...others]) => (first === undefined ? [] : [[first, ...others] as const]),
  );
}
