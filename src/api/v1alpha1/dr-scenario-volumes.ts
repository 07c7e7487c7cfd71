/** Volume replication and hooks in the spec and status of a DRScenario. */
import { z } from 'zod';
import { dnsLabel, messageText, objectName, podSelector, timestamp } from './common.ts';
import { driver, mover } from './dr-scenario-mover.ts';
import {
  durationText,
  keyedBy,
  listOf,
  nonEmptyText,
  optionalBoolean,
  optionalInt,
  textMatching,
  textUpTo,
  validatedBy,
} from './text.ts';

/** The methods that copy volume data into a recovery point. */
export const METHOD_NAMES = ['SnapshotHandle', 'Mover', 'VeleroDataMover', 'VolSync'] as const;
export type MethodName = (typeof METHOD_NAMES)[number];

const strategy = z.enum(['Auto', ...METHOD_NAMES, 'Exclude']);
export type VolumeStrategy = z.infer<typeof strategy>;

const storageLocation = textMatching(
  /^[^\s/]+$/,
  'must be the name of a server, without port and path, or of a CSI driver, e.g. files.example or efs.csi.aws.com',
  { max: 253 },
);

const volSync = z.object({
  serviceType: z
    .enum(['LoadBalancer', 'ClusterIP'])
    .optional()
    .describe(
      'Type of the Service that receives the data of each PVC. ClusterIP needs a network that spans both regions. The load balancer of k3s serves only one such Service per node. Default: LoadBalancer.',
    ),
  serviceAnnotations: z
    .record(nonEmptyText(317), textUpTo(1024))
    .meta({ maxProperties: 32 })
    .optional()
    .describe('Annotations of those Services, for example to choose the scheme of the load balancer.'),
});

export const volumes = z
  .object({
    strategy: strategy
      .default('Auto')
      .describe(
        'How volume data reaches the recovery region. Auto means the mover, but a PVC keeps the method that it already has. If the mover is unavailable, Auto takes the first that works of SnapshotHandle, VolSync and VeleroDataMover. If none works, status.volumes reports why.',
      ),
    claims: listOf(
      128,
      z.object({
        claim: textMatching(
          /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\/[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?){1,2}$/,
          'must name PVCs as namespace/name, e.g. shop/data-db-0 or shop/data-db-*, or other data as namespace/workload/volume',
          { max: 381 },
        ).describe(
          'PVC as `namespace/name`, or data outside PVCs, which can only be excluded, as `namespace/workload/volume`. `*` matches any text after the namespace.',
        ),
        strategy: strategy.describe('Strategy for the matching PVCs.'),
      }),
    )
      .default([])
      .meta(keyedBy('claim'))
      .describe('Per-PVC overrides. The first match wins.'),
    sharedStorage: listOf(64, storageLocation)
      .optional()
      .describe(
        'External storage that both regions can reach: NFS, SMB, iSCSI or Ceph servers, or CSI drivers such as efs.csi.aws.com. `*` matches any text. These volumes are not copied; their PersistentVolumes are restored and point to the same data, so stop the source before the recovery region writes to them. Default: storage for which the recovery region already has a PersistentVolume.',
      ),
    snapshotTimeout: durationText('1s')
      .default('5m')
      .describe('How long the source may need to take a snapshot, and the recovery region to import it.'),
    snapshotClass: objectName
      .optional()
      .describe("VolumeSnapshotClass to use. Default: the driver's default class, else its only one."),
    recoverySnapshotClass: objectName
      .optional()
      .describe('Replaces snapshotClass while the application runs in the recovery region.'),
    firstSnapshotTimeout: durationText('1s')
      .optional()
      .describe(
        'Internal: how long any snapshot that the storage has taken, or a clone that it is provisioning, may take to become ready while it reports no error. Default: 4h.',
      ),
    minSnapshotInterval: durationText('0s')
      .optional()
      .describe(
        'Shortest time between two captures, for storage that limits the rate of snapshots. Default: the known limit of the CSI driver, if any.',
      ),
    drivers: listOf(16, driver)
      .optional()
      .describe(
        'Extends or overrides the built-in table of storage drivers. For each property, the first matching entry that sets it wins.',
      ),
    mover: mover.optional().describe('Settings for PVCs that the built-in mover copies.'),
    volSync: volSync.optional().describe('Settings for PVCs that VolSync copies.'),
  })
  .default({ strategy: 'Auto', claims: [], snapshotTimeout: '5m' });
