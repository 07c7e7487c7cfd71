/**
 * Applies the JSON patch (RFC 6902) operations that transforms support. `move` and `copy` are deliberately omitted,
 * because they could copy the content of a Secret to a readable field. The input is never modified, and a patch is
 * applied completely or not at all.
 */
import { isFields } from '../../../api/fields.ts';
import { childAt, type Pointer, parseIndex, valueAt } from '../../base/json-pointer.ts';

export type Operation =
  | { readonly op: 'add' | 'replace'; readonly path: Pointer; readonly value: unknown }
  | { readonly op: 'test'; readonly path: Pointer; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: Pointer };

export type Patched =
  | { readonly kind: 'patched'; readonly value: unknown }
  /** `reason` continues "the operation …". */
  | { readonly kind: 'failed'; readonly reason: string };

/** Applies one operation. */
export function applyOperation(document: unknown, operation: Operation): Patched {
  if (operation.op === 'test') {
    const found = valueAt(document, operation.path);
    if (found !== undefined && isSame(found, operation.value)) return { kind: 'patched', value: document };
    return { kind: 'failed', reason: found === undefined ? NO_VALUE : 'finds a different value' };
  }
  return edit(document, operation.path, operation);
}

const NO_VALUE = 'finds no value at its path';

function edit(container: unknown, path: Pointer, operation: Exclude<Operation, { op: 'test' }>): Patched {
  const [token, ...rest] = path;
  if (token === undefined) return { kind: 'failed', reason: 'points at the whole object' };
  if (rest.length > 0) {
    const inner = childAt(container, token);
    if (inner === undefined) return { kind: 'failed', reason: NO_VALUE };
    const edited = edit(inner, rest, operation);
    return edited.kind === 'failed' ? edited : put(container, token, edited.value, 'replace');
  }
  if (operation.op !== 'add' && childAt(container, token) === undefined)
    return { kind: 'failed', reason: NO_VALUE };
  return operation.op === 'remove'
    ? remove(container, token)
    : put(container, token, operation.value, operation.op);
}

function put(container: unknown, token: string, value: unknown, how: 'add' | 'replace'): Patched {
  if (Array.isArray(container)) {
    const index = token === '-' ? container.length : parseIndex(token, container.length);
    if (index === undefined) return { kind: 'failed', reason: `finds no index ${token} in the list` };
    return { kind: 'patched', value: container.toSpliced(index, how === 'add' ? 0 : 1, value) };
  }
  if (!isFields(container)) return { kind: 'failed', reason: NO_VALUE };
  return { kind: 'patched', value: { ...container, [token]: value } };
}

/** Removes a value that is known to exist. */
function remove(container: unknown, token: string): Patched {
  if (Array.isArray(container)) return { kind: 'patched', value: container.toSpliced(Number(token), 1) };
  const kept = Object.entries(isFields(container) ? container : {}).filter(([name]) => name !== token);
  return { kind: 'patched', value: Object.fromEntries(kept) };
}

/** Compares JSON values (RFC 6902, 4.6): field order is ignored, and list order matters. */
export function isSame(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, index) => isSame(item, b[index]));
  if (!isFields(a) || !isFields(b)) return a === b;
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && isSame(a[name], b[name]))
  );
}
