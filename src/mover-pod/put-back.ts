/**
 * Puts a file or folder of a snapshot back into a volume that is in use, or undoes that.
 *
 *   download into the work folder ─► exchange.ts ─► upload the replaced files ─► remove the work folder
 *
 * An attempt first uploads what an interrupted one has left. An undo applies those snapshots, newest first.
 */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  type Stats,
  statfsSync,
} from 'node:fs';
import { join } from 'node:path';
import { arrayAt, numberAt, parseJson, textAt } from '../api/fields.ts';
import { isWithin } from '../domain/base/paths.ts';
import { formatBytes } from '../domain/base/progress.ts';
import { REPLACED_TAG, REPLACES_TAG, snapshotsOf } from '../domain/data/mover/repository.ts';
import { failure, type MoverResult, type PutBackOperation } from '../domain/data/mover/task.ts';
import type { CopySnapshots } from '../domain/objects/point-format/copy-records.ts';
import { findMissingPacks } from './check.ts';
import { databaseFilesOf } from './database-files.ts';
import { MoverError } from './error.ts';
import { FILES, merge, pin, refusal, withdraw } from './exchange.ts';
import { flush, hasCode, ifAccessible, literalPattern, WORK_FOLDER } from './files.ts';
import { withUnlock } from './locks.ts';
import { unlessStaleIndex } from './prune.ts';
import { intactReplacement } from './replacement.ts';
import { EXIT, failureOf, query, type Restic, type ResticRun } from './restic.ts';
import { boundariesOf, isAcceptable, isDiskFull, RESTORE_FLAGS } from './restore.ts';

interface Place {
  readonly volume: string;
  readonly restic: Restic;
  /** For the repository that gets the replaced files. */
  readonly keeper: Restic;
  readonly earlier: readonly Restic[];
  readonly memoryBytes?: number | undefined;
}

interface Download {
  readonly restic: Restic;
  readonly snapshot: string;
  bytes: number;
  files: number;
  /** Absent for the replaced files of an earlier restore, which are all needed. */
  readonly paths?: readonly string[];
}

/** Beside it are the replaced files, in a folder that is named after their restore. */
const DOWNLOADED = 'new';
/** The application needs room too. */
const USABLE_SPACE = 0.9;
/** For one download, because restic compares every file with every pattern. */
const MAX_PATTERNS = 1000;

export async function putBack(operation: PutBackOperation, place: Place): Promise<MoverResult> {
  const [{ source }, result] = [operation, await attempt(operation, place)];
  // A download takes no lock, so a prune may have moved its data.
  if (result.kind === 'Failed' && result.reason === 'RepositoryDamaged') return attempt(operation, place);
  if (result.kind !== 'Failed' || result.reason !== 'ResticFailed' || 'undo' in source) return result;
  const { value } = await query(place.restic, ['snapshots', `--tag=${REPLACES_TAG}${source.snapshot}`]);
  const snapshot = intactReplacement(value);
  return snapshot === undefined ? result : attempt({ ...operation, source: { snapshot } }, place);
}

async function attempt(operation: PutBackOperation, place: Place): Promise<MoverResult> {
  const [{ source }, { keeper }] = [operation, place];
  try {
    // This writes a lock, so nothing is replaced while the bucket would refuse the replaced files.
    check(await withUnlock(keeper, { endedHosts: [] }, () => keeper(['cat', 'config'])));
    // The replaced files are usually in the newest copy too, and restic uploads nothing that its index lists.
    const damage = await findMissingPacks(keeper);
    if (damage !== undefined) return await unlessStaleIndex(damage, keeper);
    await uploadReplaced(place);
    const downloads = await ('undo' in source
      ? replacedBy(source.undo, place)
      : differences(source, operation.path, place));
    for (const download of downloads)
      await apply(download, operation, place).finally(() => uploadReplaced(place));
    return { kind: 'PutBack', hasChanged: downloads.length > 0 };
  } catch (error) {
    if (error instanceof MoverError) return error.failure;
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return failure(hasCode(error, 'ENOSPC', 'EDQUOT') ? 'VolumeFull' : 'PathUnusable', error.message);
  }
}

