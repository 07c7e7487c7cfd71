/** The model of src/mover-pod/restore.ts. A volume is never too small. */
import { crc32 } from 'node:zlib';
import { snapshotsOf } from '../../../src/domain/data/mover/repository.ts';
import { failure, type RestoreOperation, type Slice } from '../../../src/domain/data/mover/task.ts';
import { MoverError } from '../../../src/mover-pod/error.ts';
import type { Disk, DiskFile, Files } from './disk.ts';
import { fingerprintOf, looksUnchanged, sizeOf, walk } from './files.ts';
import { digestOf } from './records.ts';
import { packOf } from './repository.ts';
import { damage, type Restic, type Stages } from './restic.ts';

/** The modification time that makes a restore compare a file's content. */
const MARKED = 1234;
/** The content of a file that was allocated but not downloaded. */
const UNWRITTEN = 'unwritten';
const WHOLE: Slice = { index: 0, count: 1 };

const hasSameContent = (a: DiskFile | undefined, b: DiskFile): boolean =>
  a?.content === b.content && a.bytes === b.bytes;

/** A volume without the folders of its storage. */
class Target {
  readonly #disk: Disk;
  readonly #skipped: readonly string[];

  constructor(disk: Disk, skipped: readonly string[]) {
    this.#disk = disk;
    this.#skipped = skipped;
  }

