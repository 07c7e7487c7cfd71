/**
 * Makes the data of a tenant's PVC readable in the mover's namespace: as a clone of a snapshot, or as a second
 * PersistentVolume for the same storage. No mover Pod and no credential ever enters the tenant's namespace.
 */
import { arrayAt, fieldsAt, omit, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import { type Clock, millis } from '../../../domain/base/time.ts';
import { secretsOfPvc } from '../../../domain/data/mover/secret-templates.ts';
import { requestedBytes } from '../../../domain/data/mover/staging-size.ts';
import type { DriverProperties } from '../../../domain/data/volumes/drivers.ts';
import { isCloneInProgress } from '../../../domain/data/volumes/provisioning.ts';
import { isBoundTo, unusedVolumeFor } from '../../../domain/data/volumes/volume-binding.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import { denialOf, mayReadIn, toUse } from '../../../domain/records/access/grant.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { enforce, grantOf, sharedClient } from '../../../system/kube/confined-cluster.ts';
import { getOne, listOf } from '../../../system/kube/requests.ts';
import {
  EVENTS,
  PERSISTENT_VOLUMES,
  PVCS,
  SECRETS,
  STORAGE_CLASSES,
} from '../../../system/kube/resource-types.ts';
import { createImport } from '../fill/import.ts';
import type { NameConflict } from '../fill/name-conflict.ts';
import { withSnapshotSource } from '../fill/pvc-data-sources.ts';
import { ALIAS_LABEL, modeOf, type OwnerMetadata } from '../kinds.ts';
import { isProvisionedFor, isRetained, volumeOfClaim } from '../persistent-volumes.ts';
import type { TakenSnapshot } from '../snapshot/snapshots.ts';

interface Workspace {
  readonly region: Cluster;
  /** Of all objects that are created. */
  readonly name: string;
  readonly marks: OwnerMetadata;
}

/** A PVC in the mover's namespace. */
export const moverClaim = ({ name, marks }: Omit<Workspace, 'region'>, spec: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: MOVER_NAMESPACE, name, ...marks },
  spec,
});

/** The PVC or PersistentVolume with which its storage is used as a raw device. */
export const asDevice = (object: KubeObject): KubeObject => ({
  ...object,
  spec: { ...omit(fieldsAt(object, 'spec') ?? {}, ['mountOptions']), volumeMode: 'Block' },
});

const POLL = millis(50);
const POLLS = 40;

/**
 * The alias is always retained and names no provisioner, so deleting it never touches the data.
 * @throws KubeError
 */
export async function createAlias(
  volume: KubeObject,
  workspace: Workspace & {
    /** The scenario's own PVC in the mover's namespace, if the volume is bound to that. */
    readonly staged?: KubeObject;
  },
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const { region, name, marks } = workspace;
  const grant = grantOf(region);
  const home = textAt(volume, 'spec', 'claimRef', 'namespace') ?? '*';
  const isOwn = workspace.staged !== undefined && isBoundTo(volume, workspace.staged);
  if (grant !== undefined && !isOwn && !mayReadIn(grant, home))
    enforce(denialOf(grant, toUse(home, 'namespaces')), region);
  const spec = omit(fieldsAt(volume, 'spec') ?? {}, ['volumeAttributesClassName']);
  const alias = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, labels: { ...marks.labels, [ALIAS_LABEL]: 'true' }, annotations: marks.annotations },
    spec: {
      ...spec,
      storageClassName: '',
      persistentVolumeReclaimPolicy: 'Retain',
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace: MOVER_NAMESPACE, name },
    },
  };
  await region.create(alias, signal);
  // If the volume controller meets the PVC before it knows the volume, it binds them only 15 seconds later.
  for (let poll = 0; poll < POLLS; poll += 1) {
    await clock.sleep(POLL, signal);
    if (textAt(await getOne(region, PERSISTENT_VOLUMES, { name }, signal), 'status', 'phase') === 'Available')
      break;
  }
  const claim = moverClaim(workspace, {
    storageClassName: '',
    // The reservation binds them, and the selector keeps other volumes away. With volumeName, the volume
    // controller's two workers can conflict, which also costs 15 seconds.
    selector: { matchLabels: { [ALIAS_LABEL]: 'true' } },
    accessModes: arrayAt(volume, 'spec', 'accessModes'),
    volumeMode: modeOf(volume),
    resources: { requests: fieldsAt(volume, 'spec', 'capacity') },
  });
  await region.create(claim, signal);
}

