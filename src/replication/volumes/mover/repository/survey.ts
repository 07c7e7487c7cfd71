/**
 * Looks at a repository before a copy. It adds the cheap key, and makes the check of mover-pod/check.ts with one
 * listing where restic needs four. It can only confirm that nothing is missing: in any doubt, restic checks.
 */

import { REPOSITORIES, snapshotKey } from '../../../../domain/data/mover/repository.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { MAX_PARALLEL_REQUESTS } from '../../../../system/kube/requests.ts';
import { inParallel } from '../../../../system/runtime/parallel.ts';
import { emptyIfOversized } from '../../../../system/store/limits.ts';
import { recently } from '../../../../system/store/recent-reads.ts';
import { StoreError } from '../../../../system/store/store.ts';
import { sha256 } from '../../../objects/digest.ts';
import { readIntact } from '../../../points/repositories.ts';
import {
  exceedsKeyCost,
  isCheapKey,
  KEY_LIMITS,
  packBytes,
  type RepositoryReader,
} from '../../../points/restic-format.ts';
import type { Reader } from '../../waiting-movers.ts';
import type { MoverAccess, MoverDeps } from '../access.ts';

/** Larger volumes have listings of several pages, and indexes that would occupy the operator. */
const LIMIT = { bytes: 4 * 2 ** 30, files: 5_000, indexBytes: 2 ** 19 };

export interface Survey {
  readonly opened?: RepositoryReader | undefined;
  /** The keys of restic's lock files, if they were listed. */
  readonly locks?: readonly string[] | undefined;
  /** Set if each pack that the index lists is there with its size. It identifies the index and the last snapshot. */
  readonly state?: string;
  /** In this same state, restic has already found all data of the last snapshot in the index. */
  readonly isStored?: boolean;
}

type Access = Pick<MoverAccess, 'connection'> & {
  readonly mover: Pick<MoverDeps, 'store' | 'slots' | 'format' | 'log'>;
};

interface Request {
  readonly repository: string;
  readonly last?: Pick<ResticCopy, 'snapshot' | 'bytes' | 'sample'>;
  readonly waiting?: Pick<Reader, 'decoded' | 'confirmed'> | undefined;
}

/** Call it with the repository's lock. */
export async function surveyRepository(
  { repository, last, waiting }: Request,
  access: Access,
  signal: AbortSignal,
): Promise<Survey> {
  const { store, log } = access.mover;
  const folder = `${REPOSITORIES}${repository}/`;
  const isListed =
    last !== undefined && last.bytes <= LIMIT.bytes && (last.sample?.files ?? Infinity) <= LIMIT.files;
  try {
    const sizes = isListed ? await store.sizes?.(folder, signal) : undefined;
    const keys = sizes === undefined ? await store.list(`${folder}keys/`, signal) : [...sizes.keys()];
    const filesIn = (kind: string) =>
      keys.filter((key) => key.startsWith(`${folder}${kind}/`) && /\/[0-9a-f]{64}$/.test(key));
    const reader = await openCheaply(repository, filesIn('keys'), access, signal);
    if (sizes === undefined) return { opened: reader };
    const [locks, indexes] = [filesIn('locks'), filesIn('index')];
    const indexBytes = indexes.reduce((sum, key) => sum + (sizes.get(key) ?? Infinity), 0);
    if (reader === undefined || indexBytes > LIMIT.indexBytes) return { opened: reader, locks };
    const [snapshots, own] = [filesIn('snapshots'), snapshotKey(repository, last?.snapshot ?? '')];
    const state = sha256([own, ...indexes.toSorted()].join());
    const isStored = snapshots.includes(own) && waiting?.confirmed.has(state) === true;
    // Remembering a file must not hide its damage. Otherwise restic reads these during the copy.
    if (isStored) for (const key of [own, ...indexes]) waiting.decoded.delete(key);
    const packsOf = async (key: string) => {
      const body = await readIntact(store, key, signal);
      const packs = body && (indexes.includes(key) ? reader.index(body) : reader.snapshot(body) && []);
      return packs?.map(({ id, blobs }) => [id, packBytes(blobs)] as const);
    };
    const verdicts = await inParallel([...indexes, ...snapshots], MAX_PARALLEL_REQUESTS, async (key) => {
      const packs = waiting?.decoded.get(key) ?? (await packsOf(key));
      if (packs !== undefined) waiting?.decoded.set(key, packs);
      return packs?.every(([id, bytes]) => sizes.get(`${folder}data/${id.slice(0, 2)}/${id}`) === bytes);
    });
    return { opened: reader, locks, ...(verdicts.every(Boolean) && { state, isStored }) };
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    log.warn({ repository, error: error.message }, 'cannot survey a repository, so its copy takes longer');
    return {};
  }
}

/**
 * Gives a recovery point its own snapshot of an earlier one's files. Pre-filled volumes recognise a copy by that ID, and
 * a prune by its tag. Call it with the repository's lock.
 * @returns the new ID and a function that stores it, or undefined if the snapshot is gone or unreadable. @throws StoreError
 */
export async function retagSnapshot(
  { repository, snapshot }: Pick<ResticCopy, 'repository' | 'snapshot'>,
  { point, opened, store }: Survey & Pick<MoverDeps, 'store'> & { readonly point: string },
  signal: AbortSignal,
): Promise<{ readonly id: string; readonly save: () => Promise<unknown> } | undefined> {
  const file = await readIntact(store, snapshotKey(repository, snapshot), signal);
  const own = file && opened?.retagged(file, point);
  return own && { id: sha256(own), save: () => store.put(snapshotKey(repository, sha256(own)), own, signal) };
}

/** Adds the cheap key if it is missing. @returns undefined if no key opens the repository. @throws StoreError */
async function openCheaply(
  repository: string,
  keys: readonly string[],
  access: Access,
  signal: AbortSignal,
): Promise<RepositoryReader | undefined> {
  const { store, slots, format, log } = access.mover;
  const [folder, { password }] = [`${REPOSITORIES}${repository}/`, access.connection(repository)];
  const [config, files] = await Promise.all([
    emptyIfOversized(recently(store, 'step').get(`${folder}config`, signal)),
    inParallel(keys, MAX_PARALLEL_REQUESTS, async (key) => {
      const file = await readIntact(store, key, signal);
      return file === undefined || exceedsKeyCost(file) ? undefined : file;
    }),
  ]);
  if (config === undefined || format === undefined) return undefined;
  const open = (file: Uint8Array | undefined): RepositoryReader | undefined => {
    const opened = file && isCheapKey(file) ? format.openRepository(file, password) : undefined;
    return typeof opened === 'object' && opened.isAuthentic(config) ? opened : undefined;
  };
  let [reader, added] = [files.map(open).find(Boolean), ''];
  for (const file of files.filter((one) => one && !isCheapKey(one)).slice(0, KEY_LIMITS.costlyFiles)) {
    if (reader !== undefined || file === undefined) continue;
    const cheap = await slots.run({ key: 'scrypt', limit: 1 }, signal, () =>
      format.cheapKeyFor(file, password),
    );
    reader = open(cheap);
    if (cheap === undefined || reader === undefined) continue;
    added = `${folder}keys/${sha256(cheap)}`;
    await store.put(added, cheap, signal);
  }
  // Without the hint, restic stops at a damaged key file, although the other one opens the repository.
  for (const key of keys.filter((one, index) => reader && files[index] === undefined && one !== added)) {
    log.warn({ repository, key }, 'deleting a damaged key file');
    await store.remove(key, signal);
  }
  return reader;
}
