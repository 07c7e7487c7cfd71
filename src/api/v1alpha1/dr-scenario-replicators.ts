/** `spec.replication.replicators` of a DRScenario and their status: data that is replicated continuously. */

import { z } from 'zod';
import { dnsLabel, messageText, objectName, timestamp } from './common.ts';
import { url } from './dr-scenario-notify.ts';
import { s3 } from './dr-scenario-store.ts';
import {
  durationText,
  flag,
  intBetween,
  keyedBy,
  listOf,
  optionalInt,
  textMatching,
  textUpTo,
  validatedBy,
} from './text.ts';

/** Objects with this label belong to the replicator that it names, and are not captured. */
export const REPLICATOR_LABEL = 'antipode.dev/replicator';
/** A fence neither stops nor denies objects on which this label is `true`. */
export const FENCE_EXEMPT_LABEL = 'antipode.dev/fence-exempt';

const MAX_REPLICATORS = 16;
const BY_NAME = keyedBy('name');

const address = textMatching(
  /^[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?(:[0-9]{1,5})?$/,
  'must be a host with an optional port, e.g. orders.eu-west.example.com:5432',
  { max: 260 },
);

const cloudNativePG = z.object({
  cluster: textMatching(
    /^[a-z0-9][-a-z0-9]{0,62}\/[a-z0-9][-a-z0-9]{0,49}$/,
    'must be namespace/name of a CloudNativePG Cluster, e.g. shop-data/orders',
    { max: 114 },
  ).describe('The Cluster in the source region, as `namespace/name`.'),
  addresses: z
    .object({
      source: address.describe("Where the recovery region reaches the source region's Cluster."),
      recovery: address.describe("Where the source region reaches the recovery region's Cluster."),
    })
    .optional()
    .describe('Your own routes between the regions. Default: an internal LoadBalancer Service in each.'),
  serviceAnnotations: z
    .record(textUpTo(317), textUpTo(4096))
    .optional()
    .meta({ maxProperties: 32 })
    .describe(
      'Annotations of those Services. Default: the ones that make them internal on AWS, Azure and GCP.',
    ),
  history: z
    .object({
      every: durationText('1m').default('1h').describe('Time between snapshots.'),
      keep: intBetween(0, 1000).default(24).describe('Number of snapshots to keep. With 0, none are taken.'),
    })
    .optional()
    .describe(
      "Snapshots of the replica's volume, taken unless the Cluster archives its WAL. Default: 24, hourly.",
    ),
});
export type CloudNativePGSpec = z.infer<typeof cloudNativePG>;

const bucketLocation = s3.omit({ prefix: true, objectLock: true, encryption: true }).extend({
  bucket: s3.shape.bucket.describe('Name of the bucket.'),
  prefix: s3.shape.prefix.describe('The folder to replicate. Default: the whole bucket.'),
});
export type BucketLocation = z.infer<typeof bucketLocation>;

export const DEFAULT_MAX_DELETIONS = 1000;

const bucket = z.object({
  source: bucketLocation.describe('The bucket that the application uses in the source region.'),
  recovery: bucketLocation.describe('The bucket that it uses in the recovery region. It must exist.'),
  mode: z
    .enum(['Copy', 'Watch'])
    .default('Copy')
    .describe(
      "Copy: a mover Pod copies with rclone. Watch: Antipode measures the server's own replication. Watch needs replication rules in both directions. Copy needs about 300 bytes per object in the chart value mover.cacheSize, and cannot read archived objects.",
    ),
  maxDeletions: z
    .int()
    .min(0)
    .default(DEFAULT_MAX_DELETIONS)
    .describe(
      'With `Copy`: if more objects than this are missing from the source, none is deleted from the copy. Unless you raise it above the default, the same applies if nine tenths are missing.',
    ),
});
export type BucketSpec = z.infer<typeof bucket>;

const job = z.object({
  template: textMatching(
    /^([a-z0-9][-a-z0-9]{0,62}\/)?[a-z0-9][-a-z0-9.]{0,252}$/,
    'must be the name or namespace/name of a PodTemplate, e.g. shop/queue-mirror',
    { max: 317 },
  ).describe(
    'A PodTemplate in both regions, as `namespace/name`. A name alone is in the first protected namespace. It needs the label antipode.dev/replicator=NAME. The lag is measured once a minute, so set an RPO of at least 2m.',
  ),
});

const webhook = z.object({
  url: url.describe('Requests are POSTed to this URL. It must not depend on either region.'),
  secretName: objectName
    .optional()
    .describe("Secret in the scenario's namespace whose `key` signs the requests (Standard Webhooks)."),
});
export type WebhookSpec = z.infer<typeof webhook>;

const replicator = z
  .object({
    name: dnsLabel.describe('Unique name of the replicator.'),
    cloudNativePG: cloudNativePG
      .optional()
      .describe('Streams a CloudNativePG Cluster to a replica. Its objects are then no longer captured.'),
    bucket: bucket.optional().describe('Replicates an S3 bucket.'),
    job: job.optional().describe('Runs your Job for each request of the replicator contract.'),
    webhook: webhook.optional().describe('Sends each request of the replicator contract to your server.'),
    clients: listOf(64, z.string().min(3).max(512))
      .optional()
      .describe(
        'The workloads that wait for the promotion, as `Kind/namespace/name`. Default: those that refer to the Cluster or bucket, or else all.',
      ),
  })
  .meta(
    validatedBy({
      rule: '(has(self.cloudNativePG) ? 1 : 0) + (has(self.bucket) ? 1 : 0) + (has(self.job) ? 1 : 0) + (has(self.webhook) ? 1 : 0) == 1',
      message: 'set exactly one of cloudNativePG, bucket, job and webhook',
    }),
  );
export type ReplicatorSpec = z.infer<typeof replicator>;

export const replicators = listOf(MAX_REPLICATORS, replicator).meta(BY_NAME);

const replicatorStatus = z.object({
  name: dnsLabel.describe('Name of the replicator.'),
  method: z.enum(['CloudNativePG', 'Bucket', 'Job', 'Webhook']).describe('How it replicates.'),
  primary: objectName.describe('The region that it replicates from.'),
  state: z
    .enum(['Initializing', 'Replicating', 'Stalled'])
    .describe(
      'Initializing: there is no usable replica yet. Stalled: the lag is growing or cannot be measured.',
    ),
  safeAsOf: timestamp
    .optional()
    .describe('The replica has everything that was written before this time. Absent: the lag is unknown.'),
  observedAt: timestamp.optional().describe('When the state was observed.'),
  estimated: flag.describe('The lag is that of a test object; others may arrive later.'),
  history: textUpTo(256).optional().describe('Where earlier states of the data are kept.'),
  message: messageText.describe('Details of the state.'),
  warning: z
    .object({
      reason: z
        .enum(['NoHistory', 'ReplicaOutdated', 'DeletionsHeld', 'RetrievalTooSlow'])
        .describe('Machine-readable reason. See the reasons reference.'),
      message: messageText.describe('The risk and the fix.'),
    })
    .optional()
    .describe('A risk that the lag does not show.'),
});
export type ReplicatorStatus = z.infer<typeof replicatorStatus>;

export const replicatorsStatus = listOf(MAX_REPLICATORS, replicatorStatus).meta(BY_NAME);

const plannedReplicator = replicatorStatus.pick({
  name: true,
  method: true,
  safeAsOf: true,
  estimated: true,
});
export type PlannedReplicator = z.infer<typeof plannedReplicator>;

export const plannedReplicators = listOf(MAX_REPLICATORS, plannedReplicator).meta(BY_NAME);

export const replicatorResults = listOf(
  MAX_REPLICATORS,
  replicatorStatus.pick({ name: true, method: true }).extend({
    lost: textUpTo(64).describe('Achieved RPO as text, e.g. `2s`, `nothing` or `an unknown amount`.'),
    lostMillis: optionalInt.describe('Achieved RPO in milliseconds. Absent: unknown.'),
  }),
).meta(BY_NAME);
export type ReplicatorResult = z.infer<typeof replicatorResults>[number];
