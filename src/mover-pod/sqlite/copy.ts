/**
 * Repeats the copy of a live volume until its SQLite files are consistent. That is so in four cases:
 *
 * - Neither the file nor its journals changed, so the copy is what a crash would have left.
 * - In WAL mode, a read transaction lasted and the WAL did not restart. A checkpoint stops at the oldest reader, so
 *   every page that changed in the file was already in the WAL, and recovery writes it again. Writers do not wait.
 * - With a rollback journal, the file was first copied to scratch space. An overlay replaces what restic has read.
 * - Such a file does not fit there, and a read transaction lasted. Commits wait for it, and may time out.
 *
 * A row must not be newer than the files beside it, so a WAL is copied to scratch space first, for the overlay too.
 * If it cannot be, the outcome asks for another copy of those files.
 *
 * Source: sqlite.org/wal.html, "Concurrency" and "Read-Only Databases".
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { truncate } from '../../api/truncate.ts';
import { between, formatDuration, type Millis, millis, minutes, seconds } from '../../domain/base/time.ts';
import type { SqliteFiles, SqliteOutcome } from '../../domain/data/mover/task.ts';
import { waitAtMost } from '../../system/runtime/deadline.ts';
import { pinPath } from '../files.ts';
import type { ResticRun } from '../restic.ts';
import type { TrialPlace } from '../trial-download.ts';
import {
  headerOf,
  isPlainFile,
  JOURNALS,
  readLock,
  stampOf,
  stampWithJournals,
  type Timing,
  usesWal,
} from './read-lock.ts';

/** A lock can expire during a first upload, and the WAL can restart once under the next. */
const ATTEMPTS = 3;
const LOCK_TIMEOUT = seconds(3);
/** `settle` outlasts a tick of the kernel's clock, so that a later write gets another timestamp. */
const LOCAL = { activeFor: minutes(1), tries: 5, settle: millis(15), chunkBytes: 4 * 2 ** 20 } as const;
/** The termination message is short. */
const MAX_PATH = 80;

interface File {
  readonly name: string;
  readonly path: string;
  readonly isWal: boolean;
  /** A string explains why there is none. */
  lock: DatabaseSync | string;
  wasTorn: boolean;
  /** The path of its consistent copy in scratch space. */
  copy?: string;
}

/** A `file` in scratch space, with the content of a SQLite file or of its WAL. */
type LocalCopy = { readonly kind: 'Database' | 'Wal'; readonly database: string; readonly file: string };

/** `copies` receives the local copies that must be stored as an overlay, by their paths on the volume. */
export type SqlitePlace = Timing & TrialPlace & { readonly copies: Map<string, LocalCopy> };

interface Copier {
  copy(): Promise<ResticRun>;
  /** Prepares another copy that reads these paths whatever their timestamps are. */
  reread(paths: readonly string[], last: ResticRun): Promise<void>;
}

