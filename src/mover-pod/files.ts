/** Direct access to the files of a volume. Paths are bytes, because a file name need not be valid UTF-8. */
import { execFile } from 'node:child_process';
import {
  closeSync,
  constants,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  rmSync,
  type Stats,
} from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { deferred } from '../system/runtime/disposal.ts';

/** Created by mkfs in every ext4 volume. */
export const LOST_AND_FOUND = 'lost+found';

/** In the top directory, while files are put back. */
export const WORK_FOLDER = '.antipode-restore';

/** The start of a name in any folder. A database's container that is stopped during its local copy leaves one behind. */
const LOCAL_COPY = '.antipode-copy.';

const SLASH = Buffer.from('/');

export const joined = (root: string, path: Buffer): Buffer => Buffer.concat([Buffer.from(root), path]);

export const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  error instanceof Error && 'code' in error && codes.includes(String(error.code));

/** Node's types lack it. Its memory is aligned to pages, which direct I/O needs and no Buffer is. */
declare const WebAssembly: { Memory: new (pages: { initial: number }) => { buffer: ArrayBuffer } };

export const alignedBuffer = (bytes: number): Buffer =>
  Buffer.from(new WebAssembly.Memory({ initial: Math.ceil(bytes / 2 ** 16) }).buffer);

export interface Volume {
  readonly root: string;
  /** Paths, without a leading slash, that belong to the storage or are excluded. They are neither copied nor deleted. */
  readonly skipped: readonly string[];
}

/** The restic pattern for exactly this absolute path, whatever characters it has. */
export const literalPattern = (path: string): string => path.replaceAll(/[\\*?[\]]/g, '\\$&');

export const excludeOption = (path: string): string => `--exclude=${literalPattern(path)}`;

export const excludeLocalCopies = (root: string): string => `${excludeOption(root)}/**/${LOCAL_COPY}*`;

export interface Entry {
  /** Below the root, with a leading slash. */
  readonly path: Buffer;
  readonly stats: Stats;
}

/**
 * Yields all entries in restic's order, without following links. Entries that vanish or cannot be read are
 * skipped: restic reports those.
 */
export function* walk(volume: Volume, directory: Buffer = Buffer.alloc(0)): Generator<Entry> {
  const { root, skipped } = volume;
  const names = ifAccessible(() => readdirSync(joined(root, directory), 'buffer')) ?? [];
  for (const name of names.toSorted((a, b) => a.compare(b))) {
    const path = Buffer.concat([directory, SLASH, name]);
    if (skipped.includes(path.toString('utf8', 1)) || name.indexOf(LOCAL_COPY) === 0) continue;
    const stats = ifAccessible(() => lstatSync(joined(root, path)));
    if (stats === undefined) continue;
    yield { path, stats };
    if (stats.isDirectory()) yield* walk(volume, path);
  }
}

/** Yields the entries that exist at these paths, and all below them. */
export function* entriesAt(volume: Volume, paths: readonly string[]): Generator<Entry> {
  for (const name of paths) {
    const path = Buffer.from(resolve('/', name));
    const stats = ifAccessible(() => lstatSync(joined(volume.root, path)));
    if (stats !== undefined) yield { path, stats };
    if (stats?.isDirectory()) yield* walk(volume, path);
  }
}

export function ifAccessible<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES', 'ESTALE', 'ENAMETOOLONG', 'ESRCH', 'EPERM'))
      return undefined;
    throw error;
  }
}

export function isPermitted(change: () => void): boolean {
  try {
    change();
    return true;
  } catch (error) {
    if (hasCode(error, 'EPERM')) return false;
    throw error;
  }
}

/** The application may have replaced the file with a link or a pipe. */
export function withFile<T>(path: Buffer, read: (file: number) => T): T {
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  using _ = deferred(() => closeSync(file));
  return read(file);
}

/** Returns a name that the application can no longer redirect, as to the Pod's credentials. @throws file system errors */
export function pinPath(wanted: Buffer, flags = constants.O_DIRECTORY) {
  const descriptor = openSync(wanted, constants.O_RDONLY | flags);
  const path = `/proc/${process.pid}/fd/${descriptor}`;
  if (readlinkSync(path, 'buffer').equals(wanted)) return { path, ...deferred(() => closeSync(descriptor)) };
  closeSync(descriptor);
  throw Object.assign(new Error(`${wanted.toString()} is behind a symbolic link`), { syscall: 'open' });
}

/** Returns a test that is true for the second and later names of a hard-linked file. */
export function repeatedLinks(): (stats: Stats) => boolean {
  const seen = new Set<number>();
  return (stats) => stats.isFile() && stats.nlink > 1 && seen.size === seen.add(stats.ino).size;
}

export const topLevel = ({ root, skipped }: Volume): readonly Buffer[] =>
  readdirSync(root, 'buffer').filter((name) => !skipped.includes(name.toString()));

export const flush = (root: string): Promise<unknown> => promisify(execFile)('sync', ['--file-system', root]);

export function removeAll(volume: Volume): void {
  for (const name of topLevel(volume))
    rmSync(joined(`${volume.root}/`, name), { recursive: true, force: true });
}

const MIN_SPARSE_BYTES = 2 ** 20;
const SAMPLES = 64;
const ZERO_SAMPLE = Buffer.alloc(512);

/** Whether at least half of a file is holes. A compressed file has few blocks too, so its content is sampled. */
export function isMostlyHoles(root: string, { path, stats }: Entry): boolean {
  if (!stats.isFile() || stats.size < MIN_SPARSE_BYTES || stats.blocks * 512 > stats.size / 2) return false;
  const sample = Buffer.alloc(ZERO_SAMPLE.length);
  return withFile(joined(root, path), (file) => {
    let zeros = 0;
    for (let index = 0; index < SAMPLES; index += 1) {
      readSync(file, sample, 0, sample.length, Math.floor((index * stats.size) / (SAMPLES + 1)));
      if (sample.equals(ZERO_SAMPLE)) zeros += 1;
    }
    return zeros >= SAMPLES / 2;
  });
}