export type VolumesSpec = z.infer<typeof volumes>;

export const consistency = z.enum(['Stopped', 'Application', 'Crash', 'None']);
export type Consistency = z.infer<typeof consistency>;

export const preparedBy = z.enum(['Profile', 'HeldHook', 'Hook']);

const prefill = z.object({
  state: z.enum(['Ready', 'Failed']).describe('Result of the last refresh.'),
  asOf: timestamp.optional().describe('For Ready: the instant of the data in the volume.'),
  seenAt: timestamp
    .optional()
    .describe('When a Pod last read the volume. Two hours later, the state is Failed.'),
  message: messageText.optional().describe('For Failed: the cause and the fix.'),
});
export type PrefillStatus = z.infer<typeof prefill>;

const readBack = z.object({
  at: timestamp.optional().describe('When a pass over all data last ended. Absent during the first pass.'),
  nextAt: timestamp.optional().describe('When the next slice is due.'),
  problem: z.enum(['Damaged', 'Overdue']).optional().describe('Why the PVC is not protected, if so.'),
  message: messageText.optional().describe('The cause of the problem, and the fix.'),
});
export type ReadBackStatus = z.infer<typeof readBack>;
export const MAX_LISTED_PATHS = 16;

const volumeStatus = z.object({
  claim: textUpTo(600).describe('`PersistentVolumeClaim/namespace/name`.'),
  strategy: z
    .enum([...METHOD_NAMES, 'Shared', 'Exclude'])
    .describe(
      'The replication method in the newest verified point. Shared: both regions reach the same storage. Exclude: the data is not replicated.',
    ),
  reason: messageText.describe('Why this strategy was chosen.'),
  hasData: optionalBoolean.describe(
    'False if the PVC is not bound yet and has no data to copy. Otherwise absent.',
  ),
  instant: timestamp.optional().describe('The point in time that the data represents.'),
  consistency: consistency
    .optional()
    .describe(
      'Stopped: no Pod used the PVC. Application: a database profile or hooks kept the data consistent. Crash: a snapshot, as after a power failure. None: files were read while they were in use.',
    ),
  preparedBy: preparedBy
    .optional()
    .describe(
      'Profile: a database profile. HeldHook: your hook, whose command lasted for the whole copy. Hook: your hook, whose effect Antipode cannot observe.',
    ),
  pausedMillis: optionalInt.describe(
    'For how long, at most, a profile or hooks paused writes for this copy, in milliseconds.',
  ),
  database: z
    .object({
      profile: textUpTo(63).describe('The profile that recognised it.'),
      warning: messageText.optional().describe('What the copy does not guarantee, and why.'),
      unhealthy: optionalBoolean.describe('True if its health check failed.'),
      unprepared: optionalBoolean.describe('True if its profile did not run in full.'),
      unflushed: optionalBoolean.describe(
        'True if writes that were only in memory are missing from the copy.',
      ),
    })
    .optional()
    .describe('The database on this PVC, if one was recognised.'),
  snapshotDriver: textUpTo(253).optional().describe('CSI driver that takes a snapshot for each copy.'),
  snapshotMillis: optionalInt.describe('Internal: how long the capture waited for its snapshots.'),
  slowSnapshots: messageText.optional().describe('If snapshots cost more: whether and why they are used.'),
  isLeavingSnapshots: z.boolean().optional().describe('Internal: direct reads will replace slow snapshots.'),
  snapshotLocation: textUpTo(253)
    .optional()
    .describe('For SnapshotHandle: where its VolumeSnapshotClass stores snapshots, if it names a location.'),
  repository: textUpTo(512)
    .optional()
    .describe('For Mover: its restic repository, below `antipode/volumes/`.'),
  snapshot: textUpTo(64).optional().describe('For Mover: ID of the restic snapshot.'),
  excludedPaths: listOf(MAX_LISTED_PATHS, textUpTo(255))
    .optional()
    .describe(
      `For Mover: the first ${MAX_LISTED_PATHS} paths that the copy omits because of mover.exclude or serverFolders.`,
    ),
  blocks: z
    .enum(['Tracked', 'Compared'])
    .optional()
    .describe(
      'For a block copy. Tracked: the driver reported the changed blocks. Compared: all blocks were read.',
    ),
  copyMillis: optionalInt.describe('Internal: for Mover: duration of an incremental last copy.'),
  replayBytes: optionalInt.describe('Internal: for Mover: bytes of log that a restore replays.'),
  bytes: optionalInt.describe('For Mover: size of all files, or of the device.'),
  bytesUploaded: optionalInt.describe('For Mover: bytes that the last copy added to the bucket.'),
  repositoryBytes: optionalInt.describe('For Mover: size of its repository at `measuredAt`.'),
  measuredAt: timestamp.optional().describe('For Mover: when a prune last measured its repository.'),
  copyError: messageText
    .optional()
    .describe('Why the last capture could not copy it. Its data is from an earlier one.'),
  readBack: readBack.optional().describe('For Mover: the checks of its repository and pre-filled volume.'),
  fullRead: z
    .object({
      millis: z.int().describe('Its duration, in milliseconds.'),
      bytes: z.int().describe('Size of all files at that time.'),
    })
    .optional()
    .describe(
      'Internal: for Mover: the last copy that read every file. It predicts the downtime of a planned move.',
    ),
  restored: z
    .object({
      region: textUpTo(253).describe('The region that restored it.'),
      at: timestamp.describe('When that was first observed.'),
    })
    .optional()
    .describe(
      'Evidence that data copied by this method can be restored. Without it the PVC is not protected.',
    ),
  prefill: prefill.optional().describe('For Mover: the last restore in the recovery region.'),
});
export type VolumeStatus = z.infer<typeof volumeStatus>;
/** Maximum number of PVCs listed in a status. */
export const MAX_VOLUME_STATUSES = 128;
export const volumesStatus = listOf(MAX_VOLUME_STATUSES, volumeStatus).meta(keyedBy('claim'));