export interface CloneSource {
  readonly claim: KubeObject;
  readonly driver: string;
  readonly properties: DriverProperties;
  readonly snapshotClass: string;
  readonly taken: TakenSnapshot;
  /** All snapshots of the capture, to find the members of its group. */
  readonly all: readonly TakenSnapshot[];
}

export const cloneClassOf = ({
  claim,
  properties,
}: Pick<CloneSource, 'claim' | 'properties'>): string | undefined =>
  properties.cloneStorageClass ?? storageClassOf(claim)?.name;

/** The PVC for a clone, without its data source. */
export function cloneClaim(
  { claim, properties }: Pick<CloneSource, 'claim' | 'properties'>,
  workspace: Workspace,
): KubeObject {
  const storageClassName = cloneClassOf({ claim, properties });
  const storage = textAt(claim, 'status', 'capacity', 'storage');
  return moverClaim(workspace, {
    ...omit(fieldsAt(claim, 'spec') ?? {}, ['volumeName', 'selector']),
    // An expansion that is pending or has failed may ask for more than the storage can give.
    ...((parseQuantity(storage) ?? Infinity) < requestedBytes(claim) && {
      resources: { requests: { storage } },
    }),
    ...(storageClassName !== undefined && { storageClassName }),
    ...(properties.clone === 'ReadOnly' && { accessModes: ['ReadOnlyMany'] }),
  });
}

/** @returns what has one of the names already. @throws KubeError */
export async function createClone(
  { claim, driver, properties, snapshotClass, taken, all }: CloneSource,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<NameConflict | undefined> {
  const { region, name, marks } = workspace;
  const { handle, restoreSize, groupHandle } = taken;
  const snapshot = { driver, handle, name, restoreSize, sourceVolumeMode: modeOf(claim) };
  const members = all.filter((other) => other.groupHandle === groupHandle).map((other) => other.handle);
  const group = groupHandle === undefined ? undefined : { handle: groupHandle, members };
  const ref = { namespace: MOVER_NAMESPACE, name };
  const snapshotImport = { snapshot, content: name, ref, marks, snapshotClass, group };
  const occupied = await createImport(snapshotImport, region, signal);
  if (occupied !== undefined) return occupied;
  const clone = cloneClaim({ claim, properties }, workspace);
  await region.create(withSnapshotSource(clone, name, { snapshot }), signal);
  return undefined;
}

/**
 * Checks that the CSI driver will find its Secrets for a PVC of the mover. Otherwise its Pod would never start.
 * @returns the cause, without a fix. @throws KubeError
 */
export async function whySecretIsMissing(
  claim: KubeObject,
  storageClass: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const { parameter, key } of secretsOfPvc(claim, storageClass))
    if (key === undefined || (await getOne(sharedClient(region), SECRETS, key, signal)) === undefined)
      return `StorageClass ${storageClass.metadata.name} in ${region.name} chooses its ${parameter} by the PVC, and there is none for the mover's PVC in ${MOVER_NAMESPACE}`;
  return undefined;
}

// Kubernetes ignores `dataSource` when it binds a PVC, so a clone can get an unused volume with unrelated data.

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
  const isKept = textAt(volume, 'status', 'phase') === 'Bound' || isRetained(volume);
  return isKept ? undefined : 'its volume was deleted, so the view of its snapshot may show other data';
}

/** @throws KubeError */
export async function isCloning(
  { properties }: CloneSource,
  { region, name }: Pick<Workspace, 'region' | 'name'>,
  signal: AbortSignal,
): Promise<boolean> {
  // The Pod has the same name.
  const fieldSelector = `involvedObject.name=${name}`;
  const [clone, events] = await Promise.all([
    getOne(region, PVCS, { namespace: MOVER_NAMESPACE, name }, signal),
    listOf(region, EVENTS, { namespace: MOVER_NAMESPACE, fieldSelector }, signal),
  ]);
  return clone !== undefined && isCloneInProgress(clone, events, properties.clone);
}
