/**
 * Writes a point's archive to the store. A small archive is built in memory, and a large one is streamed. An archive
 * that the store already has is copied there instead of uploaded.
 */

import { createHash } from 'node:crypto';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { encrypt, encryptChunks } from '../../system/store/age.ts';
import type { Store } from '../../system/store/store.ts';
import { sha256 } from '../objects/digest.ts';
import { type ArchivedObject, archiveChunks, writeArchive } from './archive.ts';
import { encryptedArchiveKey, storedArchiveKey } from './layout.ts';

/** The archive is streamed if its objects exceed this size as JSON. */
export const MAX_BUFFERED_BYTES = 8 * 1024 * 1024;

export interface ArchiveUpload {
  readonly draft: Pick<PointManifest, 'name' | 'objects'>;
  readonly objects: readonly ArchivedObject[];
  /** A verified point whose archive may be identical. */
  readonly like?: PointManifest | undefined;
  /** Encrypts the archive. `like` must have been encrypted with the same key. */
  readonly key: RecoveryKey;
}

type ArchiveDigest = PointManifest['archive'];

/** @throws StoreError */
export async function uploadArchive(
  upload: ArchiveUpload,
  store: Store,
  signal: AbortSignal,
): Promise<ArchiveDigest> {
  return { ...(await uploadOrCopy(upload, store, signal)), encrypted: true };
}

async function uploadOrCopy(
  { draft, objects, like, key }: ArchiveUpload,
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
    const digest = await digestWhile(objects, async (chunks) => {
      for await (const _ of chunks) signal.throwIfAborted();
    });
    if (await copyIfSame(digest)) return digest;
  }
  return digestWhile(objects, (chunks) => store.putStream(file, encryptChunks(chunks, key), signal));
}

function haveSameVersions({ objects }: ArchiveUpload['draft'], like: PointManifest): boolean {
  return (
    objects.length === like.objects.length &&
    objects.every(({ key, resourceVersion }, index) => {
      const earlier = like.objects[index];
      return earlier?.key === key && earlier.resourceVersion === resourceVersion;
    })
  );
}

/** Computes the digest of the archive while `consume` reads it to its end. */
async function digestWhile(
  objects: readonly ArchivedObject[],
  consume: (chunks: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<ArchiveDigest> {
  const hash = createHash('sha256');
  let bytes = 0;
  async function* hashed(): AsyncGenerator<Uint8Array> {
    for await (const chunk of archiveChunks(objects)) {
      hash.update(chunk);
      bytes += chunk.byteLength;
      yield chunk;
    }
  }
  await consume(hashed());
  return { sha256: hash.digest('hex'), bytes };
}
