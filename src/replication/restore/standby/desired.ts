/** Computes the desired standby objects for a point, and compares them with those in the recovery cluster. Pure. */
import { annotated, type KubeObject } from '../../../api/object.ts';
import { owningCustomResource } from '../../../domain/data/operators/operator-managed.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import { differences } from '../../../domain/data/standby/differences.ts';
import { inert } from '../../../domain/data/standby/inert.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { OpenPoint, TransformedPoint } from '../../engine.ts';
import { crdKeysByKind } from '../../objects/crds.ts';
import { objectDigest } from '../../objects/digest.ts';
import { normalize, normalizeWithoutOwners } from '../../objects/normalize.ts';
import type { Live } from './live.ts';

/** Records the digest of the desired object at write time, which reveals fields that are no longer desired. */
export const STANDBY_DIGEST_ANNOTATION = 'antipode.dev/standby-digest';

export interface DesiredStandby {
  /** The objects by key, in restore order. */
  readonly objects: ReadonlyMap<string, KubeObject>;
  /** The number of objects that are held back, by reason. */
  readonly heldBack: ReadonlyMap<string, number>;
  /** Why an object could not be prepared for the recovery region, by key. */
  readonly failed: ReadonlyMap<string, string>;
}

export function desiredStandby(point: TransformedPoint): DesiredStandby {
  const keys = point.manifest.units.flatMap((unit) => unit.objects);
  const crds = crdKeysByKind(keys, point);
  const objects = new Map<string, KubeObject>();
  const heldBack = new Map<string, number>();
  const holdBack = (reason: string) => heldBack.set(reason, (heldBack.get(reason) ?? 0) + 1);
  const failed = new Map<string, string>();
  for (const key of keys) {
    const object = point.object(key);
    if (object === undefined) {
      failed.set(key, point.failures.get(key) ?? `${key} is not in ${point.manifest.name}`);
      continue;
    }
    const definedBy = crds.get(kindOf(object));
    const crd = definedBy === undefined ? undefined : point.object(definedBy);
    const standby = inert(object, crd);
    if (standby.kind === 'held-back') holdBack(standby.reason);
    else if (crd !== undefined && inert(crd).kind === 'held-back') holdBack('its CRD is held back');
    else if (owningCustomResource(object, point) !== undefined) holdBack("its owner's operator creates it");
    else objects.set(key, withDigest(standby.object));
  }
  return { objects, heldBack, failed };
}

const withDigest = (object: KubeObject): KubeObject =>
  annotated(object, { [STANDBY_DIGEST_ANNOTATION]: objectDigest(object) });

/** Wraps the desired objects in an OpenPoint, so that the normal restore code can write them. */
export function standbyPoint(
  point: OpenPoint,
  objects: DesiredStandby['objects'],
  keys: ReadonlySet<string>,
): OpenPoint {
  const { manifest } = point;
  return {
    manifest: { ...manifest, objects: manifest.objects.filter(({ key }) => keys.has(key)) },
    digest: point.digest,
    object: (key) => objects.get(key),
  };
}

// Decides what to do with each standby object, given its live state in the recovery cluster.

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
