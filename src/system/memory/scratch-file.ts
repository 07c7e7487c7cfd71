/**
 * Holds byte strings in an encrypted temporary file. The key exists only in this process's memory, and the file is
 * unlinked as soon as it is open, so nothing readable is on disk and nothing is left after a crash.
 *
 * I/O is synchronous because values are read through ordinary property access. The directory must be on a local disk.
 */
import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto';
import { openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { formatBytes } from '../../domain/base/progress.ts';

/** Space is allocated in equal blocks, so any released block can be reused. */
export const BLOCK_BYTES = 8 * 1024;
/** The maximum size of the file. The chart's `tmp` volume must be larger. */
const CAPACITY_BYTES = 4 * 1024 ** 3;
const CIPHER = 'aes-256-gcm';

/** Locates and authenticates one value in the file. */
export interface Extent {
  readonly blocks: readonly number[];
  readonly bytes: number;
  readonly iv: string;
  readonly tag: string;
}

export type ScratchFile = ReturnType<typeof scratchFile>;

export class ScratchError extends Error {
  override readonly name = 'ScratchError';
  readonly code = 'Scratch';
}

/** The file is created on the first write. */
export function scratchFile(directory: string, capacity = CAPACITY_BYTES) {
  const key = randomBytes(32);
  const free: number[] = [];
  let blockCount = 0;
  let descriptor: number | undefined;
  const file = (): number => (descriptor ??= openUnlinked(directory));
  const failure = (what: string, cause?: unknown): ScratchError => {
    const code = cause instanceof Error && 'code' in cause ? ` (${String(cause.code)})` : '';
    return new ScratchError(`the scratch file in ${directory} ${what}${code}`, { cause });
  };
  const allocate = (count: number): readonly number[] => {
    if ((blockCount + count - free.length) * BLOCK_BYTES > capacity)
      throw failure(`has reached its maximum size of ${formatBytes(capacity)}`);
    return Array.from({ length: count }, () => free.pop() ?? blockCount++);
  };
  const release = ({ blocks }: Pick<Extent, 'blocks'>): void => {
    for (const block of blocks.toReversed()) free.push(block);
  };
  return {
    /** @throws ScratchError */
    write: (value: Uint8Array): Extent => {
      const blocks = allocate(Math.ceil(value.byteLength / BLOCK_BYTES));
      const iv = randomBytes(12);
      const cipher = createCipheriv(CIPHER, key, iv);
      try {
        transfer(writeSync, file(), cipher.update(value), blocks);
      } catch (error) {
        release({ blocks });
        throw failure('cannot be written', error);
      }
      cipher.final();
      return {
        blocks,
        bytes: value.byteLength,
        iv: iv.toString('hex'),
        tag: cipher.getAuthTag().toString('hex'),
      };
    },
    /** @throws ScratchError if the disk fails or the file was modified */
    read: ({ blocks, bytes, iv, tag }: Extent): Buffer => {
      const encrypted = Buffer.allocUnsafe(bytes);
      const decipher = createDecipheriv(CIPHER, key, Buffer.from(iv, 'hex')).setAuthTag(
        Buffer.from(tag, 'hex'),
      );
      try {
        transfer(readSync, file(), encrypted, blocks);
        const value = decipher.update(encrypted);
        decipher.final();
        return value;
      } catch (error) {
        throw failure('cannot be read', error);
      }
    },
    /** Frees the space of a value that will not be read again. */
    release,
  };
}

function openUnlinked(directory: string): number {
  const path = join(directory, `antipode-scratch-${randomUUID()}`);
  const descriptor = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  return descriptor;
}

type Io = (descriptor: number, buffer: Buffer, offset: number, length: number, position: number) => number;

/** Reads or writes `buffer` block by block. */
function transfer(io: Io, descriptor: number, buffer: Buffer, blocks: readonly number[]): void {
  for (const [index, block] of blocks.entries()) {
    const offset = index * BLOCK_BYTES;
    const length = Math.min(BLOCK_BYTES, buffer.length - offset);
    if (io(descriptor, buffer, offset, length, block * BLOCK_BYTES) !== length)
      throw new Error('a block was transferred only in part');
  }
}
