/** Sets or removes one field of an object without mutating it. */
import { type Fields, isFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Pointer } from '../../base/json-pointer.ts';

/**
 * @param value undefined to remove the field
 * @returns the object unchanged if `path` passes through a value that is not an object
 */
export function withField(object: KubeObject, path: Pointer, value: unknown): KubeObject {
  const [head, ...rest] = path;
  if (head === undefined || rest.length === 0) return object;
  if (head !== 'metadata') return { ...object, ...set(object, path, value) };
  const { metadata } = object;
  const [name = '', ...below] = rest;
  if (below.length > 0) return { ...object, metadata: { ...metadata, ...set(metadata, rest, value) } };
  const { [name]: _, ...others } = metadata;
  // The name identifies the object and must not change.
  if (name === 'name') return object;
  const kept = { ...others, name: metadata.name };
  return { ...object, metadata: value === undefined ? kept : { ...kept, [name]: value } };
}

function set(fields: Fields, [head, ...rest]: Pointer, value: unknown): Fields {
  if (head === undefined) return fields;
  if (rest.length > 0) {
    const inner = fields[head];
    return isFields(inner) ? { ...fields, [head]: set(inner, rest, value) } : fields;
  }
  const others = Object.fromEntries(Object.entries(fields).filter(([name]) => name !== head));
  return value === undefined ? others : { ...others, [head]: value };
}
