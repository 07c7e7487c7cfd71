/** Reads the PersistentVolumes behind PVCs, and sets their reclaim policy. */

import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { KEPT_LABEL, PURPOSE_LABEL } from '../../api/ownership.ts';
import { nodesAttaching } from '../../domain/data/volumes/attachments.ts';
import { folderOf, isProvisioned, overlappingVolumes } from '../../domain/data/volumes/folders.ts';
import { mayDelete, type Permit, reclaimPolicyOf } from '../../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { getOne, listOf, patchOne } from '../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, STORAGE_CLASSES } from '../../system/kube/resource-types.ts';
import { ALIAS_LABEL, ATTACHMENT, LIVE_LABEL, volumeNameOf } from './kinds.ts';

/** On a staging PVC: the UID of the volume that was provisioned for its predecessor, and that a hand-over gave back. */
export const TAKEN_BACK_ANNOTATION = 'antipode.dev/taken-back';

/** Whether a StorageClass provisioned the volume for this PVC, so that it holds no other data. */
export const isProvisionedFor = (volume: KubeObject, claim: KubeObject): boolean =>
  isProvisioned(volume) &&
  // Most provisioners name a volume after its PVC's UID, which holds even if the API servers' clocks disagree.
  (volume.metadata.name.endsWith(`-${claim.metadata.uid}`) ||
    (claim.metadata.namespace === MOVER_NAMESPACE &&
      claim.metadata.annotations?.[TAKEN_BACK_ANNOTATION] === (volume.metadata.uid ?? '')) ||
    (volume.metadata.creationTimestamp ?? '') >= (claim.metadata.creationTimestamp ?? ''));

/** @throws KubeError */
export async function volumeOfClaim(
  claim: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const name = volumeNameOf(claim);
  return name === undefined ? undefined : getOne(region, PERSISTENT_VOLUMES, { name }, signal);
}

/** @returns undefined also if there is no name, or it is empty. @throws KubeError */
export const storageClassNamed = async (name: string | undefined, region: Cluster, signal: AbortSignal) =>
  name === undefined || name === '' ? undefined : getOne(region, STORAGE_CLASSES, { name }, signal);

/** The other volumes that use the folder of this one. @throws KubeError */
export async function volumesInFolderOf(
  volume: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  return folderOf(volume) === undefined
    ? []
    : overlappingVolumes(volume, await listOf(region, PERSISTENT_VOLUMES, {}, signal));
}

/**
 * Makes Kubernetes delete a volume with its data, as soon as it has no PVC. Nothing else sets that reclaim policy.
 * @param also other changes for the same write
 * @throws KubeError
 */
export async function deleteVolume(
  { subject: volume }: Permit<KubeObject>,
  region: Cluster,
  signal: AbortSignal,
  also?: { readonly metadata: object; readonly spec: object },
): Promise<void> {
  const patch = { ...also, spec: { ...also?.spec, persistentVolumeReclaimPolicy: 'Delete' } };
  if (also !== undefined || reclaimPolicyOf(volume) !== 'Delete')
    await patchOne(region, volume, patch, signal);
}

/** @throws KubeError */
export async function keepVolume(volume: KubeObject, region: Cluster, signal: AbortSignal): Promise<void> {
  if (reclaimPolicyOf(volume) !== 'Retain')
    await patchOne(region, volume, { spec: { persistentVolumeReclaimPolicy: 'Retain' } }, signal);
}

/**
 * Decides whether the volume of a temporary PVC goes with it, whatever its class says. Any PVC can bind a retained
 * volume whose claimRef a user has removed.
 * @param isOwn whether the volume was made for this PVC
 * @throws KubeError
 */
export async function discardVolumeOf(
  claim: KubeObject,
  region: Cluster,
  signal: AbortSignal,
  isOwn: (volume: KubeObject, claim: KubeObject) => boolean = isProvisionedFor,
): Promise<void> {
  const volume = await volumeOfClaim(claim, region, signal);
  if (volume === undefined) return;
  const mayHoldOtherData =
    !isOwn(volume, claim) ||
    volume.metadata.labels?.[KEPT_LABEL] !== undefined ||
    (await volumesInFolderOf(volume, region, signal)).length > 0;
  const verdict = mayDelete(volume, { kind: 'ScratchVolume', mayHoldOtherData });
  await (verdict.isGranted ? deleteVolume(verdict, region, signal) : keepVolume(volume, region, signal));
}

/**
 * An application that starts on a mover's node inherits the attachment of its alias. Deleting the alias would leave it
 * terminating, and the attacher would then refuse to repair that attachment. So it stays until the volume is detached.
 * @returns whether one of `objects` is such an alias
 * @throws KubeError
 */
export async function findAttachedAliases(
  objects: readonly KubeObject[],
  region: Cluster,
  signal: AbortSignal,
): Promise<(object: KubeObject) => boolean> {
  // The aliases of a staging volume have fixed names, and its hand-over waits for their detachment instead.
  const wasAttached = ({ metadata: { labels = {}, finalizers = [] } }: KubeObject): boolean =>
    labels[ALIAS_LABEL] !== undefined &&
    (labels[PURPOSE_LABEL] !== 'staging' || labels[LIVE_LABEL] !== undefined) &&
    finalizers.some((name) => name.startsWith('external-attacher/'));
  const attachments = objects.some(wasAttached) ? await listOf(region, ATTACHMENT, {}, signal) : [];
  return (one) => wasAttached(one) && nodesAttaching(one.metadata.name, attachments).length > 0;
}

/** Whether the volume outlives its PVC. */
export const isRetained = (volume: KubeObject | undefined): boolean =>
  textAt(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Retain';
