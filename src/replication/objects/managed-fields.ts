/**
 * Compacts `managedFields`, which is preserved so that the next deployment after a recovery still owns its fields.
 * It makes up half of a typical object, so each field set is held in memory as a string. Field sets are dropped for
 * controller-owned objects, which their controller writes again.
 */

import { arrayAt, type Fields, isFields } from '../../api/fields.ts';
import { controllerOf, type KubeObject } from '../../api/object.ts';
import { IDENTITY_PENDING_ANNOTATION, ownMark, SCENARIO_LABEL } from '../../api/ownership.ts';
import { STANDBY_ANNOTATION } from '../../domain/data/standby/annotation.ts';
import { withoutKeys } from './editing.ts';

/** Returns the compact in-memory form of an object. */
export function compactObject(object: KubeObject): KubeObject {
  if (!('managedFields' in object.metadata)) return object;
  const hasController = controllerOf(object) !== undefined;
  const managedFields = entriesOf(object)
    .filter((entry) => entry['subresource'] !== 'status')
    .map((entry) => {
      const { manager, time, subresource, fieldsV1 } = entry;
      if (hasController) return { manager, time, ...(subresource !== undefined && { subresource }) };
      return isFields(fieldsV1) ? { ...entry, fieldsV1: JSON.stringify(fieldsV1) } : entry;
    });
  return { ...object, metadata: { ...object.metadata, managedFields } };
}

/** Drops the marks that an operator or user has copied, while the field sets still show that. A restore would make them valid. */
export function withoutCopiedMarks(object: KubeObject): KubeObject {
  const marks = [
    ['labels', SCENARIO_LABEL],
    ['annotations', STANDBY_ANNOTATION],
    ['annotations', IDENTITY_PENDING_ANNOTATION],
  ] as const;
  return marks.reduce((current, [map, key]) => {
    const values = current.metadata[map];
    if (values?.[key] === ownMark(object, map, key)) return current;
    return { ...current, metadata: { ...current.metadata, [map]: withoutKeys(values, [key]) ?? {} } };
  }, object);
}

/** Returns the archived form of an object, with only the complete entries that another cluster would accept. */
export function withExpandedManagedFields(object: KubeObject): KubeObject {
  if (!('managedFields' in object.metadata)) return object;
  const managedFields = managedFieldsEntries(object);
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata: managedFields.length === 0 ? metadata : { ...metadata, managedFields } };
}

/** A `managedFields` entry that includes its field set. */
export interface ManagedFieldsEntry extends Fields {
  readonly manager: string;
  readonly operation: string;
  readonly fieldsV1: Fields;
}

/** Accepts both the compact form and an object as the API server returns it. */
export function managedFieldsEntries(object: KubeObject): readonly ManagedFieldsEntry[] {
  return entriesOf(object).flatMap((entry) => {
    const { manager, operation, fieldsV1: kept } = entry;
    const fieldsV1: unknown = typeof kept === 'string' ? JSON.parse(kept) : kept;
    if (typeof manager !== 'string' || typeof operation !== 'string' || !isFields(fieldsV1)) return [];
    return [{ ...entry, manager, operation, fieldsV1 }];
  });
}

const entriesOf = (object: KubeObject): readonly Fields[] =>
  arrayAt(object, 'metadata', 'managedFields').filter(isFields);
