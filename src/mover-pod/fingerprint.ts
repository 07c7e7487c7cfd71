/** Lets a hand-over find lost and changed files without the bucket. */
import { createHash } from 'node:crypto';
import { type Volume, walk } from './files.ts';

/** A digest of the names, types, modes and owners of all entries, and of the sizes and modification times of files. */
export function fingerprintOf(volume: Volume): string {
  const hash = createHash('sha256');
  for (const { path, stats } of walk(volume)) {
    const content = stats.isDirectory() ? '' : `${stats.size} ${stats.mtimeMs}`;
    hash.update(path).update(`\0${stats.mode} ${stats.uid} ${stats.gid} ${content}\0`);
  }
  return hash.digest('hex');
}
