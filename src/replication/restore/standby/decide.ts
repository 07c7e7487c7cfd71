/** Decides what to do with each standby object, given its live state in the recovery cluster. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import { differences } from '../../../domain/data/standby/differences.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import { objectDigest } from '../../objects/digest.ts';
import { normalize, normalizeWithoutOwners } from '../../objects/normalize.ts';
import { type DesiredStandby, STANDBY_DIGEST_ANNOTATION } from './desired.ts';
import type { Live } from './live.ts';

export type StandbyDecision =
  | { readonly kind: 'missing' }
  | { readonly kind: 'as-desired' }
  /** The desired state has changed since the object was written. */
  | { readonly kind: 'outdated' }
  /** The object has been modified since it was written. */
  | { readonly kind: 'drifted'; readonly fields: readonly string[] }
  /** An execution has activated the object, so it is no longer part of the standby. */
  | { readonly kind: 'in-use' }
  | { readonly kind: 'being-deleted' };

export function decideStandby(desired: KubeObject, live: KubeObject | undefined): StandbyDecision {
  if (live === undefined) return { kind: 'missing' };
  if (!isStandby(live)) return { kind: 'in-use' };
  if (live.metadata.deletionTimestamp !== undefined) return { kind: 'being-deleted' };
  if (recordedDigest(live) !== recordedDigest(desired)) return { kind: 'outdated' };
  const fields = fieldsThatDiffer(desired, live);
  return fields.length === 0 ? { kind: 'as-desired' } : { kind: 'drifted', fields };
}

/** Returns the desired fields that the live object does not match. Extra live fields are ignored. */
export function fieldsThatDiffer(desired: KubeObject, live: KubeObject): readonly string[] {
  if (objectDigest(desired) === objectDigest(live)) return [];
  // Owner references are compared at write time, using the uids in the target.
  return differences(normalizeWithoutOwners(desired), normalize(live));
}

const recordedDigest = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[STANDBY_DIGEST_ANNOTATION];

/** Deleting these kinds would remove more than the standby created. */
const NEVER_REMOVED: ReadonlySet<string> = new Set([
  'CustomResourceDefinition.apiextensions.k8s.io',
  'Namespace',
  'PersistentVolume',
  'PersistentVolumeClaim',
]);

export const isRemovable = (object: KubeObject): boolean =>
  isStandby(object) && object.metadata.deletionTimestamp === undefined && !NEVER_REMOVED.has(kindOf(object));

/**
 * Returns the standby objects that are no longer desired, because they were deleted in the source or are now held
 * back. Objects that merely failed to be prepared this time are kept.
 */
export function toPrune(
  live: ReadonlyMap<string, Live>,
  { objects, failed }: Pick<DesiredStandby, 'objects' | 'failed'>,
): readonly Live[] {
  return [...live].flatMap(([key, found]) =>
    objects.has(key) || failed.has(key) || !isRemovable(found.object) ? [] : [found],
  );
}
