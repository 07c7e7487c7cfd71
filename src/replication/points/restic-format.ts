/**
 * Decodes the files of a restic repository, as "References" in restic's manual specifies them. restic itself reads only
 * the current objects of a bucket, so it cannot tell which earlier versions a snapshot needs. Nor can it write a key
 * file with a chosen cost, or give a snapshot a second ID without an exclusive lock. Pure.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, scrypt, scryptSync } from 'node:crypto';
import { zstdDecompressSync } from 'node:zlib';
import { poly1305 } from '@noble/ciphers/_poly1305.js';
import { z } from 'zod';
import { numberAt, textAt } from '../../api/fields.ts';
import { fromRfc3339 } from '../../domain/base/time.ts';
import { KEY_HINT, POINT_TAG, REPLACED_TAG, REPLACES_TAG } from '../../domain/data/mover/repository.ts';
import { sha256 } from '../objects/digest.ts';
import { parseJson } from './record-file.ts';

const blob = z.object({
  id: z.string(),
  offset: z.int(),
  length: z.int(),
  uncompressed_length: z.int().optional(),
});
export type Blob = z.infer<typeof blob>;

/** The IDs of the blobs that a snapshot or folder refers to. */
export interface References {
  readonly trees: readonly string[];
  readonly data: readonly string[];
}

interface Snapshot extends References {
  /** In epoch milliseconds. Set if it has the files that a restore has replaced. */
  readonly replacedAt?: number | undefined;
  /** The lost snapshot in whose place it was uploaded, unless a repair has since removed files from it. */
  readonly replaces?: string | undefined;
}

/** Each function returns undefined for a file that is damaged, or was not written with this master key. */
export interface RepositoryReader {
  /** Identifies the master key. A repository that is created again at the same path has another one. */
  readonly id: string;
  isAuthentic(file: Uint8Array): boolean;
  /** The packs that an index file lists. */
  index(file: Uint8Array): readonly { readonly id: string; readonly blobs: readonly Blob[] }[] | undefined;
  snapshot(file: Uint8Array): Snapshot | undefined;
  tree(pack: Uint8Array, blob: Blob): References | undefined;
  /** Another snapshot file with the same files, which belongs to this recovery point. */
  retagged(file: Uint8Array, point: string): Uint8Array | undefined;
}

export type OpenRepository = (
  keyFile: Uint8Array,
  password: string,
) => RepositoryReader | 'other-password' | 'damaged';

const base64 = z.base64().transform((text) => Buffer.from(text, 'base64'));
/**
 * Anyone who can write to the bucket can add key files. restic chooses N up to 2^15, r = 8, and the p that takes half
 * a second, which is about 12 on a fast machine. It tries 20 files.
 */
export const KEY_LIMITS = { work: 2 ** 15 * 8 * 32, costlyFiles: 20 } as const;
const MAX_MEMORY = 2 ** 27;
/** A folder with a million files has about 350 MB, and a string ends at 512 MiB. */
const MAX_UNPACKED = { document: 128 * 2 ** 20, tree: 500 * 2 ** 20 } as const;

const upTo = (most: number) => z.int().min(1).max(most);
const costSchema = z
  .object({ N: upTo(2 ** 16), r: upTo(8), p: upTo(1024) })
  .refine(({ N, r, p }) => N * r * p <= KEY_LIMITS.work);
const keySchema = costSchema.and(z.object({ salt: base64, data: base64 }));
const keyOf = (bytes: number) => base64.refine(({ length }) => length === bytes);
const masterSchema = z.object({ encrypt: keyOf(32), mac: z.object({ k: keyOf(16), r: keyOf(16) }) });
const indexSchema = z.object({
  packs: z.array(z.object({ id: z.string(), blobs: z.array(blob) })).nullable(),
});
const snapshotSchema = z.looseObject({ tree: z.string(), tags: z.array(z.string()).nullish() });
const treeSchema = z.object({
  nodes: z
    .array(z.object({ subtree: z.string().nullish(), content: z.array(z.string()).nullish() }))
    .nullable(),
});

export const openRepository: OpenRepository = (keyFile, password) => {
  const { data: file } = keySchema.safeParse(parseJson(keyFile));
  const userKey = file && deriveKey(file, password);
  if (file === undefined || userKey === undefined) return 'damaged';
  const { data: master } = masterSchema.safeParse(jsonOf(decrypt(file.data, userKey)));
  if (master === undefined) return 'other-password';
  const key = Buffer.concat([master.encrypt, master.mac.k, master.mac.r]);
  const document = (body: Uint8Array): unknown => {
    const plain = decrypt(body, key);
    // Uncompressed documents start with a bracket.
    return jsonOf(plain?.[0] === 2 ? unpack(plain.subarray(1), 'document') : plain);
  };
  return {
    id: sha256(key),
    isAuthentic: (body) => decrypt(body, key) !== undefined,
    index: (body) => {
      const { data } = indexSchema.safeParse(document(body));
      return data && (data.packs ?? []);
    },
    snapshot: (body) => {
      const { data } = snapshotSchema.safeParse(document(body));
      const isReplaced = data?.tags?.some((tag) => tag.startsWith(REPLACED_TAG));
      const replacedAt = isReplaced ? fromRfc3339(textAt(data, 'time')) : undefined;
      const lost = data?.tags?.find((tag) => tag.startsWith(REPLACES_TAG))?.slice(REPLACES_TAG.length);
      return (
        data && { trees: [data.tree], data: [], replacedAt, replaces: data['original'] ? undefined : lost }
      );
    },
    retagged: (body, point) => {
      const { data } = snapshotSchema.safeParse(document(body));
      if (data === undefined) return undefined;
      const tags = data.tags?.map((tag) => (tag.startsWith(POINT_TAG) ? POINT_TAG + point : tag));
      // Its summary would make a prune expect that the data is freed with it.
      const plain = Buffer.from(JSON.stringify({ ...data, tags, parent: sha256(body), summary: undefined }));
      // Only an equal text gets the same nonce.
      const nonceKey = Buffer.from(hkdfSync('sha256', key, '', 'antipode.dev/restic-nonce/v1', 32));
      return encrypt(plain, createHmac('sha256', nonceKey).update(plain).digest().subarray(0, 16), key);
    },
    tree: (pack, { offset, length, uncompressed_length }) => {
      const plain = decrypt(pack.subarray(offset, offset + length), key);
      const { data } = treeSchema.safeParse(
        jsonOf(plain && uncompressed_length ? unpack(plain, 'tree') : plain),
      );
      const nodes = data?.nodes ?? [];
      return (
        data && {
          trees: nodes.flatMap(({ subtree }) => subtree ?? []),
          data: nodes.flatMap(({ content }) => content ?? []),
        }
      );
    },
  };
};

