/**
 * A volume with the policy Retain outlives its PVC, and may have writes that no recovery point has. It may also have
 * the very damage that the user wants to undo. So a restore uses it only on request, or if the PVC would otherwise get
 * no data, and names it in every other case. Pure.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { KEPT_LABEL, PURPOSE_LABEL } from '../../../api/ownership.ts';
import { fromRfc3339 } from '../../base/time.ts';
import type { PointManifest, SourceVolume } from '../../objects/point-format/point.ts';

/** On a PersistentVolume: the recovery point whose restore binds the PVC to it, instead of restoring the data. */
export const INSTEAD_OF_ANNOTATION = 'antipode.dev/instead-of';

export type CapturedPoint = Pick<PointManifest, 'name' | 'capturedAt'>;

export const namesPvc = (volume: KubeObject, { metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  textAt(volume, 'spec', 'claimRef', 'namespace') === metadata.namespace &&
  textAt(volume, 'spec', 'claimRef', 'name') === metadata.name;

/** The unused volumes that still name the PVC, so that they are no other owner's. The mover's do not count. */
export const survivorsOf = (pvc: KubeObject, volumes: readonly KubeObject[]): readonly KubeObject[] =>
  volumes.filter(
    (volume) =>
      namesPvc(volume, pvc) &&
      volume.metadata.deletionTimestamp === undefined &&
      volume.metadata.labels?.[PURPOSE_LABEL] === undefined &&
      (textAt(volume, 'status', 'phase') === 'Available' ||
        (isReleased(volume) && textAt(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Retain')),
  );

export const isReleased = (volume: KubeObject): boolean => textAt(volume, 'status', 'phase') === 'Released';

export const isUsedInsteadOf = ({ metadata }: KubeObject, point: CapturedPoint): boolean =>
  metadata.annotations?.[INSTEAD_OF_ANNOTATION] === point.name;

/** A rebuilt cluster may have an empty volume of the same name, so the volume must be older than the point. */
export function wasCapturedFrom(
  { metadata }: KubeObject,
  source: SourceVolume | undefined,
  { capturedAt }: CapturedPoint,
): boolean {
  const createdAt = fromRfc3339(metadata.creationTimestamp) ?? Infinity;
  return metadata.name === source?.name && createdAt <= (fromRfc3339(capturedAt) ?? 0);
}

export const howToUse = (volume: string, { name }: CapturedPoint): string =>
  `run kubectl annotate --overwrite pv ${volume} ${INSTEAD_OF_ANNOTATION}=${name}, and restore again with --point ${name}`;

export const describeUsed = ({ metadata }: KubeObject, { name }: CapturedPoint): string =>
  `it has its surviving PersistentVolume ${metadata.name} instead of a copy from ${name}`;

/** Fences and in-place restores report the volumes that they retain themselves. */
export const describeUnused = (
  pvc: KubeObject,
  volumes: readonly KubeObject[],
  point: CapturedPoint,
): readonly string[] =>
  survivorsOf(pvc, volumes)
    .filter((volume) => isReleased(volume) && volume.metadata.labels?.[KEPT_LABEL] === undefined)
    .map(
      ({ metadata: { name } }) =>
        `PersistentVolume ${name} survived the deleted PVC and may have newer data than ${point.name}. To use it instead, delete the PVC and its workload, ${howToUse(name, point)}`,
    );
