/** The contract between the operator and a mover Pod: a task file, progress lines, and a termination message. */
import { z } from 'zod';
import {
  contentSample,
  copySnapshots,
  overlay,
  rootDirectory,
  snapshotId,
  volumePath,
} from '../../objects/point-format/copy-records.ts';
import { diskFormat } from './disk-format.ts';

/** The Pod's working directory. Its mounts have these names below it. */
export const WORK_DIRECTORY = '/mover';
export const PATHS = {
  task: 'task',
  volume: 'volume',
  seed: 'seed',
  device: 'device',
  seedDevice: 'seed-device',
  tracking: 'tracking',
  scratch: 'scratch',
  result: 'result',
} as const;
/** The mount of one of a Pod's volumes. */
export const volumeMountOf = (index = 0): string => (index === 0 ? PATHS.volume : `${PATHS.volume}-${index}`);
export const TOKEN_FILE = 'token';
export const TASK_FILE = 'task.json';

/** Other credential files and fields are dropped: they can make a Google client run commands or call any URL. */
export const serviceAccountKey = z.object({
  type: z.literal('service_account'),
  client_email: z.string(),
  private_key: z.string(),
});

/** With neither field: the identity of the Pod or the user. */
const googleCredentials = z.object({
  accessToken: z.string().optional(),
  serviceAccountKey: serviceAccountKey.optional(),
});
export type GoogleCredentials = z.infer<typeof googleCredentials>;

const connection = z.object({
  url: z.string(),
  password: z.string(),
  region: z.string().optional(),
  isPathStyle: z.boolean().optional(),
  /** Absent: the identity of the Pod's ServiceAccount. */
  credentials: z
    .object({ accessKeyId: z.string(), secretAccessKey: z.string(), sessionToken: z.string().optional() })
    .optional(),
  caCertificate: z.string().optional(),
  /** Without `accountKey`: the Pod's workload identity. */
  azure: z
    .object({ account: z.string(), endpointSuffix: z.string(), accountKey: z.string().optional() })
    .optional(),
  gcs: googleCredentials.extend({ endpoint: z.string().optional() }).optional(),
});
export type Connection = z.infer<typeof connection>;

/** One of `count` parts of a repository or a volume. `index` starts at 0. */
const slice = z.object({ index: z.int(), count: z.int() });
export type Slice = z.infer<typeof slice>;

/** The next files of a pass that reads all of them in order. */
const sweep = z.object({
  /** The `sweptTo` of the previous copy. Empty: the start. */
  after: z.string(),
  /** It stops this far into the volume. Absent: at the end. */
  untilBytes: z.number().optional(),
});
export type Sweep = z.infer<typeof sweep>;

const sqliteFiles = z.object({
  paths: z.array(volumePath),
  maxLockMillis: z.number(),
  /** The result may have an overlay. */
  acceptsOverlay: z.boolean().optional(),
});
export type SqliteFiles = z.infer<typeof sqliteFiles>;

/** Without `problem`, the copies of all SQLite files are consistent. */
const sqliteOutcome = z.object({
  problem: z.string().optional(),
  pausedMillis: z.int().optional(),
  isNewerThanFiles: z.boolean().optional(),
});
export type SqliteOutcome = z.infer<typeof sqliteOutcome>;

