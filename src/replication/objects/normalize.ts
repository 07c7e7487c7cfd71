/**
 * Converts an object to its cluster-independent normal form: what a user or tool specified, without the fields that
 * the API server or controllers filled in. Digests and restores both start from this form, so every remaining field
 * is compared and written to the other region.
 */

import { definedFields, omit } from '../../api/fields.ts';
import type { KubeObject, OwnerReference } from '../../api/object.ts';
import {
  CHOSEN_ANNOTATION,
  DESIRED_DIGEST_ANNOTATION,
  RECOVERY_POINT_ANNOTATION,
  SCENARIO_LABEL,
  SOURCE_UID_ANNOTATION,
  START_ANNOTATION_PREFIX,
  UNFENCED_ANNOTATION,
  WAS_RUNNING_ANNOTATION,
} from '../../api/ownership.ts';
import { DATA_ANNOTATION, NOT_MOVED_ANNOTATION } from '../../domain/data/volumes/pvc-data-state.ts';
import { LAST_APPLIED } from '../../domain/objects/labels.ts';
import { POINT_FORMAT, type PointFormat } from '../../domain/objects/point-format/point.ts';
import { withoutKeys } from './editing.ts';
import { ruleFor } from './normalize-kinds.ts';
import { withoutPlatformState } from './normalize-platforms.ts';

/**
 * The next `kubectl apply` needs {@link LAST_APPLIED} to remove fields that were deleted from its file, so it is
 * preserved. Format 1 digests exclude it.
 */
const stateAnnotations = (format: PointFormat): readonly string[] =>
  format === 1 ? [LAST_APPLIED, ...STATE_ANNOTATIONS] : STATE_ANNOTATIONS;

/** Annotations that are state, on any kind. A trailing slash means everything below the prefix. */
export const STATE_ANNOTATIONS: readonly string[] = [
  'deployment.kubernetes.io/',
  'deprecated.daemonset.template.generation',
  'control-plane.alpha.kubernetes.io/leader',
  'autoscaling.alpha.kubernetes.io/',
  'endpoints.kubernetes.io/last-change-trigger-time',
  RECOVERY_POINT_ANNOTATION,
  DESIRED_DIGEST_ANNOTATION,
  SOURCE_UID_ANNOTATION,
  CHOSEN_ANNOTATION,
  UNFENCED_ANNOTATION,
  WAS_RUNNING_ANNOTATION,
  START_ANNOTATION_PREFIX,
  DATA_ANNOTATION,
  NOT_MOVED_ANNOTATION,
  // Velero adds these to a PVC when it takes a snapshot. Settings such as `backup.velero.io/backup-volumes` come from
  // the user and are kept.
  'velero.io/volume-snapshot-name',
  'velero.io/data-upload-name',
  'velero.io/csi-volumesnapshot-handle',
  'velero.io/csi-volumesnapshot-restore-size',
  'velero.io/csi-driver-name',
  'velero.io/csi-vsc-deletion-policy',
  'restore.velero.io/must-include-additional-items',
];

/** Labels from an earlier recovery by Antipode or Velero. A restore writes its own. */
const STATE_LABELS: readonly string[] = [
  SCENARIO_LABEL,
  'velero.io/backup-name',
  'velero.io/restore-name',
  'velero.io/volume-snapshot-name',
];

/** Finalizers that Kubernetes manages itself. The target cluster adds its own. */
const BUILT_IN_FINALIZERS = /^(foregroundDeletion|orphan|kubernetes|([a-z0-9-]+\.)*kubernetes\.io\/.*)$/;

/**
 * @param format the format of the point whose digests it is compared with; absent for the form that is written,
 *   which also lacks the state of platform controllers
 * @returns a new object; `object` is unchanged. `normalize(normalize(x))` equals `normalize(x)`.
 * Owner references keep the owner's name but get an empty uid. Every server rejects that, so a reference that was
 * accidentally not rebuilt cannot point at the wrong object.
 */
export function normalize(object: KubeObject, format?: PointFormat): KubeObject {
  return format === undefined
    ? withoutPlatformState(digestForm(object, POINT_FORMAT))
    : digestForm(object, format);
}

function digestForm(object: KubeObject, format: PointFormat): KubeObject {
  const rule = ruleFor(object);
  const body = rule.body(omit(object, ['apiVersion', 'kind', 'metadata', 'status']), format);
  const { name, namespace, labels, annotations, ownerReferences, finalizers } = object.metadata;
  const kept = {
    namespace,
    labels: withoutKeys(labels, [...STATE_LABELS, ...rule.labels]),
    annotations: withoutKeys(annotations, [...stateAnnotations(format), ...rule.annotations]),
    ownerReferences: nonEmpty(ownerReferences?.map(withoutUid)),
    finalizers: nonEmpty(finalizers?.filter((finalizer) => !BUILT_IN_FINALIZERS.test(finalizer))),
  };
  const { apiVersion, kind } = object;
  return { ...body, apiVersion, kind, metadata: { name, ...definedFields(kept) } };
}

function withoutUid(owner: OwnerReference): OwnerReference {
  const { apiVersion, kind, name, controller, blockOwnerDeletion } = owner;
  return { apiVersion, kind, name, uid: '', ...definedFields({ controller, blockOwnerDeletion }) };
}

function nonEmpty<T>(array: readonly T[] | undefined): readonly T[] | undefined {
  return array === undefined || array.length === 0 ? undefined : array;
}

/** Like {@link normalize}, but also without the owner references, whose uids differ between clusters. */
export function normalizeWithoutOwners(object: KubeObject): KubeObject {
  const plain = normalize(object);
  const { ownerReferences: _, ...metadata } = plain.metadata;
  return { ...plain, metadata };
}
