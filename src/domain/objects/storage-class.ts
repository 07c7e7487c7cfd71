/**
 * Reads the StorageClass that a PVC or PVC template requests. The logic is shared because a legacy annotation,
 * which many charts still set, takes precedence over the field.
 */

import { fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';

export const STORAGE_CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

/**
 * The name of the class (`''` for no class) and the field of the PVC that specifies it.
 * @returns undefined if the PVC specifies no class, in which case the cluster assigns its default
 */
export function storageClassOf(pvc: unknown): Readonly<{ name: string; field: string }> | undefined {
  const annotated = fieldsAt(pvc, 'metadata', 'annotations')?.[STORAGE_CLASS_ANNOTATION];
  if (typeof annotated === 'string')
    return { name: annotated, field: `metadata.annotations["${STORAGE_CLASS_ANNOTATION}"]` };
  const name = textAt(pvc, 'spec', 'storageClassName');
  return name === undefined ? undefined : { name, field: 'spec.storageClassName' };
}

export const DEFAULT_STORAGE_CLASS = 'storageclass.kubernetes.io/is-default-class';
/** The deprecated annotation, which Kubernetes still honours. */
const BETA_DEFAULT_STORAGE_CLASS = 'storageclass.beta.kubernetes.io/is-default-class';

/** True if PVCs without a class may be assigned this one. */
export const isDefaultStorageClass = ({ metadata: { annotations } }: KubeObject): boolean =>
  [DEFAULT_STORAGE_CLASS, BETA_DEFAULT_STORAGE_CLASS].some((name) => annotations?.[name] === 'true');
