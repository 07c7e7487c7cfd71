/**
 * Finds the versions of a restic repository's files that some snapshots need, by following each snapshot through its
 * folders and the index to its packs.
 */

import { REPOSITORIES } from '../../domain/data/mover/repository.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import type { Version, Versions } from '../../system/store/store.ts';
import { CONCURRENT_REQUESTS } from './object-lock.ts';
import { matchesName } from './repositories.ts';
import {
  type Blob,
  isCostlyKey,
  KEY_LIMITS,
  type OpenRepository,
  type References,
  type RepositoryReader,
} from './restic-format.ts';

/** A pack is held in memory, and can have 128 MiB. */
export const CONCURRENT_PACKS = 4;

export interface RepositoryRequest {
  readonly repository: string;
  readonly password: string;
  /** The first decides between repositories that were created one after another at this path. */
  readonly snapshots: readonly string[];
  /** The files that restores have replaced since then (epoch milliseconds) are wanted too, for their undo. */
  readonly replacedSince?: number | undefined;
}

export interface RepositoryPlan {
  /** The versions that must be current. An incomplete snapshot is left out, because one that exists counts as intact. */
  readonly files: readonly Version[];
  /** The files at which restic would stop: forged, overwritten, or from another repository at this path. */
  readonly hide: readonly string[];
  /** The packs that the snapshots use. */
  readonly packs: readonly Version[];
  /** Why a snapshot is incomplete, by its ID. */
  readonly problems: ReadonlyMap<string, string>;
  readonly hasReplaced?: boolean;
  /** The snapshots for which a complete upload of a volume that was set aside can stand in. */
  readonly uploaded?: readonly string[];
}

/** @throws StoreError */
export async function planRepository(
  { repository, password, snapshots: named, replacedSince }: RepositoryRequest,
  history: FileHistory,
  open: OpenRepository,
): Promise<RepositoryPlan> {
  const folder = `${REPOSITORIES}${repository}/`;
  const intact = <Value>(key: string, parse: (body: Uint8Array) => Value | undefined) =>
    history.find(key, (body) => (matchesName(key, body) ? parse(body) : undefined));
  // Cheap keys are always opened. Of the others the oldest come first, because forged ones were added later.
  let costly = 0;
  const openWithinLimit = (body: Uint8Array): ReturnType<OpenRepository> => {
    if (!isCostlyKey(body)) return open(body, password);
    costly += 1;
    return costly > KEY_LIMITS.costlyFiles ? 'damaged' : open(body, password);
  };
  const keys = history.keys(`${folder}keys/`).toSorted((a, b) => history.firstAt(a) - history.firstAt(b));
  const keyFiles = (await inParallel(keys, 1, (key) => intact(key, openWithinLimit))).flatMap(
    (found) => found ?? [],
  );
  const readers = keyFiles.flatMap(({ value }) => (typeof value === 'string' ? [] : value));
  const first = await intact(`${folder}snapshots/${named[0]}`, (body) =>
    readers.find((one) => one.isAuthentic(body)),
  );
  const reader = first?.value ?? readers.find(({ id }) => readers.every((one) => one.id === id));
  const config =
    reader && (await history.find(`${folder}config`, (body) => reader.isAuthentic(body) || undefined));
  if (reader === undefined || config === undefined) {
    const problem = `the key, config or snapshot in repository ${repository} has no intact version`;
    return { files: [], hide: [], packs: [], problems: new Map(named.map((id) => [id, problem])) };
  }
  const roots = await inParallel(
    history
      .keys(`${folder}snapshots/`)
      .filter((key) => replacedSince !== undefined || history.isVisible(key) || named.includes(idOf(key))),
    CONCURRENT_REQUESTS,
    (key) => intact(key, (body) => reader.snapshot(body)),
  );
  const found = new Map(
    roots.flatMap((root) => (root === undefined ? [] : [[idOf(root.version.key), root] as const])),
  );
  const replaced = [...found].filter(
    ([, { value }]) => (value.replacedAt ?? 0) > (replacedSince ?? Infinity),
  );
  const uploads = [...found].filter(([, { value }]) => named.includes(value.replaces ?? ''));
  const snapshots = [...named, ...[...replaced, ...uploads].map(([id]) => id)];
  const { indexes, locations } = await readIndexes(folder, history, reader);
  const walk = await walkTrees(
    snapshots.flatMap((id) => found.get(id)?.value ?? []),
    locations,
    history,
    reader,
  );
  const problems = new Map<string, string>();
  for (const id of snapshots) {
    const root = found.get(id)?.value;
    if (root === undefined || !walk.isComplete(root))
      problems.set(
        id,
        `${root === undefined ? '' : 'some data of '}snapshot ${id.slice(0, 8)} in repository ${repository} has no intact version`,
      );
  }
  const used = new Set([...walk.used].map(({ index }) => index));
  const wanted = indexes.filter((index) => index.version.isLatest || used.has(index));
  // restic uploads nothing that an index lists, so even the packs that no snapshot uses must be there.
  const packs = await inParallel(
    [...new Set(wanted.flatMap((index) => index.packs))],
    CONCURRENT_PACKS,
    (key) => history.best(key, (body) => matchesName(key, body)),
  );
  const files = [
    config.version,
    ...keyFiles
      .filter(({ version, value }) =>
        typeof value === 'string' ? value !== 'damaged' && version.isLatest : value.id === reader.id,
      )
      .map(({ version }) => version),
    ...wanted.map(({ version }) => version),
    ...packs.flatMap((version) => version ?? []),
    ...[...found].flatMap(([id, { version }]) =>
      version.isLatest || (snapshots.includes(id) && !problems.has(id)) ? version : [],
    ),
  ];
  const kept = new Set(files.map(({ key }) => key));
  const usedPacks = new Set([...walk.used].map(({ pack }) => pack));
  const needed = files.filter(({ key }) => usedPacks.has(key));
  const hide = ['keys', 'index', 'snapshots']
    .flatMap((kind) => history.keys(`${folder}${kind}/`))
    .filter((key) => history.isVisible(key) && !kept.has(key));
  const uploaded = uploads.flatMap(([id, { value }]) => (problems.has(id) ? [] : (value.replaces ?? [])));
  return { files, hide, packs: needed, problems, hasReplaced: replaced.length > 0, uploaded };
}