export const uncopiedData = z.object({
  workload: textUpTo(600).describe('The workload whose Pods have it, e.g. `Deployment.apps/shop/db`.'),
  volume: textUpTo(253).describe('Name of the volume in its Pods, or for Container, of the container.'),
  kind: z
    .enum(['HostPath', 'InlineShare', 'EmptyDir', 'Container'])
    .describe(
      "Where the data is. InlineShare: storage that the Pod mounts without a PVC. EmptyDir, which includes generic ephemeral volumes, and Container, the container's own file system, are deleted with the Pod.",
    ),
  database: textUpTo(63).optional().describe('The profile that recognised a database there.'),
});
export type UncopiedData = z.infer<typeof uncopiedData>;
export const uncopiedDataStatus = listOf(MAX_VOLUME_STATUSES, uncopiedData);

const transfer = z.object({
  claim: textUpTo(600).describe('`PersistentVolumeClaim/namespace/name`.'),
  operation: z
    .enum(['Snapshot', 'Backup', 'Prefill', 'Restore'])
    .describe(
      'Snapshot: the storage prepares a snapshot. Backup: upload from the source. Prefill, Restore: download, in advance or for a DRExecution.',
    ),
  region: textUpTo(253).describe('Where it runs.'),
  bytesDone: optionalInt.describe('Bytes processed, including unchanged ones.'),
  bytesTotal: optionalInt.describe('Size of all files.'),
  bytesPerSecond: optionalInt.describe('Recent rate.'),
  secondsRemaining: optionalInt.describe('Estimate at that rate.'),
});
export type Transfer = z.infer<typeof transfer>;
export const transfersStatus = listOf(MAX_VOLUME_STATUSES, transfer);

const pvcState = z.object({
  claim: textUpTo(600).describe('`PersistentVolumeClaim/namespace/name`, in the recovery region.'),
  state: z
    .enum(['HasData', 'Empty', 'Waiting', 'Wrong'])
    .describe(
      'HasData: restored with its data. Empty: its data was not restored. A new PVC is empty, and one that already existed keeps its old data. Waiting: its data or volume is not available yet. Wrong: bound to a volume with other data.',
    ),
  message: messageText.describe(
    'The age of the data, why the PVC is empty, or which volume it is waiting for.',
  ),
  lost: textUpTo(64)
    .optional()
    .describe('Achieved RPO of this PVC, e.g. `41s`. Absent when it has no data from the recovery point.'),
});
export type PvcState = z.infer<typeof pvcState>;
export const pvcStatesStatus = listOf(MAX_VOLUME_STATUSES, pvcState).meta(keyedBy('claim'));

