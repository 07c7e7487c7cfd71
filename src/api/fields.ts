/**
 * Reads fields of objects whose shape is unknown until run time. Every
 * reader returns `undefined` (or an empty value) for a missing or mistyped field,
 * so a malformed object never causes a crash. For Antipode's own kinds, use v1alpha1/stored.ts.
 */

export type Fields = Readonly<Record<string, unknown>>;

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Parses JSON. Returns undefined if the text is not valid JSON. */
export function parseJson(text: string): unknown {
  // Callers pass this for an absent annotation, and an exception is slow.
  if (text === '') return undefined;
  try {
    const value: unknown = JSON.parse(text);
    return value;
  } catch {
    return undefined;
  }
}

/** To Kubernetes, a field that is null is absent. A key whose entries are all commented out is one. */
export const withoutNulls = (value: unknown): unknown =>
  parseJson(JSON.stringify(value, (_, field: unknown) => field ?? undefined) ?? '');

/** The value at a path of keys, e.g. `at(object, 'spec', 'template', 'spec')`. */
export function at(value: unknown, ...path: readonly string[]): unknown {
  let current = value;
  for (const key of path) {
    if (!isFields(current)) return undefined;
    current = current[key];
  }
  return current;
}

export function fieldsAt(value: unknown, ...path: readonly string[]): Fields | undefined {
  const found = at(value, ...path);
  return isFields(found) ? found : undefined;
}

export function textAt(value: unknown, ...path: readonly string[]): string | undefined {
  const found = at(value, ...path);
  return typeof found === 'string' ? found : undefined;
}

export function numberAt(value: unknown, ...path: readonly string[]): number | undefined {
  const found = at(value, ...path);
  return typeof found === 'number' ? found : undefined;
}

/** The array at a path; empty when there is none. */
export function arrayAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}

/** The strings in the array at this path. */
export function textsAt(value: unknown, ...path: readonly string[]): string[] {
  return arrayAt(value, ...path).filter((item) => typeof item === 'string');
}

type Entries<T> = Readonly<Record<string, T>> | undefined;

export const mapFields = <T, U>(
  fields: Entries<T>,
  change: (value: T, name: string) => U,
): Record<string, U> =>
  Object.fromEntries(Object.entries(fields ?? {}).map(([name, value]) => [name, change(value, name)]));

export const filterFields = <T>(fields: Entries<T>, keep: (name: string) => boolean): Record<string, T> =>
  Object.fromEntries(Object.entries(fields ?? {}).filter(([name]) => keep(name)));

/** Returns the named fields that are present. */
export const pick = <T>(fields: Entries<T>, names: readonly string[]): Record<string, T> =>
  filterFields(fields, (name) => names.includes(name));

export const omit = <T>(fields: Entries<T>, names: readonly string[]): Record<string, T> =>
  filterFields(fields, (name) => !names.includes(name));

/** Omits undefined fields. */
export function definedFields<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> };
export function definedFields(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** Merges maps at every depth. Any other value of `patch` replaces that of `base`. */
export const mergeFields = (base: Fields, patch: Fields): Fields => ({
  ...base,
  ...mapFields(patch, (value, key) =>
    isFields(value) ? mergeFields(fieldsAt(base, key) ?? {}, value) : value,
  ),
});

/** The fields that differ from their defaults. */
export function withoutDefaults(fields: Fields, defaults: unknown): Fields {
  const differing = Object.entries(fields).flatMap(([name, value]) => {
    const fallback = at(defaults, name);
    if (!isFields(value) || !isFields(fallback))
      return JSON.stringify(value) === JSON.stringify(fallback) ? [] : [[name, value] as const];
    const rest = withoutDefaults(value, fallback);
    return Object.keys(rest).length === 0 ? [] : [[name, rest] as const];
  });
  return Object.fromEntries(differing);
}
