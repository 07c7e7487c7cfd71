/**
 * Copies the file contents of an old volume into a new one, so that a failback downloads only the changes
 * while the old volume stays as it is. The restore that follows compares every byte and sets all metadata.
 */
import { closeSync, ftruncateSync, mkdirSync, openSync, readSync, writeSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { joined, repeatedLinks, type Volume, walk } from './files.ts';

const CHUNK = 256 * 1024;
const ZEROS = Buffer.alloc(CHUNK);
/** The copy is synchronous, which is several times faster for small files. It yields this often to receive signals. */
const CHUNKS_PER_YIELD = 256;

/** @throws the first file system error */
export async function copySeed(from: Volume, to: string, signal: AbortSignal): Promise<void> {
  let chunks = 0;
  for (const _ of copyTree(from, to)) {
    signal.throwIfAborted();
    chunks += 1;
    if (chunks % CHUNKS_PER_YIELD === 0) await setImmediate();
  }
}

/** Yields before each chunk. */
function* copyTree(from: Volume, to: string): Generator<void> {
  const buffer = Buffer.alloc(CHUNK);
  const isRepeated = repeatedLinks();
  for (const { path, stats } of walk(from)) {
    if (stats.isDirectory()) mkdirSync(joined(to, path), { recursive: true, mode: 0o700 });
    else if (stats.isFile() && !isRepeated(stats))
      yield* copySparse(joined(from.root, path), joined(to, path), buffer);
  }
}

/** Holes stay holes, or a sparse file could overflow the volume. */
function* copySparse(from: Buffer, to: Buffer, buffer: Buffer): Generator<void> {
  using files = new DisposableStack();
  const source = files.adopt(openSync(from, 'r'), closeSync);
  const target = files.adopt(openSync(to, 'wx', 0o600), closeSync);
  for (let position = 0; ;) {
    yield;
    const bytesRead = readSync(source, buffer, 0, CHUNK, position);
    if (bytesRead === 0) return ftruncateSync(target, position);
    if (buffer.compare(ZEROS, 0, bytesRead, 0, bytesRead) !== 0)
      writeSync(target, buffer, 0, bytesRead, position);
    position += bytesRead;
  }
}
