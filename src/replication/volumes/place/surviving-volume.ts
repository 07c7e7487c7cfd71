/** Binds a PVC to the volume that survived its deletion, and recognises such a PVC afterwards. */
import type { KubeObject } from '../../../api/object.ts';
import { INSTEAD_OF_ANNOTATION, isUsedInsteadOf } from '../../../domain/data/volumes/surviving-volume.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { PERSISTENT_VOLUMES } from '../../../system/kube/resource-types.ts';
import { volumeOfClaim } from '../persistent-volumes.ts';

/** Reserves the volume for the next PVC of that name, unless it has changed since it was read. @throws KubeError */
export async function reserveSurvivor(
  { metadata }: KubeObject,
  { name }: PointManifest,
  target: Cluster,
  signal: AbortSignal,
): Promise<undefined> {
  const patch = {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { [INSTEAD_OF_ANNOTATION]: name } },
    spec: { claimRef: { uid: null, resourceVersion: null } },
  };
  await target.mergePatch(PERSISTENT_VOLUMES, metadata, patch, signal);
}

/** Returns the PVC's volume if it stands in for the data of this recovery point. @throws KubeError */
export async function survivorOf(
  pvc: KubeObject,
  manifest: PointManifest,
  target: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  if (target.name !== manifest.sourceRegion) return undefined;
  const volume = await volumeOfClaim(pvc, target, signal);
  return volume !== undefined && isUsedInsteadOf(volume, manifest) ? volume : undefined;
}
