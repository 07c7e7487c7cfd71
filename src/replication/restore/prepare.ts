/**
 * Prepares an object for writing to the target: normalises it, keeps the user's choices, adds Antipode's ownership
 * label and the digest of its desired state, and rewrites its owner references to the uids in the target.
 */

import { fieldsAt, numberAt, pick, textAt } from '../../api/fields.ts';
import { annotated, type KubeObject, type OwnerReference, withMetadata } from '../../api/object.ts';
import {
  DESIRED_DIGEST_ANNOTATION,
  RECOVERY_POINT_ANNOTATION,
  SCENARIO_LABEL,
  SOURCE_UID_ANNOTATION,
  scenarioLabel,
} from '../../api/ownership.ts';
import { sumOf } from '../../domain/base/quantity.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import { DATA_ANNOTATION, NOT_MOVED_ANNOTATION } from '../../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { withChoices } from '../objects/choices.ts';
import { objectDigest } from '../objects/digest.ts';
import { withoutKeys } from '../objects/editing.ts';
import { managedFieldsEntries } from '../objects/managed-fields.ts';

/** An owner with its uid in the target. */
export interface ResolvedOwner {
  readonly owner: OwnerReference;
  /** Undefined when the target does not have it. */
  readonly uid: string | undefined;
}

export interface Prepared {
  readonly object: KubeObject;
  /** Owners that do not exist in the target. The object is written without them. */
  readonly lostOwners: readonly OwnerReference[];
}

/** @param owners one for each owner reference of `captured` */
export function prepare(
  captured: KubeObject,
  owners: readonly ResolvedOwner[],
  scenario: { readonly namespace: string; readonly name: string },
  point: Pick<PointManifest, 'name'>,
  isSourceRegion = false,
): Prepared {
  const plain = withChoices(captured, isSourceRegion);
  const { ownerReferences: _, ...metadata } = plain.metadata;
  const ownerReferences = owners.flatMap(({ owner, uid }) => (uid === undefined ? [] : { ...owner, uid }));
  const lostOwners = owners.flatMap(({ owner, uid }) => (uid === undefined ? owner : []));
  const sourceUid = captured.metadata.uid;
  const { annotations } =
    sourceUid === undefined
      ? metadata
      : annotatedWith(metadata.annotations, SOURCE_UID_ANNOTATION, sourceUid);
  const object = {
    ...plain,
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, [SCENARIO_LABEL]: scenarioLabel(scenario) },
      ...annotatedWith(annotations, RECOVERY_POINT_ANNOTATION, point.name),
      ...(ownerReferences.length === 0 ? {} : { ownerReferences }),
    },
  };
  return { object, lostOwners };
}

/** Preserves a PVC's data annotations, which may be the only remaining record of its data in the target. */
export function withDataNotes(object: KubeObject, existing: KubeObject): KubeObject {
  const notes = pick(existing.metadata.annotations, [DATA_ANNOTATION, NOT_MOVED_ANNOTATION]);
  return Object.keys(notes).length === 0 ? object : annotated(object, notes);
}

/** The Kubernetes limit on the total size of an object's annotations (apimachinery, TotalAnnotationSizeLimitB). */
const ANNOTATIONS_LIMIT_BYTES = 256 * 1024;

/** Adds an annotation unless that would exceed the limit. Ownership depends only on the label, so this is safe. */
function annotatedWith(
  before: Readonly<Record<string, string>> | undefined,
  name: string,
  value: string,
): Pick<KubeObject['metadata'], 'annotations'> {
  const annotations = { ...before, [name]: value };
  const bytes = sumOf(Object.entries(annotations).flat(), (text) => Buffer.byteLength(text));
  if (bytes <= ANNOTATIONS_LIMIT_BYTES) return { annotations };
  return before === undefined ? {} : { annotations: before };
}

// Decides which objects a repeated restore leaves unchanged. Each restored object records the digest of its desired
// state. While that digest is the same, later changes by an autoscaler, an administrator or a deployment are kept.

/** @param object the complete object, as it will be written */
export function withDesiredDigest(object: KubeObject): KubeObject {
  const { annotations } = object.metadata;
  return withMetadata(object, annotatedWith(annotations, DESIRED_DIGEST_ANNOTATION, objectDigest(object)));
}

/**
 * For a custom resource whose operator may copy its annotations into a Pod template, where each change restarts the
 * Pods. A copy keeps the annotations that are the same in every move, and the original gets none.
 */
export function withLastingMarks(
  { metadata, ...object }: KubeObject,
  captured: KubeObject,
  existing: KubeObject | undefined,
): KubeObject {
  const uid = existing?.metadata.uid;
  const isOriginal =
    existing !== undefined &&
    uid !== undefined &&
    annotationOf(existing, SOURCE_UID_ANNOTATION) === undefined &&
    [captured.metadata.uid, annotationOf(captured, SOURCE_UID_ANNOTATION)].includes(uid);
  const added = isOriginal ? [SOURCE_UID_ANNOTATION, DESIRED_DIGEST_ANNOTATION] : [];
  const annotations = withoutKeys(metadata.annotations, [RECOVERY_POINT_ANNOTATION, ...added]) ?? {};
  return { ...object, metadata: { ...metadata, annotations } };
}

/** A standby object never matches, because it must be activated. @param wanted includes its digest annotation */
export function isAsDesired(existing: KubeObject, wanted: KubeObject): boolean {
  if (isStandby(existing)) return false;
  const recorded = annotationOf(existing, DESIRED_DIGEST_ANNOTATION);
  if (recorded !== undefined) return recorded === annotationOf(wanted, DESIRED_DIGEST_ANNOTATION);
  // The object was written by the first release, is an operator's original, or its annotations had no room for the digest.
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
