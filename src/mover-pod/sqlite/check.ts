/** Checks the integrity of the SQLite files on a DR test's volume, which the restored application may be using. */
import { copyFileSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { sumOf } from '../../domain/base/quantity.ts';
import { seconds } from '../../domain/base/time.ts';
import { failure, type MoverFailure, type MoverResult } from '../../domain/data/mover/task.ts';
import { ifAccessible } from '../files.ts';
import type { TrialPlace } from '../trial-download.ts';
import {
  isPlainFile,
  isSqliteError,
  JOURNALS,
  readLock,
  stampOf,
  stampWithJournals,
  type Timing,
} from './read-lock.ts';

type Place = Omit<TrialPlace, 'restic'> & Timing;

const ATTEMPTS = 5;
const NEEDS_APPLICATION = /no such (collation|function|module|tokenizer)|unknown function/;

/** Files that are gone are left to the fingerprint, which knows the ones to ignore. One must exist. */
export async function checkSqlite(paths: readonly string[], place: Place): Promise<MoverResult> {
  const files = paths
    .map((path) => join(place.volume, path))
    .filter((file) => isPlainFile(file) && stampOf(file) !== '');
  if (files.length === 0) return failure('DatabaseDamaged', `${paths[0]} is missing or empty`);
  for (const file of files) {
    const folder = mkdtempSync(join(place.scratch, 'sqlite'));
    const database = await open(file, join(folder, 'copy'), place);
    const found = 'reason' in database ? database : damageIn(database);
    rmSync(folder, { recursive: true });
    if (found !== undefined)
      return failure(found.reason, `${file.slice(place.volume.length + 1)}: ${found.detail}`);
  }
  return { kind: 'Checked' };
}

/** A file that needs recovery, or that the application locks exclusively, is opened as a copy. */
async function open(file: string, copy: string, place: Place): Promise<DatabaseSync | MoverFailure> {
  const { scratchBytes = Number.POSITIVE_INFINITY } = place;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const lock = await readLock(file, seconds(attempt), place);
    if (typeof lock !== 'string') return lock;
    const before = stampWithJournals(file);
    const suffixes = ['', ...JOURNALS].filter((suffix) => isPlainFile(file + suffix));
    const bytes = sumOf(suffixes, (suffix) => ifAccessible(() => statSync(file + suffix).size) ?? 0);
    if (bytes > scratchBytes / 2) continue;
    for (const suffix of JOURNALS) rmSync(copy + suffix, { force: true });
    for (const suffix of suffixes) ifAccessible(() => copyFileSync(file + suffix, copy + suffix));
    if (stampWithJournals(file) === before) return new DatabaseSync(copy);
  }
  return failure('DatabaseBusy', 'it can be neither locked nor copied');
}

function damageIn(database: DatabaseSync): MoverFailure | undefined {
  const column = (sql: string): string[] =>
    database
      .prepare(sql)
      .all()
      .map((row) => String(Object.values(row)[0]));
  const check = (argument: string, otherwise: () => string[]): string[] => {
    try {
      return column(`PRAGMA integrity_check(${argument})`);
    } catch (error) {
      if (isSqliteError(error) && NEEDS_APPLICATION.test(error.message)) return otherwise();
      throw error;
    }
  };
  // The order of an index cannot be checked without the application's collation, but its pages can be read.
  const checkTable = (name: string): string[] =>
    check(name, () =>
      column(`SELECT 'page ' || pageno || ' is damaged' FROM dbstat WHERE pagetype = 'corrupted'
        AND name IN (SELECT name FROM sqlite_schema WHERE tbl_name = ${name}) LIMIT 1`),
    );
  try {
    const damage = check('5', () =>
      column("SELECT quote(name) FROM sqlite_schema WHERE type = 'table' AND rootpage > 0").flatMap(
        checkTable,
      ),
    ).find((line) => line !== 'ok');
    return damage === undefined ? undefined : failure('DatabaseDamaged', damage);
  } catch (error) {
    if (!isSqliteError(error)) throw error;
    return failure('DatabaseDamaged', error.message);
  } finally {
    database.close();
  }
}
