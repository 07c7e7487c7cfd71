/** `spec.replication` of a DRScenario, and the status of its captures, dependency graph and warm standby. */
import { z } from 'zod';
import { dnsLabel, messageText, objectName, timestamp } from './common.ts';
import { databases } from './dr-scenario-databases.ts';
import { replicators } from './dr-scenario-replicators.ts';
import { retention, store } from './dr-scenario-store.ts';
import { transforms } from './dr-scenario-transforms.ts';
import { hooks, volumes } from './dr-scenario-volumes.ts';
import {
  defaultFalse,
  intBetween,
  listOf,
  nonEmptyText,
  optionalBoolean,
  optionalInt,
  textMatching,
  textUpTo,
  UNIQUE,
  validatedBy,
} from './text.ts';

const timeOfDay = textMatching(/^([01][0-9]|2[0-3]):[0-5][0-9]$/, 'must be a time such as 02:30', { max: 5 });

const window = z
  .object({
    from: timeOfDay.describe('Start time.'),
    to: timeOfDay.describe('End time. A time before the start means the next day.'),
    days: listOf(7, z.enum(['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']))
      .min(1)
      .optional()
      .meta(UNIQUE)
      .describe('Days on which the window starts. Default: every day.'),
    timeZone: nonEmptyText(64).default('UTC').describe('IANA name, e.g. Europe/Paris.'),
  })
  .meta(
    validatedBy({
      rule: 'self.from != self.to',
      message: 'from and to are the same: remove the window or change its end',
    }),
  );

const bandwidth = textMatching(
  /^[1-9][0-9]{0,8}(Ki|Mi|Gi)$/,
  'must be bytes per second such as 500Ki, 20Mi or 1Gi',
  { max: 12 },
);

const schedule = z
  .object({
    exclusionWindows: listOf(16, window)
      .default([])
      .describe(
        'Time windows in which no capture starts. A capture runs just before each window. The RPO still applies, and the status reports when it is missed.',
      ),
    maxBandwidth: bandwidth
      .optional()
      .describe('Upload limit to the store for this scenario, in bytes per second.'),
  })
  .default({ exclusionWindows: [] });

const DEFAULT_KEEP = 5;
const RETAINED = ['hourly', 'daily', 'weekly', 'monthly'].map(
  (count) => `(has(self.retention.${count}) ? self.retention.${count} : 0)`,
);

const replicationFields = z
  .object({
    engine: z
      .enum(['native', 'velero'])
      .default('native')
      .describe(
        'The engine that captures and restores objects: built in, or Velero installed in both regions. With velero, VolSync, volumes.claims, schedule.maxBandwidth and a warm standby are not supported.',
      ),
    velero: z
      .object({
        namespace: dnsLabel.default('velero').describe('Namespace of Velero, the same in both regions.'),
        storageLocation: dnsLabel
          .default('default')
          .describe('Name of the BackupStorageLocation. It must point to the same bucket in both regions.'),
        snapshotMoveData: defaultFalse.describe(
          "Use Velero's data mover to copy snapshot data to the bucket.",
        ),
        dataMover: textUpTo(63)
          .optional()
          .describe(
            "Name of a third-party data mover. Default: Velero's built-in one. It must run in both regions, and delete the data of deleted points itself.",
          ),
      })
      .default({ namespace: 'velero', storageLocation: 'default', snapshotMoveData: false })
      .describe('Settings for `engine: velero`.'),
    store: store.describe(
      "Where recovery points are stored. Default: the installation's store, from the chart value `store`. With `engine: velero`, the bucket of the BackupStorageLocation.",
    ),
    keep: intBetween(1, 100).default(DEFAULT_KEEP).describe('Number of most recent recovery points to keep.'),
    retention: retention.describe('Additional retention rules, and a maximum age.'),
    schedule: schedule.describe(
      'Limits on when and how fast captures run. Their frequency is derived from the RPO.',
    ),
    standby: z
      .enum(['None', 'Warm'])
      .default('None')
      .describe(
        'Warm: keep objects applied but inactive in the recovery region, so that a failover only has to start them. Deleting the scenario leaves them in place, so set None first.',
      ),
    conflicts: z
      .enum(['Report', 'Recreate'])
      .default('Report')
      .describe(
        'What to do when a previously restored object cannot be updated, e.g. because a field is immutable. Report: fail the step. Recreate: delete and recreate the object. PVCs and PersistentVolumes are never recreated.',
      ),
    volumes: volumes.describe('How volume data is replicated.'),
    databases: databases
      .optional()
      .describe(
        'Changes the profiles that prepare databases for each copy, and read their data in DR tests.',
      ),
    replicators: replicators
      .optional()
      .describe(
        'Databases, buckets and other data that are replicated continuously instead of being captured.',
      ),
    transforms: transforms.describe('Changes applied to objects in the recovery region.'),
    hooks: hooks.describe('Commands to run in Pods before and after a capture, and after a restore.'),
  })
  .meta(
    validatedBy(
      {
        rule: "!has(self.engine) || self.engine != 'velero' || (has(self.store) && has(self.store.s3))",
        message:
          'engine velero needs store.s3: the bucket of the BackupStorageLocation, and the folder its prefix `<folder>/velero` is in',
      },
      {
        // The status lists at most 100 points, and only listed points can be chosen for a failover.
        rule: `!has(self.retention) || (has(self.keep) ? self.keep : ${DEFAULT_KEEP}) + ${RETAINED.join(' + ')} <= 100`,
        message: 'keep and the counts of retention are more than 100 points together: lower them',
      },
    ),
  );
