/**
 * Completes a copy with a second snapshot. That has the log of a database's online backup, together with files that must
 * exist only in the copy, or the folders in which a large volume keeps changing. A last one can have the files
 * beside a database. The application's volume is never written.
 */
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { textAt } from '../api/fields.ts';
import { isSmallCopy } from '../domain/data/mover/daily-read.ts';
import {
  type BackupOperation,
  failure,
  type MoverResult,
  type OverlayOperation,
} from '../domain/data/mover/task.ts';
import { type BackupPlace, backUp, OVERLAY_TAG, parentWithout, resultOf, saveSnapshot } from './backup.ts';
import { asUnreadable, MoverError } from './error.ts';
import { excludeLocalCopies, ifAccessible, joined, pinPath, walk } from './files.ts';
import { metadataOf } from './fingerprint.ts';
import { haveSameTree } from './restic.ts';
import { readAttributes, writeAttributes } from './root-attributes.ts';
import { patternFor } from './sweep.ts';

const MAX_FILE_BYTES = 2 ** 20;
const MAX_READS = 100;

/** Copies a volume, and adds its busy folders, or the local copies of the SQLite files that have changed meanwhile. */
export async function backUpWithCopies(operation: BackupOperation, place: BackupPlace): Promise<MoverResult> {
  const { omitted: busy, ...base } = await backUp(operation, place);
  const paths = [...(busy ?? place.copies.keys())];
  if (base.kind !== 'BackedUp' || paths.length === 0) return base;
  // An empty journal replaces the one that restic may have read, which SQLite would roll back into the copy.
  const copied = place.copies.values().filter(({ kind }) => kind === 'Database');
  const files = Object.fromEntries(copied.map(({ database }) => [`${database}-journal`, '']));
  const parts = { kind: 'BackupOverlay' as const, base: base.snapshot, parent: undefined, paths, files };
  const added = await (busy ? saveFolders : saveOverlay)({ ...operation, ...parts }, place);
  const isKept = base.snapshot === operation.previous;
  if (added.kind === 'Failed') {
    const failed = [isKept ? [] : base.snapshot, base.discard ?? [], added.discard ?? []].flat();
    // A whole copy does not fail if a folder goes.
    const isMoved = busy && added.reason === 'Unreadable';
    const result = isMoved
      ? await backUp({ ...operation, busy: undefined, previous: undefined }, place)
      : { ...added, discard: [] };
    if (result.kind !== 'BackedUp' && result.kind !== 'Failed') return result;
    return { ...result, discard: [...failed, ...(result.discard ?? [])] };
  }
  if (added.kind !== 'BackedUp') return added;
  const { snapshot, bytesUploaded } = added;
  const last = isKept && bytesUploaded === 0 ? operation.busy?.last : undefined;
  if (last && (await haveSameTree(place.restic, [last.overlay.snapshot, snapshot])))
    return { ...base, ...last, discard: [snapshot] };
  const overlay = {
    snapshot,
    paths: [...paths, ...Object.keys(files)],
    ...(busy && { isBusy: true as const }),
  };
  return { ...base, overlay, isUnchanged: false, bytesUploaded: base.bytesUploaded + bytesUploaded };
}

/** For a repair, which would otherwise remove the earlier overlays whose data the omitted paths still have. */
export async function uploadOmitted(
  copy: MoverResult,
  { omit: paths = [], ...operation }: BackupOperation,
  place: BackupPlace,
): Promise<MoverResult> {
  if (copy.kind !== 'BackedUp' || paths.length === 0) return copy;
  const parts = { kind: 'BackupOverlay' as const, base: copy.snapshot, parent: undefined, paths, files: {} };
  const added = await saveOverlay({ ...operation, ...parts }, place);
  const unneeded = added.kind === 'BackedUp' ? [added.snapshot] : 'discard' in added && added.discard;
  const discard = [...(copy.discard ?? []), ...(unneeded || [])];
  // A log that cannot be read heals nothing, and must not prevent the repair.
  return { ...(added.kind === 'Failed' && added.reason !== 'Unreadable' ? added : copy), discard };
}

/** Every file is read, which also finds writes through mmap. */
async function saveFolders(operation: OverlayOperation, place: BackupPlace): Promise<MoverResult> {
  const [{ base, paths }, { restic, volume }] = [operation, place];
  const moved = failure('Unreadable', 'a folder was moved during the copy');
  const statOf = (path: string) => ifAccessible(() => fs.lstatSync(join(volume, path)));
  const above = ['.', ...paths.flatMap(foldersAbove)];
  const stateNow = () => above.map(statOf).map((stats) => stats && metadataOf(stats));
  const before = stateNow().join();
  // restic skips a target that is gone, and follows a link above one, which could lead it to the Pod's credentials.
  if (![...above, ...paths].every((path) => statOf(path)?.isDirectory())) return moved;
  const targets = paths.map((path) => `./${path}`);
  const args = ['--force', `--tag=${OVERLAY_TAG}${base}`, excludeLocalCopies(volume), ...targets];
  const run = await saveSnapshot(operation, args, restic, { cwd: volume, progress: {} });
  if (before === stateNow().join()) return resultOf(run, place, true, []);
  return { ...moved, discard: [textAt(run.summary, 'snapshot_id') ?? []].flat() };
}

