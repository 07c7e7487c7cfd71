/** `spec.replication.store` and `retention` of a DRScenario. */

import { z } from 'zod';
import { objectName } from './common.ts';
import { defaultFalse, durationText, intBetween, nonEmptyText, textMatching, validatedBy } from './text.ts';

const storePath = textMatching(/^\/[^\0]*$/, 'must be an absolute path, e.g. /var/lib/antipode/points', {
  max: 1024,
});

const bucketName = textMatching(
  /^[a-z0-9][-a-z0-9.]{1,61}[a-z0-9]$/,
  "must be the name of a bucket: 3 to 63 lower-case letters, digits, '-' and '.'",
  { max: 63 },
);

const keyPrefix = textMatching(
  /^[A-Za-z0-9][-A-Za-z0-9_.]*(\/[A-Za-z0-9][-A-Za-z0-9_.]*)*$/,
  "must be a folder in the bucket such as dr/antipode: no '/' at its start or end, no empty or hidden parts",
  { max: 256 },
);

const endpoint = textMatching(
  /^https?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?$/,
  'must be the URL of an S3 server without a path, e.g. https://s3.example.com or http://10.0.0.5:9000',
  { max: 253 },
);

/** It becomes part of a host name. */
const bucketRegion = textMatching(
  /^[A-Za-z0-9][-A-Za-z0-9_]*$/,
  'must be the name of a region, e.g. eu-central-1',
  { max: 63 },
);

const prefix = keyPrefix
  .optional()
  .describe('Folder that is reserved for Antipode. It creates `antipode/` and `velero/` there.');

