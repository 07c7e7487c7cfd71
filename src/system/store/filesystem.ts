/**
 * A store that keeps recovery points in a directory. Writes are atomic: the bytes go to a staging directory on the
 * same file system, are flushed to disk, and are then renamed into place. Files that a crash leaves in staging have
 * no key, so they are never listed, and a later write deletes them.
 */

import type { Stats } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { textAt } from '../../api/fields.ts';
import { type Millis, minutes } from '../../domain/base/time.ts';
import type { Random } from '../runtime/backoff.ts';
import type { FileSlots } from './file-slots.ts';
import { type Files, filesOf, type OpenFile } from './files.ts';
import { limitOf, OversizedFileError } from './limits.ts';
import { type Chunks, paced, type RateLimiter } from './rate-limit.ts';
import { checkKey, checkPrefix, isSegment, type Store, StoreError } from './store.ts';

// Translates file system errors into store errors that give the cause and the fix.

/** Whether `error` is a system error with one of these codes, e.g. `ENOENT`. */
const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  codes.includes(textAt(error, 'code') ?? '');

const EXPLANATIONS = [
  {
    codes: ['ENOSPC', 'EDQUOT'],
    code: 'StoreFull',
    what: 'has no space left',
    remedy: 'enlarge its volume, free space, or lower spec.replication.keep',
  },
  {
    codes: ['EROFS'],
    code: 'StoreReadOnly',
    what: 'is on a read-only file system',
    remedy: 'mount its volume writable',
  },
  {
    codes: ['EACCES', 'EPERM'],
    code: 'StoreReadOnly',
    what: 'is not readable or writable by the operator',
    remedy: "give the operator's user access to it (fsGroup of its Pod)",
  },
  {
    codes: ['ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EMLINK'],
    code: 'StoreMisconfigured',
    what: 'is on a file system without hard links',
    remedy: 'use a volume of another type, e.g. ext4, XFS or NFS',
  },
  {
    codes: ['ENOENT', 'ENOTDIR'],
    code: 'StoreNotFound',
    what: 'is missing and cannot be created',
    remedy: 'mount a volume there, or correct spec.replication.store.filesystem.path',
  },
] as const;

/** Converts a system error in the directory `root` to a StoreError. Aborts and store errors pass unchanged. */
export function explainFilesystemError(error: unknown, root: string): unknown {
  if (!(error instanceof Error) || !('syscall' in error)) return error;
  const found = EXPLANATIONS.find(({ codes }) => hasCode(error, ...codes));
  const { code, what, remedy } = found ?? {
    code: 'StoreUnavailable' as const,
    what: 'cannot be used',
    remedy: "check the volume's own logs",
  };
  const detail = 'code' in error ? ` (${String(error.code)})` : '';
  return new StoreError(code, `store directory ${root} ${what}${detail}: ${remedy}`, { cause: error });
}

/** Parts of keys may not start with a dot, so no key can name a file in here. */
const STAGING = '.staging';
/** No write takes this long. A newer staged file may belong to a write that is still running. */
const LEFTOVER_AGE: Millis = minutes(60);
/** The number of random names to try for a staged file. Collisions are very rare. */
const NAME_ATTEMPTS = 10;
const NAME_RANGE = 2 ** 48;
/** How often to recreate a key's directory. Concurrent deletions do not remove it this many times in a row. */
const DIRECTORY_ATTEMPTS = 50;
/** Windows refuses to flush a directory. The CLI writes its exports there. */
const SYNCS_DIRECTORIES = process.platform !== 'win32';

/**
 * Opens a store on the directory `path`, which is created on the first write.
 * @param random generates the names of staged files. No two writes on a volume may use the same name, even after
 *   the earlier file is gone.
 * @param slots shared by all stores of a process
 */