const hook = z.object({
  name: dnsLabel.describe('Name of the hook, shown in messages.'),
  when: z
    .enum(['BeforeCapture', 'AfterCapture', 'AfterStart', 'AfterRestore'])
    .describe(
      'BeforeCapture: before snapshots are taken. AfterCapture: after them, even if they failed. AfterStart: when a restored container runs, until it succeeds. AfterRestore: when the restored unit is ready.',
    ),
  namespace: dnsLabel.describe('Namespace of the Pods, with its source name.'),
  podSelector: podSelector.describe(
    'Selects the Pods. The command runs in each. The hook fails if no matching Pod is running.',
  ),
  container: dnsLabel
    .optional()
    .describe(
      "Container name. Default: the Pod's kubectl.kubernetes.io/default-container annotation, otherwise its first container.",
    ),
  command: listOf(64, textUpTo(4096))
    .min(1)
    .optional()
    .describe('Command and arguments, run without a shell.'),
  hold: z
    .object({
      maxDuration: durationText('1s')
        .default('1m')
        .describe(
          'The Pod closes the input after this time, even if Antipode does not. The hook fails if the copy takes longer.',
        ),
    })
    .optional()
    .describe(
      'Keeps a BeforeCapture command running during the copy. It must print the line `antipode-held` once it has its lock, and release it when its standard input closes.',
    ),
  freezeGuest: z
    .object({
      unfreezeTimeout: durationText('1s')
        .default('5m')
        .describe(
          'KubeVirt unfreezes the guest after this time, even if Antipode does not. The hook fails if the snapshots take longer.',
        ),
    })
    .optional()
    .describe(
      'Instead of a command: freezes the file systems of the KubeVirt guests in the selected launcher Pods, and unfreezes them after the snapshots.',
    ),
  timeout: durationText('1s')
    .default('30s')
    .describe('Timeout for each Pod. A command without `hold` that exceeds it keeps running in the Pod.'),
  onFailure: z
    .enum(['Fail', 'Continue'])
    .default('Fail')
    .describe('Fail: a failing hook fails the capture or step. Continue: it only adds a warning.'),
});
export type HookSpec = z.infer<typeof hook>;

export const isRestoreHook = ({ when }: Pick<HookSpec, 'when'>): boolean =>
  when === 'AfterStart' || when === 'AfterRestore';

export const hooks = listOf(
  32,
  hook.meta(
    validatedBy(
      { rule: 'has(self.command) != has(self.freezeGuest)', message: 'set either command or freezeGuest' },
      {
        rule: "!has(self.freezeGuest) || self.when == 'BeforeCapture'",
        message: 'freezeGuest needs when: BeforeCapture; the guest is unfrozen automatically',
      },
    ),
  ),
)
  .default([])
  .meta(keyedBy('name'));

// status.setAside and status.retainedVolumes: the volumes that may have the last copy of some data.

const setAsideVolume = z.object({
  region: textUpTo(253).describe('Where it is.'),
  volume: textUpTo(600).describe('Its kind and name.'),
  claim: textUpTo(600)
    .optional()
    .describe('The PVC whose data it has, as `PersistentVolumeClaim/namespace/name`.'),
  point: textUpTo(253).optional().describe('The recovery point that restores this data.'),
  state: z
    .enum(['InStore', 'Uploading', 'OnlyCopy'])
    .describe('Whether the store has the data too. A Restore needs InStore, and a failover does not.'),
  message: messageText.optional().describe('For OnlyCopy: why it cannot be uploaded.'),
});
export type SetAsideVolume = z.infer<typeof setAsideVolume>;
export const setAsideStatus = listOf(MAX_VOLUME_STATUSES, setAsideVolume);

const retainedVolume = z.object({
  region: textUpTo(253).describe('Where it is.'),
  volume: textUpTo(253).describe('Name of the PersistentVolume.'),
  claim: textUpTo(320).describe('The PVC whose data it has, as `namespace/name`.'),
});
export type RetainedVolume = z.infer<typeof retainedVolume>;
export const MAX_RETAINED_VOLUMES = 100;
export const retainedVolumesStatus = listOf(MAX_RETAINED_VOLUMES, retainedVolume);
