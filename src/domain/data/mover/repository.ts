/** Each PVC has one restic repository in the store, used in both directions. This file names it. Pure. */
import { createHmac } from 'node:crypto';
import { boundedName } from '../../../api/ownership.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Millis, minutes, parseDuration } from '../../base/time.ts';
import type { CopySnapshots } from '../../objects/point-format/copy-records.ts';
import type { Keyring, RecoveryKey } from '../../objects/point-format/recovery-key.ts';
import { blobEndpoint, bucketOf } from '../../objects/point-format/store-url.ts';
import type { BackupOperation, Connection, ForgetOperation } from './task.ts';

export const REPOSITORIES = 'antipode/volumes/';
/** One empty file per repository, so that they can be found without listing their data. */
export const REPOSITORY_MARKERS = 'antipode/repositories/';

interface Named {
  readonly namespace?: string | undefined;
  readonly name: string;
}

const folderOf = ({ namespace = '', name }: Named): string => boundedName(`${namespace}.${name}`, 200);

/** What the repositories of a scenario begin with. */
export const repositoryPrefix = (scenario: Named): string => `${folderOf(scenario)}/`;

/** For example `dr.shop/shop-data.data-db-0`. */
export const repositoryOf = (scenario: Named, claim: Named): string =>
  `${repositoryPrefix(scenario)}${folderOf(claim)}`;

/**
 * restic cannot change the key that encrypts a repository's data, so each key after a rotation gets new repositories.
 * Their names end with this.
 */
const suffixOf = ({ id }: RecoveryKey): string => `--${id.slice(-8)}`;

const suffixKey = (repository: string, { keys }: Keyring): RecoveryKey | undefined =>
  keys.find((key) => repository.endsWith(suffixOf(key)));

/** The key that opens a repository. One without a suffix was created before the first rotation. */
export const keyOfRepository = (repository: string, keyring: Keyring): RecoveryKey =>
  suffixKey(repository, keyring) ?? keyring.keys.at(-1) ?? keyring.keys[0];

/** The repository that succeeds this one if the current key came from a rotation. */
export function rotatedRepository(repository: string, keyring: Keyring): string {
  const key = suffixKey(repository, keyring);
  return `${key === undefined ? repository : repository.slice(0, -suffixOf(key).length)}${suffixOf(keyring.keys[0])}`;
}

/** Removes what looks like the suffix of any key, including one that has been retired. */
export const withoutKeySuffix = (repository: string): string =>
  repository.replace(/--[02-9ac-hj-np-z]{8}$/, '');

/** The names that it may have had under the other keys. */
export const earlierRepositories = (repository: string, keys: Keyring['keys']): readonly string[] =>
  ['', ...keys.map(suffixOf)]
    .map((suffix) => `${withoutKeySuffix(repository)}${suffix}`)
    .filter((name) => name !== repository && withoutKeySuffix(repository) !== repository);

const GENERATION = /\/(?:r(\d+)-\.)?/;

/** The repository that replaces one that cannot be opened. No namespace ends with a hyphen, so no PVC has this name. */
export const replacementOf = (repository: string): string =>
  repository.replace(GENERATION, (_, generation = '1') => `/r${Number(generation) + 1}-.`);

/** Whether two names differ only in how often the repository was replaced. */
export const isSameLine = (a: string, b: string): boolean =>
  a.replace(GENERATION, '/') === b.replace(GENERATION, '/');

/** Those of `all` that the same PVC has used under one of these keys. */
export function otherRepositories(repository: string, all: readonly string[], keys: Keyring['keys']) {
  const names = [repository, ...earlierRepositories(repository, keys)];
  return all.filter((one) => one !== repository && names.some((name) => isSameLine(name, one)));
}

export const POINT_TAG = 'point=';
/** On the files that a restore has replaced, with its ID. */
export const REPLACED_TAG = 'replaced-by=';
/** On the upload of a volume that was set aside, with the ID of the lost snapshot. */
export const REPLACES_TAG = 'replaces=';

export const snapshotKey = (repository: string, snapshot: string): string =>
  `${REPOSITORIES}${repository}/snapshots/${snapshot}`;

export type RepositoryLocation = Pick<Connection, 'url' | 'region' | 'isPathStyle' | 'azure' | 'gcs'>;

export const NEEDS_BUCKET = 'the mover needs a bucket: set spec.replication.store.s3, azure or gcs';