const backup = z.object({
  kind: z.literal('Backup'),
  /** Check: fail if pack files are missing. Repair: read the whole repository, and replace its damaged data. */
  integrity: z.enum(['Check', 'Repair']).optional(),
  point: z.string(),
  /** UID of the scenario. */
  owner: z.string(),
  /** Absent: every file is read. */
  parent: z
    .object({
      snapshot: snapshotId,
      /** Files modified after this (epoch milliseconds) are read even if they look unchanged. Without `sweep`, the ctime counts too. */
      rereadSince: z.number(),
      sweep: sweep.optional(),
    })
    .optional(),
  /** The last snapshot, even if every file is read. The result says whether the new one differs from it. */
  previous: snapshotId.optional(),
  /**
   * Asks for the volume's digest. If that equals `digest` and the index has all data of `previous`, which `isStored`
   * vouches for, the result is that snapshot and nothing is written.
   */
  reuse: z.object({ digest: z.string().optional(), isStored: z.boolean().optional() }).optional(),
  /**
   * Asks for a digest of all but these paths, which a database's log restores. With `base`, nothing is copied: the
   * result is that snapshot if the digest is the same and few of its `files` are gone, and otherwise `Differs`.
   */
  logged: z
    .object({
      paths: z.array(z.string()),
      base: z.object({ snapshot: snapshotId, digest: z.string(), files: z.int().optional() }).optional(),
    })
    .optional(),
  /**
   * Lets the mover put busy folders into an overlay, if that costs at most as much as reading `limit` small files. The
   * digest omits them. The `last` copy is the result if nothing has changed. If only they have, the result names
   * `previous`, which the operator then stores with the tree of `last`.
   */
  busy: z
    .object({ limit: z.number(), last: z.object({ snapshot: snapshotId, overlay }).optional() })
    .optional(),
  /** Writes mapped pages back first. It fails on a file system where that proves nothing. */
  flush: z.boolean().optional(),
  /** A folder that is stored in place of the top directory. */
  from: volumePath.optional(),
  /** Literal paths below the top directory. */
  exclude: z.array(z.string()).optional(),
  /** Those of them that an overlay will add. */
  omit: z.array(volumePath).optional(),
  /** The volume is a file-by-file copy, with new inodes and ctimes. */
  hasNewInodes: z.boolean().optional(),
  /** Files that an application is using. */
  sqlite: sqliteFiles.optional(),
  /** The copy stands in for this lost snapshot. The result is `Differs` unless the volume has the fingerprint. */
  replaces: z.object({ snapshot: snapshotId, fingerprint: z.string() }).optional(),
  /** Host names of prune Pods that are known to have ended, without their unique suffix. Their locks may be removed. */
  endedHosts: z.array(z.string()),
  /** The locks that existed before that was known. Any other may belong to a later Pod. */
  earlierLocks: z.array(z.string()).optional(),
});
export type BackupOperation = z.infer<typeof backup>;

const backupOverlay = backup
  .pick({ point: true, owner: true, parent: true, endedHosts: true, earlierLocks: true })
  .extend({
    kind: z.literal('BackupOverlay'),
    /** The snapshot that it completes. */
    base: snapshotId,
    /** Folders and small files of the volume. With `omitted`, those of its databases. */
    paths: z.array(volumePath),
    /** The text of files that exist only in the copy. */
    files: z.record(volumePath, z.string()),
    /** It has the whole volume without these paths instead. The size and the sample still cover `paths`. */
    omitted: z.array(z.string()).optional(),
  });
export type OverlayOperation = z.infer<typeof backupOverlay>;

export const TINY = { bytes: 32 * 2 ** 20, files: 2_000 } as const;

const restore = z.object({
  /** `Compare` restores the snapshot that the volume already holds. */
  kind: z.enum(['Restore', 'Compare']),
  ...copySnapshots.shape,
  root: rootDirectory,
  /** The snapshot that the volume was last made equal to. Absent: its content is unknown. */
  base: snapshotId.optional(),
  /** The fingerprint and the overlay's paths that it had then. If it still has the former, only the changes are written. */
  held: z.object({ fingerprint: z.string(), paths: z.array(volumePath) }).optional(),
  /** Refuse a volume that has files, because they may belong to another application. */
  mustBeEmpty: z.boolean(),
  /** An older volume of the same PVC is mounted. Its files are copied first, to download less. */
  hasSeed: z.boolean(),
  /** The content of these files is compared even if they look unchanged. */
  reread: slice.optional(),
  /** The volume's fingerprint when it was last equal to the snapshot. If it still has it, the bucket is not needed. */
  fingerprint: z.string().optional(),
  /** The volume has a complete copy, so it is changed only after a trial download. */
  needsTrial: z.boolean().optional(),
  /** The snapshot is within `TINY`, so the trial may restore all of it, instead of listing it first. */
  isTiny: z.boolean().optional(),
  /** How many the snapshot has. Very many are downloaded in batches. */
  files: z.number().optional(),
  /** If some files exceed the trial's limits, any missing pack ends the task, even one that they may not need. */
  needsAllPacks: z.boolean().optional(),
  /** Names in the top directory that belong to the storage. */
  serverFolders: z.array(z.string()).optional(),
});
export type RestoreOperation = z.infer<typeof restore>;

/** How to ask the driver's SnapshotMetadataService. */
const tracking = z.object({
  address: z.string(),
  /** In base64. */
  caCertificate: z.string(),
  /** Name of the VolumeSnapshot that the device is a clone of. */
  snapshot: z.string(),
  /** Handle of the snapshot that the parent was read from. Without it, every block is read. */
  base: z.string().optional(),
});
export type Tracking = z.infer<typeof tracking>;