const idOf = (key: string): string => key.slice(key.lastIndexOf('/') + 1);

interface Index {
  readonly version: Version;
  /** The keys of its packs. */
  readonly packs: readonly string[];
}

interface Location {
  readonly index: Index;
  readonly pack: string;
  readonly blob: Blob;
}

/** @returns the intact index files, and for each blob ID the best pack of which a version survives */
async function readIndexes(folder: string, history: FileHistory, reader: RepositoryReader) {
  // Each prune writes the index again, so the blobs of a pack are kept only once.
  const blobs = new Map<string, readonly Blob[]>();
  const read = await inParallel(history.keys(`${folder}index/`), CONCURRENT_REQUESTS, async (key) => {
    const found = await history.find(key, (body) =>
      matchesName(key, body) ? reader.index(body) : undefined,
    );
    const packs = (found?.value ?? []).map((pack) => {
      const packKey = `${folder}data/${pack.id.slice(0, 2)}/${pack.id}`;
      if (history.newest(packKey) !== undefined) blobs.set(packKey, pack.blobs);
      return packKey;
    });
    return found === undefined ? [] : [{ version: found.version, packs }];
  });
  // A current index needs no change. One that lists a lost pack is the last resort, because it needs a repair.
  const cost = ({ version, packs }: Index): number =>
    version.isLatest ? 0 : packs.every((key) => blobs.has(key)) ? 1 : 2;
  const indexes: readonly Index[] = read
    .flat()
    .toSorted((a, b) => cost(a) - cost(b) || b.packs.length - a.packs.length);
  const locations = new Map<string, Location>();
  for (const index of indexes)
    for (const pack of index.packs) {
      for (const blob of blobs.get(pack) ?? [])
        if (!locations.has(blob.id)) locations.set(blob.id, { index, pack, blob });
      blobs.delete(pack);
    }
  return { indexes, locations };
}

