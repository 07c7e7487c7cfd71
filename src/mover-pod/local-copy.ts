/** Stores a folder, in which a database has made a consistent copy of its whole volume, as if it were that volume. */
import { join } from 'node:path';
import type { BackupOperation, MoverResult } from '../domain/data/mover/task.ts';
import { type BackupPlace, backUp, rootOf } from './backup.ts';
import { asUnreadable } from './error.ts';
import { pinPath } from './files.ts';

export async function backUpLocalCopy(
  operation: BackupOperation,
  folder: string,
  place: BackupPlace,
): Promise<MoverResult> {
  const volume = join(place.volume, folder);
  try {
    using pinned = pinPath(Buffer.from(volume));
    // An overlay of busy folders would be read from the live volume.
    const result = await backUp({ ...operation, busy: undefined }, { ...place, volume, pinned: pinned.path });
    return result.kind === 'BackedUp' ? { ...result, root: await rootOf(place) } : result;
  } catch (error) {
    return asUnreadable(error, place.volume);
  }
}