function check(run: ResticRun): void {
  const full = run.fileErrors.find(isDiskFull);
  if (full !== undefined) throw new MoverError(failure('VolumeFull', full.message));
  if (!isAcceptable(run)) throw new MoverError(failureOf(run));
}

/** The attempts of one restore may have used different repositories. */
async function replacedBy(id: string, { keeper, earlier }: Place): Promise<readonly Download[]> {
  const downloads: (Download & { readonly time: number })[] = [];
  for (const restic of [keeper, ...earlier]) {
    const { run, value } = await query(restic, ['snapshots', `--tag=${REPLACED_TAG}${id}`]);
    // It was never created, or its key has been retired.
    if (run.code !== EXIT.noRepository && run.code !== EXIT.wrongPassword) check(run);
    for (const one of arrayAt(value)) {
      const [snapshot = '', original] = [textAt(one, 'id'), textAt(one, 'original')];
      const total = (of: string): number => numberAt(one, 'summary', `total_${of}_processed`) ?? 0;
      const size = { bytes: total('bytes'), files: total('files') };
      if (original === undefined) downloads.push({ restic, snapshot, ...size, time: timeOf(one, 'time') });
      // A repair has left this remnant, whose files are cut short. A later one may have healed the original.
      else if (!arrayAt(value).some((other) => textAt(other, 'id') === original))
        throw refusal('some of the files that it replaced were lost when their repository was damaged');
    }
  }
  if (downloads.length === 0) throw refusal('that restore changed no file, or is more than 30 days old');
  return downloads.toSorted((a, b) => b.time - a.time);
}

/** Selects what the volume lacks, so that a few files of a large folder need little room. */
async function differences(copy: CopySnapshots, path: string, place: Place): Promise<Download[]> {
  const downloads: (Download & { paths: string[] })[] = [];
  const isOfDatabase = databaseFilesOf(place.volume);
  let count = 0;
  let ofDatabase: string | undefined;
  const add = (snapshot: string, line: string): void => {
    const node = parseJson(line);
    const name = textAt(node, 'path');
    if (name === undefined) return;
    count += 1;
    const stats = ifAccessible(() => lstatSync(join(place.volume, name)));
    if (textAt(node, 'type') === 'file' && !hasSizeAndTime(node, stats) && isOfDatabase(name))
      ofDatabase ??= name;
    let last = downloads.at(-1);
    if (last?.snapshot !== snapshot || !isWithin(name, last.paths.slice(-1))) {
      if (isUnchanged(node, stats)) return;
      if (last?.snapshot !== snapshot || last.paths.length === MAX_PATTERNS) {
        last = { restic: place.restic, snapshot, paths: [], bytes: 0, files: 0 };
        downloads.push(last);
      }
      last.paths.push(name);
    }
    last.files += 1;
    last.bytes += numberAt(node, 'size') ?? 0;
  };
  // The paths that `otherFiles` omits belong to databases, and are never put back.
  for (const snapshot of snapshotsOf(copy.otherFiles ?? copy)) {
    const args = ['ls', snapshot, path, '--recursive', '--json', '--no-lock'];
    check(await place.restic(args, { progress: {}, onLine: (line) => add(snapshot, line) }));
  }
  if (count === 0) throw refusal(`${path} is not in this recovery point`);
  if (ofDatabase !== undefined)
    throw refusal(
      `${ofDatabase} belongs to a database, which single files would corrupt. Restore the PVC with --copy-to or --in-place`,
    );
  return downloads;
}

const timeOf = (node: unknown, field: string): number => Date.parse(textAt(node, field) ?? '');

