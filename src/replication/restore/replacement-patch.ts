/** Builds the merge patches that give an existing object the content of a captured one, regardless of field ownership. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { type Fields, fieldsAt, isFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { isTrackingKey, trackerOf } from '../../domain/graph/gitops/tracking.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import { normalize } from '../objects/normalize.ts';

/** Returns the user-specified content. Owners, finalizers and state annotations are specific to the region. */
export function contentOf(object: KubeObject): KubeObject {
  const { metadata, ...content } = normalize(object);
  const { name, labels = {}, annotations = {} } = metadata;
  return { ...content, metadata: { name, labels, annotations } };
}

/** Returns the JSON merge patch (RFC 7396) that turns `from` into `to`; undefined if they are equal. */
export function mergePatchTo(to: object, from: object): Fields | undefined {
  const before = new Map(Object.entries(from));
  const gone = [...before.keys()].filter((name) => !(name in to)).map((name) => [name, null] as const);
  const changed = Object.entries(to).flatMap(([name, value]: [string, unknown]) => {
    const had = before.get(name);
    if (isDeepStrictEqual(had, value)) return [];
    const change = isFields(value) && isFields(had) ? mergePatchTo(value, had) : value;
    return [[name, change] as const];
  });
  const changes = [...gone, ...changed];
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}

/**
 * An object that a deployer tracks keeps its tracking marks, so that the deployer in this region still recognises it.
 * @param wanted the object as a restore would create it
 */
export function takeOverPatch(wanted: KubeObject, existing: KubeObject): Fields {
  // The choices of a Service are not part of its normal form.
  const choices = kindOf(wanted) === 'Service' && { spec: wanted['spec'] };
  const patch = mergePatchTo({ ...contentOf(wanted), ...choices }, contentOf(existing)) ?? {};
  const isTracked = trackerOf(existing) !== undefined;
  const marks = (field: 'labels' | 'annotations'): Fields =>
    Object.fromEntries([
      ...Object.entries(fieldsAt(patch, 'metadata', field) ?? {}).filter(
        ([key]) => !(isTracked && isTrackingKey(key)),
      ),
      ...Object.entries(wanted.metadata[field] ?? {}).filter(([key]) => key.startsWith('antipode.dev/')),
    ]);
  return {
    ...patch,
    metadata: { uid: existing.metadata.uid, labels: marks('labels'), annotations: marks('annotations') },
  };
}