const blockBackup = backup
  .pick({ integrity: true, point: true, owner: true, endedHosts: true, earlierLocks: true })
  .extend({
    kind: z.literal('BackupBlocks'),
    parent: snapshotId.optional(),
    /** Absent: every block is read. */
    tracking: tracking.optional(),
    /** Absent for a raw device. */
    fileSystem: z.object({ type: z.string(), isInUse: z.boolean() }).optional(),
    /** The blocks that are read to verify the tracking. */
    sweep: sweep.optional(),
  });
export type BlockBackupOperation = z.infer<typeof blockBackup>;

const blockRestore = restore.pick({ snapshot: true, hasSeed: true, reread: true, fingerprint: true }).extend({
  kind: z.literal('RestoreBlocks'),
  bytes: z.int(),
  /** Each block of the device is from one of these snapshots. Empty: its content is unknown. */
  held: z.array(snapshotId),
});
export type BlockRestoreOperation = z.infer<typeof blockRestore>;

/** Does nothing. Scheduling its Pod makes a StorageClass with WaitForFirstConsumer create the volume. */
const provision = z.object({ kind: z.literal('Provision') });

/** Creates the repository for a restore's replaced files, if no copy has. */
const init = z.object({ kind: z.literal('Init') });

const forget = z.object({
  kind: z.literal('Forget'),
  /** Only these may be deleted. They were listed before `keep` was read. */
  snapshots: z.array(snapshotId),
  /** Names of the recovery points whose snapshots stay. Only the Pod can read a snapshot's tags. */
  keep: z.array(z.string()),
  owner: z.string(),
  /** When `keep` was read (epoch milliseconds). */
  asOf: z.number(),
  /** Prunes even if nothing has expired, to report the repository's size. */
  measure: z.boolean().optional(),
});
export type ForgetOperation = z.infer<typeof forget>;

/** Checks the structure of a repository and reads a slice of its data. It changes nothing and takes no lock. */
const check = z.object({ kind: z.literal('Check'), slice });

const checkSqlite = z.object({ kind: z.literal('CheckSqlite'), paths: z.array(volumePath) });

const putBack = z.object({
  kind: z.literal('PutBack'),
  /** Identifies the restore, for its undo. */
  id: z.string().regex(/^[0-9a-z]{8}$/),
  /** Absolute, from the top of the volume. */
  path: z.string(),
  /** An undo names the restore whose replaced files return. */
  source: z.union([copySnapshots, z.object({ undo: z.string() })]),
  /** The repository that gets the replaced files. */
  keeper: connection,
  /** For an undo: the repositories that got them before a key rotation, by the ID of their session. */
  earlier: z.record(z.string(), connection).optional(),
});
export type PutBackOperation = z.infer<typeof putBack>;

export const moverTask = z.object({
  /** Raised with each change, so that a pinned image of another version refuses the task instead of misreading it. */
  version: z.literal(2),
  connection,
  operation: z.discriminatedUnion('kind', [
    backup,
    backupOverlay,
    restore,
    blockBackup,
    blockRestore,
    provision,
    init,
    forget,
    check,
    checkSqlite,
    putBack,
  ]),
  /** Set for a Pod that takes successive tasks; see waiting.ts. */
  taskId: z.number().optional(),
  /** Which of the Pod's volumes it is for. Default: 0. */
  volumeIndex: z.int().min(0).optional(),
  /** restic is stopped when it makes no progress for this long. */
  stallMillis: z.number(),
  bytesPerSecond: z.number().optional(),
  memoryBytes: z.number().optional(),
  scratchBytes: z.number().optional(),
});
export type MoverTask = z.infer<typeof moverTask>;

const remoteBucket = z.object({
  /** `bucket` or `bucket/prefix`. */
  path: z.string(),
  region: z.string(),
  endpoint: z.string().optional(),
  isPathStyle: z.boolean(),
  credentials: connection.shape.credentials,
  caCertificate: z.string().optional(),
});
export type RemoteBucket = z.infer<typeof remoteBucket>;

/** In a replicated bucket, the folder that is never copied. It has deleted objects and the file below. */
export const REPLICATOR_FOLDER = 'antipode-replicator';
/** Holds the epoch in which the bucket was last promoted. A copy from an earlier epoch must not overwrite it. */
export const EPOCH_KEY = `${REPLICATOR_FOLDER}/epoch`;

export const bucketTask = z.object({
  version: z.literal(1),
  from: remoteBucket,
  to: remoteBucket,
  epoch: z.int(),
  maxDeletions: z.int(),
  bytesPerSecond: z.number().optional(),
});
export type BucketTask = z.infer<typeof bucketTask>;

