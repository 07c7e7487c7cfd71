/**
 * Publishes a recovery point atomically. The write order is essential: ownership marker, archive, Velero's extra
 * files, Velero's Backup record, and finally the manifest. A point is published once its manifest exists. An earlier
 * crash leaves an unlisted point with a marker, which {@link collectHalfWritten} removes.
 */

import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import type { Log } from '../../system/runtime/log.ts';
import { describeError } from '../../system/runtime/log.ts';
import { exists, type Store } from '../../system/store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import type { ArchivedObject } from './archive.ts';
import {
  archiveKey,
  backupFolder,
  backupKey,
  confirmationKey,
  encryptedArchiveKey,
  extraKey,
  holdKey,
  manifestKey,
  ownershipMarkerKey,
} from './layout.ts';
import { writeManifest } from './manifest-file.ts';
import { confirmOwnership, ownershipMarkerBody, reservePointName } from './ownership-marker.ts';
import { parseJson } from './record-file.ts';
import { uploadArchive } from './upload-archive.ts';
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

const logKey = (name: string): string => extraKey(name, 'logs.gz');

/** @throws StoreError, after removing the partial point if possible; otherwise it is garbage-collected later */
export async function publish(
  publication: Publication,
  store: Store,
  log: Log,
  signal: AbortSignal,
): Promise<PublishedPoint> {
  const { name, capturedAt, scenario, objective } = publication.draft;
  const marker = ownershipMarkerBody(capturedAt, { ...scenario, objective });
  await reservePointName(store, name, marker, signal);
  try {
    return await writeAll(publication, marker, store, signal);
  } catch (error) {
    if (!signal.aborted)
      await eraseIfOwned(store, name, marker, signal).catch((problem: unknown) => {
        log.warn(
          { point: name, problem: describeError(problem) },
          'an unpublished point could not be removed; it is not listed and will be collected later',
        );
      });
    throw error;
  }
}

/** Erases a point only if the marker is still ours, because another operator may have taken the name. */
async function eraseIfOwned(
  store: Store,
  name: string,
  marker: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  await confirmOwnership(store, name, marker, signal);
  await erasePoint(store, mayDelete(name, { kind: 'Scratch' }), signal);
}

async function writeAll(
  { draft, objects, like, key }: Publication,
  marker: Uint8Array,
  store: Store,
  signal: AbortSignal,
): Promise<PublishedPoint> {
  const { name } = draft;
  const manifest: PointManifest = {
    ...draft,
    archive: await uploadArchive({ draft, objects, like, key }, store, signal),
  };
  // On a server without conditional writes another operator may have taken the name after us.
  await confirmOwnership(store, name, marker, signal);
  return writeManifest(store, manifest, key, signal);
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
  const backup = await store.get(backupKey(name), signal);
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
