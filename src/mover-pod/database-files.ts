/**
 * Recognises the files of common databases in a live volume. The operator knows only those that a profile has found,
 * which omits a stopped server, and a SQLite file with another name or in a deep folder.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { headerOf, isPlainFile } from './sqlite/read-lock.ts';

/** In the data directories of PostgreSQL, MySQL and MongoDB. */
const MARKERS = ['PG_VERSION', 'ibdata1', 'WiredTiger'];
const SQLITE_HEADER = Buffer.from('SQLite format 3\0');

/** Returns a test for an absolute path within the volume. The file itself need not exist. */
export function databaseFilesOf(volume: string): (path: string) => boolean {
  const known = new Map<string, boolean>();
  const isOfServer = (folder: string): boolean =>
    known.getOrInsertComputed(
      folder,
      () =>
        MARKERS.some((name) => existsSync(join(volume, folder, name))) ||
        (folder !== '/' && isOfServer(dirname(folder))),
    );
  return (path) => {
    const file = join(volume, path.replace(/-(wal|shm|journal)$/, ''));
    // SQLite would apply a log that was left behind to the restored file.
    const isOfSqlite = [file, join(volume, path)].some(isSqlite) || existsSync(`${file}-wal`);
    return isOfSqlite || isOfServer(dirname(path));
  };
}

const isSqlite = (file: string): boolean => isPlainFile(file) && headerOf(file).indexOf(SQLITE_HEADER) === 0;