const failureReason = z.enum([
  'WrongKey',
  'NoRepository',
  'RepositoryDamaged',
  'RepositoryLost',
  'Locked',
  'Unreadable',
  'DeviceFailed',
  'NoFileSystem',
  'BucketFull',
  'VolumeFull',
  'VolumeNotEmpty',
  'PathUnusable',
  'Stalled',
  'Interrupted',
  'InvalidTask',
  'OutOfMemory',
  'NotStarted',
  'ResticFailed',
  'RcloneFailed',
  'BucketPromoted',
  'DatabaseDamaged',
  'DatabaseBusy',
]);
export type FailureReason = z.infer<typeof failureReason>;

/** Incomplete or temporary snapshots, which the operator deletes. */
const discard = z.array(snapshotId).optional();

/** The beginnings of IDs, as restic prints them. */
const shortIds = z.array(z.string().regex(/^[0-9a-f]{8,64}$/));
/** What a prune would delete without a write: expired snapshots, and packs that no other snapshot uses. */
const unusedFiles = z.object({ snapshots: shortIds, packs: shortIds });
export type UnusedFiles = z.infer<typeof unusedFiles>;

export const moverResult = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('BackedUp'),
    snapshot: snapshotId,
    root: rootDirectory.optional(),
    bytes: z.int(),
    bytesUploaded: z.int(),
    /** Of a device: the blocks that were stored, apart from merged ones. */
    bytesChanged: z.int().optional(),
    /** Why the tracking service gave no answer. */
    trackingError: z.string().optional(),
    /** The offset of a changed block that it did not report. */
    omittedAt: z.int().optional(),
    sectorBytes: z.int().optional(),
    /** Nearly all of the device is stored. */
    isDense: z.boolean().optional(),
    sample: contentSample.optional(),
    wasFullRead: z.boolean(),
    /** Everything below the top directory is as in `previous`. */
    isUnchanged: z.boolean().optional(),
    digest: z.string().optional(),
    unloggedDigest: z.string().optional(),
    /** By the node's clock. */
    flushedAt: z.number().optional(),
    /** Where the sweep stopped. */
    sweptTo: z.string().optional(),
    wasRepaired: z.boolean().optional(),
    sqlite: sqliteOutcome.optional(),
    /** Busy folders, or the consistent copies of SQLite files, which replace those in `snapshot`. */
    overlay: overlay.optional(),
    discard,
  }),
  z.object({
    kind: z.literal('Restored'),
    snapshot: snapshotId,
    bytesWritten: z.int(),
    /** The storage refused to set owners. */
    lacksOwners: z.boolean().optional(),
    /** The files whose content was compared or written. */
    reread: slice.optional(),
    /** All data came from the repository. */
    wasDownloaded: z.boolean().optional(),
    disk: diskFormat.optional(),
    /** The device equals the block image, but not the samples that were taken from the source. */
    differsFromSource: z.boolean().optional(),
    fingerprint: z.string().optional(),
  }),
  z.object({ kind: z.literal('BucketCopied'), heldDeletions: z.int() }),
  z.object({ kind: z.literal('Checked') }),
  z.object({ kind: z.literal('PutBack'), hasChanged: z.boolean() }),
  /** The volume does not have the content that the task assumed. */
  z.object({ kind: z.literal('Differs') }),
  z.object({
    kind: z.literal('Pruned'),
    forgotten: z.int(),
    remaining: z.int(),
    /** The size of the repository, if it was pruned. */
    bytes: z.int().optional(),
  }),
  z.object({
    kind: z.literal('Failed'),
    reason: failureReason,
    detail: z.string(),
    discard,
    /** Set if a prune has found the bucket full. */
    unused: unusedFiles.optional(),
    /** The device is as it was before. */
    isUnwritten: z.boolean().optional(),
  }),
]);
export type MoverResult = z.infer<typeof moverResult>;
export type MoverFailure = Extract<MoverResult, { kind: 'Failed' }>;

/** A termination message holds 4 KiB, and JSON may need six bytes for a character. */
const DETAIL_LIMIT = 600;

export const failure = (reason: FailureReason, detail: string): MoverFailure => ({
  kind: 'Failed',
  reason,
  detail: detail.slice(0, DETAIL_LIMIT),
});

export const moverProgress = z.object({
  bytesDone: z.int(),
  bytesTotal: z.int(),
  bytesPerSecond: z.int(),
});
export type MoverProgress = z.infer<typeof moverProgress>;