/** Reads the folders level by level, so that a pack is downloaded once for all of a level's folders in it. */
async function walkTrees(
  roots: readonly References[],
  locations: ReadonlyMap<string, Location>,
  history: FileHistory,
  reader: RepositoryReader,
) {
  const used = new Set<Location>();
  const locate = (id: string): Location | undefined => {
    const location = locations.get(id);
    if (location !== undefined) used.add(location);
    return location;
  };
  /** The subfolders of each folder. Undefined if the folder, or the data of one of its files, is lost. */
  const subtrees = new Map<string, readonly string[] | undefined>();
  const visit = ({ trees, data }: References) => (data.map(locate).includes(undefined) ? undefined : trees);
  for (const root of roots) visit(root);
  for (let level = roots.flatMap(({ trees }) => trees); level.length > 0;) {
    const fresh = [...new Set(level)].filter((id) => !subtrees.has(id));
    const byPack = Map.groupBy(
      fresh.flatMap((id) => locate(id) ?? []),
      ({ pack }) => pack,
    );
    const next = await inParallel([...byPack], CONCURRENT_PACKS, async ([key, inPack]) => {
      const pack = await history.find(key, (body) => (matchesName(key, body) ? body : undefined));
      return inPack.flatMap(({ blob }) => {
        const tree = pack && reader.tree(pack.value, blob);
        subtrees.set(blob.id, tree && visit(tree));
        return tree?.trees ?? [];
      });
    });
    level = next.flat();
  }
  const known = new Map<string, boolean>();
  const isWhole = (id: string): boolean =>
    known.getOrInsertComputed(id, () => subtrees.get(id)?.every(isWhole) ?? false);
  return { used, isComplete: (root: References): boolean => visit(root)?.every(isWhole) === true };
}

/**
 * The surviving versions of a bucket's files. Versions are told apart by their content, never by their times.
 * Every method that reads a version throws StoreError.
 */
export class FileHistory {
  /** Without delete markers. The current version comes first. */
  readonly #byKey: ReadonlyMap<string, readonly Version[]>;
  readonly read: (version: Version) => Promise<Uint8Array>;

  constructor(listed: readonly Version[], versions: Versions, signal: AbortSignal) {
    const files = listed.filter(({ isDeleteMarker }) => !isDeleteMarker);
    this.#byKey = Map.groupBy(
      files.toSorted((a, b) => Number(b.isLatest) - Number(a.isLatest)),
      ({ key }) => key,
    );
    this.read = (version) => emptyIfOversized(versions.get(version, signal));
  }

  keys(prefix = ''): readonly string[] {
    return [...this.#byKey.keys()].filter((key) => key.startsWith(prefix));
  }

  newest(key: string): Version | undefined {
    return this.#byKey.get(key)?.[0];
  }

  /** When the oldest version was written, which overwriting the file does not change. */
  firstAt(key: string): number {
    return (this.#byKey.get(key) ?? []).reduce((first, { at }) => Math.min(first, at), Infinity);
  }

  isVisible(key: string): boolean {
    return this.newest(key)?.isLatest === true;
  }

  /** The newest version for which `parse` returns a value. */
  async find<Value>(
    key: string,
    parse: (body: Uint8Array) => Value | undefined | Promise<Value | undefined>,
  ): Promise<{ readonly version: Version; readonly value: Value } | undefined> {
    for (const version of this.#byKey.get(key) ?? []) {
      const value = await parse(await this.read(version));
      if (value !== undefined) return { version, value };
    }
    return undefined;
  }

  /** The newest good version, or else the newest. A file is downloaded only if there is a choice. */
  async best(
    key: string,
    isGood: (body: Uint8Array) => boolean | Promise<boolean>,
  ): Promise<Version | undefined> {
    const hasChoice = (this.#byKey.get(key)?.length ?? 0) > 1;
    const found = hasChoice
      ? await this.find(key, async (body) => (await isGood(body)) || undefined)
      : undefined;
    return found?.version ?? this.newest(key);
  }
}
