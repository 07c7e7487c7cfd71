/** Translates between a database's container, its script `backup` and the mover. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { minutes, rpoOf } from '../../base/time.ts';
import { volumePath } from '../../objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';
import type { MoverResult, OverlayOperation } from '../mover/task.ts';
import { builtIn } from './profiles.ts';
import { type Candidate, mountAt } from './recognise.ts';

/** A backup pauses nothing and limits its own use of the disk, so `maxHold` does not apply. */
export const BACKUP_LIMITS = { maxDuration: minutes(12 * 60), releaseTimeout: minutes(1) };

/** A path below the top directory of a PVC. It is empty for that directory itself. */
export interface Location {
  readonly claim: string;
  readonly path: string;
}

/** Returns undefined unless the container's path is at a known place on a PVC. */
export function locate(path: string, container: Pick<Candidate, 'volumes'>): Location | undefined {
  const mount = mountAt(path, container);
  if (mount?.claim === undefined || mount.hasSubPathExpr) return undefined;
  const names = `${mount.subPath ?? ''}/${path.slice(mount.path.length)}`.split('/');
  const inside = names.filter((name) => name !== '' && name !== '.').join('/');
  return inside === '' || volumePath.safeParse(inside).success
    ? { claim: mount.claim, path: inside }
    : undefined;
}

/** The mover does the work of these scripts of the SQLite profile, unless the user has replaced them. */
export const isDoneByMover = (script: 'hold' | 'check', profile: DatabaseProfile): boolean =>
  profile.name === 'sqlite' && builtIn(profile.name)?.[script] === profile[script];

/**
 * The paths of `last` are copied after the backup has ended, in this order. The log restores those of `logged`. The
 * folder of `copy` has a local copy of the PVC.
 */
export const parsePaths = (kind: 'last' | 'logged' | 'copy', lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => (line.startsWith(`${kind} /`) ? line.slice(kind.length + 1) : []));

/** From the line `log ID BYTES`. Between two marks with the same ID, the log has no gap. */
export interface LogMark {
  readonly id: string;
  readonly bytes: number;
}

export function parseLogMark(lines: readonly string[]): LogMark | undefined {
  const [, id, bytes] = lines.map((line) => /^log (\S+) (\d{1,16})$/.exec(line)).find(Boolean) ?? [];
  return id === undefined ? undefined : { id, bytes: Number(bytes) };
}

/** The script stops keeping a log that no copy has needed for 20 minutes. */
export const keepsLogs = (spec: Pick<DRScenarioSpec, 'objectives'>): boolean => rpoOf(spec) <= minutes(20);

/** A slow base endangers the RPO, so it is renewed only for the daily read of all files, and within `BACKUP_LIMITS`. */
const MAX_BASE_AGE = { fast: minutes(60), slow: minutes(8 * 60) };
const SMALL_LOG_BYTES = 64 * 2 ** 20;

/** Each refresh compares the whole log and a recovery replays it, so it must stay small beside the data. */
export function bytesToReplay(
  base: { readonly mark: LogMark } & Readonly<Record<'age' | 'bytes' | 'took' | 'rpo', number>>,
  now: LogMark | undefined,
): number | undefined {
  const maxAge = base.took > base.rpo / 2 ? MAX_BASE_AGE.slow : MAX_BASE_AGE.fast;
  if (now?.id !== base.mark.id || base.age >= maxAge) return undefined;
  const bytes = now.bytes - base.mark.bytes;
  return bytes >= 0 && bytes <= Math.max(SMALL_LOG_BYTES, base.bytes / 4) ? bytes : undefined;
}

/** Returns the text of each file to add to the copy: a line `file PATH`, followed by lines `text LINE`. */
export function parseAddedFiles(lines: readonly string[]): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  let path: string | undefined;
  for (const line of lines) {
    path = /^file (\/.*)/.exec(line)?.[1] ?? path;
    const text = /^text (.*)/.exec(line)?.[1];
    if (path !== undefined && text !== undefined) files.set(path, `${files.get(path) ?? ''}${text}\n`);
  }
  return files;
}

export interface OverlayRequest extends Pick<OverlayOperation, 'paths' | 'files' | 'omitted'> {
  /** The copy that it completes. */
  readonly base: ResticCopy;
}

/** The result never counts as unchanged, or a pre-filled volume would keep the log of an earlier copy. */
export function withOverlay(
  { base: { sameAs: _sameAs, ...base }, paths, files, omitted }: OverlayRequest,
  { snapshot, bytes, bytesUploaded, sample }: Extract<MoverResult, { kind: 'BackedUp' }>,
  millis: number,
): ResticCopy {
  return {
    ...base,
    ...(omitted === undefined
      ? { overlay: { snapshot, paths: [...paths, ...Object.keys(files)] }, bytes: base.bytes + bytes }
      : { otherFiles: { snapshot, omitted }, ...(sample && { sample, bytes }) }),
    bytesUploaded: base.bytesUploaded + bytesUploaded,
    ...(base.millis !== undefined && { millis: base.millis + millis }),
  };
}
