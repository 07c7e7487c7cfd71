/** Translates between a database's container, its script `backup` and the mover. Pure. */
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { minutes } from '../../base/time.ts';
import { volumePath } from '../../objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';
import type { OverlayOperation } from '../mover/task.ts';
import { builtIn } from './profiles.ts';
import { type Candidate, mountAt } from './recognise.ts';

/** A backup pauses nothing and limits its own use of the disk, so `maxHold` does not apply. */
export const BACKUP_LIMIT = minutes(12 * 60);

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

/** Returns the paths of the lines `last PATH`, which are copied after the backup has ended, in this order. */
export const parseLastPaths = (lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => /^last (\/.*)/.exec(line)?.[1] ?? []);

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

export interface OverlayRequest extends Pick<OverlayOperation, 'paths' | 'files'> {
  /** The copy that it completes. */
  readonly base: ResticCopy;
}

/** The result never counts as unchanged, or a pre-filled volume would keep the log of an earlier copy. */
export function withOverlay(
  { base: { sameAs: _sameAs, ...base }, paths, files }: OverlayRequest,
  { snapshot, bytes, bytesUploaded }: Pick<ResticCopy, 'snapshot' | 'bytes' | 'bytesUploaded'>,
  millis: number,
): ResticCopy {
  return {
    ...base,
    overlay: { snapshot, paths: [...paths, ...Object.keys(files)] },
    bytes: base.bytes + bytes,
    bytesUploaded: base.bytesUploaded + bytesUploaded,
    ...(base.millis !== undefined && { millis: base.millis + millis }),
  };
}