export function filesystemStore(path: string, random: Random, slots: FileSlots): Store {
  const root = resolve(path);
  const directory = slots.of(root);
  const guarded = async <T>(signal: AbortSignal, work: (files: Files) => Promise<T>): Promise<T> => {
    try {
      return await work(filesOf(directory, signal));
    } catch (error) {
      throw explainFilesystemError(error, root);
    }
  };
  const pathOf = (key: string): string => join(root, checkKey(key));
  const store = (key: string, fill: Fill, publish: Publish, signal: AbortSignal): Promise<boolean> =>
    guarded(signal, (files) => write(files, root, checkKey(key), fill, publish, random));
  const put = async (key: string, chunks: Chunks, signal: AbortSignal, limiter?: RateLimiter) => {
    await store(key, filledWith(chunks, signal, limiter), publishByRename, signal);
  };
  return {
    location: `file://${root}`,
    put: (key, body, signal, limiter) => put(key, [body], signal, limiter),
    putStream: put,
    create: (key, body, signal) => store(key, filledWith([body], signal), publishIfAbsent, signal),
    copy: async (from, to, signal) => store(to, copiedFrom(pathOf(from)), publishByRename, signal),
    get: (key, signal) =>
      guarded(signal, (files) =>
        read(files, pathOf(key), async (file) => {
          if ((await file.stat()).size > limitOf(key)) throw new OversizedFileError(key);
          return file.read();
        }),
      ),
    getRange: (key, range, signal) =>
      guarded(signal, (files) => read(files, pathOf(key), (file) => file.readRange(range))),
    list: async (prefix, signal) => {
      checkPrefix(prefix);
      return guarded(signal, async (files) => {
        const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
        return (await walk(files, root, folder, prefix.slice(folder.length))).toSorted();
      });
    },
    remove: (key, signal) => guarded(signal, (files) => erase(files, root, checkKey(key))),
  };
}

/** Fills a staged file. Returns false if the source does not exist. */
type Fill = (files: Files, file: OpenFile, path: string) => Promise<boolean>;

const filledWith =
  (chunks: Chunks, signal: AbortSignal, limiter?: RateLimiter): Fill =>
  async (_, file) => {
    for await (const chunk of paced(chunks, limiter, signal)) await file.write(chunk);
    return true;
  };

/** Makes a real copy instead of a hard link, so that damage to one file does not affect the other. */
const copiedFrom =
  (from: string): Fill =>
  (files, _, path) =>
    succeeds(files.copyFile(from, path), 'ENOENT');

/** Moves a staged file to its target. Returns false if that is not allowed; the file then stays in staging. */
type Publish = (files: Files, staged: string, target: string) => Promise<boolean>;

/** @returns whether the key was written */
async function write(
  files: Files,
  root: string,
  key: string,
  fill: Fill,
  publish: Publish,
  random: Random,
): Promise<boolean> {
  const target = join(root, key);
  const staging = join(root, STAGING);
  await makeDirectory(files, staging);
  const { file, path } = await openStaged(files, staging, random);
  let isPublished = false;
  try {
    if (await fillAndSync(files, file, path, fill)) isPublished = await publish(files, path, target);
  } catch (error) {
    // Do not touch an unresponsive directory again. A later write deletes the staged file.
    if (!(error instanceof StoreError)) await unlinkIfExists(files.forCleanup(), path);
    throw error;
  }
  if (!isPublished) await unlinkIfExists(files.forCleanup(), path);
  // Without this the new name, and so the whole object, may be gone after a power loss.
  if (isPublished) await syncDirectory(files, dirname(target));
  return isPublished;
}

async function fillAndSync(files: Files, file: OpenFile, path: string, fill: Fill): Promise<boolean> {
  try {
    await removeLeftovers(files, dirname(path), await file.stat());
    const filled = await fill(files, file, path);
    await file.sync();
    return filled;
  } finally {
    await file.close();
  }
}

async function publishByRename(files: Files, staged: string, target: string): Promise<boolean> {
  await inDirectory(files, target, () => files.rename(staged, target));
  return true;
}

/** Hard-links the staged file to the target. The file system lets only one writer succeed. */
async function publishIfAbsent(files: Files, staged: string, target: string): Promise<boolean> {
  const isLinked = await succeeds(
    inDirectory(files, target, () => files.link(staged, target)),
    'EEXIST',
  );
  if (isLinked) await files.unlink(staged);
  return isLinked;
}

async function inDirectory(files: Files, target: string, work: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await makeDirectory(files, dirname(target));
      return await work();
    } catch (error) {
      // The removal of the directory's last other key may have removed the directory in between.
      if (!hasCode(error, 'ENOENT') || attempt === DIRECTORY_ATTEMPTS) throw error;
    }
  }
}

