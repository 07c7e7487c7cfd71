/** Computes digests of bytes and of normalised objects, so that equivalent objects have equal digests. */
import { hash } from 'node:crypto';
import { isFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { POINT_FORMAT, type PointFormat } from '../../domain/objects/point-format/point.ts';
import { normalize } from './normalize.ts';

/**
 * Serialises a JSON value with object keys sorted by code unit. Array order is significant and is preserved; undefined
 * fields are omitted. JSON.stringify could sort only by copying, which is too slow for every object of every point.
 */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (!isFields(value)) return JSON.stringify(value ?? null);
  let text = '';
  for (const key of Object.keys(value).toSorted()) {
    const inner = value[key];
    if (inner !== undefined)
      text += `${text === '' ? '' : ','}${JSON.stringify(key)}:${canonicalJson(inner)}`;
  }
  return `{${text}}`;
}

/** sha256 hex. */
export function sha256(data: string | Uint8Array): string {
  return hash('sha256', data);
}

/** Caches the digests of objects still in memory, because most objects are captured many times without changing. */
const digestCache: Readonly<Record<PointFormat, WeakMap<KubeObject, string>>> = {
  1: new WeakMap(),
  [POINT_FORMAT]: new WeakMap(),
};

/**
 * sha256 hex of the canonical JSON of the normal form: PointObject.digest.
 * @param format the format of the point that the digest is compared with
 */
export function objectDigest(object: KubeObject, format: PointFormat = POINT_FORMAT): string {
  return digestCache[format].getOrInsertComputed(object, () =>
    sha256(canonicalJson(normalize(object, format))),
  );
}
