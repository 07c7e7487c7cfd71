/** A mount that has lasted answers a walk from its cache, even if its disk has failed or was detached meanwhile. */
import { closeSync, constants, fchownSync, fsyncSync, openSync, readSync } from 'node:fs';
import { alignedBuffer, hasCode, joined, walk } from './files.ts';

const SAMPLED_FILES = 16;

/** Writes to the disk, without changing a file, and reads from it. @throws file system errors */
export function checkDisk(root: string): void {
  // This changes only the folder's ctime.
  unlessUnsupported(root, constants.O_DIRECTORY, (folder) => {
    fchownSync(folder, -1, -1);
    fsyncSync(folder);
  });
  const page = alignedBuffer(2 ** 16);
  const files = walk({ root, skipped: [] }).filter(({ stats }) => stats.isFile() && stats.size > 0);
  for (const { path } of files.take(SAMPLED_FILES))
    unlessUnsupported(joined(root, path), constants.O_DIRECT, (file) => readSync(file, page));
}

function unlessUnsupported(path: string | Buffer, flags: number, use: (descriptor: number) => void): void {
  using open = new DisposableStack();
  try {
    use(open.adopt(openSync(path, constants.O_RDONLY | flags), closeSync));
  } catch (error) {
    if (!hasCode(error, 'EINVAL', 'ENOTSUP', 'EPERM', 'EACCES')) throw error;
  }
}
