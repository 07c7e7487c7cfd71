/**
 * Publishes a recovery point atomically. The write order is essential: ownership marker, archive, and finally the
 * manifest. A point is published once its manifest exists. An earlier crash leaves an unlisted point with a marker,
 * which {@link collectHalfWritten} removes.
 */

import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { describeError, type Log } from '../../system/runtime/log.ts';
import { encrypt, encryptChunks } from '../../system/store/age.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import { exists, type Store } from '../../system/store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import { sha256 } from '../objects/digest.ts';
import { type ArchivedObject, archiveChunks, digesting, writeArchive } from './archive.ts';
import {
  archiveKey,
  backupFolder,
  backupKey,
  confirmationKey,
  encryptedArchiveKey,
  holdKey,
  logKey,
  manifestKey,
  ownershipMarkerKey,
  storedArchiveKey,
} from './layout.ts';
import { writeManifest } from './manifest-file.ts';
import { confirmOwnership, ownershipMarkerBody, reservePointName } from './ownership-marker.ts';
import { parseJson } from './record-file.ts';
import { isOurBackup } from './velero-files.ts';

/** A manifest without the fields that are known only after the archive is written. */
export type Draft = Omit<PointManifest, 'archive'>;

export interface Publication {
  readonly draft: Draft;
  readonly objects: readonly ArchivedObject[];
  /** A verified point whose archive may be identical. If so, it is copied within the store instead of uploaded. */
  readonly like?: PointManifest | undefined;
  /** Encrypts and signs the point. `like` must have been written with the same key. */
  readonly key: RecoveryKey;
}

/**
 * Returns a name that no point or Velero backup uses.
 * @param name the preferred name; a counter is appended if it is taken
 * @param busy names that this process is writing
 */
export async function freeName(
  store: Store,
  name: string,
  busy: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<string> {
  for (let counter = 1; ; counter += 1) {
    const candidate = counter === 1 ? name : `${name}-${counter}`;
    // Velero writes its log first, and nothing else for a backup that has failed.
    const keys = [ownershipMarkerKey, manifestKey, backupKey, archiveKey, logKey].map((of) => of(candidate));
    const found = await Promise.all(keys.map((key) => exists(store, key, signal)));
    if (!found.includes(true) && !busy.has(candidate)) return candidate;
  }
}

/** @throws StoreError, after removing the partial point if possible; otherwise it is garbage-collected later */
export async function publish(
  publication: Publication,
  store: Store,
  log: Log,
  signal: AbortSignal,
): Promise<PublishedPoint> {
  const { draft, key } = publication;
  const { name, capturedAt, scenario, objective } = draft;
  const marker = ownershipMarkerBody(capturedAt, { ...scenario, objective });
  await reservePointName(store, name, marker, signal);
  try {
    const archive = { ...(await uploadArchive(publication, store, signal)), encrypted: true as const };
    // On a server without conditional writes another operator may have taken the name after us.
    await confirmOwnership(store, name, marker, signal);
    return await writeManifest(store, { ...draft, archive }, key, signal);
  } catch (error) {
    // The point is erased only if the marker is still ours, because another operator may have taken the name.
    const erase = () => erasePoint(store, mayDelete(name, { kind: 'Scratch' }), signal);
    if (!signal.aborted)
      await confirmOwnership(store, name, marker, signal)
        .then(erase)
        .catch((problem: unknown) => {
          log.warn(
            { point: name, problem: describeError(problem) },
            'an unpublished point could not be removed; it is not listed and will be collected later',
          );
        });
    throw error;
  }
}

/**
 * Removes a point, published or not. The manifest goes first and the ownership marker last, so that leftovers from a
 * crash are unlisted but can still be found. A backup with the same name that Antipode did not create is kept.
 * @throws StoreError
 */
export async function erasePoint(
  store: Store,
  { subject: name }: Permit<string>,
  signal: AbortSignal,
): Promise<void> {
  await store.remove(manifestKey(name), signal);
  const backup = await emptyIfOversized(store.get(backupKey(name), signal));
  // A point with an encrypted archive never had files in Velero's folder.
  const hasFiles =
    backup === undefined
      ? !(await exists(store, encryptedArchiveKey(name), signal))
      : isOurBackup(parseJson(backup));
  if (hasFiles) {
    // Before the archive: Velero must not see a finished backup without one.
    await store.remove(backupKey(name), signal);
    for (const key of await store.list(backupFolder(name), signal)) await store.remove(key, signal);
  }
  await store.remove(encryptedArchiveKey(name), signal);
  await store.remove(holdKey(name), signal);
  await store.remove(confirmationKey(name), signal);
  await store.remove(ownershipMarkerKey(name), signal);
}

/** The archive is streamed if its objects exceed this size as JSON. */
export const MAX_BUFFERED_BYTES = 8 * 1024 * 1024;

type ArchiveDigest = PointManifest['archive'];

/**
 * Writes a point's archive to the store. A small archive is built in memory, and a large one is streamed. An archive
 * that the store already has is copied there instead of uploaded.
 * @throws StoreError
 */
async function uploadArchive(
  { draft, objects, like, key }: Publication,
  store: Store,
  signal: AbortSignal,
): Promise<ArchiveDigest> {
  const file = encryptedArchiveKey(draft.name);
  const copyIfSame = async (digest: ArchiveDigest): Promise<boolean> =>
    like?.archive.sha256 === digest.sha256 && store.copy(storedArchiveKey(like), file, signal);
  if (draft.objects.reduce((sum, { bytes }) => sum + bytes, 0) <= MAX_BUFFERED_BYTES) {
    const archive = await writeArchive(objects);
    const digest = { sha256: sha256(archive), bytes: archive.byteLength };
    if (!(await copyIfSame(digest))) await store.put(file, await encrypt(archive, key), signal);
    return digest;
  }
  // The digest is known only after compression, so compress in advance only if it is likely to match.
  if (like !== undefined && haveSameVersions(draft, like)) {
    const trial = digesting(archiveChunks(objects));
    for await (const _ of trial.chunks) signal.throwIfAborted();
    const digest = trial.digest();
    if (await copyIfSame(digest)) return digest;
  }
  const upload = digesting(archiveChunks(objects));
  await store.putStream(file, encryptChunks(upload.chunks, key), signal);
  return upload.digest();
}

function haveSameVersions({ objects }: Draft, like: PointManifest): boolean {
  return (
    objects.length === like.objects.length &&
    objects.every(({ key, resourceVersion }, index) => {
      const earlier = like.objects[index];
      return earlier?.key === key && earlier.resourceVersion === resourceVersion;
    })
  );
}
