/** Reads, writes and lists the JSON records that records.ts declares. Store access throws StoreError or KubeError. */

import { createPrivateKey, createPublicKey, hkdfSync } from 'node:crypto';
import { parseJson as parseJsonText } from '../../api/fields.ts';
import type { Keyring, RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { envelopeOf, isSignedBy, signedEnvelope } from '../../system/signing/envelope.ts';
import type { SigningKey } from '../../system/signing/keys.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import { isSegment, type Store } from '../../system/store/store.ts';
import type { ScenarioName } from '../scenario.ts';
import { recordPrefix } from './layout.ts';
import { type JsonRecord, RECORD_KINDS } from './records.ts';

/** The PKCS #8 encoding of an Ed25519 key is this prefix and its 32-byte seed (RFC 8410). */
const ED25519_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');
const PARALLEL_READS = 8;

export const keyFromSeed = (seed: Uint8Array): SigningKey['key'] =>
  createPrivateKey({ key: Buffer.concat([ED25519_PREFIX, seed]), format: 'der', type: 'pkcs8' });

/** Stored signatures rely on this derivation. */
export function signingKeyOf({ secret, id }: RecoveryKey): SigningKey {
  const seed = Buffer.from(hkdfSync('sha256', secret, '', 'antipode.dev/recovery-point-signature/v1', 32));
  return { id, key: keyFromSeed(seed) };
}

export const jsonFile = (value: object): Uint8Array => Buffer.from(`${JSON.stringify(value)}\n`);

/** @returns undefined for invalid JSON; the caller reports the error with its own context */
export const parseJson = (body: Uint8Array): unknown =>
  parseJsonText(Buffer.from(body.buffer, body.byteOffset, body.length).toString('utf8'));

export type RecordFile<Value> =
  | { readonly state: 'valid'; readonly value: Value; readonly hasEarlierKey: boolean }
  /** `claimed` is the content of a well-formed file that no installed key has signed. */
  | { readonly state: 'unreadable'; readonly claimed?: Value };

export type ListedRecord<Value> = RecordFile<Value> & { readonly key: string };

export function parseRecord<Value>(
  { schema, signature }: JsonRecord<Value>,
  file: Uint8Array,
  keyring: Keyring | undefined,
): RecordFile<Value> {
  const content = parseJson(file);
  const envelope = signature === 'none' ? undefined : envelopeOf(content);
  const { data: value } = schema.safeParse(envelope === undefined ? content : parseJson(envelope.payload));
  if (value === undefined) return { state: 'unreadable' };
  if (typeof signature === 'string' || keyring === undefined)
    return { state: 'valid', value, hasEarlierKey: false };
  const signer = keyring.keys.findIndex(
    (key) =>
      envelope?.payloadType === signature.payloadType &&
      isSignedBy(envelope, createPublicKey(signingKeyOf(key).key)),
  );
  return signer < 0
    ? { state: 'unreadable', claimed: value }
    : { state: 'valid', value, hasEarlierKey: signer > 0 };
}

/** Unsigned records stay usable while the key's Secret cannot be read. */
const keyringFor = async (store: Store, { signature }: JsonRecord<unknown>, signal: AbortSignal) =>
  typeof signature === 'string' ? undefined : store.keyring?.(signal);

async function readFile<Value>(store: Store, kind: JsonRecord<Value>, key: string, signal: AbortSignal) {
  const file = await emptyIfOversized(store.get(key, signal));
  return file && parseRecord(kind, file, await keyringFor(store, kind, signal));
}

/** @returns undefined if the file is missing, and the kind's `ifUnreadable` if it is damaged or not trusted */
export async function readRecord<Value, Fallback>(
  store: Store,
  kind: JsonRecord<Value, Fallback>,
  key: string,
  signal: AbortSignal,
): Promise<Value | Fallback | undefined> {
  const file = await readFile(store, kind, key, signal);
  return file && (file.state === 'valid' ? file.value : kind.ifUnreadable);
}

export async function listRecords<Value>(
  store: Store,
  kind: JsonRecord<Value>,
  prefix: string,
  signal: AbortSignal,
): Promise<readonly ListedRecord<Value>[]> {
  const keys = (await store.list(prefix, signal)).filter(
    (key) => key.endsWith('.json') && key.split('/').every(isSegment),
  );
  const files = await inParallel(keys, PARALLEL_READS, async (key) => {
    const file = await readFile(store, kind, key, signal);
    return file && { ...file, key };
  });
  return files.filter((file) => file !== undefined);
}

export async function writeRecord<Value extends object>(
  store: Store,
  kind: JsonRecord<Value>,
  key: string,
  value: NoInfer<Value>,
  signal: AbortSignal,
): Promise<void> {
  const { signature } = kind;
  const signer = (await keyringFor(store, kind, signal))?.keys[0];
  const content =
    signer === undefined || typeof signature === 'string'
      ? value
      : signedEnvelope(signature.payloadType, jsonFile(value), signingKeyOf(signer));
  await store.put(key, jsonFile(content), signal);
}

/** Like {@link writeRecord}, but leaves a file that already has this value and the current key's signature. */
export async function ensureRecord<Value extends object>(
  store: Store,
  kind: JsonRecord<Value>,
  key: string,
  value: NoInfer<Value>,
  signal: AbortSignal,
): Promise<void> {
  const [stored, wanted] = [await readFile(store, kind, key, signal), kind.schema.parse(value)];
  if (
    stored?.state !== 'valid' ||
    stored.hasEarlierKey ||
    JSON.stringify(stored.value) !== JSON.stringify(wanted)
  )
    await writeRecord(store, kind, key, wanted, signal);
}

/** After a key rotation, signs a scenario's records with the current key, so that the earlier keys can be retired. */
export async function renewSignatures(
  store: Store,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<void> {
  if (((await store.keyring?.(signal))?.keys.length ?? 0) < 2) return;
  for (const kind of RECORD_KINDS) {
    if (!('schema' in kind) || typeof kind.signature === 'string') continue;
    for (const file of await listRecords(store, kind, recordPrefix(kind, scenario), signal))
      if (file.state === 'valid' && file.hasEarlierKey)
        await writeRecord(store, kind, file.key, file.value, signal);
  }
}
