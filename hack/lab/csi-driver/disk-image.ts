/** Creates the image of a block volume, and remembers the blocks that tracking does not report as allocated. */
import { randomBytes } from 'node:crypto';
import { constants, existsSync } from 'node:fs';
import { appendFile, copyFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CsiError } from './errors.ts';
import type { Faults } from './faults.ts';
import { type Backend, DISK_FILE, type Volume } from './state.ts';

const CHUNK_BYTES = 4 * 2 ** 20;

/** It is outside the volume's contents, so that snapshots do not include it. */
const untrackedFile = (data: string): string => join(data, '..', 'untracked.img');

/** @param data the volume's contents, which already hold the image of its source */
export async function createImage(
  data: string,
  { source, sizeBytes }: Volume,
  faults: Faults,
): Promise<void> {
  const disk = join(data, DISK_FILE);
  if (source === undefined) await writeFile(disk, '');
  else if (!existsSync(disk))
    throw new CsiError('INVALID_ARGUMENT', 'a folder cannot be cloned as a block device');
  const { size } = await stat(disk);
  if (faults.randomUnwritten === true)
    for (let offset = size; offset < sizeBytes; offset += CHUNK_BYTES)
      await appendFile(disk, randomBytes(Math.min(CHUNK_BYTES, sizeBytes - offset)));
  else await truncate(disk, Math.max(sizeBytes, size));
  if (source === undefined ? faults.randomUnwritten : faults.omitParent)
    await copyFile(disk, untrackedFile(data), constants.COPYFILE_FICLONE);
}

/** The image with which a snapshot is compared to find its allocated ranges. Without one, all written blocks count. */
export function untrackedImageOf({ snapshots, volumes }: Backend, snapshotId: string): string | undefined {
  const snapshot = snapshots.get(snapshotId);
  const file = snapshot && untrackedFile(volumes.data(snapshot.volumeId));
  return file !== undefined && existsSync(file) ? file : undefined;
}
