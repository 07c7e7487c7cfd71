/**
 * Converts an object to its inert standby form, which exists in the recovery region but runs nothing, and back.
 * The original values are recorded in an annotation on the object.
 */

import type { KubeObject } from '../../../api/object.ts';
import { formatPointer, parsePointer, valueAt } from '../../base/json-pointer.ts';
import type { Setting } from '../../objects/external-effects.ts';
import { isSame } from '../transforms/patch.ts';
import { type Change, changesOf, STANDBY_ANNOTATION, withStandbyAnnotation } from './annotation.ts';
import { withField } from './field.ts';
import { reasonToHoldBack, settingsFor } from './rules.ts';

export type Inert =
  /** `changes` are also recorded in the object's annotation. */
  | { readonly kind: 'inert'; readonly object: KubeObject; readonly changes: readonly Change[] }
  /** The object cannot exist without side effects. `reason` is a complete clause. */
  | { readonly kind: 'held-back'; readonly reason: string };

/**
 * Idempotent: applying it to its own result changes nothing.
 * @param crd the CRD of the object's kind, if the recovery point contains it
 */
export function inert(input: KubeObject, crd?: KubeObject): Inert {
  // An existing annotation cannot be trusted, so undo it and compute the changes again.
  const object = revert(input);
  const reason = reasonToHoldBack(object, crd);
  if (reason !== undefined) return { kind: 'held-back', reason };
  return withSettings(object, settingsFor(object, crd));
}

/** Applies the settings, and records the original values in the standby annotation. */
export function withSettings(object: KubeObject, settings: readonly Setting[]): Inert {
  let current = object;
  const changes: Change[] = [];
  for (const { path, value } of settings) {
    const was = valueAt(current, path);
    if (value === undefined ? was === undefined : isSame(was, value)) continue;
    changes.push(was === undefined ? { field: formatPointer(path) } : { field: formatPointer(path), was });
    current = withField(current, path, value);
  }
  return { kind: 'inert', object: withStandbyAnnotation(current, changes), changes };
}

/** Undoes `inert`. An object that is not a standby is returned unchanged. */
export function revert(object: KubeObject): KubeObject {
  const { annotations } = object.metadata;
  if (annotations?.[STANDBY_ANNOTATION] === undefined) return object;
  let current = object;
  for (const { field, was } of changesOf(object).toReversed())
    current = withField(current, parsePointer(field) ?? [], was);
  const unmarked = withField(current, ['metadata', 'annotations', STANDBY_ANNOTATION], undefined);
  const hasNoAnnotations = Object.keys(unmarked.metadata.annotations ?? {}).length === 0;
  return hasNoAnnotations ? withField(unmarked, ['metadata', 'annotations'], undefined) : unmarked;
}
