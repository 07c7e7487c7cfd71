/** Server-side apply, and the `managedFields` that every write maintains for it. */
import { isEmpty, isEqual, isFields, isList, share } from '../json.ts';
import { type ApiObject, type FieldSet, type ManagedFields, Refusal } from '../objects.ts';
import { elementOf, fieldSchema, isAssociative, type Schema } from './schema.ts';

export interface Writer {
  readonly manager: string;
  readonly subresource: string | undefined;
  readonly time: string;
}

type Shape = Schema | undefined;
type Parts = Map<string, unknown>;

const LEAF: FieldSet = {};

/** The parts that can have different owners, by path element. An atomic value has none. */
function partsOf(value: unknown, schema: Shape): Parts | undefined {
  if (isList(value))
    return schema && isAssociative(schema)
      ? new Map(value.map((item) => [elementOf(item, schema), item]))
      : undefined;
  if (!isFields(value) || schema?.['x-kubernetes-map-type'] === 'atomic') return undefined;
  const parts: Parts = new Map();
  for (const key in value) if (value[key] !== undefined) parts.set(`f:${key}`, value[key]);
  return parts;
}

function assemble(like: unknown, parts: Parts): unknown {
  if (isList(like)) return [...parts.values()];
  const result: Record<string, unknown> = {};
  for (const [element, part] of parts) result[element.slice(2)] = part;
  return result;
}

const schemaOf = (schema: Shape, element: string): Shape =>
  element[0] === 'f' ? fieldSchema(schema, element.slice(2)) : schema?.items;

/** Leaves out the fields that identify an object or that the server sets. */
function ownable({ apiVersion: _version, kind: _kind, metadata, ...rest }: ApiObject): object {
  const { labels, annotations, finalizers, ownerReferences, generateName } = metadata;
  return { ...rest, metadata: { labels, annotations, finalizers, ownerReferences, generateName } };
}

function appliedFields(value: unknown, schema: Shape, isItem = false): FieldSet {
  const parts = partsOf(value, schema);
  if (parts === undefined) return LEAF;
  const fields: Record<string, FieldSet> = isItem ? { '.': LEAF } : {};
  for (const [element, part] of parts)
    fields[element] = appliedFields(part, schemaOf(schema, element), isList(value));
  return fields;
}

function changedFields(old: unknown, next: unknown, schema: Shape): FieldSet | undefined {
  if (old === next) return undefined;
  const parts = partsOf(next, schema);
  if (parts === undefined) return isEqual(old, next) ? undefined : LEAF;
  const before = partsOf(old, schema);
  const fields: Record<string, FieldSet> = {};
  for (const [element, part] of parts) {
    const changed = changedFields(before?.get(element), part, schemaOf(schema, element));
    if (changed !== undefined) fields[element] = changed;
  }
  if (isEmpty(fields)) return old === undefined ? LEAF : undefined;
  const isNew = old === undefined && !(schema?.isStruct && schema.default !== undefined);
  return isNew ? { '.': LEAF, ...fields } : fields;
}

/** The owned fields that a write neither changed nor removed. The paths of changed ones are added to `taken`. */
function retained(
  owned: FieldSet,
  old: unknown,
  next: unknown,
  schema: Shape,
  taken: string[] = [],
  path = '',
): FieldSet | undefined {
  if (old === next) return owned;
  if (next === undefined) return undefined;
  const parts = partsOf(next, schema);
  if (parts === undefined) {
    if (isEqual(old, next)) return owned;
    taken.push(path);
    return undefined;
  }
  const before = partsOf(old, schema);
  const fields: Record<string, FieldSet> = {};
  for (const [element, inner] of Object.entries(owned)) {
    const kept = retained(
      inner,
      before?.get(element),
      parts.get(element),
      schemaOf(schema, element),
      taken,
      `${path}.${element.slice(2)}`,
    );
    if (kept !== undefined) fields[element] = kept;
  }
  if (isEmpty(fields)) return isEmpty(owned) ? LEAF : undefined;
  return '.' in fields && Object.keys(fields).length === 1 ? LEAF : fields;
}

function union(one: FieldSet | undefined, other: FieldSet): FieldSet {
  if (one === undefined) return other;
  const result: Record<string, FieldSet> =
    isEmpty(one) === isEmpty(other) ? { ...one } : { '.': LEAF, ...one };
  for (const [element, inner] of Object.entries(other)) result[element] = union(one[element], inner);
  return result;
}

function merge(live: unknown, applied: unknown, schema: Shape): unknown {
  if (live === applied) return live;
  const [parts, wanted] = [partsOf(live, schema), partsOf(applied, schema)];
  if (parts === undefined || wanted === undefined) return applied;
  for (const [element, part] of wanted)
    parts.set(element, merge(parts.get(element), part, schemaOf(schema, element)));
  if (!isList(applied)) return assemble(applied, parts);
  // Applied items take the applied order, and the others keep their positions.
  const order = wanted.keys();
  return [...parts].map(([element, item]) =>
    wanted.has(element) ? parts.get(order.next().value ?? element) : item,
  );
}

