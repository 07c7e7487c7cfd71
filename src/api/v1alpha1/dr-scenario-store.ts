/** `spec.replication.store` and `retention` of a DRScenario. */
import { z } from 'zod';
import { objectName } from './common.ts';
import { durationText, textMatching } from './text.ts';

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

const s3 = z.object({
  bucket: bucketName.describe('An existing bucket that outlives the source region.'),
  prefix: keyPrefix
    .optional()
    .describe(
      'Folder in the bucket, reserved for Antipode. Archives are stored under `velero/` and manifests under `antipode/`.',
    ),
  region: z.string().min(1).max(63).default('us-east-1').describe('Region of the bucket.'),
  endpoint: endpoint.optional().describe('Address of an S3 server that is not AWS.'),
  forcePathStyle: z
    .boolean()
    .default(false)
    .describe('Use path-style addressing, which most S3 servers other than AWS require.'),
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
      kmsKeyId: z
        .string()
        .min(1)
        .max(2048)
        .optional()
        .describe("KMS key for `aws:kms`. Default: the bucket's key."),
    })
    .optional()
    .meta({
      'x-kubernetes-validations': [
        {
          rule: "!has(self.kmsKeyId) || self.algorithm == 'aws:kms'",
          message: 'kmsKeyId needs algorithm aws:kms',
        },
      ],
    })
    .describe("Server-side encryption. Default: the bucket's setting."),
});
export type S3StoreSpec = z.infer<typeof s3>;

export const store = z
  .object({
    filesystem: z
      .object({ path: storePath.describe("Absolute directory on the operator's volume.") })
      .optional()
      .describe('A directory that outlives the source region.'),
    s3: s3.optional().describe('A bucket that outlives the source region.'),
  })
  .default({})
  .meta({
    'x-kubernetes-validations': [
      {
        rule: '!(has(self.filesystem) && has(self.s3))',
        message: 'set one of filesystem and s3, not both: a point lives in one store',
      },
    ],
  });
export type StoreSpec = z.infer<typeof store>;

const buckets = (unit: string) =>
  z
    .int()
    .min(0)
    .max(1000)
    .default(0)
    .describe(`Also keep the newest point of each of this many recent ${unit}.`);

export const retention = z
  .object({
    maxAge: durationText('1m')
      .optional()
      .describe(
        'Older points are deleted, even if fewer than `keep` remain. The newest verified point is always kept.',
      ),
    // The first release stored 0 here as the default.
    hourly: buckets('hours (UTC)')
      .removeDefault()
      .optional()
      .describe(
        'Also keep the newest point of each of this many recent hours (UTC) that have one. Default: 24 for points without volume data, otherwise 0.',
      ),
    daily: buckets('days (UTC)'),
    weekly: buckets('weeks (from Monday, UTC)'),
    monthly: buckets('months (UTC)'),
  })
  .default({ daily: 0, weekly: 0, monthly: 0 });
