/** Groups items by key, in order of first appearance. The result is read-only, and `keyOf` gets no index. */
export const groupBy = <T, K>(items: Iterable<T>, keyOf: (item: T) => K): ReadonlyMap<K, readonly T[]> =>
  Map.groupBy(items, (item) => keyOf(item));

/** Adds an item to the group of its key, which is created if necessary. */
export function append<T, K>(groups: Map<K, T[]>, key: K, item: T): void {
  const group = groups.get(key);
  if (group === undefined) groups.set(key, [item]);
  else group.push(item);
}
