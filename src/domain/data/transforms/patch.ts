/**
 * Applies the JSON patch (RFC 6902) operations that transforms support. `move` and `copy` are deliberately omitted,
 * because they could copy the content of a Secret to a readable field. The input is never modified, and a patch is
 * applied completely or not at all.
 */
import { applyPatch } from 'rfc6902';
import type { Fields } from '../../../api/fields.ts';
import { formatPointer, type Pointer, valueAt } from '../../base/json-pointer.ts';

export type Operation =
  | { readonly op: 'add' | 'replace' | 'test'; readonly path: Pointer; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: Pointer };

export type Patched =
  | { readonly kind: 'patched'; readonly value: unknown }
  /** `reason` continues "the operation …". */
  | { readonly kind: 'failed'; readonly reason: string };

export function applyOperation(document: Fields, operation: Operation): Patched {
  // The library patches in place. A copy of the whole object would load the large values of a Secret into the heap.
  const value = { ...document };
  const [field = ''] = operation.path;
  if (Object.hasOwn(value, field)) value[field] = structuredClone(value[field]);
  const [error] = applyPatch(value, [{ ...operation, path: formatPointer(operation.path) }]);
  if (!error) return { kind: 'patched', value };
  const isAbsent = valueAt(document, operation.path) === undefined;
  return { kind: 'failed', reason: isAbsent ? 'finds no value at its path' : 'finds a different value' };
}
