/**
 * Moves downloaded files into a volume that an application is using, and moves the ones that they replace aside.
 * Only links and renames change the application's files, so each is whole whenever the Pod is killed, and none can
 * leave the volume. Paths are absolute within the volume, and in latin1, because a name need not be valid UTF-8.
 */
import * as fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { failure } from '../domain/data/mover/task.ts';
import { MoverError } from './error.ts';
import { hasCode, ifAccessible, isPermitted, LOST_AND_FOUND, pinPath, walk, withFile } from './files.ts';

/** In the folder of replaced files: their tree, and the list of the paths that did not exist. */
export const [FILES, ADDED] = ['files', 'added'];

export interface Folders {
  readonly volume: string;
  readonly downloaded: string;
  readonly replaced: string;
}

const raw = (...parts: readonly string[]): Buffer => Buffer.from(join(...parts), 'latin1');
const statOf = (path: Buffer): fs.Stats | undefined => ifAccessible(() => fs.lstatSync(path));

export const refusal = (detail: string): MoverError => new MoverError(failure('PathUnusable', detail));

export const pin = (volume: string, folder: string) => pinPath(raw(`${volume}${folder}`.replace(/\/$/, '')));

function adopt(folder: Buffer, { uid, gid, mode, atimeMs, mtimeMs }: fs.Stats): void {
  isPermitted(() => fs.chownSync(folder, uid, gid));
  isPermitted(() => fs.chmodSync(folder, mode));
  isPermitted(() => fs.utimesSync(folder, atimeMs / 1000, mtimeMs / 1000));
}

/** Mirrors a folder of the volume among the replaced files, so that an undo knows its owner and mode. */
function mirror(folder: string, folders: Folders): void {
  const copy = raw(folders.replaced, FILES, folder);
  if (statOf(copy) !== undefined) return;
  if (folder !== '/') mirror(dirname(folder), folders);
  fs.mkdirSync(copy);
  adopt(copy, fs.lstatSync(raw(folders.volume, folder)));
}

/** Folders that exist on both sides are merged. Those above `wanted` keep their owner and mode. */
export function merge(wanted: string, folders: Folders, path = '/'): void {
  const { volume, downloaded, replaced } = folders;
  using parent = pin(volume, dirname(path));
  const [live, source] = [raw(parent.path, basename(path)), raw(downloaded, FILES, path)];
  const [found, stats] = [path === '/' ? fs.statSync(live) : statOf(live), statOf(source)];
  if (stats === undefined || path === `/${LOST_AND_FOUND}`) return;
  const isWanted = path !== '/' && `${path}/`.startsWith(join(wanted, '/'));
  if (found?.isDirectory() && stats.isDirectory()) {
    mirror(path, folders);
    for (const name of fs.readdirSync(source, 'latin1')) merge(wanted, folders, join(path, name));
    using folder = pin(volume, path);
    if (isWanted) adopt(raw(folder.path), stats);
    return;
  }
  if (found !== undefined && isSameFile(live, found, source, stats)) return;
  if (found === undefined) {
    const below = stats.isDirectory() ? walk({ root: join(downloaded, FILES), skipped: [] }, raw(path)) : [];
    const paths = [path, ...Array.from(below, (entry) => entry.path.toString('latin1'))];
    fs.appendFileSync(join(replaced, ADDED), `${paths.join('\0')}\0`, 'latin1');
  } else if (isWanted) setAside(live, raw(replaced, FILES, path), stats.isDirectory());
  else throw refusal(`${raw(path).toString()} is now a link or a file, and no folder`);
  fs.renameSync(source, live);
}

const COMPARED = ['size', 'mtimeMs', 'mode', 'uid', 'gid'] as const;
const CHUNK_BYTES = 2 ** 20;

/**
 * With `fsGroup`, each start of a Pod changes the ctime of every file. Such a file must stay, because a process that
 * has it open would go on writing to the replaced one.
 */
function isSameFile(live: Buffer, found: fs.Stats, source: Buffer, stats: fs.Stats): boolean {
  if (!found.isFile() || COMPARED.some((field) => found[field] !== stats[field])) return false;
  const chunkOf = (path: Buffer, position: number): Buffer => {
    const chunk = Buffer.alloc(Math.min(CHUNK_BYTES, stats.size - position));
    withFile(path, (file) => fs.readSync(file, chunk, { position }));
    return chunk;
  };
  for (let position = 0; position < stats.size; position += CHUNK_BYTES)
    if (!chunkOf(live, position).equals(chunkOf(source, position))) return false;
  return true;
}

/** With a hard link, the application never finds the path missing. Folders and some storage have none. */
function setAside(live: Buffer, copy: Buffer, mustGo: boolean): void {
  try {
    (mustGo ? fs.renameSync : fs.linkSync)(live, copy);
  } catch (error) {
    if (!hasCode(error, 'EPERM', 'ENOTSUP', 'ENOSYS', 'EMLINK')) throw error;
    fs.renameSync(live, copy);
  }
}

/** For an undo: moves aside what the restore had added. A folder stays if it has got other files since. */
export function withdraw(folders: Folders): void {
  const list = raw(folders.downloaded, ADDED);
  const added = ifAccessible(() => withFile(list, (file) => fs.readFileSync(file, 'latin1'))) ?? '';
  for (const path of added.split('\0').slice(0, -1).toReversed()) {
    // The list was on the volume, where the application may have written it.
    if (resolve('/', path) !== path) throw refusal(`${raw(path).toString()} is not in the volume`);
    const found = statOf(raw(folders.volume, path));
    if (found === undefined) continue;
    using parent = pin(folders.volume, dirname(path));
    const live = raw(parent.path, basename(path));
    mirror(found.isDirectory() ? path : dirname(path), folders);
    if (!found.isDirectory()) fs.renameSync(live, raw(folders.replaced, FILES, path));
    else if (fs.readdirSync(live).length === 0) fs.rmdirSync(live);
  }
}
