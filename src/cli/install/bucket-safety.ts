/** Finds out what a region's administrator could do to the bucket, and what Object Lock will cost, for the plan. */
import type { S3StoreSpec, StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { bucketPolicy, isAws } from '../../domain/data/mover/bucket-policy.ts';
import { REPOSITORIES } from '../../domain/data/mover/repository.ts';
import { accessOf } from '../../domain/data/mover/repository-use.ts';
import { DEFAULT_LOCK_HOURS } from '../../domain/records/scenario/defaults.ts';
import { AGENTS } from '../../recovery/fencing/agent-mailbox.ts';
import { LOCK_MARGIN } from '../../replication/points/object-lock.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { type History, StoreError } from '../../system/store/store.ts';
import type { Bucket } from './bucket.ts';

const FOLDERS = [REPOSITORIES, AGENTS] as const;
const SECOND_SCOPE = { read: FOLDERS, write: FOLDERS, remove: [REPOSITORIES] };
const EXPOSED = 'so both regions get the key that can delete all recovery points';
const SECOND_KEY = `create a second key for ${FOLDERS.join(' and ')}, and name its Secret in each scenario's replication.volumes.mover.credentialsSecret`;
const NO_VERSIONS =
  'the bucket has no versioning, so an administrator of a region can permanently overwrite its volume data. Enable versioning or Object Lock, with a lifecycle rule that expires noncurrent versions';

/** It writes nothing. */
export async function withSafety(bucket: Bucket, signal: AbortSignal): Promise<Bucket> {
  const [{ spec, store }, warnings] = [bucket, [...bucket.warnings]];
  if ((spec.azure ?? spec.gcs)?.credentialsSecret !== undefined) warnings.push(withOwnKey(spec));
  if (spec.s3 === undefined) return { ...bucket, warnings };
  const trial = store?.issue?.({ ...accessOf('install', 'Add'), isUnrecorded: true }, signal);
  const issued = trial && (await orError(trial, StoreError, signal));
  const found = store?.history && (await orError(store.history(signal), StoreError, signal));
  const history = found instanceof StoreError ? undefined : found;
  const policy = `Its policy: ${JSON.stringify(bucketPolicy(spec.s3, SECOND_SCOPE))}`;
  if (issued instanceof StoreError) warnings.push(`${issued.message}. ${policy}`);
  if (typeof issued === 'string')
    warnings.push(`${issued}, ${EXPOSED}. ${tokenRemedy(spec.s3)}. Otherwise ${SECOND_KEY}. ${policy}`);
  if (history?.hasVersions === false) warnings.push(NO_VERSIONS);
  return { ...bucket, warnings, details: spec.s3.objectLock === undefined ? defaultLock(history) : [] };
}

const tokenRemedy = (s3: S3StoreSpec): string =>
  isAws(s3) ? 'Allow it sts:GetFederationToken' : "MinIO needs a user's key, and Ceph a role named antipode";

/** Every key of an Azure account opens all of it. Google cannot limit a listing to a folder. */
function withOwnKey({ gcs }: StoreSpec): string {
  const start = `only S3 issues temporary credentials, ${EXPOSED}. Use --workload-identity, and limit the mover's role to ${FOLDERS.join(' and ')}`;
  if (gcs === undefined) return start;
  const objects = `projects/_/buckets/${gcs.bucket}/objects/${gcs.prefix ? `${gcs.prefix}/` : ''}`;
  const condition = FOLDERS.map((folder) => `resource.name.startsWith("${objects}${folder}")`).join(' || ');
  return `${start}. Or ${SECOND_KEY}. Grant it roles/storage.legacyBucketReader, and roles/storage.objectAdmin with the condition ${condition}`;
}

function defaultLock({ hasVersions, lockMode }: Partial<History> = {}): readonly string[] {
  if (hasVersions !== undefined && lockMode === undefined) return [];
  const how = lockMode ? `in ${lockMode} mode` : 'if the bucket has Object Lock and its key may read that';
  const hours = DEFAULT_LOCK_HOURS * LOCK_MARGIN;
  return [
    `lock recovery points and volume data for ${DEFAULT_LOCK_HOURS}h, ${how}. Deleted data is billed for up to ${hours}h more: about ${hours / 24} GB for each GB that is copied per day. Each file costs a request per lock, and each scenario about 40,000 listings a month`,
  ];
}
