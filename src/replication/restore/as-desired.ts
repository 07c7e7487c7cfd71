/**
 * Decides which objects a repeated restore leaves unchanged. Each restored object records the digest of its desired
 * state. While that digest is the same, later changes by an autoscaler, an administrator or a deployment are kept.
 */
import { fieldsAt, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { DESIRED_DIGEST_ANNOTATION, RECOVERY_POINT_ANNOTATION } from '../../api/ownership.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import { objectDigest } from '../objects/digest.ts';
import { managedFieldsEntries } from '../objects/managed-fields.ts';
import { annotatedWith } from './prepare.ts';

/** @param object the complete object, as it will be written */
export function withDesiredDigest(object: KubeObject): KubeObject {
  const recorded = annotatedWith(
    object.metadata.annotations,
    DESIRED_DIGEST_ANNOTATION,
    objectDigest(object),
  );
  return { ...object, metadata: { ...object.metadata, ...recorded } };
}

/** A standby object never matches, because it must be activated. @param wanted includes its digest annotation */
export function isAsDesired(existing: KubeObject, wanted: KubeObject): boolean {
  if (isStandby(existing)) return false;
  const recorded = annotationOf(existing, DESIRED_DIGEST_ANNOTATION);
  if (recorded !== undefined) return recorded === annotationOf(wanted, DESIRED_DIGEST_ANNOTATION);
  // The object was written by the first release, or its annotations had no room for the digest.
  return (
    annotationOf(existing, RECOVERY_POINT_ANNOTATION) === annotationOf(wanted, RECOVERY_POINT_ANNOTATION) &&
    objectDigest(existing) === objectDigest(wanted)
  );
}

const annotationOf = ({ metadata }: KubeObject, name: string): string | undefined =>
  metadata.annotations?.[name];

/**
 * Preserves a replica count that an autoscaler or administrator set in this region, because the workload may be under
 * load. A count of zero is not preserved.
 */
export function withLiveReplicas(wanted: KubeObject, existing: KubeObject): KubeObject {
  const { creationTimestamp = '' } = existing.metadata;
  // Entries transferred from the source are older than this object, so they do not count.
  const isScaled = managedFieldsEntries(existing).some(
    (entry) => entry['subresource'] === 'scale' && (textAt(entry, 'time') ?? '') > creationTimestamp,
  );
  const replicas = numberAt(existing, 'spec', 'replicas') ?? 0;
  if (!isScaled || replicas === 0 || isStandby(existing)) return wanted;
  return { ...wanted, spec: { ...fieldsAt(wanted, 'spec'), replicas } };
}
