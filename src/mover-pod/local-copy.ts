/** Stores a folder, in which a database has made a consistent copy of its whole volume, as if it were that volume. */
import { closeSync, constants, openSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type BackupOperation, failure, type MoverResult } from '../domain/data/mover/task.ts';
import { deferred } from '../system/runtime/disposal.ts';
import { type BackupPlace, backUp, rootOf } from './backup.ts';

export async function backUpLocalCopy(
  operation: BackupOperation,
  folder: string,
  place: BackupPlace,
): Promise<MoverResult> {
  const volume = join(place.volume, folder);
  try {
    // A link, also one that replaces the folder later, could otherwise lead restic to the Pod's credentials.
    const descriptor = openSync(volume, constants.O_RDONLY | constants.O_DIRECTORY);
    using _ = deferred(() => closeSync(descriptor));
    const pinned = `/proc/${process.pid}/fd/${descriptor}`;
    if (readlinkSync(pinned) !== volume) return failure('Unreadable', `${folder} is behind a symbolic link`);
    // An overlay of busy folders would be read from the live volume.
    const result = await backUp({ ...operation, busy: undefined }, { ...place, volume, pinned });
    return result.kind === 'BackedUp' ? { ...result, root: await rootOf(place) } : result;
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return failure('Unreadable', error.message.replace(place.volume, ''));
  }
}
