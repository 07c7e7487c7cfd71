/** Computes the desired standby objects for a point, and which objects are held back until a failover. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { owningCustomResource } from '../../../domain/data/operators/operator-managed.ts';
import { inert } from '../../../domain/data/standby/inert.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { OpenPoint, TransformedPoint } from '../../engine.ts';
import { crdKeysByKind } from '../../objects/crds.ts';
import { objectDigest } from '../../objects/digest.ts';

/** Records the digest of the desired object at write time, which reveals fields that are no longer desired. */
export const STANDBY_DIGEST_ANNOTATION = 'antipode.dev/standby-digest';

export interface DesiredStandby {
  /** The objects by key, in restore order. */
  readonly objects: ReadonlyMap<string, KubeObject>;
  /** Why each object is held back, by key. */
  readonly heldBack: ReadonlyMap<string, string>;
  /** Why an object could not be prepared for the recovery region, by key. */
  readonly failed: ReadonlyMap<string, string>;
}

export function desiredStandby(point: TransformedPoint): DesiredStandby {
  const keys = point.manifest.units.flatMap((unit) => unit.objects);
  const crds = crdKeysByKind(keys, point);
  const objects = new Map<string, KubeObject>();
  const heldBack = new Map<string, string>();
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
    if (standby.kind === 'held-back') heldBack.set(key, standby.reason);
    else if (crd !== undefined && inert(crd).kind === 'held-back') heldBack.set(key, 'its CRD is held back');
    else if (owningCustomResource(object, point) !== undefined)
      heldBack.set(key, "its owner's operator creates it");
    else objects.set(key, withDigest(standby.object));
  }
  return { objects, heldBack, failed };
}

function withDigest(object: KubeObject): KubeObject {
  const annotations = {
    ...object.metadata.annotations,
    [STANDBY_DIGEST_ANNOTATION]: objectDigest(object),
  };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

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
