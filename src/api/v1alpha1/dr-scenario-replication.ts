/** `spec.replication` of a DRScenario: how recovery points are captured and retained. */

import { z } from 'zod';
import { dnsLabel } from './common.ts';
import { databases } from './dr-scenario-databases.ts';
import { replicators } from './dr-scenario-replicators.ts';
import { retention, store } from './dr-scenario-store.ts';
import { transforms } from './dr-scenario-transforms.ts';
import { hooks, volumes } from './dr-scenario-volumes.ts';
import { textMatching } from './text.ts';

const timeOfDay = textMatching(/^([01][0-9]|2[0-3]):[0-5][0-9]$/, 'must be a time such as 02:30', { max: 5 });

const window = z
  .object({
    from: timeOfDay.describe('Start time.'),
    to: timeOfDay.describe('End time. A time before the start means the next day.'),
    days: z
      .array(z.enum(['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']))
      .min(1)
      .max(7)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe('Days on which the window starts. Default: every day.'),
    timeZone: z.string().min(1).max(64).default('UTC').describe('IANA name, e.g. Europe/Paris.'),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: 'self.from != self.to',
        message: 'from and to are the same: remove the window or change its end',
      },
    ],
  });

const bandwidth = textMatching(
  /^[1-9][0-9]{0,8}(Ki|Mi|Gi)$/,
  'must be bytes per second such as 500Ki, 20Mi or 1Gi',
  { max: 12 },
);

const schedule = z
  .object({
    exclusionWindows: z
      .array(window)
      .max(16)
      .default([])
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .describe(
        'Time windows in which no capture starts. A capture runs just before each window. The RPO still applies, and the status reports when it is missed.',
      ),
    maxBandwidth: bandwidth
      .optional()
      .describe('Upload limit to the store for this scenario, in bytes per second.'),
  })
  .default({ exclusionWindows: [] });

export const replication = z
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
        snapshotMoveData: z
          .boolean()
          .default(false)
          .describe("Use Velero's data mover to copy snapshot data to the bucket."),
        dataMover: z
          .string()
          .max(63)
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
    keep: z.int().min(1).max(100).default(5).describe('Number of most recent recovery points to keep.'),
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
  .meta({
    'x-kubernetes-validations': [
      {
        rule: "self.engine != 'velero' || has(self.store.s3)",
        message:
          'engine velero needs store.s3: the bucket of the BackupStorageLocation, and the folder its prefix `<folder>/velero` is in',
      },
      {
        // The status lists at most 100 points, and only listed points can be chosen for a failover.
        rule: 'self.keep + (has(self.retention.hourly) ? self.retention.hourly : 0) + (has(self.retention.daily) ? self.retention.daily : 0) + self.retention.weekly + self.retention.monthly <= 100',
        message: 'keep and the counts of retention are more than 100 points together: lower them',
      },
    ],
  })
  .default({
    engine: 'native',
    velero: { namespace: 'velero', storageLocation: 'default', snapshotMoveData: false },
    store: {},
    keep: 5,
    retention: { weekly: 0, monthly: 0 },
    schedule: { exclusionWindows: [] },
    standby: 'None',
    conflicts: 'Report',
    volumes: { strategy: 'Auto', claims: [], snapshotTimeout: '5m' },
    transforms: [],
    hooks: [],
  });
