/** Copies a volume into its repository. */
import { createHash } from 'node:crypto';
import { lstatSync, mkdirSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { numberAt, textAt } from '../api/fields.ts';
import { firstFew } from '../domain/base/first-few.ts';
import { isWithin } from '../domain/base/paths.ts';
import { isSmallCopy } from '../domain/data/mover/daily-read.ts';
import { POINT_TAG, REPLACES_TAG } from '../domain/data/mover/repository.ts';
import {
  type BackupOperation,
  failure,
  type MoverResult,
  type OverlayOperation,
  type SqliteFiles,
} from '../domain/data/mover/task.ts';
import { BusyFolders, BYTES_PER_FILE } from './busy-folders.ts';
import { findMissingPacks } from './check.ts';
import { asUnreadable } from './error.ts';
import {
  excludeLocalCopies,
  excludeOption,
  flush,
  ifAccessible,
  joined,
  LOST_AND_FOUND,
  topLevel,
  type Volume,
  walk,
} from './files.ts';
import { contentDigestOf, fingerprintOf, metadataOf } from './fingerprint.ts';
import { withUnlock } from './locks.ts';
import {
  EXIT,
  failureOf,
  haveSameTree,
  isVanished,
  linesOf,
  type Restic,
  type ResticRun,
  type RunOptions,
} from './restic.ts';
import { readAttributes } from './root-attributes.ts';
import { FileSampler } from './sample-files.ts';
import { asSource } from './server-folders.ts';
import { copyWithSqlite, type SqlitePlace } from './sqlite/copy.ts';
import { PATTERN_LIMIT, patternFor, Sweeper } from './sweep.ts';

export const OVERLAY_TAG = 'overlay=';
export const OWNER_TAG = 'owner=';
/** On ext4, XFS and Btrfs, the first write to a mapped page after its writeback updates the file's timestamps. */
const STAMPS_MAPPED_WRITES = [0xef53, 0x58465342, 0x9123683e];
/** The paths of an overlay share the Pod's termination message with the attributes of the top directory. */
const MAX_BYTES = { paths: 1000, withRoot: 2500 };

export interface BackupPlace extends SqlitePlace {
  readonly onWarning: (message: string) => void;
  /** A name for `volume` that the application cannot redirect. */
  readonly pinned?: string;
}

/** `omitted` has the busy folders, which the snapshot lacks. */
type BaseResult = MoverResult & { readonly omitted?: readonly string[] };

/** With `beside`, the snapshot completes a base, and lacks the paths of its databases. */
type Copy = BackupOperation & { readonly beside?: Pick<OverlayOperation, 'base' | 'paths'> };

export async function backUp(operation: Copy, place: BackupPlace): Promise<BaseResult> {
  const { restic, volume } = place;
  const { replaces, reuse, busy, beside, previous: snapshot } = operation;
  if (replaces !== undefined && replaces.fingerprint !== fingerprintOf(asSource(volume, operation.exclude)))
    return { kind: 'Differs' };
  const flushedAt = operation.flush === true ? place.clock.now() : undefined;
  if (flushedAt && !STAMPS_MAPPED_WRITES.includes(statfsSync(volume).type))
    return failure('InvalidTask', 'its file system may not timestamp writes through mmap');
  if (flushedAt) await flush(volume);
  // If this snapshot serves again, nothing else reads its folders, or uploads what the index has lost.
  const kept = busy?.last && reuse?.digest !== undefined ? busy.last.snapshot : undefined;
  // Runs beside the preparations, which need little memory.
  const checking = operation.integrity === 'Check' || kept ? findMissingPacks(restic, kept) : undefined;

  const room = busy ? MAX_BYTES.withRoot - Buffer.byteLength(JSON.stringify(await rootOf(place))) : 0;
  const surveyed = surveyOrFailure(volume, operation, Math.min(room, MAX_BYTES.paths));
  if ('reason' in surveyed) return (await checking) ?? surveyed;
  const { source, bytes, sampler, recent, sweeper, omitted, unstored } = surveyed;

  const swept = sweeper?.patterns ?? [];
  const sample = sampler.sample(volume, place.onWarning);
  const isSmall = busy === undefined && isSmallCopy(bytes, sample.files);
  // A small volume needs little memory too, so its copy does not wait for the check.
  const problem = isSmall ? undefined : await checking;
  if (problem !== undefined) return problem;
  const skipped = [...source.skipped, ...omitted, ...(beside?.paths ?? [])];
  const cwd = hasEntriesToStore({ root: volume, skipped })
    ? (place.pinned ?? volume)
    : placeholderIn(place.scratch);
  const args = [
    '.',
    excludeLocalCopies(volume),
    ...skipped.map((name) => excludeOption(join(volume, name))),
    ...(operation.hasNewInodes === true ? ['--ignore-inode'] : []),
    ...(replaces === undefined ? [] : [`--tag=${REPLACES_TAG}${replaces.snapshot}`]),
    ...(beside === undefined ? [] : [`--tag=${OVERLAY_TAG}${beside.base}`]),
  ];
  const described = {
    sample,
    flushedAt,
    ...(omitted.length > 0 && { omitted }),
    ...(sweeper && { sweptTo: sweeper.position }),
  };
  // It covers what restic would read: every file of a small volume, and only metadata of a large one.
  const digestNow = (): string | undefined => {
    const content = reuse && (isSmall ? contentDigestOf(source) : '');
    return content === undefined ? undefined : `${surveyed.metadata}${content}`;
  };
  const digest = digestNow();
  const sweep = operation.parent?.sweep;
  // A part of the daily read waits for the next whole copy, while it costs less than that does.
  const mayWait = omitted.length > 0 && sweep?.untilBytes !== undefined;
  const isSwept = swept.length === 0 || (mayWait && (sweeper?.bytes ?? 0) <= sample.files * BYTES_PER_FILE);
  const isRead = isSmall || (operation.parent !== undefined && recent.size === 0 && isSwept);
  if (snapshot !== undefined && digest !== undefined && digest === reuse?.digest && isRead) {
    // A dry run takes no lock. It reads the index and the folders, and counts the data that the index lacks.
    const dry = [...args, '--dry-run', `--parent=${snapshot}`];
    const run =
      kept !== undefined || (isSmall && reuse.isStored === true)
        ? undefined
        : await saveSnapshot(operation, dry, restic, { cwd, progress: { bytesTotal: bytes } });
    if (run === undefined || (run.code === EXIT.ok && numberAt(run.summary, 'data_added') === 0)) {
      const same = { snapshot, root: await rootOf(place), bytes, bytesUploaded: 0, isUnchanged: true };
      const unread = { digest, sweptTo: sweep?.after, wasFullRead: isSmall };
      return (await checking) ?? { kind: 'BackedUp', ...same, ...described, ...unread };
    }
  }
  const parent = isSmall ? undefined : await parentWithout(recent, swept, operation.parent?.snapshot, place);
  const save = (from: string | undefined): Promise<ResticRun> =>
    saveSnapshot(operation, [...args, from === undefined ? '--force' : `--parent=${from}`], restic, {
      cwd,
      progress: { bytesTotal: bytes },
    });
  const { run, replaced, uploaded, sqlite } =
    operation.sqlite === undefined
      ? { run: await save(parent), replaced: [], uploaded: 0, sqlite: undefined }
      : await saveWithSqlite(operation.sqlite, { save, parent, isSmall }, place);
  const temporary = parent === undefined || parent === operation.parent?.snapshot ? [] : [parent];
  const result = await resultOf(run, place, parent === undefined, [...temporary, ...replaced]);
  const foundMeanwhile = await checking;
  if (foundMeanwhile !== undefined)
    return { ...foundMeanwhile, discard: [textAt(run.summary, 'snapshot_id') ?? []].flat() };
  if (result.kind !== 'BackedUp') return result;
  // An upload of nothing is not enough: the volume may have returned to an earlier state.
  const last = kept ?? snapshot;
  const mayBeSame = last !== undefined && result.bytesUploaded === 0;
  // If files were deleted or encrypted after the survey, this must not pass for the last copy that has them.
  const latest = sampler.afterCopy(sample, source, place.onWarning);
  const files = unstored.files + (numberAt(run.summary, 'total_files_processed') ?? sample.files);
  return {
    ...result,
    ...described,
    sample: { ...latest, files: Math.min(sample.files, files) },
    bytes: result.bytes + unstored.bytes,
    // A write during the copy may have changed no timestamp.
    ...(digest !== undefined && digest === digestNow() && { digest }),
    bytesUploaded: result.bytesUploaded + uploaded,
    ...(sqlite && { sqlite }),
    ...(mayBeSame && (await haveSameTree(restic, [last, result.snapshot])) && { isUnchanged: true }),
  };
}

interface FirstAttempt {
  readonly save: (parent: string | undefined) => Promise<ResticRun>;
  readonly parent: string | undefined;
  readonly isSmall: boolean;
}

/** @returns also the snapshots of earlier attempts, and the bytes that those uploaded */
async function saveWithSqlite(files: SqliteFiles, first: FirstAttempt, place: BackupPlace) {
  const replaced = new Set<string>();
  let [parent, uploaded] = [first.parent, 0];
  const reread = async (paths: readonly string[], { summary }: ResticRun): Promise<void> => {
    const last = textAt(summary, 'snapshot_id');
    const patterns = new Set(paths.map((path) => patternFor(Buffer.from(`/${path}`))));
    parent = first.isSmall ? undefined : await parentWithout(patterns, [], last, place);
    uploaded += numberAt(summary, 'data_added_packed') ?? 0;
    for (const snapshot of [last, parent]) if (snapshot !== undefined) replaced.add(snapshot);
  };
  const { run, ...sqlite } = await copyWithSqlite(files, { copy: () => first.save(parent), reread }, place);
  return { run, sqlite, uploaded, replaced: [...replaced] };
}

/** Stores the targets among the flags, and creates the repository if there is none. */
export async function saveSnapshot(
  { point, owner, ...abandoned }: Pick<BackupOperation, 'point' | 'owner' | 'endedHosts' | 'earlierLocks'>,
  flags: readonly string[],
  restic: Restic,
  options: RunOptions,
): Promise<ResticRun> {
  const args = [
    'backup',
    '--json',
    '--no-scan',
    '--host=antipode',
    `--tag=${POINT_TAG}${point}`,
    `--tag=${OWNER_TAG}${owner}`,
    ...flags,
  ];
  const save = (): Promise<ResticRun> => withUnlock(restic, abandoned, () => restic(args, options));
  const run = await save();
  if (run.code !== EXIT.noRepository) return run;
  const created = await restic(['init']);
  return created.code === EXIT.ok ? save() : created;
}

/** restic skips sockets. An entry that cannot be read counts, so that restic reports it. */
const hasEntriesToStore = (volume: Volume): boolean =>
  topLevel(volume).some(
    (name) => ifAccessible(() => lstatSync(joined(`${volume.root}/`, name)))?.isSocket() !== true,
  );

/** restic refuses to save an empty snapshot. This directory has only the entry that no restore writes. */
function placeholderIn(scratch: string): string {
  mkdirSync(join(scratch, 'empty', LOST_AND_FOUND), { recursive: true });
  return join(scratch, 'empty');
}

export async function resultOf(
  run: ResticRun,
  place: BackupPlace,
  wasFullRead: boolean,
  discard: string[],
): Promise<MoverResult> {
  const snapshot = textAt(run.summary, 'snapshot_id');
  const hasEnded = run.code === EXIT.ok || run.code === EXIT.incomplete;
  if (!hasEnded || snapshot === undefined) return { ...failureOf(run), discard };
  // restic stores a snapshot even if it could not read some files. Only files deleted meanwhile may be missing.
  const unreadable = run.fileErrors.filter(({ message }) => !isVanished(message));
  if (unreadable.length > 0 || (run.code === EXIT.incomplete && run.fileErrors.length === 0)) {
    const detail = firstFew(
      unreadable.map(({ message }) => message.replace(place.volume, '')),
      3,
      '; ',
    );
    return {
      ...(run.damage ?? failure('Unreadable', detail || run.output)),
      discard: [...discard, snapshot],
    };
  }
  return {
    kind: 'BackedUp',
    snapshot,
    root: await rootOf(place),
    bytes: numberAt(run.summary, 'total_bytes_processed') ?? 0,
    bytesUploaded: numberAt(run.summary, 'data_added_packed') ?? 0,
    wasFullRead,
    discard,
  };
}

export async function rootOf({ volume, onWarning }: BackupPlace) {
  const { uid, gid, mode } = statSync(volume);
  const attributes = await readAttributes(volume).catch((error: unknown) => {
    onWarning(`the attributes of the top directory are not copied: ${String(error)}`);
    return undefined;
  });
  return { uid, gid, mode: mode & 0o7777, attributes };
}

function surveyOrFailure(root: string, operation: Copy, maxPathBytes: number) {
  try {
    const source = asSource(root, operation.exclude);
    const paths = operation.busy?.last?.overlay.paths ?? [];
    const first = survey(source, operation, paths);
    const chosen = first.folders?.choose(maxPathBytes) ?? [];
    return { source, ...(isDeepStrictEqual(chosen, paths) ? first : survey(source, operation, chosen)) };
  } catch (error) {
    return asUnreadable(error, root);
  }
}

/** The size and the sample cover the omitted folders and databases too. */
function survey(volume: Volume, { parent, busy, beside }: Copy, omitted: readonly string[]) {
  const { rereadSince = Number.POSITIVE_INFINITY, sweep } = parent ?? {};
  const found = {
    bytes: 0,
    unstored: { files: 0, bytes: 0 },
    sampler: new FileSampler(),
    recent: new Set<string>(),
    sweeper: sweep && new Sweeper(sweep),
    folders:
      busy && new BusyFolders({ since: rereadSince, limit: busy.limit, omitted, skipped: volume.skipped }),
  };
  const root = statSync(volume.root);
  const hash = createHash('sha256').update(metadataOf(root) + omitted.join('\0'));
  for (const { path, stats } of walk(volume)) {
    const isOfDatabase = beside !== undefined && isWithin(path.toString('utf8', 1), beside.paths);
    const isStored = found.folders?.add({ path, stats }) !== true && !isOfDatabase;
    if (isStored) hash.update(path).update(metadataOf(stats));
    if (!stats.isFile()) continue;
    if (isStored) found.sweeper?.add(path, found.bytes, stats.size);
    else found.unstored = { files: found.unstored.files + 1, bytes: found.unstored.bytes + stats.size };
    found.bytes += stats.size;
    found.sampler.add(path, stats);
    if (!isStored) continue;
    // A flush covers one file system, and only a sweep finds a file whose mtime was set back.
    const isSuspect = parent && !sweep && (stats.ctimeMs >= rereadSince || stats.dev !== root.dev);
    if (isSuspect || stats.mtimeMs >= rereadSince) found.recent.add(patternFor(path));
  }
  return { ...found, omitted, metadata: hash.digest('base64') };
}

/**
 * A second write through mmap changes no timestamp, so restic would miss it. Files that were modified around
 * the last copy are therefore removed from the parent snapshot, which makes restic read them. So are the swept ones.
 *
 * @returns the snapshot to compare with, or undefined if every file must be read
 */
export async function parentWithout(
  recent: ReadonlySet<string>,
  swept: readonly string[],
  parent: string | undefined,
  { restic, scratch }: BackupPlace,
): Promise<string | undefined> {
  let patterns = recent;
  while (patterns.size > PATTERN_LIMIT) patterns = new Set([...patterns].map((path) => dirname(path)));
  if (parent === undefined || patterns.has('/')) return undefined;
  // The parent may have been pruned.
  if (patterns.size + swept.length === 0)
    return (await restic(['cat', 'snapshot', parent, '--no-lock'])).code === EXIT.ok ? parent : undefined;
  const file = join(scratch, 'reread');
  writeFileSync(file, [...patterns, ...swept].join('\n'), 'latin1');
  let saved: string | undefined;
  let wasFound = false;
  const onLine = (line: string): void => {
    wasFound ||= line.startsWith(`snapshot ${parent.slice(0, 8)}`);
    saved ??= /^saved new snapshot ([0-9a-f]+)/.exec(line)?.[1];
  };
  const { code } = await restic(['rewrite', parent, `--exclude-file=${file}`], { onLine });
  if (code !== EXIT.ok || !wasFound) return undefined;
  if (saved === undefined) return parent;
  // restic prints only the beginning of the ID.
  const { lines: ids } = await linesOf(restic, ['list', 'snapshots', '--quiet']);
  return ids.find((id) => saved !== undefined && id.startsWith(saved));
}
