/** Each PVC has one restic repository in the store, used in both directions. This file names it. Pure. */
import { createHmac } from 'node:crypto';
import { boundedName } from '../../api/ownership.ts';
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';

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

export const snapshotKey = (repository: string, snapshot: string): string =>
  `${REPOSITORIES}${repository}/snapshots/${snapshot}`;

/** The value of RESTIC_REPOSITORY. */
export function repositoryUrl(
  { bucket, prefix, region, endpoint }: Pick<S3StoreSpec, 'bucket' | 'prefix' | 'region' | 'endpoint'>,
  repository: string,
): string {
  const server = endpoint ?? `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  return `s3:${server}/${bucket}/${prefix === undefined ? '' : `${prefix}/`}${REPOSITORIES}${repository}`;
}

/** A password opens one repository only, and does not depend on the bucket. Stored data relies on this formula. */
export const repositoryPassword = (recoveryKey: string, repository: string): string =>
  createHmac('sha256', recoveryKey).update(`restic:${repository}`).digest('hex');
