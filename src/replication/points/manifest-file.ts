/**
 * Reads and writes the file of a manifest. Without a recovery key it is plain JSON. With one, it is encrypted with age
 * and signed in a DSSE envelope. The manifest has the point's name and the digest of its archive, so the signature
 * covers the whole point. A point's digest is always that of the plain manifest.
 */

import { createPublicKey } from 'node:crypto';
import type { z } from 'zod';
import { type PointManifest, pointManifest } from '../../domain/objects/point-format/point.ts';
import {
  describeMissingKey,
  findKey,
  type Keyring,
  type RecoveryKey,
} from '../../domain/objects/point-format/recovery-key.ts';
import { upgradeManifest } from '../../domain/objects/point-format/upgrade.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { envelopeOf, isSignedBy, signedEnvelope } from '../../system/signing/envelope.ts';
import { DecryptionError, decrypt, encrypt } from '../../system/store/age.ts';
import { OversizedFileError } from '../../system/store/limits.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import { sha256 } from '../objects/digest.ts';
import { manifestKey } from './layout.ts';
import { jsonFile, parseJson, signingKeyOf } from './record-file.ts';

const PAYLOAD_TYPE = 'application/vnd.antipode.recovery-point+age';
/** A point that was encrypted after it was published. Its manifest is unchanged, so that it keeps its digest. */
const SEALED_PAYLOAD_TYPE = 'application/vnd.antipode.sealed-recovery-point+age';

/** The unencrypted fields of a signed file. They are not signed, and only tell whose point it claims to be. */
const label = pointManifest.pick({ scenario: true, objective: true, capturedAt: true });

export type ManifestFile =
  | { readonly kind: 'valid'; readonly point: PublishedPoint }
  /** There is a recovery key, and the point is neither signed nor trusted. */
  | { readonly kind: 'unsigned'; readonly point: PublishedPoint }
  | ({ readonly kind: 'other-key'; readonly key: string } & z.infer<typeof label>)
  | { readonly kind: 'damaged'; readonly problem: string };

export type DecryptedManifest = Exclude<ManifestFile, { kind: 'other-key' }>;

const UNREADABLE: ManifestFile = { kind: 'damaged', problem: 'its manifest cannot be read' };

/** `sha256:<hex>` of the bytes of a plain manifest. */
export const pointDigest = (manifest: Uint8Array): string => `sha256:${sha256(manifest)}`;

/** Publishes a point. @param key undefined writes plain JSON. @throws StoreError */
export async function writeManifest(
  store: Store,
  manifest: PointManifest,
  key: RecoveryKey | undefined,
  signal: AbortSignal,
): Promise<PublishedPoint> {
  const plain = jsonFile(manifest);
  const { name, scenario, objective, capturedAt } = manifest;
  const envelope = key && signedEnvelope(PAYLOAD_TYPE, await encrypt(plain, key), signingKeyOf(key));
  const file = envelope === undefined ? plain : jsonFile({ scenario, objective, capturedAt, ...envelope });
  await store.put(manifestKey(name), file, signal);
  return { manifest, digest: pointDigest(plain), ...(key && { key: key.id }) };
}

/** Returns the file that replaces a valid plain manifest once the point's archive has been encrypted. */
export async function sealedManifest(plain: Uint8Array, key: RecoveryKey): Promise<Uint8Array> {
  const envelope = signedEnvelope(SEALED_PAYLOAD_TYPE, await encrypt(plain, key), signingKeyOf(key));
  return jsonFile({ ...label.parse(parseJson(plain)), ...envelope });
}

/** @returns undefined if the point does not exist. @throws StoreError */
export async function readManifest(
  store: Store,
  name: string,
  signal: AbortSignal,
): Promise<ManifestFile | undefined> {
  const file = await orError(store.get(manifestKey(name), signal), OversizedFileError);
  if (file instanceof OversizedFileError) return { kind: 'damaged', problem: file.message };
  return file && parseManifestFile(name, file, await store.keyring?.(signal));
}

/** Like {@link readManifest}. @throws StoreError, also if the point is encrypted with a key that is not installed */
export async function decryptManifest(
  store: Store,
  name: string,
  signal: AbortSignal,
): Promise<DecryptedManifest | undefined> {
  const file = await readManifest(store, name, signal);
  if (file?.kind === 'other-key') throw wrongKeyError(store, name, file.key, await store.keyring?.(signal));
  return file;
}

export async function parseManifestFile(
  name: string,
  file: Uint8Array,
  keyring: Keyring | undefined,
): Promise<ManifestFile> {
  const value = parseJson(file);
  const envelope = envelopeOf(value);
  if (envelope === undefined) {
    const point = pointIn(name, file, value);
    if (point === undefined) return UNREADABLE;
    return { kind: keyring === undefined || keyring.trusted.has(point.digest) ? 'valid' : 'unsigned', point };
  }
  const id = envelope.signatures[0]?.keyid;
  const claimed = label.safeParse(value).data;
  const isSealed = envelope.payloadType === SEALED_PAYLOAD_TYPE;
  if (id === undefined || claimed === undefined || !(isSealed || envelope.payloadType === PAYLOAD_TYPE))
    return UNREADABLE;
  const key = findKey(keyring, id);
  if (key === undefined) return { kind: 'other-key', key: id, ...claimed };
  if (!isSignedBy(envelope, createPublicKey(signingKeyOf(key).key)))
    return { kind: 'damaged', problem: 'its signature is invalid, so it was modified in the store' };
  const plain = await orError(decrypt(envelope.payload, [key]), DecryptionError);
  const point = plain instanceof DecryptionError ? undefined : pointIn(name, plain, parseJson(plain));
  if (point === undefined)
    return { kind: 'damaged', problem: "its manifest is signed, but is not this point's" };
  const archive = { ...point.manifest.archive, ...(isSealed && { encrypted: true as const }) };
  return { kind: 'valid', point: { ...point, manifest: { ...point.manifest, archive }, key: id } };
}

function pointIn(name: string, plain: Uint8Array, value: unknown): PublishedPoint | undefined {
  const manifest = pointManifest.safeParse(value).data;
  return manifest?.name === name
    ? { manifest: upgradeManifest(manifest), digest: pointDigest(plain) }
    : undefined;
}

/** A wrong key is an error of the installation, not damage: the point is usable once the right key is installed. */
export const wrongKeyError = (
  store: Store,
  name: string,
  key: string,
  keyring: Keyring | undefined,
): StoreError =>
  new StoreError(
    'StoreMisconfigured',
    `recovery point ${name} in ${store.location} is encrypted with ${describeMissingKey(key, keyring)}`,
  );