const serviceUrl = textMatching(
  /^https?:\/\/[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?(:[0-9]{1,5})?(\/[a-z0-9]+)?$/,
  'must be the URL of the storage service, e.g. https://storage.example.com',
  { max: 253 },
);

export const s3 = z.object({
  bucket: bucketName.describe('An existing bucket that outlives the source region.'),
  prefix,
  region: bucketRegion.default('us-east-1').describe('Region of the bucket.'),
  endpoint: endpoint.optional().describe('Address of an S3 server that is not AWS.'),
  forcePathStyle: defaultFalse.describe(
    'Use path-style addressing, which most S3 servers other than AWS require.',
  ),
  credentialsSecret: objectName
    .optional()
    .describe(
      "Secret in the operator's namespace with `accessKeyId`, `secretAccessKey` and optionally `sessionToken`. Rotation is picked up automatically. Default: the operator's own identity, e.g. IRSA.",
    ),
  caSecret: objectName
    .optional()
    .describe("Secret in the operator's namespace whose `ca.crt` key holds the server's CA certificate."),
  encryption: z
    .object({
      algorithm: z.enum(['AES256', 'aws:kms']).describe('Server-side encryption algorithm.'),
      kmsKeyId: nonEmptyText(2048).optional().describe("KMS key for `aws:kms`. Default: the bucket's key."),
    })
    .optional()
    .meta(
      validatedBy({
        rule: "!has(self.kmsKeyId) || self.algorithm == 'aws:kms'",
        message: 'kmsKeyId needs algorithm aws:kms',
      }),
    )
    .describe(
      "Server-side encryption. Default: the bucket's setting. The mover does not send these headers, so a bucket policy that requires them rejects volume data.",
    ),
  objectLock: z
    .object({
      period: durationText('1m').describe(
        'How long a recovery point and its volume data stay recoverable after they are deleted or overwritten, e.g. `168h`. A lock lasts up to a quarter longer. Each new point lists the object versions, so a long period with a short RPO costs many requests.',
      ),
      mode: z
        .enum(['Compliance', 'Governance'])
        .default('Compliance')
        .describe(
          'Nobody can shorten a Compliance lock. A Governance lock yields to `s3:BypassGovernanceRetention`.',
        ),
    })
    .optional()
    .describe('Makes recovery points immutable. Default: for 72h, if the bucket has Object Lock.'),
});
export type S3StoreSpec = z.infer<typeof s3>;
export type ObjectLockSpec = NonNullable<S3StoreSpec['objectLock']>;

/** The operator's own identity is a bearer token, which must not be sent to a server that a scenario chooses. */
const OWN_IDENTITY_RULE = 'a custom endpoint needs credentialsSecret';

const azure = z
  .object({
    account: textMatching(
      /^[a-z0-9]{3,24}$/,
      'must be the name of a storage account: 3 to 24 lower-case letters and digits',
      { max: 24 },
    ).describe('The storage account.'),
    container: textMatching(
      /^[a-z0-9][-a-z0-9]{1,61}[a-z0-9]$/,
      "must be the name of a container: 3 to 63 lower-case letters, digits and '-'",
      { max: 63 },
    ).describe('An existing container.'),
    prefix,
    endpoint: serviceUrl
      .optional()
      .describe('Address of the Blob service. Default: `https://ACCOUNT.blob.core.windows.net`.'),
    credentialsSecret: objectName
      .optional()
      .describe(
        "Secret in the operator's namespace with `accountKey`. Default: the operator's workload identity or managed identity.",
      ),
  })
  .meta(
    validatedBy({
      rule: "!has(self.endpoint) || has(self.credentialsSecret) || self.endpoint.endsWith('.blob.core.windows.net') || self.endpoint.endsWith('.blob.core.usgovcloudapi.net') || self.endpoint.endsWith('.blob.core.chinacloudapi.cn')",
      message: OWN_IDENTITY_RULE,
    }),
  );
export type AzureStoreSpec = z.infer<typeof azure>;

const gcs = z
  .object({
    bucket: textMatching(
      /^[a-z0-9][-a-z0-9._]{1,220}[a-z0-9]$/,
      "must be the name of a bucket: lower-case letters, digits, '-', '_' and '.'",
      { max: 222 },
    ).describe('An existing bucket.'),
    prefix,
    endpoint: serviceUrl
      .optional()
      .describe('Address of a private endpoint or an emulator. Default: `https://storage.googleapis.com`.'),
    credentialsSecret: objectName
      .optional()
      .describe(
        "Secret in the operator's namespace with `serviceAccountKey` (the JSON key file) or `accessToken`. Default: the operator's workload identity.",
      ),
  })
  .meta(
    validatedBy({ rule: '!has(self.endpoint) || has(self.credentialsSecret)', message: OWN_IDENTITY_RULE }),
  );
export type GcsStoreSpec = z.infer<typeof gcs>;

export const store = z
  .object({
    filesystem: z
      .object({ path: storePath.describe('Absolute directory on a lasting volume of the operator.') })
      .optional()
      .describe('A directory that outlives the source region.'),
    s3: s3.optional().describe('A bucket that outlives the source region.'),
    azure: azure.optional().describe('An Azure Blob Storage container that outlives the source region.'),
    gcs: gcs.optional().describe('A Google Cloud Storage bucket that outlives the source region.'),
  })
  .default({})
  .meta(
    validatedBy({
      rule: '(has(self.filesystem) ? 1 : 0) + (has(self.s3) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.gcs) ? 1 : 0) <= 1',
      message: 'set only one of filesystem, s3, azure and gcs: a point lives in one store',
    }),
  );
export type StoreSpec = z.infer<typeof store>;

const buckets = (unit: string) =>
  intBetween(0, 1000).default(0).describe(`Also keep the newest point of each of this many recent ${unit}.`);

/** Earlier releases stored 0 as the default. */
const recentBuckets = (unit: string, count: number) =>
  buckets(unit)
    .removeDefault()
    .optional()
    .describe(
      `Also keep the newest point of each of this many recent ${unit} that have one. Default: ${count}, or 0 for points that use storage snapshots.`,
    );

export const retention = z
  .object({
    maxAge: durationText('1m')
      .optional()
      .describe(
        'Older points are deleted, even if fewer than `keep` remain. The newest verified point is always kept. Ignored and reported if it is below the RPO or one configured period; `m` means minutes.',
      ),
    hourly: recentBuckets('hours (UTC)', 24),
    daily: recentBuckets('days (UTC)', 7),
    weekly: buckets('weeks (from Monday, UTC)'),
    monthly: buckets('months (UTC)'),
  })
  .default({ weekly: 0, monthly: 0 });