async function openStaged(
  files: Files,
  staging: string,
  random: Random,
): Promise<{ file: OpenFile; path: string }> {
  for (let attempt = 0; attempt < NAME_ATTEMPTS; attempt += 1) {
    const path = join(staging, Math.floor(random() * NAME_RANGE).toString(36));
    const file = await unless(files.open(path, 'wx', 0o600), 'EEXIST');
    if (file !== undefined) return { file, path };
  }
  throw new StoreError(
    'StoreUnavailable',
    `${NAME_ATTEMPTS} random file names were all taken in ${staging}: check what else writes to that directory`,
  );
}

/**
 * Deletes old staged files. Their age is measured against a newly created file, because the volume's server sets
 * the timestamps and its clock may be hours off from ours.
 */
async function removeLeftovers(files: Files, staging: string, reference: Stats): Promise<void> {
  for (const { name } of await files.entries(staging)) {
    const path = join(staging, name);
    const found = await unless(files.stat(path), 'ENOENT');
    if (found !== undefined && reference.mtimeMs - found.mtimeMs > LEFTOVER_AGE)
      await unlinkIfExists(files, path);
  }
}

/** Creates a directory and its missing parents, and flushes each new entry to disk. */
async function makeDirectory(files: Files, path: string): Promise<void> {
  const first = await files.mkdir(path, 0o750);
  if (first === undefined || !SYNCS_DIRECTORIES) return;
  const stop = dirname(first);
  for (let current = dirname(path); ; current = dirname(current)) {
    await syncDirectory(files, current);
    if (current === stop) return;
  }
}

async function syncDirectory(files: Files, path: string): Promise<void> {
  if (!SYNCS_DIRECTORIES) return;
  const directory = await unless(files.open(path, 'r'), 'ENOENT');
  // A concurrent deletion of its last key removed the directory, so there is nothing to flush.
  if (directory === undefined) return;
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

async function read(
  files: Files,
  path: string,
  bytesOf: (file: OpenFile) => Promise<Uint8Array>,
): Promise<Uint8Array | undefined> {
  const file = await unless(files.open(path, 'r'), 'ENOENT', 'ENAMETOOLONG');
  if (file === undefined) return undefined;
  try {
    return await bytesOf(file);
  } finally {
    await file.close();
  }
}

/**
 * Lists the keys below `folder` ('' or ending in '/'). A missing folder has none.
 * @param start skips the entries of `folder` whose names begin differently, such as the points of other scenarios
 */
async function walk(files: Files, root: string, folder: string, start = ''): Promise<string[]> {
  const entries = (await unless(files.entries(join(root, folder)), 'ENOENT')) ?? [];
  const keys: string[] = [];
  for (const entry of entries) {
    if (!entry.name.startsWith(start) || !isSegment(entry.name)) continue;
    if (entry.isDirectory()) keys.push(...(await walk(files, root, `${folder}${entry.name}/`)));
    else if (entry.isFile()) keys.push(folder + entry.name);
  }
  return keys;
}

async function erase(files: Files, root: string, key: string): Promise<void> {
  const path = join(root, key);
  if (!(await unlinkIfExists(files, path))) return;
  let folder = dirname(path);
  await syncDirectory(files, folder);
  while (folder !== root && (await succeeds(files.rmdir(folder), 'ENOTEMPTY', 'EEXIST', 'ENOENT')))
    folder = dirname(folder);
}

const unlinkIfExists = (files: Files, path: string): Promise<boolean> =>
  succeeds(files.unlink(path), 'ENOENT');

/** The result of an operation, or undefined if it fails with one of these codes. */
const unless = <T>(operation: Promise<T>, ...codes: readonly string[]): Promise<T | undefined> =>
  operation.catch((error: unknown) => (hasCode(error, ...codes) ? undefined : Promise.reject(error)));

/** False if the operation fails with one of these codes. Other errors are thrown. */
async function succeeds(operation: Promise<void>, ...codes: readonly string[]): Promise<boolean> {
  const succeeded = operation.then(() => true);
  return (await unless(succeeded, ...codes)) ?? false;
}
