/**
 * Compares the snapshot that a volume holds with the wanted one. A restore of a whole snapshot writes the metadata of
 * every inode, so a volume that is still as its last refresh left it gets only the paths that differ.
 */

import { lutimesSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseJson, textAt } from '../api/fields.ts';
import { isWithin } from '../domain/base/paths.ts';
import type { MoverFailure, RestoreOperation } from '../domain/data/mover/task.ts';
import {
  type Entry,
  entriesAt,
  hasCode,
  ifAccessible,
  joined,
  literalPattern,
  type Volume,
} from './files.ts';
import { EXIT, haveSameTree, type Restic } from './restic.ts';

/** Marks a file that differs from the snapshot. */
export const CHANGED_MTIME_SECONDS = 1.234_567;
/** Each path becomes an argument, and Linux allows 2 MiB for all of them. */
const MAX = { paths: 5000, characters: 300_000 };
/** restic tests each pattern against each entry of the folders that it enters. This many tests cost as much as an inode. */
const TESTS_PER_INODE = 500;

interface Change {
  /** With a leading slash. That of a folder ends with one. */
  readonly path: string;
  /** `+` added, `-` removed, `T` another type, `M` other content, `U` other metadata or something below it. */
  readonly modifier: string;
}

export interface Selection {
  /** Includes for restic. Empty if the snapshot has nothing to write. */
  readonly patterns: readonly string[];
  /** Those that have files with new content. */
  readonly folders: readonly string[];
  /** The entries of the volume that the refresh may write or remove. */
  readonly entries: () => Iterable<Entry>;
}

export interface Changes {
  /** An added or removed folder stands for everything below it. */
  readonly list: readonly Change[];
  /** If false, the content of every file has to be compared. */
  readonly isComplete: boolean;
  /** Absent if the whole snapshot has to be restored. */
  readonly selection?: Selection | undefined;
}

/** Never changes the volume. @param isIntact whether it still has the fingerprint in `held` */
export async function changesOf(
  operation: RestoreOperation,
  isIntact: boolean,
  restic: Restic,
  volume: Volume,
): Promise<Changes | MoverFailure> {
  const { base, snapshot, overlay } = operation;
  if (base === undefined || base === snapshot) return { list: [], isComplete: base !== undefined };
  // `diff` would decode every folder.
  if (isIntact && overlay?.isBusy && (await haveSameTree(restic, [base, snapshot])))
    return { list: [], isComplete: true, selection: select([], [], operation, volume) };
  const others = [...volume.skipped, ...(overlay?.paths ?? [])];
  const [list, folders]: [Change[], Set<string>] = [[], new Set()];
  let [isSelective, isComplete] = [isIntact, true];
  const onLine = (line: string): void => {
    const change = parseJson(line);
    const [path, modifier = ''] = [textAt(change, 'path'), textAt(change, 'modifier')];
    if (path === undefined || isWithin(path.slice(1), others)) return;
    if (isSelective && /[+M]/.test(modifier)) folders.add(dirname(path));
    const last = list.at(-1);
    if (last?.modifier !== 'U' && last?.path.endsWith('/') && path.startsWith(last.path)) return;
    // JSON replaces bytes that are not valid UTF-8, so such a path cannot be found.
    const isUnnamed = path.includes('\uFFFD');
    isComplete &&= !isUnnamed || /^[+U]$/.test(modifier);
    // restic does not list what is below an entry whose type has changed.
    isSelective &&= !isUnnamed && !modifier.includes('T') && list.length + folders.size < MAX.paths;
    if (!isUnnamed && (isSelective || modifier !== 'U')) list.push({ path, modifier });
  };
  const flags = ['--no-lock', '--json', ...(isSelective ? ['--metadata'] : [])];
  const { code, output, stopped } = await restic(['diff', base, snapshot, ...flags], {
    progress: {},
    onLine,
  });
  if (stopped !== undefined) return stopped;
  // restic skips a folder that it cannot load, and still exits with 0.
  isComplete &&= code === EXIT.ok && !output.includes('error: ');
  const selection = isSelective && isComplete ? select(list, [...folders], operation, volume) : undefined;
  return { list, isComplete, selection };
}

function select(
  list: readonly Change[],
  folders: readonly string[],
  { overlay, held, files = 0 }: RestoreOperation,
  volume: Volume,
): Selection | undefined {
  const isPassed = ({ path, modifier }: Change): boolean => modifier === 'U' && path.endsWith('/');
  const written = list.filter(({ modifier }) => modifier !== '-');
  const patterns = written.flatMap((change, index) => {
    const pattern = literalPattern(change.path);
    if (!isPassed(change)) return pattern;
    // restic restores the metadata of the folders above a path anyway.
    return written[index + 1]?.path.startsWith(change.path) ? [] : [pattern, `!${pattern}*`];
  });
  const tested = ['/', ...list.filter(isPassed).map(({ path }) => path)]
    .map((folder) => ifAccessible(() => readdirSync(join(volume.root, folder)))?.length ?? 0)
    .reduce((sum, count) => sum + count);
  if (patterns.length * tested > TESTS_PER_INODE * Math.max(files, tested)) return undefined;
  if ([...patterns, ...folders].join().length > MAX.characters) return undefined;
  const named = list.filter((change) => !isPassed(change)).map(({ path }) => path.replaceAll(/^\/|\/$/g, ''));
  const paths = [...named, ...(overlay?.paths ?? [])];
  // The snapshots need not show what became of a path that was in the overlay.
  if (held?.paths.some((path) => !isWithin(path, paths))) return undefined;
  const entries = () => entriesAt(volume, paths);
  // restic joins only the names that it restores in one run, and the other names of a file are not known here.
  const hasLinks = entries().some(({ stats }) => stats.isFile() && stats.nlink > 1);
  return hasLinks ? undefined : { patterns, folders, entries };
}

/**
 * `--overwrite=if-changed` skips a file whose size and mtime are equal, even if its content is not. So the
 * mtime of every changed file is reset first. Deleted files are removed first too, to free their space.
 */
export function applyChanges({ list }: Changes, volume: Volume): void {
  for (const { path, modifier } of list) {
    try {
      if (/[-T]/.test(modifier))
        rmSync(join(volume.root, path.replace(/\/$/, '')), { recursive: true, force: true });
      // An added path exists already if it was in the overlay.
      else if (modifier !== 'U') markChanged(volume, entriesAt(volume, [path]));
    } catch (error) {
      if (!hasCode(error, 'ENOTDIR')) throw error;
    }
  }
}

/** restic hashes a marked file, and downloads the parts that differ. */
export function markChanged({ root }: Volume, entries: Iterable<Entry>): void {
  for (const { path, stats } of entries)
    if (stats.isFile()) lutimesSync(joined(root, path), CHANGED_MTIME_SECONDS, CHANGED_MTIME_SECONDS);
}
