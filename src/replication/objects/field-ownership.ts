/**
 * Computes the `managedFields` of a restored object. Kubernetes assigns all fields to the writer, Antipode, so the
 * next deployment would hit conflicts or fail to remove fields. The fields are therefore transferred to their managers
 * in the source, and Antipode keeps only its own labels and annotations. Pure.
 */
import { type Fields, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import { alike } from '../../domain/base/alike.ts';
import { fromRfc3339, instant, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { isUserManager } from '../../domain/graph/gitops/field-managers.ts';
import { type ManagedFieldsEntry, managedFieldsEntries } from './managed-fields.ts';

// Set operations on the field sets in `managedFields` (FieldsV1). A set is a tree: `f:` steps into a field, and `k:`
// or `v:` into a list item. A node includes its own path if it is empty or has a `.` key, and always its children.

const SELF = '.';

export const intersectFields = combining((inA, inB) => inA && inB);
export const unionFields = combining((inA, inB) => inA || inB);
export const subtractFields = combining((inA, inB) => inA && !inB);

const isEmpty = (set: Fields): boolean => Object.keys(set).length === 0;

type Choice = (inA: boolean, inB: boolean) => boolean;

/** The root has no path of its own, so an empty root is the empty set. */
function combining(choose: Choice): (a: Fields, b: Fields) => Fields {
  return (a, b) => Object.fromEntries(below(a, b, choose));
}

function below(a: Fields | undefined, b: Fields | undefined, choose: Choice): readonly [string, Fields][] {
  const steps = new Set([...Object.keys(a ?? {}), ...Object.keys(b ?? {})]);
  steps.delete(SELF);
  return [...steps].flatMap((step): [string, Fields][] => {
    const node = nodeOf(fieldsAt(a, step), fieldsAt(b, step), choose);
    return node === undefined ? [] : [[step, node]];
  });
}

function nodeOf(a: Fields | undefined, b: Fields | undefined, choose: Choice): Fields | undefined {
  const steps = below(a, b, choose);
  const isChosen = choose(isMember(a), isMember(b));
  if (steps.length === 0) return isChosen ? {} : undefined;
  return Object.fromEntries(isChosen ? [[SELF, {}], ...steps] : steps);
}

const isMember = (node: Fields | undefined): boolean => node !== undefined && (isEmpty(node) || SELF in node);

/**
 * Fields changed since the restore stay with their current manager. Fields that had no manager in the source, such as
 * defaults, become unowned.
 * @param captured the object in the point
 * @returns the managedFields to write; undefined if Antipode owns only its own labels and annotations
 */
export function transferredManagedFields(
  live: KubeObject,
  captured: KubeObject,
): readonly Fields[] | undefined {
  const entries = managedFieldsEntries(live);
  const first = entries.find(isOurs);
  if (first === undefined) return undefined;
  const owned = union(entries.filter(isOurs));
  const marks = antipodeMetadataIn(owned);
  const transferable = subtractFields(owned, marks);
  if (isEmpty(transferable)) return undefined;
  const transferred = managedFieldsEntries(captured)
    .filter(({ manager }) => manager !== FIELD_MANAGER)
    .map((entry) => datedBefore(entry, live))
    // Field paths can differ between API versions, so entries for another version are kept whole.
    .map((entry) =>
      entry['apiVersion'] === first['apiVersion']
        ? { ...entry, fieldsV1: intersectFields(entry.fieldsV1, transferable) }
        : entry,
    );
  const ours = { ...first, operation: 'Apply', fieldsV1: marks };
  const others = entries.filter((entry) => !isOurs(entry));
  return merged([...others, ...transferred, ours]).filter(({ fieldsV1 }) => !isEmpty(fieldsV1));
}

/**
 * Converts Antipode's entries to a single Apply entry, and reclaims transferred fields that are no longer desired.
 * An apply removes only those omitted fields that its own manager owned.
 * @param desired the object in the point to be written; if absent, no fields are reclaimed
 * @returns undefined if nothing needs to change, or Antipode has never written the object
 */
export function reclaimedManagedFields(
  live: KubeObject,
  desired?: KubeObject,
): readonly Fields[] | undefined {
  const entries = managedFieldsEntries(live);
  const ours = entries.filter(isOurs);
  const [first] = ours;
  if (first === undefined) return undefined;
  const desiredFields = desired === undefined ? new Map<string, Fields>() : fieldsByEntry(desired);
  const others = entries
    .filter((entry) => !isOurs(entry))
    .map((entry) => {
      const listed = desiredFields.get(idOf(entry));
      // What a controller or an unlisted manager has written here is not part of the desired state.
      const followsSource =
        desired !== undefined &&
        (isTransferred(entry, live) || (listed !== undefined && isUserManager(entry.manager)));
      const gone = followsSource ? subtractFields(entry.fieldsV1, listed ?? {}) : {};
      return { gone, left: { ...entry, fieldsV1: subtractFields(entry.fieldsV1, gone) } };
    });
  const isApplied = ours.every(({ operation }) => operation === 'Apply');
  if (isApplied && others.every(({ gone }) => isEmpty(gone))) return undefined;
  const taken = others.reduce<Fields>((all, { gone }) => unionFields(all, gone), union(ours));
  const reclaimed = [...others.map(({ left }) => left), { ...first, operation: 'Apply', fieldsV1: taken }];
  return reclaimed.filter(({ fieldsV1 }) => !isEmpty(fieldsV1));
}

/** An entry that is older than its object comes from the source. A write in this cluster renews its time. */
const isTransferred = (entry: ManagedFieldsEntry, { metadata }: KubeObject): boolean =>
  entry['subresource'] === undefined &&
  Date.parse(textAt(entry, 'time') ?? '') < Date.parse(metadata.creationTimestamp ?? '');

/** The source may have written an entry after the copy was created, as for a standby. */
function datedBefore(entry: ManagedFieldsEntry, live: KubeObject): ManagedFieldsEntry {
  const created = fromRfc3339(live.metadata.creationTimestamp ?? '');
  if (created === undefined || isTransferred(entry, live)) return entry;
  return { ...entry, time: toRfc3339(instant(created - seconds(1))) };
}

const fieldsByEntry = (desired: KubeObject): ReadonlyMap<string, Fields> =>
  new Map(
    managedFieldsEntries(desired)
      .filter((entry) => entry['subresource'] === undefined)
      .map((entry) => [idOf(entry), entry.fieldsV1]),
  );

const isOurs = ({ manager, subresource }: ManagedFieldsEntry): boolean =>
  manager === FIELD_MANAGER && subresource === undefined;

const union = (entries: readonly ManagedFieldsEntry[]): Fields =>
  entries.reduce<Fields>((all, { fieldsV1 }) => unionFields(all, fieldsV1), {});

/** Kubernetes identifies an entry by these four values. */
const idOf = ({ manager, operation, apiVersion, subresource }: ManagedFieldsEntry): string =>
  JSON.stringify([manager, operation, apiVersion, subresource]);

/** A joined entry keeps the time of the first, so fields that were written in this cluster never count as transferred. */
function merged(entries: readonly ManagedFieldsEntry[]): readonly ManagedFieldsEntry[] {
  return alike(entries, (entry) => [idOf(entry)]).map((same) => ({ ...same[0], fieldsV1: union(same) }));
}

/** Returns the field set of Antipode's own labels and annotations. */
function antipodeMetadataIn(owned: Fields): Fields {
  const maps = ['f:labels', 'f:annotations'].flatMap((map) => {
    const keys = Object.keys(fieldsAt(owned, 'f:metadata', map) ?? {});
    const marks = keys.filter((key) => key.startsWith('f:antipode.dev/'));
    return marks.length === 0 ? [] : [[map, Object.fromEntries(marks.map((key) => [key, {}]))]];
  });
  return maps.length === 0 ? {} : { 'f:metadata': Object.fromEntries(maps) };
}
