/**
 * The model of src/mover-pod/backup.ts. Modelled files have no inode or ctime, so a restored volume counts as unchanged
 * where restic would read it again.
 */
import { isWithin } from '../../../src/domain/base/paths.ts';
import type { BackupOperation, OverlayOperation } from '../../../src/domain/data/mover/task.ts';
import { USUAL_VARIATION } from '../../../src/domain/data/points/volume-destruction.ts';
import { BYTES_PER_FILE } from '../../../src/mover-pod/busy-folders.ts';
import { Sweeper } from '../../../src/mover-pod/sweep.ts';
import type { Disk, DiskFile, Files } from './disk.ts';
import { fingerprintOf, looksUnchanged, sampleOf, sizeOf, walk } from './files.ts';
import { findMissingPacks } from './maintenance.ts';
import { digestOf } from './records.ts';
import { packOf } from './repository.ts';
import { damage, type Restic, type Stages } from './restic.ts';

/** Up to this size every file is read. */
const SMALL = { bytes: 128 * 2 ** 20, files: 5_000 };
const ROOT = { uid: 0, gid: 0, mode: 0o755, attributes: {} };

/** The model of busy folders in src/mover-pod/overlay.ts. Each name in the top directory stands for a folder. */
export function* backUpWithOverlay(operation: BackupOperation, disk: Disk, restic: Restic): Stages {
  const { busy: { limit = 0, last } = {}, parent: { rereadSince = Infinity } = {} } = operation;
  const busy = [...walk(disk.files, operation.exclude)].filter(
    ([path, { modifiedAt }]) => modifiedAt >= rereadSince || isWithin(path, last?.overlay.paths ?? []),
  );
  const isCheap = sizeOf(busy.map(([, file]) => file)) < limit * BYTES_PER_FILE;
  const paths = isCheap ? [...new Set(busy.map(([path]) => path.split('/')[0] ?? ''))] : [];
  const base = yield* backUp(operation, disk, restic, paths);
  if (base.kind !== 'BackedUp' || paths.length === 0) return base;
  const part = { ...operation, kind: 'BackupOverlay', base: base.snapshot, paths, files: {} } as const;
  const added = yield* saveOverlay(part, disk, restic);
  if (added.kind !== 'BackedUp') return added;
  const { snapshot, bytesUploaded } = added;
  const treeOf = (id: string) => restic.repository.read('snapshots', id)?.tree;
  if (last && base.snapshot === operation.previous && treeOf(last.overlay.snapshot) === treeOf(snapshot))
    return { ...base, ...last, discard: [snapshot] };
  const overlay = { snapshot, paths, isBusy: true } as const;
  return { ...base, overlay, isUnchanged: false, bytesUploaded: base.bytesUploaded + bytesUploaded };
}

function* backUp(operation: BackupOperation, disk: Disk, restic: Restic, omitted: string[]): Stages {
  const { repository } = restic;
  const { point, owner, previous, replaces, reuse, exclude = [] } = operation;
  if (replaces !== undefined && replaces.fingerprint !== fingerprintOf(walk(disk.files, exclude)))
    return { kind: 'Differs' };
  const [all, source] = [walk(disk.files, exclude), walk(disk.files, [...exclude, ...omitted])];
  const bytes = sizeOf(all.values());
  const isSmall = bytes <= SMALL.bytes && source.size <= SMALL.files;
  const { reread, sweptTo } = survey(source, operation);
  const listing = [...source].map(([path, file]) => [
    path,
    file.bytes,
    file.modifiedAt,
    isSmall && file.content,
  ]);
  const digest = reuse && digestOf([operation.hasNewInodes === true && disk.id, listing, ...omitted]);
  const described = {
    root: ROOT,
    bytes,
    sample: sampleOf(all),
    sweptTo,
    ...(operation.flush === true && { flushedAt: restic.now }),
  };
  const isRead = isSmall || (operation.parent !== undefined && reread.size === 0);
  const mayReuse = digest !== undefined && digest === reuse?.digest && isRead;
  yield mayReuse ? 'read' : 'write';
  restic.openOrCreate();
  const kept = operation.busy?.last && reuse?.digest !== undefined ? operation.busy.last.snapshot : undefined;
  if (kept !== undefined && !isIndexed(kept, restic)) return damage(`${kept} not found in index`).failure;
  const missing = operation.integrity === 'Check' ? findMissingPacks(restic) : undefined;
  if (missing !== undefined && !isSmall) return missing;
  if (
    mayReuse &&
    previous !== undefined &&
    ((isSmall && reuse.isStored === true) || isIndexed(kept ?? previous, restic))
  ) {
    const same = { snapshot: previous, bytesUploaded: 0, isUnchanged: true, wasFullRead: isSmall };
    return missing ?? { kind: 'BackedUp', ...described, ...same, digest };
  }
  if (mayReuse) yield 'write';
  restic.lock('backup', operation);
  const time = restic.now;
  const parent = isSmall ? undefined : parentWithout(reread, operation, restic);
  const files = parent === undefined ? source : skipUnchanged(source, parent.files, restic.index());

  yield 'write';
  const upload = restic.upload(files, operation.hasNewInodes === true ? disk.id : '');

  yield 'write';
  const snapshot = restic.commit(upload, { point, owner, time, replaces: replaces?.snapshot });
  restic.unlock();
  if (missing !== undefined) return { ...missing, discard: [snapshot] };
  const { bytesUploaded, tree } = upload;
  const isUnchanged = bytesUploaded === 0 && repository.read('snapshots', kept ?? previous)?.tree === tree;
  return {
    kind: 'BackedUp',
    snapshot,
    ...described,
    ...(digest !== undefined && { digest }),
    bytesUploaded,
    wasFullRead: parent === undefined,
    discard: parent?.temporary ?? [],
    ...(isUnchanged && { isUnchanged }),
  };
}