/** Returns how restic finds a repository, without credentials, or why it cannot use the store. */
export function repositoryLocation(store: StoreSpec, repository: string): RepositoryLocation | string {
  const { s3, azure, gcs } = store;
  const prefix = bucketOf(store)?.prefix;
  const path = `${prefix === undefined ? '' : `${prefix}/`}${REPOSITORIES}${repository}`;
  if (gcs !== undefined) return { url: `gs:${gcs.bucket}:/${path}`, gcs: { endpoint: gcs.endpoint } };
  if (azure !== undefined) {
    const { account, container } = azure;
    const [endpoint, start] = [blobEndpoint(azure), `https://${account}.blob.`];
    return endpoint.startsWith(start)
      ? {
          url: `azure:${container}:/${path}`,
          azure: { account, endpointSuffix: endpoint.slice(start.length) },
        }
      : `restic cannot use spec.replication.store.azure.endpoint ${endpoint}: it must start with ${start}`;
  }
  if (s3 === undefined) return NEEDS_BUCKET;
  const { bucket, region, endpoint, forcePathStyle } = s3;
  const server = endpoint ?? `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  return { url: `s3:${server}/${bucket}/${path}`, region, isPathStyle: forcePathStyle };
}

/** The environment variables that lead restic to a repository. */
export const locationVariables = ({
  url,
  region,
  azure,
  gcs,
}: RepositoryLocation): Readonly<Record<string, string>> => ({
  RESTIC_REPOSITORY: url,
  ...(region !== undefined && { AWS_DEFAULT_REGION: region }),
  ...(azure && { AZURE_ACCOUNT_NAME: azure.account, AZURE_ENDPOINT_SUFFIX: azure.endpointSuffix }),
  ...(gcs?.endpoint !== undefined && { STORAGE_EMULATOR_HOST: gcs.endpoint }),
});

/** A password opens one repository only, and does not depend on the bucket. Stored data relies on this formula. */
export const repositoryPassword = (recoveryKey: string, repository: string): string =>
  createHmac('sha256', recoveryKey).update(`restic:${repository}`).digest('hex');

/** What the ID of a repository's cheap key begins with. It sorts last, so restic without the hint opens its own key. */
export const KEY_HINT = 'fff';

/** The IDs of the snapshots that a restore of this copy needs. */
export const snapshotsOf = (copy: CopySnapshots): readonly string[] =>
  [copy, copy.overlay, copy.otherFiles].flatMap((part) => part?.snapshot ?? []);

export type AbandonedLocks = Pick<BackupOperation, 'endedHosts' | 'earlierLocks'>;

/** Whether an exclusive lock belongs to a Pod that has ended. A mover may start long after it got its task. */
export const isAbandonedLock = (
  id: string,
  hostname: string,
  { endedHosts, earlierLocks }: AbandonedLocks,
): boolean =>
  earlierLocks?.includes(id) !== false && endedHosts.some((host) => `${hostname}-`.startsWith(`${host}-`));

// Which snapshots a prune deletes. The answer does not depend on when its Pod runs.

/** Another operator that shares the bucket may not have published its recovery point yet. */
const OTHER_OWNERS_GRACE = minutes(24 * 60);
export const UNDO_PERIOD = minutes(30 * 24 * 60);

export interface StoredSnapshot {
  readonly id: string;
  /** Epoch milliseconds. */
  readonly time: number;
  /** Undefined for a snapshot that was created manually, which is kept. */
  readonly point: string | undefined;
  readonly owner: string | undefined;
  readonly replacedBy?: string | undefined;
}

export function expiredSnapshots(
  stored: readonly StoredSnapshot[],
  operation: ForgetOperation,
): readonly string[] {
  const keep = new Set(operation.keep);
  const { snapshots, asOf } = operation;
  const named = new Set(snapshots);
  const isExpired = ({ point, owner, time, replacedBy }: StoredSnapshot): boolean => {
    if (replacedBy !== undefined) return asOf - time > UNDO_PERIOD;
    const isUnused = point !== undefined && !keep.has(point);
    return isUnused && (owner === operation.owner || asOf - time > OTHER_OWNERS_GRACE);
  };
  return stored.filter((one) => named.has(one.id) && isExpired(one)).map(({ id }) => id);
}

export const pruneIntervalOf = ({ mover }: VolumesSpec): Millis =>
  parseDuration(mover?.pruneInterval ?? '') ?? minutes(60);
