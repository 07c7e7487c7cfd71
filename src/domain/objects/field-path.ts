/** Reads every value at a path such as `spec.tls[*].secretName` or `metadata.annotations["a.b/c"]`. */
import { isFields } from '../../api/fields.ts';

/** A value and its concrete path, with the wildcards replaced by the actual index or key. */
export interface ValueAt {
  readonly value: unknown;
  readonly path: string;
}

/**
 * A parsed path. A step is a field name, `[*]` (every item), `*` (every field) or `*Ref` (fields with that
 * suffix).
 */
export type FieldPath = readonly string[];

/** Never throws: a malformed path yields field names that match nothing. */
export function parsePath(text: string): FieldPath {
  return [...text.matchAll(/\["([^"]+)"\]|(\[\*\])|([^.[\]]+)/g)].map(
    ([, quoted, items, field]) => quoted ?? items ?? field ?? '',
  );
}

/** @param prefix the path of `object`, if it is a part of another */
export function valuesAt(object: unknown, path: FieldPath, prefix = ''): readonly ValueAt[] {
  let values: readonly ValueAt[] = [{ value: object, path: prefix }];
  for (const step of path) {
    values = values.flatMap((at) => stepInto(at, step));
    // Most objects have none of the fields that rules of their kind look for.
    if (values.length === 0) return values;
  }
  return values;
}

function stepInto({ value, path }: ValueAt, step: string): readonly ValueAt[] {
  if (step === '[*]') {
    if (!Array.isArray(value)) return [];
    return value.map((item: unknown, index) => ({ value: item, path: `${path}[${index}]` }));
  }
  if (!isFields(value)) return [];
  const fields = step.startsWith('*')
    ? Object.keys(value).filter((field) => field.endsWith(step.slice(1)))
    : [step];
  return fields
    .filter((field) => value[field] !== undefined)
    .map((field) => ({ value: value[field], path: joinPath(path, field) }));
}

function joinPath(path: string, field: string): string {
  if (!/^[\w-]+$/.test(field)) return `${path}["${field}"]`;
  return path === '' ? field : `${path}.${field}`;
}

export type Path = readonly (string | number)[];

/** `spec.template.spec.containers[0].image`, `metadata.annotations["a.b/c"]`. */
export function pathText(path: Path): string {
  return path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : joinPath(text, part)),
    '',
  );
}
