/**
 * Chooses the folders in which a volume keeps changing. They go into an overlay, so that the snapshot of all other files
 * can serve several recovery points. Timestamps only guide this choice: a digest shows that the others are unchanged.
 */
import { isUtf8 } from 'node:buffer';
import { type Entry, isWithin } from './files.ts';

/** Reading this much costs about as much as visiting a file. */
export const BYTES_PER_FILE = 16 * 1024;
/** The paths travel in the Pod's termination message. */
const MAX_JSON_BYTES = 1000;

// Paths have one character for each byte, and no leading slash. The top directory is empty.
const folderOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));

export class BusyFolders {
  /** The cost of reading each folder's own entries, in files. */
  readonly #costs = new Map<string, number>();
  readonly #changed = new Set<string>();
  readonly #since: number;

  /** @param skipped restic would have to be told to omit these from an overlay, so no folder above one is chosen */
  constructor(since: number, skipped: readonly string[]) {
    this.#since = since;
    for (const path of skipped) this.#costs.set(folderOf(Buffer.from(path).toString('latin1')), Infinity);
  }

  add({ path, stats }: Entry): void {
    const name = path.toString('latin1', 1);
    const folder = stats.isDirectory() ? name : folderOf(name);
    // restic joins only the hard links of one snapshot.
    const cost = stats.isFile() && stats.nlink > 1 ? Infinity : 1 + stats.size / BYTES_PER_FILE;
    this.#costs.set(folder, (this.#costs.get(folder) ?? 0) + cost);
    if (stats.ctimeMs >= this.#since) this.#changed.add(folder);
  }

  /** @returns the earlier folders and those that have changed, or none if they cost more than `limit` */
  choose(earlier: readonly string[], limit: number): string[] {
    const totals = new Map<string, number>([['', Infinity]]);
    for (const [folder, cost] of this.#costs)
      for (let above = folder; above !== ''; above = folderOf(above))
        totals.set(above, (totals.get(above) ?? 0) + cost);
    const isCheap = (folder: string): boolean => (totals.get(folder) ?? 0) <= limit / 4;
    // The next change is often in a neighbouring folder.
    const widened = (folder: string): string =>
      isCheap(folderOf(folder)) ? widened(folderOf(folder)) : folder;
    const kept = earlier
      .map((path) => Buffer.from(path).toString('latin1'))
      .filter((path) => totals.has(path));
    const folders: string[] = [];
    for (const folder of [...kept, ...this.#changed.values().map(widened)].toSorted())
      if (folders.length < MAX_JSON_BYTES && !isWithin(folder, folders)) folders.push(folder);
    const names = folders.map((folder) => Buffer.from(folder, 'latin1'));
    const cost = folders.reduce((sum, folder) => sum + (totals.get(folder) ?? 0), 0);
    const paths = names.map(String);
    const fits = cost <= limit && Buffer.byteLength(JSON.stringify(paths)) <= MAX_JSON_BYTES;
    return fits && names.every(isUtf8) ? paths : [];
  }
}