/** The model of src/mover-pod/logged.ts. */
export function* unlessOnlyLogged(
  { logged, exclude = [], integrity }: BackupOperation,
  disk: Disk,
  restic: Restic,
  copy: Stages,
): Stages {
  if (logged === undefined) return yield* copy;
  const unloggedDigest = digestOf([...walk(disk.files, [...exclude, ...logged.paths])]);
  if (logged.base === undefined) {
    const result = yield* copy;
    return result.kind === 'BackedUp' ? { ...result, unloggedDigest } : result;
  }
  const { snapshot, digest, files = 0 } = logged.base;
  yield 'read';
  if (integrity === 'Repair' || digest !== unloggedDigest) return { kind: 'Differs' };
  if (sampleOf(walk(disk.files, exclude)).files * USUAL_VARIATION < files) return { kind: 'Differs' };
  const isLost = restic.repository.has('snapshots', snapshot) && !isIndexed(snapshot, restic);
  const problem = isLost ? damage(`${snapshot} not found in index`).failure : findMissingPacks(restic);
  return problem ?? { kind: 'BackedUp', snapshot, bytes: 0, bytesUploaded: 0, wasFullRead: false };
}

/** The model of src/mover-pod/overlay.ts, without the files that exist only in the copy. */
export function* saveOverlay(operation: OverlayOperation, disk: Disk, restic: Restic): Stages {
  const { point, owner, base, paths } = operation;
  const files = new Map([...disk.files].filter(([path]) => isWithin(path, paths)));
  yield 'write';
  restic.open();
  restic.lock('backup', operation);
  const [time, upload] = [restic.now, restic.upload(files, '')];

  yield 'write';
  const snapshot = restic.commit(upload, { point, owner, time, overlayOf: base });
  const [bytes, { bytesUploaded }] = [sizeOf(files.values()), upload];
  return { kind: 'BackedUp', snapshot, root: ROOT, bytes, bytesUploaded, wasFullRead: true };
}

/** What a dry run shows. It reads the listing, but no file content. */
function isIndexed(id: string, restic: Restic): boolean {
  const [snapshot, index] = [restic.repository.read('snapshots', id), restic.index()];
  return (
    snapshot?.packs.every((pack) => index.has(pack)) === true &&
    restic.repository.readablePacks().has(snapshot.tree)
  );
}

/** Finds the files that are read even if they look unchanged. */
function survey(source: Files, { parent }: BackupOperation) {
  const sweeper = parent?.sweep && new Sweeper(parent.sweep);
  const reread = new Set<string>();
  let offset = 0;
  for (const [path, { bytes, modifiedAt }] of source) {
    const before = sweeper?.position;
    sweeper?.add(Buffer.from(`/${path}`), offset, bytes);
    offset += bytes;
    if (sweeper?.position !== before || modifiedAt >= (parent?.rereadSince ?? 0)) reread.add(path);
  }
  return { reread, sweptTo: sweeper?.position };
}

/** Like `restic rewrite`, it leaves a temporary snapshot that has the parent's tags and only some of its files. */
function parentWithout(reread: ReadonlySet<string>, operation: BackupOperation, restic: Restic) {
  const { repository } = restic;
  const parent = operation.parent && repository.read('snapshots', operation.parent.snapshot);
  if (parent === undefined || !repository.readablePacks().has(parent.tree)) return undefined;
  const files = new Map([...parent.files].filter(([path]) => !reread.has(path)));
  const temporary = files.size === parent.files.size ? [] : [restic.rewrite(parent, files)];
  return { files, temporary };
}

function skipUnchanged(source: Files, parent: Files, index: ReadonlySet<string>): Files {
  const stored = (file: DiskFile, old: DiskFile | undefined): DiskFile =>
    old !== undefined && looksUnchanged(old, file) && index.has(digestOf(packOf(old))) ? old : file;
  return new Map([...source].map(([path, file]) => [path, stored(file, parent.get(path))]));
}
