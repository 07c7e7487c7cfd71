/** Groups items that have the same key, so that a view prints one of them. Pure. */

/** The groups are in the order of their first items. */
export function alike<T>(
  items: readonly T[],
  keyOf: (item: T) => readonly unknown[],
): readonly (readonly [T, ...T[]])[] {
  return [...Map.groupBy(items, (item) => JSON.stringify(keyOf(item))).values()].flatMap(
    ([first, ...others]) => (first === undefined ? [] : [[first, ...others] as const]),
  );
}
