/**
 * Starts a read transaction on an application's SQLite file. That works on a read-only mount, and the kernel ends it
 * with this process. Closing any other descriptor of the file or its `-shm` file would silently release the lock.
 */
import { lstatSync, readSync, realpathSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { between, type Millis, millis } from '../../domain/base/time.ts';
import { hasCode, ifAccessible, withFile } from '../files.ts';
import type { MoverContext } from '../restic.ts';

export type Timing = Pick<MoverContext, 'clock' | 'signal'>;

export const JOURNALS = ['-wal', '-journal'];
/** An application that connects for each request has its WAL only for moments. */
const POLL = millis(2);

export const isSqliteError = (error: unknown): error is Error => hasCode(error, 'ERR_SQLITE_ERROR');

export const isPlainFile = (file: string): boolean =>
  ifAccessible(() => lstatSync(file).isFile() && realpathSync(file) === file) === true;

/** The first 32 bytes, or fewer if the file is short or missing. */
export function headerOf(file: string): Buffer {
  const header = Buffer.alloc(32);
  const length = ifAccessible(() =>
    withFile(Buffer.from(file), (descriptor) => readSync(descriptor, header)),
  );
  return header.subarray(0, length ?? 0);
}

/** Call it only while the file is not locked. */
export const usesWal = (file: string): boolean => headerOf(file)[18] === 2;

/** Changes with every write. An empty file counts as missing, because readers create empty journals too. */
export function stampOf(file: string): string {
  const stats = ifAccessible(() => lstatSync(file, { bigint: true }));
  return stats === undefined || stats.size === 0n ? '' : `${stats.ino} ${stats.size} ${stats.mtimeNs}`;
}

export const stampWithJournals = (file: string): string =>
  ['', ...JOURNALS].map((suffix) => stampOf(file + suffix)).join();

/** Never queues for the lock, so waiting delays no writer. @returns the connection, or the last error */
export async function readLock(
  file: string,
  timeout: Millis,
  { clock, signal }: Timing,
): Promise<DatabaseSync | string> {
  const since = clock.tick();
  for (;;) {
    const lock = tryLock(file);
    if (typeof lock !== 'string' || between(since, clock.tick()) >= timeout) return lock;
    await clock.sleep(POLL, signal);
  }
}

function tryLock(file: string): DatabaseSync | string {
  if (usesWal(file) && !isPlainFile(`${file}-wal`)) return 'the application does not keep it open';
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(`${pathToFileURL(file).href}?readonly_shm=1`, { readOnly: true });
    // This statement does not parse the schema, which may need the application's extensions.
    database.exec('BEGIN; PRAGMA schema_version');
    return database;
  } catch (error) {
    database?.close();
    if (!isSqliteError(error)) throw error;
    return error.message;
  }
}
