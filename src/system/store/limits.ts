/**
 * The largest file of each kind that is read from a store. Anyone who can write to a bucket can put any file there,
 * and it must not exhaust the memory of the operator or the CLI. docs/reference/guarantees.md states these limits.
 */
import { formatBytes } from '../../domain/base/progress.ts';
import { orError } from '../runtime/deadline.ts';
import { readLimited } from '../runtime/read-limited.ts';
import { StoreError } from './store.ts';

const MIB = 2 ** 20;

/** The first match applies. */
const LIMITS: readonly (readonly [key: RegExp, bytes: number])[] = [
  [/^antipode\/volumes\/[^/]+\/[^/]+\/(config$|keys\/)/, 64 * 1024],
  [/^antipode\/volumes\/[^/]+\/[^/]+\/index\//, 64 * MIB],
  // A pack ends after 128 MiB, but its last blob can be the listing of a folder with millions of files.
  [/^antipode\/volumes\/[^/]+\/[^/]+\/data\//, 1024 * MIB],
  // A scenario has at most 1 GiB of objects, and an archive has each of them twice.
  [/\.tar\.gz(\.age)?$|^antipode\/divergence\//, 2048 * MIB],
  [/^(antipode\/points|velero)\//, 128 * MIB],
];
const OTHER_FILES = 16 * MIB;

export const limitOf = (key: string): number => LIMITS.find(([kind]) => kind.test(key))?.[1] ?? OTHER_FILES;

export class OversizedFileError extends StoreError {
  constructor(key: string) {
    super(
      'StoreUnavailable',
      `the file ${key} is larger than ${formatBytes(limitOf(key))}, so it counts as damaged`,
    );
  }
}

export interface Download {
  readonly body: AsyncIterable<Uint8Array>;
  /** As the server states it. */
  readonly bytes: number | undefined;
}

/** @throws OversizedFileError, at once if the size is stated, and what the stream throws */
export async function readDownload(key: string, { body, bytes = 0 }: Download): Promise<Uint8Array> {
  const limit = limitOf(key);
  const file = await readLimited(body, bytes > limit ? 0 : limit);
  if (file.isTruncated) throw new OversizedFileError(key);
  return file.bytes;
}

/** For readers that check a file's content. An oversized file reads as an empty one, which they take as damage. */
export const emptyIfOversized = <File>(reading: Promise<File>): Promise<File | Uint8Array> =>
  orError(reading, OversizedFileError).then((file) => (file instanceof Error ? new Uint8Array() : file));
