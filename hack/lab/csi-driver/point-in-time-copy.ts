/**
 * Copies several directories as of one instant while they are being written. The directories are scanned
 * until two consecutive scans match, which gives their state at the instant between those scans. The files
 * are then held open and copied up to their scanned length, so later appends, replacements and deletions
 * do not affect the copy. In-place overwrites are the only changes that can.
 */
import {
  type BigIntStats,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
} from 'node:fs';
import { chmod, copyFile, lchown, mkdir, stat, symlink, truncate, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { CsiError } from './errors.ts';

export interface PointInTimeCopy {
  /** Milliseconds since the epoch. The copy includes all earlier writes and no later ones. */
  readonly at: number;
  /** The path of a file that was written after `time`, if there is one. */
  changedSince(time: number): string | undefined;
  /**
   * Copies one of the directories into an empty one.
   * @param index the position of the directory in the original list
   * @throws CsiError 'ABORTED' if a file was truncated during the copy
   */
  copy(index: number, target: string): Promise<void>;
  /** Closes the files. Must be called exactly once, even after an error. */
  close(): void;
}

/** Scanning a small volume takes well under a millisecond, and writers pause longer than that occasionally. */
const TIMEOUT_MS = 2_000;

type Entry = {
  readonly path: string;
  readonly mode: number;
  readonly owner: readonly [uid: number, gid: number];
  /** In milliseconds. A Date would drop the fraction, which a snapshot of a disk keeps. */
  readonly modified: number;
} & (
  | { readonly kind: 'directory' }
  | { readonly kind: 'link'; readonly target: string }
  | { readonly kind: 'file'; readonly descriptor: number; readonly size: number }
);

interface Scan {
  readonly trees: readonly (readonly Entry[])[];
  /** Equal in two scans only if nothing changed between them. */
  readonly signature: string;
}

/**
 * @param now milliseconds since 1970
 * @throws CsiError 'ABORTED' if the directories keep changing
 */
export function pointInTimeCopy(directories: readonly string[], now: () => number): PointInTimeCopy {
  const deadline = now() + TIMEOUT_MS;
  let before = scan(directories);
  for (let at = now(); at < deadline; at = now()) {
    // Only its signature is still needed, and holding both scans open would take two descriptors per file.
    release(before);
    const after = scan(directories);
    if (after !== undefined && before?.signature === after.signature) return copyFromScan(after, at);
    before = after;
  }
  release(before);
  throw new CsiError('ABORTED', `${directories.join(', ')} changed too fast to take a snapshot; try again`);
}

function copyFromScan(result: Scan, at: number): PointInTimeCopy {
  return {
    at,
    changedSince: (time) =>
      result.trees.flat().find(({ kind, modified }) => kind === 'file' && modified > time)?.path,
    copy: async (index, target) => {
      const entries = result.trees[index] ?? [];
      for (const entry of entries) await copyEntry(entry, join(target, entry.path));
      // Restore metadata last, deepest first, because writing into a directory changes its mtime.
      for (const entry of entries.toReversed()) await restoreMetadata(entry, join(target, entry.path));
    },
    close: () => release(result),
  };
}

/** Returns undefined if an entry was deleted during the scan. */
function scan(directories: readonly string[]): Scan | undefined {
  const trees: Entry[][] = [];
  const signatures: string[] = [];
  try {
    for (const directory of directories) {
      const entries: Entry[] = [];
      trees.push(entries);
      walk(directory, '', (path, stats, entry) => {
        entries.push(entry);
        signatures.push([path, stats.ino, stats.mode, stats.size, stats.mtimeNs, stats.ctimeNs].join(' '));
      });
      signatures.push('');
    }
    return { trees, signature: signatures.join('\n') };
  } catch (error) {
    release({ trees });
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Visits parents before their children. Skips sockets, pipes and devices. */
function walk(
  root: string,
  path: string,
  visit: (path: string, stats: BigIntStats, entry: Entry) => void,
): void {
  const full = join(root, path);
  const stats = lstatSync(full, { bigint: true });
  const owner = [Number(stats.uid), Number(stats.gid)] as const;
  const common = { path, owner, mode: Number(stats.mode & 0o7777n), modified: Number(stats.mtimeNs) / 1e6 };
  if (stats.isDirectory()) {
    visit(path, stats, { ...common, kind: 'directory' });
    for (const name of readdirSync(full).toSorted()) walk(root, join(path, name), visit);
  } else if (stats.isSymbolicLink()) {
    visit(path, stats, { ...common, kind: 'link', target: readlinkSync(full) });
  } else if (stats.isFile()) {
    const descriptor = openSync(full, 'r');
    // Stat the descriptor, because the path may have been replaced since the lstat.
    const opened = fstatSync(descriptor, { bigint: true });
    visit(path, opened, { ...common, kind: 'file', descriptor, size: Number(opened.size) });
  }
}

function release(result: Pick<Scan, 'trees'> | undefined): void {
  for (const entry of result?.trees.flat() ?? []) {
    if (entry.kind === 'file') closeSync(entry.descriptor);
  }
}

async function copyEntry(entry: Entry, target: string): Promise<void> {
  switch (entry.kind) {
    case 'directory':
      await mkdir(target, { recursive: true });
      return;
    case 'link':
      await symlink(entry.target, target);
      return;
    case 'file':
      return copyOpenFile(entry, target);
  }
}

/** The kernel copies the open file, even if it was deleted since. Anything appended after the scan is cut off. */
async function copyOpenFile(entry: Extract<Entry, { kind: 'file' }>, target: string): Promise<void> {
  await copyFile(
    `/proc/self/fd/${entry.descriptor}`,
    target,
    constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE,
  );
  const { size } = await stat(target);
  if (size < entry.size)
    throw new CsiError('ABORTED', `${entry.path} was truncated during the copy; try again`);
  if (size > entry.size) await truncate(target, entry.size);
}

async function restoreMetadata(entry: Entry, target: string): Promise<void> {
  await lchown(target, ...entry.owner);
  if (entry.kind === 'link') return;
  await chmod(target, entry.mode);
  await utimes(target, entry.modified / 1000, entry.modified / 1000);
}