export const replication = replicationFields.default(replicationFields.parse({}));

// `status.replication` and `status.graph` of a DRScenario.

export const replicationStatus = z.object({
  lastStartedAt: timestamp.optional().describe('When the last capture started.'),
  lastFinishedAt: timestamp.optional().describe('When the last capture finished.'),
  lastDurationMillis: optionalInt.describe('Duration of the last capture, in milliseconds.'),
  wasFirstCopy: optionalBoolean.describe('Internal: `lastCaptureMillis` includes the first copy of a PVC.'),
  lastCaptureMillis: optionalInt.describe(
    'Duration of the last capture that created a recovery point, in milliseconds.',
  ),
  lastResult: z.enum(['Succeeded', 'Failed']).optional().describe('Result of the last capture.'),
  wasUnreachable: optionalBoolean.describe(
    'Internal: the last capture failed because a region was unreachable.',
  ),
  lastMessage: messageText.optional().describe('Details of the last result.'),
  consecutiveFailures: optionalInt.describe('Number of failed captures since the last successful one.'),
  nextAt: timestamp.optional().describe('Planned start of the next capture.'),
  nextReason: messageText.optional().describe('Why the next capture is planned for that time.'),
});

export const graphStatus = z.object({
  observedGeneration: optionalInt.describe('Internal: the spec generation that the graph was built for.'),
  objects: z.int().describe('Number of protected objects.'),
  units: z
    .int()
    .describe(
      'Number of units. A unit is a workload with the objects that only it uses, or a shared object.',
    ),
  edges: z.int().describe('Number of dependencies between units.'),
  leftOut: z
    .int()
    .describe('Number of selected objects that are not replicated, e.g. Pods owned by a controller.'),
  longestPath: listOf(64, textUpTo(512)).describe('Units along the longest path.'),
  warnings: listOf(16, messageText)
    .optional()
    .describe('Warnings about the graph, e.g. an uncertain dependency that was ignored.'),
});

const difference = z.object({
  object: textUpTo(600).describe('`Kind/namespace/name`.'),
  message: messageText.describe('How the object differs from the desired state, and why.'),
});

const heldBack = z.object({
  reason: messageText.describe('Why the objects are deferred until a failover.'),
  objects: z.int().describe('Number of objects.'),
});

/** `status.standby` of a DRScenario: the state of the warm standby. */
export const standbyStatus = z.object({
  region: textUpTo(253).describe('The region of the standby.'),
  point: objectName.describe('The recovery point that the standby is based on.'),
  at: timestamp.describe('When the standby was last reconciled.'),
  objects: z.int().describe('Number of objects in the recovery point.'),
  applied: z.int().describe('Number of objects that are applied and inactive.'),
  heldBack: z.int().describe('Number of objects that only a failover creates.'),
  heldBackWhy: listOf(32, heldBack).describe('Why those objects are deferred.'),
  drifted: z.int().describe('Number of objects whose drift was corrected in the last reconcile.'),
  pruned: z
    .int()
    .describe('Number of objects deleted in the last reconcile because they no longer exist in the source.'),
  differences: listOf(16, difference).describe('Objects that differ from the desired state.'),
});
export type StandbyStatus = z.infer<typeof standbyStatus>;
