/** Operations on immutable JSON values. None changes its arguments. */

export type Fields = Readonly<Record<string, unknown>>;

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);

export function isEmpty(value: object): boolean {
  for (const _ in value) return false;
  return true;
}

export function at(value: unknown, ...path: readonly string[]): unknown {
  let part = value;
  for (const key of path) part = isFields(part) ? part[key] : undefined;
  return part;
}

/** A copy without undefined fields, as it would arrive over HTTP. */
export const asJson = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;

/**
 * Returns `next` with every part that equals the same part of `old` replaced by that part. Unchanged parts can then
 * be recognised with `===` and skipped.
 */
export function share<T>(old: unknown, next: T): T {
  if (old === next) return next;
  if (isList(old) && isList(next)) {
    const items = next.map((item, index) => share(old[index], item));
    const isSame = old.length === items.length && items.every((item, index) => item === old[index]);
    return (isSame ? old : items) as T;
  }
  if (!isFields(old) || !isFields(next)) return next;
  const result: Record<string, unknown> = {};
  let [isSame, count] = [true, 0];
  for (const key in next) {
    const part = share<unknown>(old[key], next[key]);
    if (part === undefined) continue;
    result[key] = part;
    isSame &&= part === old[key];
    count += 1;
  }
  return (isSame && count === Object.keys(old).length ? old : result) as T;
}

export const isEqual = (one: unknown, other: unknown): boolean => share(one, other) === one;

/** RFC 7386. An undefined field of the patch changes nothing. */
export function mergePatch<T>(base: T, patch: unknown): T {
  if (!isFields(patch)) return patch as T;
  const result: Record<string, unknown> = {};
  if (isFields(base)) for (const key in base) if (patch[key] !== null) result[key] = base[key];
  for (const key in patch)
    if (patch[key] !== null && patch[key] !== undefined) result[key] = mergePatch(result[key], patch[key]);
  return result as T;
}
