/** Immutable edits of untyped objects. */
import { type Fields, isFields, omit } from '../../api/fields.ts';

/**
 * Replaces the value at `path` with `change(value)`, or removes it if that is undefined. Does nothing if there is no
 * such value. Within an array, a path segment is an index, or `*` for every element.
 */
export function edit(fields: Fields, path: readonly string[], change: (value: unknown) => unknown): Fields {
  const [head, ...rest] = path;
  if (head === undefined) return fields;
  const value = fields[head];
  if (value === undefined) return fields;
  const changed = editValue(value, rest, change);
  if (changed === value) return fields;
  return changed === undefined ? omit(fields, [head]) : { ...fields, [head]: changed };
}

function editValue(value: unknown, path: readonly string[], change: (value: unknown) => unknown): unknown {
  const [head, ...rest] = path;
  if (head === undefined) return change(value);
  if (!Array.isArray(value)) return isFields(value) ? edit(value, path, change) : value;
  const isMeant = (index: number): boolean => head === '*' || head === String(index);
  return value.map((element, index) => (isMeant(index) ? editValue(element, rest, change) : element));
}

/** Removes the value at `path`. */
export function drop(fields: Fields, path: readonly string[]): Fields {
  return edit(fields, path, () => undefined);
}

/** Removes entries from the map at `path`, and the map itself if none remains. */
export function dropEntries(fields: Fields, path: readonly string[], names: readonly string[]): Fields {
  return edit(fields, path, (map) => {
    if (!isFields(map)) return map;
    const kept = omit(map, names);
    return Object.keys(kept).length === 0 ? undefined : kept;
  });
}

/** Removes the keys in `dropped`; an entry ending in `/` is a prefix. Returns undefined if no key remains. */
export function withoutKeys(
  map: Readonly<Record<string, string>> | undefined,
  dropped: readonly string[],
): Readonly<Record<string, string>> | undefined {
  if (map === undefined) return undefined;
  const isDropped = (key: string): boolean =>
    dropped.some((name) => (name.endsWith('/') ? key.startsWith(name) : key === name));
  const kept = Object.entries(map).filter(([key]) => !isDropped(key));
  return kept.length === 0 ? undefined : Object.fromEntries(kept);
}

/** Builds a `change` function that filters an array, and removes the array if it becomes empty. */
export function filtered(keep: (element: unknown) => boolean): (value: unknown) => unknown {
  return (value) => {
    if (!Array.isArray(value)) return value;
    const kept = value.filter(keep);
    return kept.length === 0 ? undefined : kept;
  };
}
