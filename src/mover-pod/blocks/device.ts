/** Reads and writes a block device, or a file that stands for one. */
import { constants, writeSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { BLOCK, MAX_DEVICE_BYTES, type Range } from '../../domain/data/mover/block-image.ts';
import { type DiskFormat, formatOf, HEAD_BLOCKS } from '../../domain/data/mover/disk-format.ts';
import { alignedBuffer, hasCode } from '../files.ts';

const READ_BLOCKS = 512;
/** The size of Node's thread pool in the image is 32. */
const READS_AHEAD = 16;
const ZEROS = Buffer.alloc(READ_BLOCKS * BLOCK);

export const isZero = (data: Buffer): boolean =>
  data[0] === 0 && ZEROS.compare(data, 0, data.length, 0, data.length) === 0;

/** Consecutive blocks. `data` is valid until the next one is requested. */
export interface Extent {
  readonly start: number;
  readonly data: Buffer;
}

export class Device {
  readonly bytes: number;
  readonly #reader: FileHandle;
  readonly #writer: FileHandle | undefined;
  readonly #memory: Buffer;
  #isWritten = false;

  private constructor(reader: FileHandle, writer: FileHandle | undefined, memory: Buffer, bytes: number) {
    this.#reader = reader;
    this.#writer = writer;
    this.#memory = memory;
    this.bytes = bytes;
  }

  /** Reads bypass the page cache, so they show what is on the disk and do not count as the Pod's memory. */
  static async open(path: string, mode: 'read' | 'write'): Promise<Device> {
    const reader = await open(path, constants.O_RDONLY | constants.O_DIRECT).catch((error: unknown) => {
      if (hasCode(error, 'EINVAL')) return open(path, 'r');
      throw error;
    });
    const memory = alignedBuffer(READS_AHEAD * ZEROS.length);
    return new Device(
      reader,
      mode === 'write' ? await open(path, 'r+') : undefined,
      memory,
      await sizeOf(reader, memory),
    );
  }

  get isWritten(): boolean {
    return this.#isWritten;
  }

  /** One read at a time may be in progress. What lies beyond `limit` bytes reads as zeros. */
  async *read(ranges: Iterable<Range>, limit: number = this.bytes): AsyncGenerator<Extent> {
    const pending: Promise<Extent>[] = [];
    let count = 0;
    try {
      for (const range of ranges)
        for (let start = range.start; start < range.end; start += READ_BLOCKS) {
          if (pending.length === READS_AHEAD) yield* pending.splice(0, 1);
          const at = (count % READS_AHEAD) * ZEROS.length;
          const data = this.#memory.subarray(at, at + Math.min(READ_BLOCKS, range.end - start) * BLOCK);
          const reading = this.#fill({ start, data }, limit);
          // Its error is thrown when its turn comes.
          reading.catch(() => undefined);
          pending.push(reading);
          count += 1;
        }
      yield* pending;
    } finally {
      await Promise.allSettled(pending);
    }
  }

  async #fill({ start, data }: Extent, limit: number): Promise<Extent> {
    const expected = Math.min(data.length, limit - start * BLOCK);
    const { bytesRead } = await this.#reader.read(data, 0, data.length, start * BLOCK);
    if (bytesRead < expected) throw new Error(`the device ended at byte ${start * BLOCK + bytesRead}`);
    return { start, data: data.fill(0, expected) };
  }

  write({ start, data }: Extent): void {
    if (this.#writer === undefined) throw new Error('the device is open for reading');
    this.#isWritten = true;
    const length = Math.min(data.length, this.bytes - start * BLOCK);
    for (let done = 0; done < length;)
      done += writeSync(this.#writer.fd, data, done, length - done, start * BLOCK + done);
  }

  async flush(): Promise<void> {
    await this.#writer?.sync();
  }

  async format(): Promise<DiskFormat> {
    const { data } = await this.#fill(
      { start: 0, data: this.#memory.subarray(0, HEAD_BLOCKS * BLOCK) },
      this.bytes,
    );
    return { ...formatOf(data), sectorBytes: await this.#sectorBytes() };
  }

  /** Node has no `ioctl`, but direct I/O refuses to read less than a sector. */
  async #sectorBytes(): Promise<number | undefined> {
    if (!(await this.#reader.stat()).isBlockDevice()) return undefined;
    for (let bytes = 512; bytes < BLOCK; bytes *= 2)
      try {
        await this.#reader.read(this.#memory, 0, bytes, 0);
        return bytes;
      } catch (error) {
        if (!hasCode(error, 'EINVAL')) throw error;
      }
    return BLOCK;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#reader.close(), this.#writer?.close()]);
  }
}

/** `stat` has no size for a device, and Node has neither `lseek` nor `ioctl`, so this searches for the last block. */
async function sizeOf(file: FileHandle, memory: Buffer): Promise<number> {
  const read = async (block: number): Promise<number> =>
    (await file.read(memory, 0, BLOCK, block * BLOCK)).bytesRead;
  let last = 0;
  for (let step = MAX_DEVICE_BYTES / BLOCK; step >= 1; step /= 2)
    if ((await read(last + step)) > 0) last += step;
  return last * BLOCK + (await read(last));
}
