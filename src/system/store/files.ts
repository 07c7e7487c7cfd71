/**
 * Wraps the `node:fs/promises` operations that a store needs with a concurrency slot, a timeout and a signal. An
 * unresponsive volume then blocks a thread, but never the caller.
 */
import type { Dirent, Stats } from 'node:fs';
import fs, { type FileHandle } from 'node:fs/promises';
import { type Millis, minutes, seconds } from '../../domain/base/time.ts';
import type { DirectorySlots, SlotOptions } from './file-slots.ts';
import type { ByteRange } from './store.ts';

/** The timeout for operations whose duration does not depend on the file size. */
const METADATA_TIMEOUT: Millis = minutes(1);
/** The timeout for operations that transfer a file's bytes or flush them to disk. */
const DATA_TIMEOUT: Millis = minutes(5);
/** The timeout for cleanup after an abort. It is shorter than the time allowed for stopping after a lost lease. */
const CLEANUP_TIMEOUT: Millis = seconds(10);
const NEVER = new AbortController().signal;

/** Each method throws the `node:fs` error, the signal's reason, or StoreError if the directory is unresponsive. */
export interface Files {
  open(path: string, flags: string, mode?: number): Promise<OpenFile>;
  stat(path: string): Promise<Stats>;
  entries(path: string): Promise<Dirent[]>;
  /** Also creates missing parents. @returns the first directory that was created */
  mkdir(path: string, mode: number): Promise<string | undefined>;
  rename(from: string, to: string): Promise<void>;
  link(from: string, to: string): Promise<void>;
  unlink(path: string): Promise<void>;
  rmdir(path: string): Promise<void>;
  /** Shares blocks where the file system can. */
  copyFile(from: string, to: string): Promise<void>;
  /** Returns operations that ignore the aborted signal and have a shorter timeout, for cleanup. */
  forCleanup(): Files;
}

export type OpenFile = ReturnType<typeof openFile>;

export function filesOf(slots: DirectorySlots, signal: AbortSignal, timeout = METADATA_TIMEOUT): Files {
  const run = <T>(work: () => Promise<T>, more: Partial<SlotOptions<T>> = {}): Promise<T> =>
    slots.run(work, { signal, timeout, ...more });
  return {
    open: async (path, flags, mode) => {
      const abandoned = (opened: Promise<FileHandle>) => opened.then((handle) => handle.close());
      return openFile(await run(() => fs.open(path, flags, mode), { abandoned }), slots, signal);
    },
    stat: (path) => run(() => fs.stat(path)),
    entries: (path) => run(() => fs.readdir(path, { withFileTypes: true })),
    mkdir: (path, mode) => run(() => fs.mkdir(path, { recursive: true, mode })),
    rename: (from, to) => run(() => fs.rename(from, to)),
    link: (from, to) => run(() => fs.link(from, to)),
    unlink: (path) => run(() => fs.unlink(path)),
    rmdir: (path) => run(() => fs.rmdir(path)),
    copyFile: (from, to) =>
      run(() => fs.copyFile(from, to, fs.constants.COPYFILE_FICLONE), { timeout: DATA_TIMEOUT }),
    forCleanup: () => filesOf(slots, NEVER, CLEANUP_TIMEOUT),
  };
}

function openFile(handle: FileHandle, slots: DirectorySlots, signal: AbortSignal) {
  let isAbandoned = false;
  const use = <T>(work: () => Promise<T>): Promise<T> => {
    const close = (): Promise<void> => handle.close();
    const abandoned = (outcome: Promise<T>): Promise<void> => {
      isAbandoned = true;
      return outcome.then(close, close);
    };
    return slots.run(work, { signal, timeout: DATA_TIMEOUT, abandoned });
  };
  return {
    stat: () => use(() => handle.stat()),
    read: () => use(() => handle.readFile({ signal })),
    /** Reads a range, or as much of it as the file has. */
    readRange: (range: ByteRange) => use(() => readRange(handle, range)),
    /** Appends to what was written before. */
    write: (bytes: Uint8Array) => use(() => handle.writeFile(bytes)),
    sync: () => use(() => handle.sync()),
    /** Does not wait for an abandoned operation. In that case the file is closed when the operation returns. */
    close: async () => {
      if (!isAbandoned) await closeOnce(handle, slots);
    },
  };
}

async function readRange(handle: FileHandle, { offset, length }: ByteRange): Promise<Uint8Array> {
  const { size } = await handle.stat();
  const bytes = Buffer.alloc(Math.max(0, Math.min(length, size - offset)));
  let filled = 0;
  while (filled < bytes.length) {
    const { bytesRead } = await handle.read(bytes, filled, bytes.length - filled, offset + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return bytes.subarray(0, filled);
}

/** @throws like an operation of {@link Files}; the file is then closed once the directory responds again */
async function closeOnce(handle: FileHandle, slots: DirectorySlots): Promise<void> {
  let hasStarted = false;
  const close = (): Promise<void> => {
    hasStarted = true;
    return handle.close();
  };
  try {
    await slots.run(close, { signal: NEVER, timeout: CLEANUP_TIMEOUT });
  } catch (error) {
    if (!hasStarted)
      slots
        .run(close, { signal: NEVER, timeout: CLEANUP_TIMEOUT, waitsIndefinitely: true })
        .catch(() => undefined);
    throw error;
  }
}
