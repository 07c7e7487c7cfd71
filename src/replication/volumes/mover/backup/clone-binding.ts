/** Kubernetes ignores `dataSource` when it binds a PVC, so a clone can get an unused volume with unrelated data. */

import { textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { isCloneInProgress } from '../../../../domain/data/volumes/provisioning.ts';
import { unusedVolumeFor } from '../../../../domain/data/volumes/volume-binding.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { storageClassOf } from '../../../../domain/objects/storage-class.ts';
import { getOne, listOf } from '../../../../system/kube/requests.ts';
import { EVENTS, PERSISTENT_VOLUMES, PVCS, STORAGE_CLASSES } from '../../../../system/kube/resource-types.ts';
import { isProvisionedFor, volumeOfClaim } from '../../persistent-volumes.ts';
import { whySecretIsMissing } from '../class-secrets.ts';
import { type CloneSource, cloneClaim, type Workspace } from '../source-volumes.ts';

/** @returns why the clone would not get a new volume, with the fix. @throws KubeError */
export async function whyNotCloneable(
  source: Pick<CloneSource, 'claim' | 'driver' | 'properties'>,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { region } = workspace;
  const clone = cloneClaim(source, workspace);
  if (storageClassOf(clone)?.name === '')
    return `it has no StorageClass, so ${region.name} cannot clone its snapshot. Set cloneStorageClass or clone: Never for ${source.driver} in spec.replication.volumes.drivers`;
  const [classes, volumes] = await Promise.all([
    listOf(region, STORAGE_CLASSES, {}, signal),
    listOf(region, PERSISTENT_VOLUMES, {}, signal),
  ]);
  const { cloneStorageClass } = source.properties;
  const requested = classes.find(({ metadata }) => metadata.name === storageClassOf(clone)?.name);
  // Another provisioner may ignore the data source, and the copy would then be of an empty volume.
  if (cloneStorageClass !== undefined && textAt(requested, 'provisioner') !== source.driver)
    return `${region.name} has no StorageClass ${cloneStorageClass} with the provisioner ${source.driver}. Create it, or change cloneStorageClass in spec.replication.volumes.drivers`;
  const secretProblem = requested && (await whySecretIsMissing(clone, requested, region, signal));
  if (secretProblem !== undefined)
    return `${secretProblem}. Use the strategy SnapshotHandle, or set cloneStorageClass or clone: Never for ${source.driver} in spec.replication.volumes.drivers`;
  const unused = unusedVolumeFor({ claim: clone, classes, volumes });
  return (
    unused &&
    `${region.name} would bind the clone of its snapshot to the unused PersistentVolume ${unused}, which has other data. Reserve ${unused} with spec.claimRef, or delete it`
  );
}

/** An unused volume may also appear after the check above. @returns why the copy must not count. @throws KubeError */
export async function whyNotTheClone(
  { region, name }: Pick<Workspace, 'region' | 'name'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const clone = await getOne(region, PVCS, { namespace: MOVER_NAMESPACE, name }, signal);
  if (clone === undefined) return 'the clone of its snapshot was deleted';
  const volume = await volumeOfClaim(clone, region, signal);
  return volume === undefined || isProvisionedFor(volume, clone)
    ? undefined
    : `the clone of its snapshot was bound to the existing PersistentVolume ${volume.metadata.name}`;
}

/**
 * ceph-csi mounts the root of the whole file system for a view of a snapshot whose volume has been deleted.
 * @param volume the PersistentVolume of which the snapshot was taken
 * @returns why the copy must not count. @throws KubeError
 */
export async function whyViewIsOrphaned(
  { properties }: Pick<CloneSource, 'properties'>,
  { metadata: { name } }: KubeObject,
  region: Workspace['region'],
  signal: AbortSignal,
): Promise<string | undefined> {
  if (properties.clone !== 'ReadOnly') return undefined;
  const volume = await getOne(region, PERSISTENT_VOLUMES, { name }, signal);
  const isKept =
    textAt(volume, 'status', 'phase') === 'Bound' ||
    textAt(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Retain';
  return isKept ? undefined : 'its volume was deleted, so the view of its snapshot may show other data';
}

/** @throws KubeError */
export async function isCloning(
  { properties }: CloneSource,
  { region, name }: Pick<Workspace, 'region' | 'name'>,
  signal: AbortSignal,
): Promise<boolean> {
  const [clone, events] = await Promise.all([
    getOne(region, PVCS, { namespace: MOVER_NAMESPACE, name }, signal),
    // The Pod has the same name.
    listOf(
      region,
      EVENTS,
      { namespace: MOVER_NAMESPACE, fieldSelector: `involvedObject.name=${name}` },
      signal,
    ),
  ]);
  return clone !== undefined && isCloneInProgress(clone, events, properties.clone);
}