/** Only a file with another size or mtime may differ from the base, because a refresh would miss any other. */
function saveOtherFiles({ base, paths, omitted, ...common }: OverlayOperation, place: BackupPlace) {
  const since = { parent: { snapshot: base, rereadSince: Infinity }, hasNewInodes: true };
  const exclude = omitted?.filter((path) => !paths.includes(path));
  return backUp({ ...common, ...since, kind: 'Backup', exclude, beside: { base, paths } }, place);
}

export async function saveOverlay(operation: OverlayOperation, place: BackupPlace): Promise<MoverResult> {
  if (operation.omitted !== undefined) return saveOtherFiles(operation, place);
  const { restic, volume, scratch } = place;
  using pins = new DisposableStack();
  const pin = (path: string) =>
    pins.use(pinPath(Buffer.from(join(volume, path)), fs.constants.O_NONBLOCK)).path;
  try {
    const view = fs.mkdtempSync(join(scratch, 'overlay'));
    const folders = await buildView(view, operation, pin, place);
    const parent = await parentOf(view, folders, operation, place);
    const list = join(scratch, 'targets');
    // restic follows a link only if it is above a target.
    const targets = [...operation.paths, ...Object.keys(operation.files)].flatMap((path) =>
      folders.includes(path)
        ? fs.readdirSync(join(view, path), 'buffer').map((name) => joined(`${path}/`, name))
        : [Buffer.from(path)],
    );
    fs.writeFileSync(list, Buffer.concat(targets.flatMap((target) => [target, Buffer.of(0)])));
    const args = [
      `--files-from-raw=${list}`,
      `--tag=${OVERLAY_TAG}${operation.base}`,
      parent === undefined ? '--force' : `--parent=${parent}`,
    ];
    const run = await saveSnapshot(operation, args, restic, { cwd: view, progress: {} });
    const temporary = parent === undefined || parent === operation.parent?.snapshot ? [] : [parent];
    return await resultOf(run, place, parent === undefined, temporary);
  } catch (error) {
    return asUnreadable(error, volume);
  }
}

const foldersAbove = (path: string): readonly string[] =>
  dirname(path) === '.' ? [] : [...foldersAbove(dirname(path)), dirname(path)];

/**
 * Single files are copied now, so a control file never refers to more log than restic reads afterwards.
 * @returns the folders, which are only linked
 */
async function buildView(
  view: string,
  { paths, files }: OverlayOperation,
  pin: (path: string) => string,
  { onWarning, copies }: BackupPlace,
): Promise<readonly string[]> {
  const adopt = (path: string, original: string, modeMask = 0o7777): void => {
    const { uid, gid, mode } = fs.statSync(original);
    fs.chownSync(join(view, path), uid, gid);
    fs.chmodSync(join(view, path), mode & modeMask);
  };
  const create = async (path: string, original: string, copy?: string): Promise<void> => {
    if (copy === undefined) fs.mkdirSync(join(view, path));
    else fs.renameSync(copy, join(view, path));
    adopt(path, original);
    await readAttributes(original)
      .then((attributes) => writeAttributes(join(view, path), attributes))
      .catch((error: unknown) => onWarning(`the attributes of ${path} are not copied: ${String(error)}`));
  };
  for (const path of new Set([...paths, ...Object.keys(files)].flatMap(foldersAbove)))
    await create(path, pin(path));
  for (const [path, text] of Object.entries(files)) {
    fs.writeFileSync(join(view, path), text);
    adopt(path, pin([...copies.keys()].find((one) => path === `${one}-journal`) ?? dirname(path)), 0o666);
  }
  const folders: string[] = [];
  for (const path of paths) {
    // SQLite deletes a WAL with its last connection.
    const original = pin(copies.get(path)?.database ?? path);
    if (copies.has(path)) await create(path, original, copies.get(path)?.file);
    else if (!fs.statSync(original).isDirectory()) {
      fs.writeFileSync(join(view, path), readStable(original, path));
      adopt(path, original);
    } else if (fs.readdirSync(original).length === 0) await create(path, original);
    else {
      fs.symlinkSync(original, join(view, path));
      folders.push(path);
    }
  }
  return folders;
}

/** On ext4, a read can return half of a concurrent write. */
function readStable(file: string, name: string): Buffer {
  const stats = fs.statSync(file);
  if (!stats.isFile() || stats.size > MAX_FILE_BYTES)
    throw new MoverError(failure('Unreadable', `${name} is neither a folder nor a file of up to 1 MiB`));
  for (let reads = 0; reads < MAX_READS; reads += 1) {
    const content = fs.readFileSync(file);
    if (content.equals(fs.readFileSync(file))) return content;
  }
  throw new MoverError(failure('Unreadable', `${name} keeps changing`));
}

async function parentOf(
  root: string,
  folders: readonly string[],
  { parent }: OverlayOperation,
  place: BackupPlace,
): Promise<string | undefined> {
  const files = folders
    .flatMap((folder) => [...walk({ root, skipped: [] }, Buffer.from(`/${folder}`))])
    .filter(({ stats }) => stats.isFile());
  const bytes = files.reduce((sum, { stats }) => sum + stats.size, 0);
  if (parent === undefined || isSmallCopy(bytes, files.length)) return undefined;
  const recent = files.filter(({ stats }) => stats.mtimeMs >= parent.rereadSince);
  return parentWithout(new Set(recent.map(({ path }) => patternFor(path))), [], parent.snapshot, place);
}
