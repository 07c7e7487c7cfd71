/**
 * Copies recovery points and records from an old Pod to a store, and encrypts and signs those that were written
 * without a key. Points keep their names and digests. What the store already has is never overwritten.
 */

import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { digesting } from '../../replication/points/archive.ts';
import {
  archiveKey,
  encryptedArchiveKey,
  MANIFESTS,
  manifestKey,
  nameOfKey,
  ownershipMarkerKey,
} from '../../replication/points/layout.ts';
import { parseManifestFile, sealedManifest } from '../../replication/points/manifest-file.ts';
import { ARCHIVE_PART_BYTES } from '../../replication/points/points.ts';
import { parseJson, parseRecord, writeRecord } from '../../replication/points/record-file.ts';
import { kindOfKey, RECORDS } from '../../replication/points/records.ts';
import type { Log } from '../../system/runtime/log.ts';
import { envelopeOf } from '../../system/signing/envelope.ts';
import { decryptChunks, encrypt, encryptChunks } from '../../system/store/age.ts';
import { exists, type Store, StoreError } from '../../system/store/store.ts';
import type { Directory } from './pod-directory.ts';

export interface Copy {
  readonly from: Directory;
  /** The keys of `from`. */
  readonly keys: readonly string[];
  /** The names of the points to copy. */
  readonly points: readonly string[];
  readonly to: Store;
  readonly key: RecoveryKey;
  readonly log: Log;
}

type Source = Pick<Store, 'location' | 'getRange'>;

export const pointsAmong = (keys: readonly string[]): readonly string[] =>
  keys.filter((key) => key.startsWith(MANIFESTS)).map(nameOfKey);

/** Copies the files that no longer change, while the old operator runs. @throws StoreError, UnreadablePodError */
export async function copyVerifiedPoints(copy: Copy, signal: AbortSignal): Promise<void> {
  for (const name of copy.points) await copyPoint(copy, name, 'verified', signal);
}

/** The old operator must have stopped. @throws StoreError, UnreadablePodError */
export async function copyEverything(copy: Copy, signal: AbortSignal): Promise<void> {
  const isWanted = (key: string): boolean => {
    const kind = kindOfKey(key);
    return kind === RECORDS.hold || kind === RECORDS.confirmation
      ? copy.points.includes(nameOfKey(key))
      : kind !== undefined && kind.scope !== 'point';
  };
  for (const key of copy.keys.filter(isWanted)) await copyRecord(copy, key, signal);
  for (const name of copy.points) await copyPoint(copy, name, 'any', signal);
}

/** Writes in the order of a capture, so that an interrupted copy leaves no partial point visible. */
async function copyPoint(
  copy: Copy,
  name: string,
  only: 'verified' | 'any',
  signal: AbortSignal,
): Promise<void> {
  const { from, to, key, log } = copy;
  if (await exists(to, manifestKey(name), signal)) return;
  const marker = await whole(from, ownershipMarkerKey(name), signal);
  const record = marker && parseRecord(RECORDS.ownershipMarker, marker, undefined);
  if (only === 'verified' && (record?.state !== 'valid' || record.value.verified === undefined)) return;
  try {
    const manifest = await buffer(partsOf(from, manifestKey(name), signal));
    const { kind } = await parseManifestFile(name, manifest, undefined);
    if (kind === 'damaged')
      return log.warn({ point: name, from: from.location }, 'not copied, because its manifest is damaged');
    const isPlain = kind !== 'other-key';
    if (marker !== undefined) await to.create(ownershipMarkerKey(name), marker, signal);
    await copyArchive(copy, name, isPlain, signal);
    await write(to, manifestKey(name), isPlain ? await sealedManifest(manifest, key) : manifest, signal);
    log.info({ point: name, from: from.location, to: to.location }, 'copied a recovery point');
  } catch (error) {
    if (!(error instanceof MissingFileError && error.source === from)) throw error;
    log.warn({ point: name, problem: error.message }, 'not copied, because it is pruned or incomplete');
  }
}

async function copyArchive({ from, to, key }: Copy, name: string, isPlain: boolean, signal: AbortSignal) {
  const target = encryptedArchiveKey(name);
  const sent = digesting(partsOf(from, isPlain ? archiveKey(name) : target, signal));
  await to.putStream(target, isPlain ? encryptChunks(sent.chunks, key) : sent.chunks, signal);
  const stored = createHash('sha256');
  const readBack = partsOf(to, target, signal);
  for await (const part of isPlain ? decryptChunks(readBack, [key]) : readBack) stored.update(part);
  if (sent.digest().sha256 !== stored.digest('hex')) throw differs(to, target);
}

async function copyRecord({ from, to, key }: Copy, path: string, signal: AbortSignal): Promise<void> {
  const kind = kindOfKey(path);
  const isPlainDivergence = kind === RECORDS.divergence && path.endsWith('.json');
  const target = isPlainDivergence ? `${path}.age` : path;
  const file = (await exists(to, target, signal)) ? undefined : await whole(from, path, signal);
  if (file === undefined) return;
  const isSignable = kind !== undefined && 'schema' in kind && typeof kind.signature !== 'string';
  if (isSignable && envelopeOf(parseJson(file)) === undefined) {
    const record = parseRecord(kind, file, undefined);
    if (record.state === 'valid') return writeRecord(to, kind, path, record.value, signal);
  }
  await write(to, target, isPlainDivergence ? await encrypt(file, key) : file, signal);
}

/** A file that reads back wrong is removed, so that the next attempt does not skip it. */
async function write(store: Store, key: string, body: Uint8Array, signal: AbortSignal): Promise<void> {
  if (!(await store.create(key, body, signal))) return;
  const stored = await store.get(key, signal);
  if (stored !== undefined && Buffer.compare(stored, body) === 0) return;
  await store.remove(key, signal);
  throw differs(store, key);
}

const differs = ({ location }: Store, key: string): StoreError =>
  new StoreError('StoreUnavailable', `${key} in ${location} differs from what was written: check the store`);

class MissingFileError extends Error {
  override readonly name = 'MissingFileError';
  readonly source: Source;

  constructor(source: Source, key: string) {
    super(`${key} is missing from ${source.location}`);
    this.source = source;
  }
}

/** @throws MissingFileError */
async function* partsOf(source: Source, key: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ; offset += ARCHIVE_PART_BYTES) {
    const part = await source.getRange(key, { offset, length: ARCHIVE_PART_BYTES }, signal);
    if (part === undefined) throw new MissingFileError(source, key);
    yield part;
    if (part.byteLength < ARCHIVE_PART_BYTES) return;
  }
}

const whole = (source: Source, key: string, signal: AbortSignal): Promise<Uint8Array | undefined> =>
  buffer(partsOf(source, key, signal)).catch((error: unknown) => {
    if (error instanceof MissingFileError) return undefined;
    throw error;
  });