export async function copyWithSqlite(
  { paths, maxLockMillis, acceptsOverlay }: SqliteFiles,
  copier: Copier,
  place: SqlitePlace,
): Promise<SqliteOutcome & { readonly run: ResticRun }> {
  const { volume, clock, signal, copies } = place;
  // A repair repeats the copy. A WAL from before that may not fit the file any more.
  copies.clear();
  const missing = paths.find((name) => !isPlainFile(join(volume, name)));
  if (missing !== undefined) {
    const problem = `the mover did not find ${truncate(missing, MAX_PATH)} on the PVC. It is retried`;
    return { run: await copier.copy(), problem };
  }
  const files = paths.map((name): File => {
    const path = join(volume, name);
    return { name, path, isWal: usesWal(path), lock: 'it was not locked', wasTorn: false };
  });
  const limit = millis(maxLockMillis);
  // restic needs scratch space too, and the kubelet evicts Pods from a node whose disk is nearly full.
  const { bavail, bsize } = fs.statfsSync(place.scratch);
  let room = Math.min((place.scratchBytes ?? Number.POSITIVE_INFINITY) / 2, (bavail * bsize) / 4);
  const [tooLarge, pauses]: [File[], number[]] = [[], [0]];
  try {
    for (let attempt = 1; ; attempt += 1) {
      for (const file of files.filter((one) => !one.isWal && !one.copy && !tooLarge.includes(one))) {
        const { size, mtimeMs } = fs.statSync(file.path);
        if (!file.wasTorn && clock.now() - mtimeMs > LOCAL.activeFor) continue;
        if (acceptsOverlay !== true || size > room) tooLarge.push(file);
        else pauses.push(await copyLocally(file, limit, place));
        if (file.copy !== undefined) room -= size;
      }
      await lockAll(
        files.filter(({ isWal }) => isWal),
        place,
      );
      const pausing = tooLarge.some(({ wasTorn }) => wasTorn) ? tooLarge : [];
      const since = clock.tick();
      await lockAll(pausing, place);
      const elapsed = (): number => Math.round(between(since, clock.tick()));
      const verdicts = files.map((file) => ({ file, isConsistent: observe(file) }));
      const logRoom = acceptsOverlay ? room / files.length : -1;
      const logs = files.flatMap((file) => copyLog(file, logRoom, place));
      let hasEnded = false;
      const copying = copier.copy().finally(() => (hasEnded = true));
      await waitAtMost(clock, millis(Math.max(0, limit - elapsed())), copying, signal).catch(
        (error: unknown) => {
          if (!signal.aborted) throw error;
        },
      );
      if (pausing.some(isLocked)) pauses.push(elapsed());
      if (!hasEnded) unlockAll(files, lockEnded(limit));
      const run = await copying;
      for (const { file, isConsistent } of verdicts) file.wasTorn = !isConsistent();
      for (const { name, wasTorn, copy } of files)
        if (wasTorn && copy) copies.set(name, { kind: 'Database', database: name, file: copy });
      const torn = files.find(({ wasTorn, copy }) => wasTorn && !copy);
      const pause = Math.max(...pauses) > 0 && { pausedMillis: Math.max(...pauses) };
      if (run.summary === undefined || torn === undefined || pausing.length > 0 || attempt === ATTEMPTS) {
        const written = logs.filter(({ path, stamp }) => stampOf(path) !== stamp);
        for (const { copy } of written) if (copy) copies.set(`${copy.database}-wal`, copy);
        const order = written.some(({ copy }) => !copy) && { isNewerThanFiles: true };
        return { run, ...pause, ...order, ...(torn && { problem: describeTorn(torn) }) };
      }
      for (const { copy } of logs) if (copy) fs.rmSync(copy.file);
      await copier.reread(
        paths.flatMap((name) => ['', ...JOURNALS].map((suffix) => name + suffix)),
        run,
      );
    }
  } finally {
    unlockAll(files, 'the copy has ended');
  }
}

/**
 * Reads the file without a lock, and then locks it for a moment to see that it is unchanged and not inside a transaction.
 * Only a file that changes during every try is read under the lock. Nothing is awaited then, so no other task prolongs it.
 * @returns the pause in milliseconds
 */
