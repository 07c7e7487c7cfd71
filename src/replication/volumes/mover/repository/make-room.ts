/** Frees space in a full bucket, where restic cannot write the lock and the index that come before its deletions. */

import { REPOSITORIES, snapshotKey } from '../../../../domain/data/mover/repository.ts';
import type { UnusedFiles } from '../../../../domain/data/mover/task.ts';
import type { Permit } from '../../../../domain/executions/deletion/may-delete.ts';
import type { Store } from '../../../../system/store/store.ts';
import { knownVersions, snapshotsIn } from '../../../points/repositories.ts';

/**
 * Call it with the repository's lock, and prune again afterwards, because the index still lists the deleted packs.
 * @param before the snapshots that existed before the Pod that found the files
 * @returns why this made no room. @throws StoreError
 */
export async function makeRoom(
  store: Store,
  { repository, before }: { readonly repository: string; readonly before: readonly string[] },
  { subject: { snapshots, packs } }: Permit<UnusedFiles>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const folder = `${REPOSITORIES}${repository}/`;
  // In this order, a copy by another operator shows as a lock or as a snapshot.
  const locks = await store.list(`${folder}locks/`, signal);
  const current = await snapshotsIn(store, repository, signal);
  if (locks.length > 0 || current.some((id) => !before.includes(id)))
    return 'another mover is using the repository, so nothing was deleted';
  for (const id of current)
    if (snapshots.some((start) => id.startsWith(start)))
      await store.remove(snapshotKey(repository, id), signal);
  if ((await knownVersions(store, snapshotKey(repository, ''), signal)).some((one) => one.isDeleteMarker))
    return 'it keeps deleted objects as versions, so deleting recovery points frees no space until their locks end and a lifecycle rule expires them';
  for (const start of packs) {
    const [key, other] = await store.list(`${folder}data/${start.slice(0, 2)}/${start}`, signal);
    if (key !== undefined && other === undefined) await store.remove(key, signal);
  }
  return packs.length === 0
    ? 'what is left in this repository is needed, or shares its files with data that is'
    : undefined;
}