const jsonOf = (plain: Uint8Array | undefined): unknown => plain && parseJson(plain);

function unpack(packed: Uint8Array, kind: keyof typeof MAX_UNPACKED): Buffer | undefined {
  try {
    return zstdDecompressSync(packed, { maxOutputLength: MAX_UNPACKED[kind] });
  } catch {
    // It is invalid or too large, and so counts as damaged.
    return undefined;
  }
}

/** @returns undefined if the parameters are invalid */
function deriveKey({ N, r, p, salt }: z.infer<typeof keySchema>, password: string): Buffer | undefined {
  try {
    return scryptSync(password, salt, 64, { N, r, p, maxmem: MAX_MEMORY });
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** The password has 256 random bits, so stretching it protects nothing. docs/design/storage-format.md has the argument. */
const CHEAP = { N: 16, r: 1, p: 1 } as const;

export const isCheapKey = (keyFile: Uint8Array): boolean =>
  Object.entries(CHEAP).every(([name, value]) => numberAt(parseJson(keyFile), name) === value);

/** restic has no such limit, and would try the file whenever its hint does not match exactly one key. */
export const exceedsKeyCost = (keyFile: Uint8Array): boolean =>
  numberAt(parseJson(keyFile), 'N') !== undefined && !costSchema.safeParse(parseJson(keyFile)).success;

export const isCostlyKey = (keyFile: Uint8Array): boolean =>
  !isCheapKey(keyFile) && keySchema.safeParse(parseJson(keyFile)).success;

/** @returns another key file with the same master key and password, or undefined if the password does not open this one */
export type CheapKeyFor = (keyFile: Uint8Array, password: string) => Promise<Uint8Array | undefined>;

export const cheapKeyFor: CheapKeyFor = async (keyFile, password) => {
  const { data: file } = keySchema.safeParse(parseJson(keyFile));
  if (file === undefined) return undefined;
  const { N, r, p } = file;
  // This takes half a second, so it runs outside the event loop.
  const userKey = await new Promise<Buffer>((resolve, reject) =>
    scrypt(password, file.salt, 64, { N, r, p, maxmem: MAX_MEMORY }, (error, key) =>
      error ? reject(error) : resolve(key),
    ),
  ).catch((error: unknown) => (error instanceof RangeError ? undefined : Promise.reject(error)));
  const master = userKey && decrypt(file.data, userKey);
  if (master === undefined) return undefined;
  // A repeated attempt writes the same file, and no other text is ever encrypted with this salt and nonce.
  const derived = Buffer.from(hkdfSync('sha256', master, password, 'antipode.dev/restic-key/v1', 80));
  const [salt, nonce] = [derived.subarray(0, 64), derived.subarray(64)];
  const data = encrypt(master, nonce, scryptSync(password, salt, 64, CHEAP)).toString('base64');
  const fields = { username: 'antipode', kdf: 'scrypt', ...CHEAP, salt: salt.toString('base64'), data };
  for (let attempt = 0; ; attempt += 1) {
    const body = JSON.stringify({ hostname: String(attempt), ...fields });
    if (sha256(body).startsWith(KEY_HINT)) return Buffer.from(body);
  }
};

/** A pack has its blobs, an encrypted header with an entry for each, and the header's length. */
export const packBytes = (blobs: readonly Blob[]): number =>
  blobs.reduce((sum, { length, uncompressed_length }) => sum + length + (uncompressed_length ? 41 : 37), 36);

function encrypt(plain: Uint8Array, nonce: Uint8Array, key: Buffer): Buffer {
  const text = createCipheriv('aes-256-ctr', key.subarray(0, 32), nonce).update(plain);
  return Buffer.concat([nonce, text, macOf(text, nonce, key)]);
}

/** @param key 32 bytes for AES-256-CTR, then 16 each for the two keys of Poly1305-AES */
function decrypt(body: Uint8Array, key: Buffer): Buffer | undefined {
  if (body.length < 32) return undefined;
  const [nonce, text, mac] = [body.subarray(0, 16), body.subarray(16, -16), body.subarray(-16)];
  return Buffer.from(mac).equals(macOf(text, nonce, key))
    ? createDecipheriv('aes-256-ctr', key.subarray(0, 32), nonce).update(text)
    : undefined;
}

/** The first releases of Node.js 26 offer Poly1305 only together with ChaCha20. */
function macOf(text: Uint8Array, nonce: Uint8Array, key: Buffer): Uint8Array {
  const pad = createCipheriv('aes-128-ecb', key.subarray(32, 48), null).update(nonce);
  return poly1305(text, Buffer.concat([key.subarray(48), pad]));
}
