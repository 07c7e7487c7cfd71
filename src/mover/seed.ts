/**
 * Copies the file contents of an old volume into a new one, so that a failback downloads only the changes
 * while the old volume stays as it is. The restore that follows compares every byte and sets all metadata.
 */
import { mkdir, open } from 'node:fs/promises';
import { joined, repeatedLinks, walk } from './files.ts';

const CHUNK = 256 * 1024;
const ZEROS = Buffer.alloc(CHUNK);

/** @throws the first file system error */
export async function copySeed(from: string, to: string, signal: AbortSignal): Promise<void> {
  const buffer = Buffer.alloc(CHUNK);
  const isRepeated = repeatedLinks();
  for (const { path, stats } of walk(from)) {
    if (stats.isDirectory()) await mkdir(joined(to, path), { recursive: true, mode: 0o700 });
    else if (stats.isFile() && !isRepeated(stats))
      await copySparse(joined(from, path), joined(to, path), buffer, signal);
  }
}

/** Holes stay holes, or a sparse file could overflow the volume. */
async function copySparse(from: Buffer, to: Buffer, buffer: Buffer, signal: AbortSignal): Promise<void> {
  const source = await open(from, 'r');
  try {
    const target = await open(to, 'wx', 0o600);
    try {
      let position = 0;
      for (;;) {
        signal.throwIfAborted();
        const { bytesRead } = await source.read(buffer, 0, CHUNK, position);
        if (bytesRead === 0) break;
        if (buffer.compare(ZEROS, 0, bytesRead, 0, bytesRead) !== 0)
          await target.write(buffer, 0, bytesRead, position);
        position += bytesRead;
      }
      await target.truncate(position);
    } finally {
      await target.close();
    }
  } finally {
    await source.close();
  }
}
