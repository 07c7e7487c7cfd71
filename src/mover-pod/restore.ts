/** Makes a volume equal to a snapshot, downloading only what differs. */

import { chmodSync, chownSync, realpathSync, rmSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { numberAt } from '../api/fields.ts';
import { firstFew } from '../domain/base/first-few.ts';
import { isWithin } from '../domain/base/paths.ts';
import { snapshotsOf } from '../domain/data/mover/repository.ts';
import { WHOLE } from '../domain/data/mover/rotation.ts';
import { failure, type MoverResult, type RestoreOperation, type Slice } from '../domain/data/mover/task.ts';
import { applyChanges, CHANGED_MTIME_SECONDS, changesOf, markChanged } from './changes.ts';
import {
  type Entry,
  excludeOption,
  flush,
  isMostlyHoles,
  isPermitted,
  joined,
  literalPattern,
  removeAll,
  repeatedLinks,
  topLevel,
  type Volume,
  walk,
} from './files.ts';
import { fingerprintOf } from './fingerprint.ts';
import { EXIT, type FileError, failureOf, type Restic, type ResticRun } from './restic.ts';
import { writeAttributes } from './root-attributes.ts';
import { asNewVolume, asTarget } from './server-folders.ts';
import { type TrialPlace, tryDownload } from './trial-download.ts';

export interface RestorePlace extends TrialPlace {
  readonly memoryBytes: number | undefined;
  readonly onWarning: (message: string) => void;
  /** Copies the files of an older volume into this one. */
  readonly seed: () => Promise<void>;
}

export async function restore(operation: RestoreOperation, place: RestorePlace): Promise<MoverResult> {
  const { restic, volume } = place;
  const { snapshot, root, serverFolders } = operation;
  const found = operation.mustBeEmpty ? topLevel(asNewVolume(volume, serverFolders)).map(String) : [];
  if (found.length > 0)
    return failure('VolumeNotEmpty', `the new volume contains ${firstFew(found, 3, ', ')}`);
  const target = asTarget(volume, serverFolders);
  const { fingerprint, reread, held, otherFiles } = operation;
  const expected = reread === undefined ? (fingerprint ?? held?.fingerprint) : undefined;
  const isIntact = expected !== undefined && expected === fingerprintOf(target);
  if (isIntact && fingerprint !== undefined)
    return { kind: 'Restored', snapshot, bytesWritten: 0, fingerprint };
  const isEmpty = topLevel(target).length === 0;
  const changes = await changesOf(operation, isIntact && !otherFiles, restic, target);
  if ('reason' in changes) return changes;
  const { selection } = changes;
  if (operation.needsTrial === true && !isEmpty) {
    for (const id of snapshotsOf(operation)) {
      const folders = id === snapshot ? selection?.folders : undefined;
      const problem = await tryDownload({ ...operation, snapshot: id }, place, folders);
      if (problem !== undefined) return problem;
    }
  } else if (selection === undefined && !isEmpty) {
    // A failover without the store needs the volume as it is, so nothing changes until the store has answered.
    const opened = await restic(['cat', 'snapshot', snapshot, '--no-lock'], { progress: {} });
    if (opened.code !== EXIT.ok) return failureOf(opened);
  }
  if (operation.hasSeed) await place.seed();
  applyChanges(changes, target);
  // Marks change the fingerprint, so until restic has ended a hand-over needs the store. A whole volume needs none.
  const canTrustTimestamps = changes.isComplete && reread?.count !== 1;
  unlinkForRecreation(target, canTrustTimestamps, selection?.entries());
  if (canTrustTimestamps && reread !== undefined) markSlice(target, reread);
  const batches = canTrustTimestamps
    ? []
    : batchesAt(await boundariesOf(operation, restic, place.memoryBytes));
  const overwrite = canTrustTimestamps || batches.length > 0 ? 'if-changed' : 'always';
  let run = await download(operation, { overwrite, batches, patterns: selection?.patterns }, target, restic);
  const hasFailed = run.code !== EXIT.ok && run.stopped === undefined;
  // Damage is confirmed by comparing content, because restic also sets the times of files that it failed to write.
  if (hasFailed && (run.damage !== undefined || removeObstacles(run.fileErrors, target))) {
    // The first pass has joined the hard links again.
    unlinkForRecreation(target, canTrustTimestamps);
    // The second pass may be stopped before it reaches the files that the first failed to write.
    markUnwritten(run, target);
    run = await download(operation, { overwrite: 'always', batches: [] }, target, restic);
  }
  markUnwritten(run, target);
  const full = run.fileErrors.find(isDiskFull);
  if (full !== undefined) return failure('VolumeFull', full.message.replace(volume, ''));
  if (!isAcceptable(run)) return failureOf(run);
  // As with restic for other files, storage without ACLs does not fail the restore.
  if (root.attributes !== undefined)
    await writeAttributes(volume, root.attributes).catch((error: unknown) =>
      place.onWarning(`the attributes of the top directory are not restored: ${String(error)}`),
    );
  const isRootOwned = isPermitted(() => chownSync(volume, root.uid, root.gid));
  const hasRootMode = isPermitted(() => chmodSync(volume, root.mode));
  const lacksOwners = run.wasChownRefused || !isRootOwned || !hasRootMode;
  // restic never calls fsync. Without this, a node crash could damage a volume that is marked as filled.
  await flush(volume);
  return {
    kind: 'Restored',
    snapshot,
    bytesWritten: numberAt(run.summary, 'bytes_restored') ?? 0,
    ...(lacksOwners && { lacksOwners }),
    reread: canTrustTimestamps ? reread : WHOLE,
    wasDownloaded: isEmpty && !operation.hasSeed,
    fingerprint: fingerprintOf(target),
  };
}

export const RESTORE_FLAGS = ['--sparse', '--exclude-xattr=security.selinux', '--no-lock', '--json'];

interface Passes {
  /** These come first, and compare content. The whole pass then joins their hard links, and deletes other files. */
  readonly batches: readonly (readonly string[])[];
  readonly overwrite: 'always' | 'if-changed';
  /** Only these are restored from the snapshot. If there are none, the negated patterns keep restic from selecting all. */
  readonly patterns?: readonly string[] | undefined;
}

const patternOf = (path: string): string => `/${literalPattern(path)}`;

/** Each snapshot leaves the paths of the others alone, so a refresh downloads only the changes of each. */
async function download(
  { snapshot, overlay, otherFiles }: RestoreOperation,
  { batches, overwrite, patterns }: Passes,
  { root, skipped }: Volume,
  restic: Restic,
): Promise<ResticRun> {
  const flags = [`--target=${root}`, ...RESTORE_FLAGS];
  const { snapshot: main, omitted } = otherFiles ?? { snapshot, omitted: [] };
  const overlaid = overlay?.paths ?? [];
  const others = [...skipped, ...overlaid, ...omitted];
  const only = (included: readonly string[], excluded = others) =>
    [...included, ...excluded.map((path) => `!${patternOf(path)}`)].map((one) => `--include=${one}`);
  const filters = patterns === undefined ? others.map((path) => excludeOption(`/${path}`)) : only(patterns);
  const inDatabases = only(omitted.map(patternOf), [...skipped, ...overlaid]);
  const inOverlay = only(overlaid.map(patternOf), []);
  const compared = batches.length > 0 ? 'always' : overwrite;
  const passes: readonly (readonly string[])[] = [
    ...batches.map((batch) => [main, '--overwrite=always', ...only(batch)]),
    ...(overlay && patterns?.length === 0
      ? []
      : [[main, '--delete', `--overwrite=${overwrite}`, ...filters]]),
    ...(otherFiles ? [[snapshot, '--delete', `--overwrite=${compared}`, ...inDatabases]] : []),
    ...(overlay ? [[overlay.snapshot, '--delete', '--overwrite=always', ...inOverlay]] : []),
  ];
  const from = async (index: number): Promise<ResticRun> => {
    const run = await restic(['restore', ...(passes[index] ?? []), ...flags], { progress: {} });
    if (!isAcceptable(run)) return run;
    // If the snapshot has nothing outside its overlay, restic restores nothing, and then deletes nothing either.
    if (index === batches.length && patterns === undefined && hasNoEntries(run))
      removeAll({ root, skipped: others });
    if (index === passes.length - 1) return run;
    const rest = await from(index + 1);
    const bytes = [run, rest].reduce((sum, one) => sum + (numberAt(one.summary, 'bytes_restored') ?? 0), 0);
    return {
      ...rest,
      wasChownRefused: run.wasChownRefused || rest.wasChownRefused,
      summary: rest.summary && { ...rest.summary, bytes_restored: bytes },
    };
  };
  return from(0);
}

function markSlice(volume: Volume, { index, count }: Slice): void {
  markChanged(
    volume,
    walk(volume).filter(({ path }) => crc32(path) % count === index),
  );
}

/** A file that restic failed to write has the right size and time, so a later comparison would accept it. */
function markUnwritten({ code, fileErrors }: ResticRun, volume: Volume): void {
  if (code !== EXIT.ok && fileErrors.length > 0) markSlice(volume, WHOLE);
}

/** Whether it succeeded, or lacks only owners. restic prints its summary only if it got through the whole snapshot. */
export function isAcceptable({ code, stopped, summary, fileErrors, wasChownRefused }: ResticRun): boolean {
  if (code === EXIT.ok) return true;
  const hasFinished = code === EXIT.failed && stopped === undefined && summary !== undefined;
  return hasFinished && wasChownRefused && fileErrors.length === 0;
}

/**
 * Removes the files that restic would update wrongly in place. It does not separate files that are no longer
 * hard-linked in the snapshot, it rewrites the whole of a hard-linked file that differs in a part, and it fills
 * the holes of a sparse file that exists.
 */
function unlinkForRecreation(
  volume: Volume,
  canTrustTimestamps: boolean,
  entries: Iterable<Entry> = walk(volume),
): void {
  const isRepeated = repeatedLinks();
  // Some file systems store only whole seconds.
  const mayDiffer = ({ stats }: Entry): boolean =>
    !canTrustTimestamps || Math.floor(stats.mtimeMs / 1000) === Math.floor(CHANGED_MTIME_SECONDS);
  // Collected first: unlinking lowers the link count by which later names are recognised.
  const paths: Buffer[] = [];
  for (const entry of entries)
    if (isRepeated(entry.stats) || (mayDiffer(entry) && isMostlyHoles(volume.root, entry)))
      paths.push(entry.path);
  for (const path of paths) unlinkSync(joined(volume.root, path));
}

const hasNoEntries = ({ summary }: ResticRun): boolean =>
  summary !== undefined && ['total_files', 'files_skipped'].every((field) => !numberAt(summary, field));

export const isDiskFull = ({ message }: FileError): boolean =>
  /no space left on device|disk quota exceeded/.test(message);

/**
 * restic writes new files before it deletes old ones, and does not replace a directory by a link.
 * @returns whether anything was removed, so that another attempt can succeed
 */
function removeObstacles(errors: readonly FileError[], volume: Volume): boolean {
  if (errors.some(isDiskFull)) {
    removeAll(volume);
    return true;
  }
  const directories = errors
    .filter(({ message }) => message.includes('directory not empty'))
    .map(({ path }) => join(volume.root, path))
    .filter((path) => isWithin(realpathSync(dirname(path)), [volume.root]));
  for (const path of directories) rmSync(path, { recursive: true, force: true });
  return directories.length > 0;
}

/** restic needs about 1.4 kB. The rest is for its index, and for the files that it only compares. */
const MEMORY_PER_FILE = 5000;
/** Each character of a boundary becomes an argument. */
const MAX_BOUNDARY = 200;

/** Patterns for the paths that sort before `path`. */
function before(path: string): readonly string[] {
  const characters = Array.from(path.slice(0, MAX_BOUNDARY));
  return characters.flatMap((character, index) =>
    character === '/'
      ? []
      : `${literalPattern(characters.slice(0, index).join(''))}[^\\${character}-\u{10FFFF}]*`,
  );
}

/**
 * restic needs memory for each file that it writes in one run, so very many are downloaded in batches.
 * @returns for each boundary, the patterns of the paths before it, or nothing if one run is enough
 */
export async function boundariesOf(
  { snapshot, files = 0 }: { readonly snapshot: string; readonly files?: number | undefined },
  restic: Restic,
  memoryBytes = Number.POSITIVE_INFINITY,
): Promise<readonly (readonly string[])[]> {
  const size = Math.ceil(memoryBytes / MEMORY_PER_FILE);
  if (files <= size) return [];
  const selected: (readonly string[])[] = [];
  let count = 0;
  const onLine = (line: string): void => {
    if (!line.startsWith('/')) return;
    count += 1;
    if (count % size === 0) selected.push(before(line));
  };
  // If this fails, the last batch is large, and reports the cause.
  await restic(['ls', snapshot, '--no-lock'], { progress: {}, onLine });
  return selected;
}

/** Each batch omits only what the one before it selects, and the last selects everything, so they cover every file. */
const batchesAt = (boundaries: Passes['batches']): Passes['batches'] =>
  (boundaries.length === 0 ? [] : [...boundaries, ['/*']]).map((patterns, index) => [
    ...patterns,
    ...(boundaries[index - 1] ?? []).map((pattern) => `!${pattern}`),
  ]);