const hasSizeAndTime = (node: unknown, stats: Stats | undefined): boolean =>
  stats !== undefined &&
  Math.floor(stats.mtimeMs) === timeOf(node, 'mtime') &&
  (!stats.isFile() || stats.size === (numberAt(node, 'size') ?? 0));

/** A program can set the modification time back, but not the ctime. An earlier ctime is that of another file. */
function isUnchanged(node: unknown, stats: Stats | undefined): boolean {
  if (stats === undefined) return false;
  if (textAt(node, 'type') !== 'dir')
    return hasSizeAndTime(node, stats) && Math.floor(stats.ctimeMs) === timeOf(node, 'ctime');
  const isOwnerKept = stats.uid === numberAt(node, 'uid') && stats.gid === numberAt(node, 'gid');
  return (
    stats.isDirectory() && isOwnerKept && (stats.mode & 0o777) === ((numberAt(node, 'mode') ?? 0) & 0o777)
  );
}

/** restic lists a byte that is not UTF-8 as U+FFFD, and only a character class matches that byte again. */
const patternOf = (path: string): string => literalPattern(path).replaceAll('\uFFFD', '[\uFFFD]');

async function apply(
  { restic, snapshot, paths, bytes, files }: Download,
  { id, path }: PutBackOperation,
  { volume, memoryBytes }: Place,
): Promise<void> {
  const { bavail, bsize } = statfsSync(volume);
  if (bytes > bavail * bsize * USABLE_SPACE) {
    const detail = `the files need ${formatBytes(bytes)}, and ${formatBytes(bavail * bsize)} are free`;
    throw new MoverError(failure('VolumeFull', detail));
  }
  mkdirSync(join(volume, WORK_FOLDER), { mode: 0o700 });
  using work = pin(volume, `/${WORK_FOLDER}`);
  const folders = { volume, downloaded: join(work.path, DOWNLOADED), replaced: join(work.path, id) };
  const target = join(folders.downloaded, paths === undefined ? '' : FILES);
  const args = ['restore', snapshot, `--target=${target}`, '--overwrite=if-changed', ...RESTORE_FLAGS];
  const boundaries = await boundariesOf({ snapshot, files }, restic, memoryBytes);
  // Each run omits one batch less than the one before it, and skips the files that it finds.
  for (const omitted of [...boundaries.toReversed(), []]) {
    const patterns = [...(paths?.map(patternOf) ?? ['/*']), ...omitted.map((one) => `!${one}`)];
    check(await restic([...args, ...patterns.map((one) => `--include=${one}`)], { progress: {} }));
  }
  // Otherwise a node crash could leave empty files under the application's names.
  await flush(volume);
  mkdirSync(folders.replaced);
  merge(Buffer.from(path).toString('latin1'), folders);
  withdraw(folders);
  await flush(volume);
}

/** Replaced files leave the volume only once the repository has them. */
async function uploadReplaced({ volume, keeper }: Place): Promise<void> {
  if (!existsSync(join(volume, WORK_FOLDER))) return;
  using work = pin(volume, `/${WORK_FOLDER}`);
  const discard = (): void => rmSync(join(work.path, DOWNLOADED), { recursive: true, force: true });
  discard();
  for (const id of readdirSync(work.path).filter((name) => /^\w+$/.test(name))) {
    using folder = pin(volume, `/${WORK_FOLDER}/${id}`);
    const args = ['backup', '.', '--json', '--force', '--host=antipode', `--tag=${REPLACED_TAG}${id}`];
    const upload = () => keeper([...args, '--retry-lock=2m'], { cwd: folder.path, progress: {} });
    if (readdirSync(folder.path).length > 0) check(await upload());
    // If the removal is interrupted, the rest must not be uploaded as a second snapshot.
    renameSync(join(work.path, id), join(work.path, DOWNLOADED));
    discard();
  }
  rmSync(join(volume, WORK_FOLDER), { recursive: true });
}
