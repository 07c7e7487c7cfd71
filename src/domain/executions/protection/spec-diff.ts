/** Computes a field-by-field diff of two scenario specs, including defaults. Pure. */
import { arrayAt, isFields } from '../../../api/fields.ts';

export type SpecChange =
  /** A value; undefined where the spec has none. */
  | Readonly<{ kind: 'value'; field: string; before: string | undefined; after: string | undefined }>
  /** A list. Order is not significant in any scenario field. */
  | Readonly<{ kind: 'list'; field: string; added: readonly string[]; removed: readonly string[] }>;

/** @param before undefined when there is no scenario yet: then everything is new */
export function specDiff(before: unknown, after: unknown, field = ''): readonly SpecChange[] {
  if (isFields(before) || isFields(after)) {
    const [left, right] = [isFields(before) ? before : {}, isFields(after) ? after : {}];
    const names = [...new Set([...Object.keys(left), ...Object.keys(right)])];
    return names.flatMap((name) => specDiff(left[name], right[name], field ? `${field}.${name}` : name));
  }
  if (Array.isArray(before) || Array.isArray(after)) return listDiff(textsOf(before), textsOf(after), field);
  return before === after ? [] : [{ kind: 'value', field, before: textOf(before), after: textOf(after) }];
}

function listDiff(before: readonly string[], after: readonly string[], field: string): readonly SpecChange[] {
  const added = after.filter((item) => !before.includes(item));
  const removed = before.filter((item) => !after.includes(item));
  return added.length + removed.length === 0 ? [] : [{ kind: 'list', field, added, removed }];
}

const textsOf = (value: unknown): readonly string[] => arrayAt(value).map((item) => textOf(item) ?? 'null');

/** Sorts keys, so that equal values give equal text. */
function textOf(value: unknown): string | undefined {
  if (value === undefined || typeof value === 'string') return value;
  return JSON.stringify(value, (_, inner: unknown) =>
    isFields(inner)
      ? Object.fromEntries(Object.entries(inner).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
}