/** Removes the fields of an earlier apply that no manager owns any longer. */
function prune(value: unknown, earlier: FieldSet, owners: readonly FieldSet[], schema: Shape): unknown {
  const parts = owners.includes(earlier) ? undefined : partsOf(value, schema);
  if (parts === undefined) return value;
  for (const [element, inner] of Object.entries(earlier)) {
    const remaining = owners.flatMap((owned) => owned[element] ?? []);
    if (remaining.length === 0) parts.delete(element);
    else if (parts.has(element))
      parts.set(element, prune(parts.get(element), inner, remaining, schemaOf(schema, element)));
  }
  return assemble(value, parts);
}

const entryIn = (
  entries: readonly ManagedFields[],
  writer: Writer,
  operation: string,
): ManagedFields | undefined =>
  entries.find(
    (one) =>
      one.manager === writer.manager && one.operation === operation && one.subresource === writer.subresource,
  );

const newEntry = (
  { apiVersion }: ApiObject,
  { manager, subresource, time }: Writer,
  operation: ManagedFields['operation'],
  fieldsV1: FieldSet,
): ManagedFields => ({
  manager,
  operation,
  apiVersion,
  time,
  fieldsType: 'FieldsV1',
  fieldsV1,
  ...(subresource !== undefined && { subresource }),
});

function withEntries(object: ApiObject, entries: readonly ManagedFields[]): ApiObject {
  const rank = ({ operation, time, manager, subresource = '' }: ManagedFields): string =>
    `${operation} ${time} ${manager} ${subresource}`;
  const managedFields = entries
    .filter(({ fieldsV1 }) => !isEmpty(fieldsV1))
    .toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1));
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata: managedFields.length === 0 ? metadata : { ...metadata, managedFields } };
}

/** A create, update or patch takes the fields that it changes. It may also replace the entries, or clear them with `[{}]`. */
export function trackUpdate(
  old: ApiObject | undefined,
  next: ApiObject,
  schema: Schema,
  writer: Writer,
): ApiObject {
  const given = (next.metadata.managedFields ?? old?.metadata.managedFields ?? []).filter(
    (entry) => !isEmpty(entry),
  );
  // An existing object without entries is not tracked until its next apply.
  if (old !== undefined && given.length === 0) return withEntries(next, []);
  const entries = given
    .map((entry) => ({ ...entry, fieldsV1: retained(entry.fieldsV1, old, next, schema) ?? LEAF }))
    .filter(({ fieldsV1 }) => !isEmpty(fieldsV1));
  // A creator does not own the default status.
  const before = old ? ownable(old) : { metadata: {}, status: next.status };
  const changed = changedFields(before, ownable(next), schema);
  if (changed === undefined) return withEntries(next, entries);
  const own = entryIn(entries, writer, 'Update');
  return withEntries(next, [
    ...entries.filter((entry) => entry !== own),
    newEntry(next, writer, 'Update', union(own?.fieldsV1, changed)),
  ]);
}

/** @throws Refusal if, without `isForced`, it would change a field of another manager */
export function serverSideApply(
  old: ApiObject | undefined,
  applied: ApiObject,
  schema: Schema,
  writer: Writer,
  isForced: boolean,
): ApiObject {
  const tracked =
    old && !old.metadata.managedFields
      ? trackUpdate(undefined, old, schema, { ...writer, manager: 'before-first-apply' })
      : old;
  const entries = tracked?.metadata.managedFields ?? [];
  const own = entryIn(entries, writer, 'Apply');
  const others = entries.filter((entry) => entry !== own);
  const { 'f:metadata': metadata = LEAF, ...rest } = appliedFields(ownable(applied), schema);
  const fields = share(own?.fieldsV1, isEmpty(metadata) ? rest : { 'f:metadata': metadata, ...rest });
  const owners = [fields, { 'f:metadata': LEAF }, ...others.map(({ fieldsV1 }) => fieldsV1)];
  const next = share(
    old,
    prune(merge(old, share(old, applied), schema), own?.fieldsV1 ?? LEAF, owners, schema) as ApiObject,
  );
  const kept = others.map((entry) => {
    const taken: string[] = [];
    const fieldsV1 = retained(entry.fieldsV1, old, next, schema, taken) ?? LEAF;
    if (taken.length > 0 && !isForced) throw applyConflict(entry.manager, taken);
    return { ...entry, fieldsV1 };
  });
  return withEntries(next, [...kept, newEntry(next, writer, 'Apply', fields)]);
}

function applyConflict(manager: string, fields: readonly string[]): Refusal {
  const message = `conflict with "${manager}"`;
  const causes = fields.map((field) => ({ reason: 'FieldManagerConflict', message, field }));
  const count = `${fields.length} conflict${fields.length === 1 ? '' : 's'}`;
  return new Refusal(409, 'Conflict', `Apply failed with ${count}: ${message}: ${fields.join(', ')}`, {
    causes,
  });
}

/** A write that would change only the times of the entries is not stored. */
export function isUnchanged(old: ApiObject, next: ApiObject): boolean {
  const timeless = (object: ApiObject): ApiObject =>
    withEntries(
      object,
      (object.metadata.managedFields ?? []).map((entry) => ({ ...entry, time: '' })),
    );
  return (
    old === next ||
    (old.status === next.status && old.spec === next.spec && isEqual(timeless(old), timeless(next)))
  );
}
