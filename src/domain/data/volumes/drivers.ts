/** The properties of storage drivers that the Kubernetes API does not show. A scenario can override each. Pure. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type DriverSpec } from '../../../api/v1alpha1/dr-scenario-mover.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { provisionerOf } from './folders.ts';
import { isCopied } from './storage.ts';

/** Where a rate limit is a count per window, one snapshot is left for the last copy of a planned move. */
const KNOWN_DRIVERS: readonly DriverSpec[] = [
  // Six in 60 minutes.
  { name: 'pd.csi.storage.gke.io', minSnapshotInterval: '12m', keepSnapshot: true },
  // Seven in five minutes.
  { name: 'disk.csi.azure.com', minSnapshotInterval: '50s', keepSnapshot: true },
  { name: 'dobs.csi.digitalocean.com', minSnapshotInterval: '10m' },
  { name: 'ebs.csi.aws.com', minSnapshotInterval: '15s', keepSnapshot: true },
  { name: 'ebs.csi.eks.amazonaws.com', minSnapshotInterval: '15s', keepSnapshot: true },
  // Rook and OpenShift put their namespace before the name.
  { name: '*cephfs.csi.ceph.com', clone: 'ReadOnly' },
  // By default its snapshots are incremental backups.
  { name: 'driver.longhorn.io', clone: 'BlockCopy', keepSnapshot: true },
  { name: 'file.csi.azure.com', clone: 'FileCopy' },
  { name: 'local.csi.openebs.io', thickSnapshots: true },
  // A snapshot is a tar archive of the live directory.
  { name: 'nfs.csi.k8s.io', atomicSnapshots: false },
  // An access point, or the mount options, decide the owner of every file.
  { name: 'efs.csi.aws.com', setsOwners: false },
  { name: 'smb.csi.k8s.io', setsOwners: false },
];

export function driverProperties(name: string | undefined, spec: Pick<VolumesSpec, 'drivers'> | undefined) {
  const entries = [...(spec?.drivers ?? []), ...KNOWN_DRIVERS].filter((entry) =>
    matchesWildcard(entry.name, name ?? ''),
  );
  const first = <Key extends keyof DriverSpec>(key: Key) =>
    entries.find((entry) => entry[key] !== undefined)?.[key];
  return {
    atomicSnapshots: first('atomicSnapshots') ?? true,
    minSnapshotInterval: first('minSnapshotInterval'),
    // A kept snapshot can do harm: vSphere refuses to expand or delete a volume that has one.
    keepSnapshot: first('keepSnapshot') ?? false,
    thickSnapshots: first('thickSnapshots') ?? false,
    clone: first('clone') ?? 'Instant',
    cloneStorageClass: first('cloneStorageClass'),
    setsOwners: first('setsOwners') ?? true,
    serverFolders: first('serverFolders') ?? [],
  } as const;
}
export type DriverProperties = ReturnType<typeof driverProperties>;

/** The name under which a PersistentVolume is looked up. */
export const driverOf = (volume: KubeObject): string | undefined =>
  textAt(volume, 'spec', 'csi', 'driver') ?? provisionerOf(volume);

/** A snapshot that is not atomic is a live copy, whichever method took it. */
export function withDriverConsistency(
  volume: PointVolume,
  { atomicSnapshots }: DriverProperties,
): PointVolume {
  const reliesOnSnapshot = isCopied(volume) && (volume.consistency ?? 'Crash') === 'Crash';
  return reliesOnSnapshot && !atomicSnapshots ? { ...volume, consistency: 'None' } : volume;
}

/** The PVC's access modes without ReadOnlyMany. Drivers refuse an empty volume with that mode, or mount it read-only. */
export const writableModes = (claim: KubeObject): readonly unknown[] =>
  arrayAt(claim, 'spec', 'accessModes').filter((mode) => mode !== 'ReadOnlyMany');

/** Whether the PVC's volume is a snapshot itself. It never changes, and its driver takes no snapshot of it. */
export const isSnapshotView = (claim: KubeObject, { clone }: Pick<DriverProperties, 'clone'>): boolean =>
  clone === 'ReadOnly' && mayBeSnapshotView(claim);

/** A filled volume must not get such a PVC, or it would count as never changing. */
export const mayBeSnapshotView = (claim: KubeObject): boolean =>
  writableModes(claim).length === 0 && textAt(claim, 'spec', 'dataSource', 'kind') === 'VolumeSnapshot';
