/**
 * Chooses the folders in which a volume keeps changing. They go into an overlay, so that the snapshot of all other files
 * can serve several recovery points. Timestamps only guide this choice: a digest shows that the others are unchanged.
 */
import type { Entry } from './files.ts';

/** Reading this much costs about as much as visiting a file. */
export const BYTES_PER_FILE = 16 * 1024;

interface Folder {
  /** With one character for each byte, and a slash at both ends. */
  readonly prefix: string;
  /** It is one of the omitted folders, or below one. */
  readonly isOmitted: boolean;
  /** How many folders had been chosen when the walk entered it. */
  readonly chosenBefore: number;
  /** Of reading everything in it, in files. */
  cost: number;
  isBusy: boolean;
}

export interface BusyRules {
  /** Entries whose ctime is at least this have changed. */
  readonly since: number;
  /** The highest cost of an overlay, in files. */
  readonly limit: number;
  /** The busy folders so far. They stay busy while they exist. */
  readonly omitted: readonly string[];
  /** restic would have to be told to omit these from an overlay, so no folder above one is chosen. */
  readonly skipped: readonly string[];
}

const prefixOf = (path: string): string => Buffer.from(`/${path}/`).toString('latin1');

/** It holds only the folders above the current entry, because a volume may have millions. */
export class BusyFolders {
  readonly #top: Folder = { prefix: '/', isOmitted: false, chosenBefore: 0, cost: Infinity, isBusy: false };
  readonly #open: Folder[] = [];
  readonly #chosen: Folder[] = [];
  readonly #rules: BusyRules;

  constructor({ omitted, skipped, ...rules }: BusyRules) {
    this.#rules = { ...rules, omitted: omitted.map(prefixOf), skipped: skipped.map(prefixOf) };
  }

  /** Takes the entries in the order of `walk`. @returns whether this one is omitted */
  add({ path, stats }: Entry): boolean {
    const { since, omitted, skipped } = this.#rules;
    const prefix = `${path.toString('latin1')}/`;
    let folder = this.#leaveUntil(prefix);
    if (stats.isDirectory()) {
      const isBusy = omitted.includes(prefix);
      const [isOmitted, chosenBefore] = [isBusy || folder.isOmitted, this.#chosen.length];
      const cost = skipped.some((one) => one.startsWith(prefix)) ? Infinity : 0;
      folder = { prefix, isOmitted, chosenBefore, cost, isBusy };
      this.#open.push(folder);
    }
    // restic joins only the hard links of one snapshot.
    folder.cost += stats.isFile() && stats.nlink > 1 ? Infinity : 1 + stats.size / BYTES_PER_FILE;
    folder.isBusy ||= stats.ctimeMs >= since;
    return folder.isOmitted;
  }

  /** @returns the innermost open folder that has this path */
  #leaveUntil(path: string): Folder {
    const folder = this.#open.at(-1) ?? this.#top;
    if (path.startsWith(folder.prefix)) return folder;
    this.#open.pop();
    (this.#open.at(-1) ?? this.#top).cost += folder.cost;
    // The next change is often in a neighbouring folder.
    const isWidened = this.#chosen.length > folder.chosenBefore && folder.cost <= this.#rules.limit / 4;
    if (folder.isBusy || isWidened) this.#chosen.splice(folder.chosenBefore, Infinity, folder);
    return this.#leaveUntil(path);
  }

  /** @returns none if they cost too much, or if their paths take more than `maxBytes` as JSON */
  choose(maxBytes: number): string[] {
    this.#leaveUntil('/');
    const cost = this.#chosen.reduce((sum, folder) => sum + folder.cost, 0);
    if (this.#top.isBusy || cost > this.#rules.limit) return [];
    const paths = this.#chosen.map(({ prefix }) => Buffer.from(prefix.slice(1, -1), 'latin1').toString());
    const json = JSON.stringify(paths);
    // That character stands for bytes that are not UTF-8, here and in restic's output.
    return Buffer.byteLength(json) > maxBytes || json.includes('\uFFFD') ? [] : paths;
  }
}
