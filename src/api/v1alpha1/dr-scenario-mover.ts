/** `spec.replication.volumes.mover` and `drivers` of a DRScenario: how the mover reads each kind of storage. */
import { z } from 'zod';
import { objectName } from './common.ts';
import { durationText, listOf, optionalBoolean, textMatching } from './text.ts';

/** Any file name except `.`, `..` and those with control characters. */
const FILE_NAME = String.raw`(\.?[^/.\x00-\x1f]|\.\.[^/\x00-\x1f])[^/\x00-\x1f]*`;
const folderName = textMatching(
  new RegExp(`^${FILE_NAME}$`),
  'must be the name of a folder, without slashes, e.g. .snapshots',
  { max: 255 },
);

/** An entry of `spec.replication.volumes.drivers` in a DRScenario. */
export const driver = z.object({
  name: textMatching(
    /^[-\w.*/]+$/,
    'must be the name of a CSI driver or provisioner, e.g. driver.longhorn.io or *.cephfs.csi.ceph.com',
    { max: 253 },
  ).describe('CSI driver or provisioner; `*` matches any text.'),
  atomicSnapshots: optionalBoolean.describe(
    'Whether a snapshot has all files as of one instant. With false, no copy counts as crash-consistent, and the mover reads the volume itself.',
  ),
  minSnapshotInterval: durationText('0s')
    .optional()
    .describe('Shortest time between two snapshots of a volume.'),
  keepSnapshot: optionalBoolean.describe(
    'Whether the mover keeps a snapshot until the next copy, so that the next snapshot is incremental. Do not set it for vSphere, which cannot expand or delete a volume that has a snapshot.',
  ),
  thickSnapshots: optionalBoolean.describe(
    "Whether a snapshot reserves its volume's full size. With true, snapshots are taken only if their pool has room. The driver must publish CSIStorageCapacity objects.",
  ),
  clone: z
    .enum(['Instant', 'ReadOnly', 'BlockCopy', 'FileCopy', 'Never'])
    .optional()
    .describe(
      'How the mover gets a volume from a snapshot. Instant: no data is copied. ReadOnly: the same, for a ReadOnlyMany PVC. BlockCopy, FileCopy: the storage copies all blocks or files. Never: the mover reads the volume itself.',
    ),
  cloneStorageClass: objectName
    .optional()
    .describe(
      "StorageClass for those clones, in either region. Default: the PVC's class. With access rules, it needs `patches` in both regions.",
    ),
  setsOwners: optionalBoolean.describe(
    'Whether restored files can get their original owners. With false, status.graph.warnings names the affected PVCs.',
  ),
  serverFolders: listOf(8, folderName)
    .optional()
    .describe(
      'Folders that the storage adds at the top of every volume. The mover does not copy, restore or delete them.',
    ),
});
export type DriverSpec = z.infer<typeof driver>;

const pvcPattern = textMatching(
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?\/[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?$/,
  'must name PVCs as namespace/name, e.g. shop/data-db-0 or shop/data-db-*',
  { max: 317 },
);

const pathInVolume = textMatching(
  new RegExp(`^${FILE_NAME}(/${FILE_NAME})*$`),
  'must be a path from the top of the volume, without . or .. and without a slash at either end, e.g. cache or logs/debug',
  { max: 255 },
);

const pvcPatterns = (meaning: string, pattern = pvcPattern) =>
  listOf(128, pattern)
    .optional()
    .describe(`PVCs (\`namespace/name\`, \`*\` matches any text in the name) ${meaning}`);

export const mover = z.object({
  prefill: optionalBoolean.describe(
    'Keeps a filled volume for each PVC in the recovery region, so that failover time does not depend on the amount of data. With false, a failover downloads all data. Default: true.',
  ),
  allowLiveCopy: pvcPatterns(
    'that count as protected although they are copied while in use, without a snapshot or hooks. Suitable for uploads and documents, not for databases. With `*` in the namespace, as in `*/*`, recognised databases are excepted and keep their locks. An entry that names the namespace also lets the mover skip snapshots that are too slow for the RPO.',
    textMatching(
      /^[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?\/[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?$/,
      'must name PVCs as namespace/name, e.g. shop/uploads, shop/* or */*',
      { max: 317 },
    ),
  ),
  blocks: pvcPatterns(
    'whose file system is copied as blocks, which suits large databases. They need CSI block storage with snapshots, and the same fsType in both regions. PVCs with volumeMode Block are always copied so. The next copy after a change is a full one. A device can have up to 16 TiB. XFS that was made for 512-byte sectors cannot be mounted from a disk with 4096-byte ones.',
  ),
  spare: pvcPatterns(
    'that get a second pre-filled volume. One keeps the last complete state while the other is refreshed, so a failover to that state need not wait.',
  ),
  volatile: pvcPatterns(
    'that the application routinely empties or rewrites. That is then not reported as a mass deletion.',
  ),
  exclude: listOf(
    32,
    z.object({
      claim: pvcPattern.describe('PVC as `namespace/name`; `*` matches any text in the name.'),
      paths: listOf(16, pathInVolume)
        .min(1)
        .describe('Files or folders, from the top of the volume. No character is a wildcard.'),
    }),
  )
    .optional()
    .describe(
      'Paths that are not copied, and so are missing after a failover or a planned move. All matching entries apply. Block copies ignore them.',
    ),
  credentialsSecret: objectName
    .optional()
    .describe(
      "Secret in the operator's namespace with the store credentials for mover Pods, which need only the folder `antipode/volumes/`. Default: temporary credentials, or else those of the store.",
    ),
  fullReadOnMove: optionalBoolean.describe(
    'A Switchover or Failback reads every file, where possible before it stops the application. With false it trusts timestamps, which shortens the downtime for large volumes. For block copies it then trusts changed block tracking. Default: true.',
  ),
  checkPeriod: durationText('1s')
    .optional()
    .describe(
      'All data in the repositories and pre-filled volumes is read back within this time, in slices. Checks pause while the scenario is suspended or moves, or a region is down. Default: 168h.',
    ),
  pruneInterval: durationText('1s')
    .optional()
    .describe(
      'Internal: how often the data of deleted recovery points is removed from the bucket. Default: 1h.',
    ),
});