async function copyLocally(file: File, limit: Millis, place: SqlitePlace): Promise<number> {
  const { clock, signal } = place;
  const copy = join(fs.mkdtempSync(join(place.scratch, 'sqlite')), 'copy');
  const from = fs.openSync(file.path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
  const [to, chunk] = [fs.openSync(copy, 'w'), Buffer.allocUnsafe(LOCAL.chunkBytes)];
  const read = (position: number, length = chunk.length) => fs.readSync(from, chunk, { position, length });
  // The header counts the commits, which matters where timestamps are coarse.
  const stamp = (): string => stampOf(file.path) + chunk.toString('hex', 0, read(0, 32));
  try {
    let seen = '';
    for (let tries = 0; tries < LOCAL.tries && stamp() !== seen; tries += 1) {
      seen = stamp();
      await clock.sleep(LOCAL.settle, signal);
      await fs.promises.copyFile(`/proc/self/fd/${from}`, copy);
    }
    await lockAll([file], place, LOCK_TIMEOUT);
    if (!isLocked(file)) return 0;
    const [since, locked] = [clock.tick(), stamp()];
    const elapsed = (): number => Math.floor(between(since, clock.tick()));
    const { size, mtime } = fs.fstatSync(from);
    let done = locked === seen ? size : 0;
    while (done < size && stamp() === locked && elapsed() <= limit)
      done += fs.writeSync(to, chunk, 0, read(done), done);
    // A link could have led to the Pod's credentials.
    const isIntact = stamp() === locked && fs.readlinkSync(`/proc/self/fd/${from}`) === file.path;
    const pause = elapsed();
    unlockAll([file], done < size ? lockEnded(limit) : LOCK_IGNORED);
    fs.ftruncateSync(to, size);
    // With its own time, the copy could look like the file after the next commit, and a refresh would keep it.
    fs.futimesSync(to, mtime, mtime);
    if (isIntact && done === size) file.copy = copy;
    return pause;
  } finally {
    for (const descriptor of [from, to]) fs.closeSync(descriptor);
    if (file.copy === undefined) fs.rmSync(copy);
  }
}

/** Under the read transaction, the file gets no page that the WAL does not have by now. */
function copyLog(file: File, room: number, { scratch }: SqlitePlace) {
  const path = `${file.path}-wal`;
  if (!file.isWal || !isLocked(file) || !isPlainFile(path)) return [];
  using pinned = pinPath(Buffer.from(path), fs.constants.O_NONBLOCK);
  const [stamp, { size, mtime }] = [stampOf(path), fs.statSync(pinned.path)];
  if (size > room) return { path, stamp, copy: undefined };
  const copy = join(fs.mkdtempSync(join(scratch, 'sqlite')), 'wal');
  fs.copyFileSync(pinned.path, copy);
  fs.utimesSync(copy, mtime, mtime);
  return { path, stamp, copy: { kind: 'Wal' as const, database: file.name, file: copy } };
}

const LOCK_IGNORED = 'its lock did not prevent that. Use storage with snapshots';
const lockEnded = (limit: Millis): string =>
  `its lock ended after ${formatDuration(limit)}. Raise maxHold in the profile`;
const isLocked = ({ lock }: File): boolean => typeof lock !== 'string';

async function lockAll(files: readonly File[], timing: Timing, timeout = millis(0)): Promise<void> {
  await Promise.all(
    files
      .filter((file) => !isLocked(file))
      .map(async (file) => {
        const lock = await readLock(file.path, file.wasTorn ? LOCK_TIMEOUT : timeout, timing);
        file.lock =
          typeof lock === 'string' ? `it could not be locked: ${lock}. Use storage with snapshots` : lock;
      }),
  );
}

function unlockAll(files: readonly File[], why: string): void {
  for (const file of files) {
    if (typeof file.lock === 'string') continue;
    file.lock.close();
    file.lock = why;
  }
}

/** @returns a test for whether a copy that was made since this call is consistent */
function observe(file: File): () => boolean {
  const { path, isWal } = file;
  const [all, main, wal] = [stampWithJournals(path), stampOf(path), headerOf(`${path}-wal`)];
  return () => {
    if (stampWithJournals(path) === all) return true;
    // Each restart of the WAL changes the salt in its header.
    return (
      isLocked(file) &&
      (isWal && wal.length > 0 ? wal.equals(headerOf(`${path}-wal`)) : stampOf(path) === main)
    );
  };
}

const describeTorn = ({ name, lock }: File): string =>
  `${truncate(name, MAX_PATH)} changed during the copy, and ${typeof lock === 'string' ? lock : LOCK_IGNORED}`;
