/**
 * Merges the `stringData` that a patch sets on a Secret into its `data`. The API server does the same on write and
 * never returns `stringData`, so an object that is compared with a live Secret must not have it.
 */
import { at, fieldsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { kindOf } from '../graph/kinds.ts';

/** @returns `object` itself if it has no `stringData`, or has invalid content that the API server should reject */
export function mergeStringData(object: KubeObject): KubeObject {
  const texts = fieldsAt(object, 'stringData');
  if (texts === undefined || kindOf(object) !== 'Secret') return object;
  const encoded = Object.entries(texts).flatMap(([name, text]) =>
    typeof text === 'string' ? [[name, Buffer.from(text).toString('base64')] as const] : [],
  );
  const data = at(object, 'data') ?? {};
  if (typeof data !== 'object' || encoded.length < Object.keys(texts).length) return object;
  const { stringData: _, ...others } = object;
  // `stringData` takes precedence, as in the API server.
  return { ...others, data: { ...data, ...Object.fromEntries(encoded) } };
}
