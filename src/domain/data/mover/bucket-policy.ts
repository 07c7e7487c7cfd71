/** Which part of a bucket a Pod in a region may use, and the IAM policy that says so. Pure. */
import type { S3StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';

/** Prefixes of keys, below the store's own prefix. */
export interface Scope {
  /** To list and read. */
  readonly read: readonly [string, ...string[]];
  readonly write?: readonly string[];
  readonly remove?: readonly string[];
}

/** A server of the user's own may have the name of an EC2 instance or of a load balancer. */
export const isAws = ({ endpoint }: S3StoreSpec): boolean =>
  endpoint === undefined || /^(?!.*\.elb\.).*[./]s3([.-].+)?\.amazonaws\.com(\.cn)?(:\d+)?$/.test(endpoint);

/** STS accepts 2,048 characters, so a longer policy gets a wildcard in the middle of each path. */
const MAX_LENGTH = 2048;
const shortened = (path: string): string => path.replace(/^(.{80}).+(.{80})$/, '$1*$2');

/** No policy reaches an earlier version, so in a versioned bucket a region can hide data, but not destroy it. */
export function bucketPolicy(spec: S3StoreSpec, scope: Scope, shorten = (path: string) => path): object {
  const { read, write = [], remove = [] } = scope;
  const { bucket, prefix, region } = spec;
  const isGovernment = region.startsWith('us-gov-');
  const partition = isGovernment ? 'aws-us-gov' : `aws${region.startsWith('cn-') ? '-cn' : ''}`;
  const arn = `arn:${isAws(spec) ? partition : 'aws'}:s3:::${bucket}`;
  const pattern = (start: string): string =>
    `${shorten(prefix === undefined ? start : `${prefix}/${start}`)}*`;
  const allow = (Action: string, starts: readonly string[]) =>
    starts.length === 0
      ? []
      : [{ Effect: 'Allow', Action, Resource: starts.map((one) => `${arn}/${pattern(one)}`) }];
  // AWS reports a missing key as missing only to those who may list the bucket, and a read has no prefix.
  const Condition = {
    [isAws(spec) ? 'StringLikeIfExists' : 'StringLike']: { 's3:prefix': read.map(pattern) },
  };
  const Statement = [
    { Effect: 'Allow', Action: 's3:ListBucket', Resource: arn, Condition },
    ...allow('s3:GetObject', read),
    ...allow('s3:PutObject', write),
    ...allow('s3:DeleteObject', remove),
    // On MinIO, s3:DeleteObject includes it.
    { Effect: 'Deny', Action: 's3:DeleteObjectVersion', Resource: `${arn}/*` },
    // For a bucket whose default encryption has a KMS key. A session never exceeds the rights of its issuer.
    ...(isAws(spec)
      ? [{ Effect: 'Allow', Action: ['kms:Decrypt', 'kms:GenerateDataKey'], Resource: '*' }]
      : []),
  ];
  const policy = { Version: '2012-10-17', Statement };
  const isFinal = JSON.stringify(policy).length <= MAX_LENGTH || shorten === shortened;
  return isFinal ? policy : bucketPolicy(spec, scope, shortened);
}
