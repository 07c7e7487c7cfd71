/**
 * Reads a region's volumes and StorageClasses to predict which volume a PVC would get. Dry runs, restores and
 * readiness checks all use this, so that they agree.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { traitsOf } from '../../../domain/data/volumes/methods.ts';
import { requestedStrategy } from '../../../domain/data/volumes/requested-strategy.ts';
import { isShared } from '../../../domain/data/volumes/storage.ts';
import { decideVolumeBinding, type VolumeBinding } from '../../../domain/data/volumes/volume-binding.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import { type KindName, unlessForbidden } from '../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import type { SharedLists } from '../verify/shared-lists.ts';

export interface BindingRequest {
  /** The PVC to create in the region, or the one that exists there. */
  readonly claim: KubeObject;
  /** Its entry in the recovery point, if any. */
  readonly volume: PointVolume | undefined;
  /** The current spec, which may have changed since the outage. Default: the spec at the time of the capture. */
  readonly request?: VolumesSpec | undefined;
  /** Set for a PVC that is to be created in the region where this point was captured. */
  readonly capturedHere?: PointManifest | undefined;
  /** StorageClasses that are restored with the recovery point. Default: none. */
  readonly classes?: readonly KubeObject[];
}

export interface PredictedBinding {
  readonly placement: VolumeBinding;
  /** The region's PersistentVolumes. */
  readonly volumes: readonly KubeObject[];
}

export const ifCapturedIn = (region: string, manifest: PointManifest): PointManifest | undefined =>
  manifest.sourceRegion === region ? manifest : undefined;

/** @throws KubeError */
export async function predictVolumeBinding(
  { claim, volume, request, capturedHere, classes = [] }: BindingRequest,
  lists: SharedLists,
  signal: AbortSignal,
): Promise<PredictedBinding> {
  // Without permission to list them, the PVC is created as if there were none, and checked once it is bound.
  const listed = (kind: KindName) =>
    unlessForbidden(lists.list(kind, {}, signal), new Map<string, KubeObject>());
  const [existingClasses, volumesByName] = await Promise.all([
    listed(STORAGE_CLASSES),
    listed(PERSISTENT_VOLUMES),
  ]);
  const volumes = [...volumesByName.values()];
  const { namespace = '', name } = claim.metadata;
  const isExcludedNow =
    request !== undefined && requestedStrategy(`${namespace}/${name}`, request) === 'Exclude';
  const traits = volume && traitsOf(volume);
  const isReadableInSource = traits?.restoredBy === 'native' && traits.location !== 'recovery-region';
  const placement = decideVolumeBinding({
    claim,
    sourceVolume: volume?.volume,
    capturedHere,
    isCopied: capturedHere === undefined ? traits !== undefined : isReadableInSource,
    isShared: volume?.strategy === 'Shared' || isShared(volume?.volume, request ?? {}),
    isExcluded: volume?.onPurpose === true || isExcludedNow,
    classes: [
      ...existingClasses.values(),
      ...classes.filter(({ metadata }) => !existingClasses.has(metadata.name)),
    ],
    volumes,
  });
  return { placement, volumes };
}
