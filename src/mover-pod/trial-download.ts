/**
 * restic changes a volume in place, so a refresh that meets a damaged pack would leave it with parts of two snapshots,
 * just when it is the last copy. The files that differ are therefore first refreshed in scratch space.
 */
import { copyFileSync, lstatSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { numberAt, parseJson, textAt } from '../api/fields.ts';
import { type MoverFailure, type RestoreOperation, TINY } from '../domain/data/mover/task.ts';
import { findMissingPacks } from './check.ts';
import { confirmingDamage } from './damage.ts';
import { ifAccessible, literalPattern, walk } from './files.ts';
import { EXIT, failureOf, type Restic, type ResticRun } from './restic.ts';

const MAX_BYTES = 256 * 2 ** 20;
/** Each is an argument of up to 4 KiB. */
const MAX_FILES = 400;

export interface TrialPlace {
  readonly restic: Restic;
  readonly volume: string;
  readonly scratch: string;
  readonly scratchBytes: number | undefined;
}

/**
 * Never changes the volume.
 * @param folders the only ones that have files with new content, if that is known
 * @returns why the volume cannot be brought to the snapshot
 */
export async function tryDownload(
  { snapshot, needsAllPacks, isTiny }: RestoreOperation,
  place: TrialPlace,
  folders?: readonly string[],
): Promise<MoverFailure | undefined> {
  if (folders?.length === 0) return undefined;
  const { restic, volume, scratchBytes = Number.POSITIVE_INFINITY } = place;
  const trial = { paths: new Set<string>(), room: Math.min(MAX_BYTES, scratchBytes / 8), isPartial: false };
  const present = isTiny === true ? allFilesWithin(volume, trial.room) : undefined;
  if (present !== undefined) {
    const run = await restoreInScratch(snapshot, present, 'Everything', place);
    // Only the listing below tells an unreadable folder from a file that scratch space refuses.
    if (run.code === EXIT.ok) return undefined;
    if (!wasRead(run)) return failureOf(run);
  }
  const onLine = (line: string): void => {
    const file = differingFile(parseJson(line), volume);
    if (file === undefined || trial.paths.has(file.path)) return;
    if (file.bytes > trial.room || trial.paths.size === MAX_FILES) trial.isPartial = true;
    else {
      trial.paths.add(file.path);
      trial.room -= file.bytes;
    }
  };
  const listed = await confirmingDamage(() =>
    restic(['ls', snapshot, ...(folders ?? []), '--no-lock', '--json'], { progress: {}, onLine }),
  );
  if (listed.code !== EXIT.ok) return failureOf(listed);
  // The listing has filled restic's cache, and a Pod that exceeds its scratch space is evicted.
  if (bytesIn(place.scratch) > scratchBytes * 0.75) {
    trial.paths.clear();
    trial.isPartial = true;
  }
  const missing = trial.isPartial && needsAllPacks === true ? await findMissingPacks(restic) : undefined;
  if (missing !== undefined || trial.paths.size === 0) return missing;
  const run = await restoreInScratch(snapshot, [...trial.paths], 'Paths', place);
  return run.code === EXIT.ok || wasRead(run) ? undefined : failureOf(run);
}

/** @returns undefined if there are too many, or they are too large */
function allFilesWithin(root: string, room: number): readonly string[] | undefined {
  const paths: string[] = [];
  let bytes = TINY.bytes;
  for (const { path, stats } of walk({ root, skipped: [] })) {
    bytes += stats.size;
    if (paths.push(path.toString()) > MAX_FILES || bytes > room) return undefined;
  }
  return paths;
}

const bytesIn = (root: string): number =>
  [...walk({ root, skipped: [] })].reduce((sum, { stats }) => sum + stats.size, 0);

const fileAt = (path: string) => [ifAccessible(() => lstatSync(path))].find((stats) => stats?.isFile());

function differingFile(node: unknown, volume: string): { path: string; bytes: number } | undefined {
  const [path, size = 0] = [textAt(node, 'path'), numberAt(node, 'size')];
  if (path === undefined || textAt(node, 'type') !== 'file' || size === 0) return undefined;
  const present = fileAt(join(volume, path));
  return present?.size === size && Math.floor(present.mtimeMs) === Date.parse(textAt(node, 'mtime') ?? '')
    ? undefined
    : { path, bytes: Math.max(size, present?.size ?? 0) };
}

/** Scratch space may refuse owners and names that the volume accepts. */
const wasRead = (run: ResticRun): boolean =>
  run.summary !== undefined && run.damage === undefined && run.stopped === undefined;

async function restoreInScratch(
  snapshot: string,
  paths: readonly string[],
  restored: 'Paths' | 'Everything',
  { restic, volume, scratch }: TrialPlace,
): Promise<ResticRun> {
  const target = mkdtempSync(join(scratch, 'trial'));
  // With the old content in place, restic downloads only the parts that the refresh needs.
  for (const path of paths.filter((one) => fileAt(join(volume, one)) !== undefined))
    ifAccessible(() => {
      mkdirSync(dirname(join(target, path)), { recursive: true });
      copyFileSync(join(volume, path), join(target, path));
    });
  const args = ['restore', snapshot, `--target=${target}`, '--exclude-xattr=*', '--no-lock', '--json'];
  const filters = restored === 'Paths' ? paths.map((path) => `--include=${literalPattern(path)}`) : [];
  const run = await confirmingDamage(() => restic([...args, ...filters], { progress: {} }));
  ifAccessible(() => rmSync(target, { recursive: true }));
  return run;
}
