/** Chooses the repository into which a PVC's data is written. */

import {
  isSameLine,
  keyOfRepository,
  REPOSITORIES,
  REPOSITORY_MARKERS,
  replacementOf,
  rotatedRepository,
  withoutKeySuffix,
} from '../../../../domain/data/mover/repository.ts';
import { orError } from '../../../../system/runtime/deadline.ts';
import { recently } from '../../../../system/store/recent-reads.ts';
import { StoreError } from '../../../../system/store/store.ts';
import { exists, readHealth } from '../../../points/repositories.ts';
import { type MoverAccess, type MoverDeps, type RepositoryName, recoveryKeys } from '../access.ts';

/**
 * Returns the repository that gets the copies of `repository` after key rotations and losses.
 * @param last the repository of the PVC's newest copy
 * @throws StoreError
 */
export async function currentRepository(
  { repository, isNamedAfterPvc }: RepositoryName,
  last: string | undefined,
  { mover, keyring }: Pick<MoverAccess, 'keyring'> & { readonly mover: Pick<MoverDeps, 'store' | 'bucket'> },
  signal: AbortSignal,
): Promise<string> {
  // A PersistentVolume keeps the name that it was filled from, whose key may have been retired since.
  const rotated = rotatedRepository(isNamedAfterPvc ? repository : withoutKeySuffix(repository), keyring);
  // Once the earlier keys are retired, only the store shows that there was a rotation.
  const isRotated =
    keyring.keys.length > 1 ||
    (await exists(recently(mover.store, 'marker'), REPOSITORY_MARKERS + rotated, signal));
  const first = isRotated ? rotated : repository;
  // Nothing shows why a deleted repository was replaced once its versions have expired, or it is back.
  let current = last !== undefined && isSameLine(first, last) ? last : first;
  while (
    (await readHealth(mover.store, current, signal, 'step')).isLost === true ||
    (await awaitsUndelete(current, mover, signal))
  )
    current = replacementOf(current);
  return current;
}

/** A new repository at its path would have another master key, so `undelete` could return only one of the two. */
async function awaitsUndelete(
  repository: string,
  { store, bucket }: Pick<MoverDeps, 'store' | 'bucket'>,
  signal: AbortSignal,
): Promise<boolean> {
  const config = `${REPOSITORIES}${repository}/config`;
  if (store.versions === undefined || (await exists(recently(store, 'step'), config, signal))) return false;
  const versions = await orError(store.versions.list(config, signal), StoreError, signal);
  if (versions instanceof StoreError) {
    // Without a lock in the spec, the server or the key may be unable to list versions.
    const isOutage = versions.code === 'StoreUnavailable' && (await store.history?.(signal))?.hasVersions;
    if (isOutage === true || bucket?.s3?.objectLock !== undefined) throw versions;
    return false;
  }
  // restic may have created the config since it was read.
  const written = versions.filter(({ key, isDeleteMarker }) => key === config && !isDeleteMarker);
  return written.length > 0 && !written.some(({ isLatest }) => isLatest);
}

/**
 * Every writer asks this once it has the repository's lock, because it may have waited for long since its choice.
 * @returns why no data may be added to the repository. @throws KubeError, StoreError
 */
export async function whyNotWritable(
  repository: string,
  mover: Pick<MoverDeps, 'store' | 'bucket' | 'secrets'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const keyring = await recoveryKeys(mover.secrets, signal);
  if (typeof keyring === 'object' && keyOfRepository(repository, keyring) !== keyring.keys[0])
    return `the recovery key was rotated, and nothing is written to ${repository} under the earlier key`;
  return (await awaitsUndelete(repository, mover, signal))
    ? `repository ${repository} was deleted from the bucket. Bring it back with kubectl dr undelete`
    : undefined;
}