  get files(): Files {
    return walk(this.#disk.files, this.#skipped);
  }

  write(entries: Iterable<readonly [string, DiskFile]>, changes: Partial<DiskFile> = {}): void {
    const files = new Map(this.#disk.files);
    for (const [path, file] of entries) files.set(path, { ...file, ...changes });
    this.#disk.files = files;
  }

  mark(isChosen: (path: string) => boolean): void {
    const chosen = [...this.files].filter(([path]) => isChosen(path));
    this.write(chosen, { modifiedAt: MARKED });
  }

  remove(isChosen: (path: string) => boolean): void {
    const { files } = this;
    this.#disk.files = new Map(
      [...this.#disk.files].filter(([path]) => !(files.has(path) && isChosen(path))),
    );
  }
}

export function* restore(
  operation: RestoreOperation,
  disk: Disk,
  seed: Disk | undefined,
  restic: Restic,
): Stages {
  const { snapshot, reread, fingerprint, serverFolders = [] } = operation;
  const target = new Target(disk, serverFolders);
  yield 'nothing';
  const [found] = target.files.keys();
  if (operation.mustBeEmpty && found !== undefined)
    return failure('VolumeNotEmpty', `the new volume contains ${found}`);
  if (reread === undefined && fingerprint === fingerprintOf(target.files)) {
    disk.listedAt = restic.now;
    return { kind: 'Restored', snapshot, bytesWritten: 0, fingerprint };
  }
  // An empty volume is seeded before the repository is opened.
  if (found !== undefined) {
    yield 'read';
    const listed = listWithOverlay(operation, restic);
    if (operation.needsTrial === true) tryDownload(listed, target.files, restic);
  }
  if (seed !== undefined) copySeed(walk(seed.files, serverFolders), target, restic.now);

  yield 'read';
  const wanted = walk(listWithOverlay(operation, restic), serverFolders);
  const canTrustTimestamps = applyDiff(operation, wanted, target, restic) && reread?.count !== 1;
  if (canTrustTimestamps && reread !== undefined)
    target.mark((path) => crc32(`/${path}`) % reread.count === reread.index);
  const present = target.files;
  const compared = [...wanted].filter(([path, file]) => {
    const old = present.get(path);
    return !canTrustTimestamps || old === undefined || !looksUnchanged(old, file);
  });
  const differing = compared.filter(([path, file]) => !hasSameContent(present.get(path), file));
  if (compared.length === wanted.size) disk.comparedAt = restic.now;
  const half = Math.floor(differing.length / 2);
  download(differing.slice(0, half), target, restic);
  target.write(downloadable(differing.slice(half, half + 1), restic), {
    content: UNWRITTEN,
    modifiedAt: restic.now,
  });

  yield differing.length > 0 ? 'read' : 'nothing';
  // After an error, the mover tries again and compares every file.
  const isComplete = download(differing, target, restic) || download([...wanted], target, restic);
  target.remove((path) => !wanted.has(path));
  if (!isComplete) {
    target.mark(() => true);
    throw damage('a pack is missing or damaged');
  }
  // restic ends by setting the owner and times of every file, including unchanged ones.
  const left = target.files;
  const vanished = [...wanted.keys()].find((path) => !left.has(path));
  if (vanished !== undefined)
    return failure('ResticFailed', `lchown /${vanished}: no such file or directory`);
  target.write(compared);
  disk.listedAt = restic.now;
  return {
    kind: 'Restored',
    snapshot,
    bytesWritten: sizeOf(differing.map(([, file]) => file)),
    reread: canTrustTimestamps ? reread : WHOLE,
    wasDownloaded: found === undefined && !operation.hasSeed,
    fingerprint: fingerprintOf(target.files),
  };
}

/** The trial has no size limit here. @throws MoverError */
function tryDownload(wanted: Files, present: Files, restic: Restic): void {
  const needed = [...wanted].filter(([path, file]) => {
    const old = present.get(path);
    return old === undefined || !(looksUnchanged(old, file) || hasSameContent(old, file));
  });
  if (downloadable(needed, restic).length < needed.length) throw damage('a pack is missing or damaged');
}

/** @throws MoverError */
const listWithOverlay = (operation: RestoreOperation, restic: Restic): Files =>
  new Map(snapshotsOf(operation).flatMap((id) => [...list(id, restic)]));

/** @throws MoverError */
function list(wanted: string, restic: Restic): Files {
  const { repository } = restic;
  restic.open();
  const id = repository.has('snapshots', wanted)
    ? wanted
    : (repository.all('snapshots').find(({ replaces }) => replaces === wanted)?.id ?? wanted);
  if (!repository.has('snapshots', id))
    throw new MoverError(failure('ResticFailed', `failed to find snapshot ${id.slice(0, 8)}`));
  const snapshot = repository.read('snapshots', id);
  if (snapshot === undefined || !repository.readablePacks().has(snapshot.tree))
    throw damage(`snapshot ${id.slice(0, 8)} cannot be listed`);
  return snapshot.files;
}

/** The copy ends at the first file that the volume already has. */
function copySeed(seed: Files, target: Target, now: number): void {
  const present = target.files;
  const conflict = [...seed.keys()].findIndex((path) => present.has(path));
  target.write([...seed].slice(0, conflict < 0 ? seed.size : conflict), { modifiedAt: now });
}

/** Marks and removes the files that changed since the base. @returns false if every file has to be compared */
function applyDiff(
  operation: RestoreOperation,
  wanted: Files,
  target: Target,
  { repository }: Restic,
): boolean {
  if (operation.base === operation.snapshot) return true;
  const base = repository.read('snapshots', operation.base);
  if (base === undefined || !repository.readablePacks().has(base.tree)) return false;
  const changed = [...wanted]
    .filter(([path, file]) => base.files.has(path) && !hasSameContent(base.files.get(path), file))
    .map(([path]) => path);
  target.remove((path) => base.files.has(path) && !wanted.has(path));
  target.mark((path) => changed.includes(path));
  const present = target.files;
  return changed.every((path) => present.has(path));
}

type Entries = readonly [string, DiskFile][];

function downloadable(entries: Entries, { repository }: Restic): Entries {
  const readable = repository.readablePacks();
  return entries.filter(([, file]) => file.bytes === 0 || readable.has(digestOf(packOf(file))));
}

/**
 * Writes the content that differs, and leaves the times for later. A file whose pack cannot be read is neither
 * created nor changed. @returns whether there was no such file
 */
function download(entries: Entries, target: Target, restic: Restic): boolean {
  const present = target.files;
  const needed = entries.filter(([path, file]) => !hasSameContent(present.get(path), file));
  const written = downloadable(needed, restic);
  target.write(written, { modifiedAt: restic.now });
  return written.length === needed.length;
}
