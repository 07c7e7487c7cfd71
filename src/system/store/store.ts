/**
 * A store holds recovery points as objects under flat keys. The interface offers only what a bucket offers,
 * so that both a directory and S3 can implement it.
 */
import type { ObjectLockSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { Instant, Millis } from '../../domain/base/time.ts';
import type { Scope } from '../../domain/data/mover/bucket-policy.ts';
import type { Keyring, RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import type { RateLimiter } from './rate-limit.ts';

export type Body = Uint8Array | undefined;

export interface Store {
  /**
   * Names the store in messages: `file:///var/lib/antipode/points` or `s3://bucket/prefix/ at https://…`.
   * It is unique for each location and never contains credentials.
   */
  readonly location: string;
  /**
   * Writes the whole object or nothing; the object is durable when the promise resolves.
   * @param limiter limits the write rate. Default: unlimited.
   * @throws StoreError
   */
  put(key: string, body: Uint8Array, signal: AbortSignal, limiter?: RateLimiter): Promise<void>;
  /**
   * Like `put`, for a body that is too large to hold in memory. If `chunks` throws, nothing is written.
   * @throws StoreError, and whatever `chunks` throws
   */
  putStream(
    key: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    limiter?: RateLimiter,
  ): Promise<void>;
  /**
   * Like `put`, but writes only if the key does not exist, even with concurrent writers. On an S3 server without
   * conditional writes the last concurrent writer wins and all get true, so read the key back before relying on it.
   * @returns false if the key exists; it may hold this same body, from an attempt whose response was lost
   * @throws StoreError
   */
  create(key: string, body: Uint8Array, signal: AbortSignal): Promise<boolean>;
  /**
   * Copies `from` to `to` without passing the bytes through this process. The two are independent afterwards.
   * @returns false if `from` does not exist. @throws StoreError
   */
  copy(from: string, to: string, signal: AbortSignal): Promise<boolean>;
  /** @returns undefined if the key does not exist. @throws StoreError, also for a file that exceeds limits.ts */
  get(key: string, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /**
   * Reads part of an object. The result is shorter than requested, or empty, if the object ends first.
   * @returns undefined if the key does not exist. @throws StoreError
   */
  getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Lists the keys that start with `prefix`, sorted. @throws StoreError */
  list(prefix: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Like `list`, with the size of each object. Absent unless the store is an S3 bucket. @throws StoreError */
  readonly sizes?: (prefix: string, signal: AbortSignal) => Promise<ReadonlyMap<string, number | undefined>>;
  /** Answers from an earlier call, or else calls `get`. Only the operator has it. See recent-reads.ts. */
  readonly recall?: (key: string, maxAge: Millis, get: () => Promise<Body>) => Promise<Body>;
  /** Removing a missing key is not an error. @throws StoreError */
  remove(key: string, signal: AbortSignal): Promise<void>;
  /** The recovery key for what is stored here. The store itself neither encrypts nor decrypts. Default: no key. */
  readonly keyring?: KeyringReader;
  /** Creates a missing recovery key, but only in the operator. @returns why there is none, and the fix */
  readonly ensureKey?: (signal: AbortSignal) => Promise<string | undefined>;
  /** Whether the upgrade from 0.5.0 has copied the points at another location to this store. */
  readonly succeeds?: (location: string) => boolean;
  /** Absent unless the store is an S3 bucket. */
  readonly versions?: Versions;
  /** The algorithm with which an S3 server reports that it has encrypted an object, if any. @throws StoreError */
  readonly serverEncryption?: (key: string, signal: AbortSignal) => Promise<string | undefined>;
  /** Absent unless the store is an S3 bucket. @throws StoreError */
  readonly history?: (signal: AbortSignal) => Promise<History>;
  /** Where the bucket is, if its service reports that, as Google does. @throws StoreError */
  readonly region?: (signal: AbortSignal) => Promise<string | undefined>;
  /** Absent unless the store is an S3 bucket with a key in a Secret. Call it through region-credentials.ts. */
  readonly issue?: Issue;
}

/** What a bucket keeps of an overwritten object. A fact that the credentials may not read is undefined. */
export interface History {
  readonly hasVersions: boolean | undefined;
  /** Set if it has Object Lock: the mode of its default retention, or else Compliance. */
  readonly lockMode: ObjectLockSpec['mode'] | undefined;
}

/**
 * Obtains temporary credentials.
 * @returns why the store cannot issue any, but only if it never has. @throws StoreError
 */
export type Issue = (request: IssueRequest, signal: AbortSignal) => Promise<Issued | string>;

export interface IssueRequest {
  readonly scope: Scope;
  /** At least an hour. The store may grant less. */
  readonly life: Millis;
  /** Writes nothing to the store, and so binds no other process. */
  readonly isUnrecorded?: boolean;
}

export interface Issued {
  readonly credentials: Record<'accessKeyId' | 'secretAccessKey' | 'sessionToken', string>;
  /** By the server's clock. */
  readonly expiresAt: Instant;
}

/** One version of an object in a versioned bucket, or the marker that its deletion left. */
export interface Version {
  readonly key: string;
  readonly id: string;
  /** By the server's clock. It may be later than the write: Ceph resets it whenever the version is locked. */
  readonly at: Instant;
  readonly isDeleteMarker: boolean;
  readonly isLatest: boolean;
}

/** Every method throws StoreError. */
export interface Versions {
  /** The versions of one key are newest first, but delete markers may be anywhere among them. */
  list(prefix: string, signal: AbortSignal): Promise<readonly Version[]>;
  get(version: Version, signal: AbortSignal): Promise<Uint8Array>;
  /** Makes a copy of the version the current object. */
  restore(version: Version, signal: AbortSignal): Promise<void>;
  /** Makes the version indestructible until at least `until`. */
  lock(version: Version, mode: ObjectLockSpec['mode'], until: Instant, signal: AbortSignal): Promise<void>;
}

/** Returns undefined if no recovery key is installed. Throws StoreError or KubeError. */
export type KeyringReader = (signal: AbortSignal) => Promise<Keyring | undefined>;

export interface ByteRange {
  readonly offset: number;
  /** Above 0. */
  readonly length: number;
}

/** Reads one byte, which providers bill at a twelfth of the price of a listing. @throws StoreError */
export const exists = async (store: Store, key: string, signal: AbortSignal): Promise<boolean> =>
  (await store.getRange(key, { offset: 0, length: 1 }, signal)) !== undefined;

/**
 * The key for new data. The operator creates a missing one, because a move may need it before any capture.
 * @returns undefined only for a command that was given no key
 * @throws StoreError, KubeError
 */
export async function currentKey(store: Store, signal: AbortSignal): Promise<RecoveryKey | undefined> {
  const obstacle = await store.ensureKey?.(signal);
  if (obstacle !== undefined) throw new StoreError('StoreMisconfigured', obstacle);
  return (await store.keyring?.(signal))?.keys[0];
}

/** Like {@link currentKey}, for data that is never written without a key. @throws StoreError, KubeError */
export async function requiredKey(store: Store, signal: AbortSignal): Promise<RecoveryKey> {
  const key = await currentKey(store, signal);
  if (key !== undefined) return key;
  throw new StoreError('StoreMisconfigured', 'no recovery key is installed: run kubectl dr key install FILE');
}

/** Wraps a store so that `put` and `putStream` write no faster than `limiter` allows. */
export function rateLimited(store: Store, limiter: RateLimiter | undefined): Store {
  if (limiter === undefined) return store;
  return {
    ...store,
    put: (key, body, signal) => store.put(key, body, signal, limiter),
    putStream: (key, chunks, signal) => store.putStream(key, chunks, signal, limiter),
  };
}

export type StoreErrorCode =
  | 'StoreFull' // no space or quota left
  | 'StoreReadOnly' // permission denied, read-only file system
  | 'StoreNotFound' // the directory or bucket itself is missing and cannot be created
  | 'StoreUnauthorized' // credentials are missing, unknown, expired, or the clocks differ too much for them
  | 'StoreMisconfigured' // the scenario's settings are wrong: region, certificate, encryption
  | 'StoreBusy' // the server is throttling requests
  | 'StoreUnavailable'; // it cannot be reached, or any other input/output error

/** The message names the location and gives the fix. */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;

  constructor(code: StoreErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

const SEGMENT = /^[A-Za-z0-9_][A-Za-z0-9._-]*$/;

export class InvalidKeyError extends Error {
  override readonly name = 'InvalidKeyError';
  readonly code = 'InvalidKey';
}

/** Whether `name` may be one part of a key: no `..`, nothing hidden, nothing that needs escaping anywhere. */
export const isSegment = (name: string): boolean => SEGMENT.test(name);

/** Returns the key. @throws InvalidKeyError unless `key` is a relative path of plain names: no `..`, no leading slash, no hidden file */
export function checkKey(key: string): string {
  if (key.split('/').every(isSegment)) return key;
  throw new InvalidKeyError(
    `"${key}" is not a valid store key: use names of letters, digits, ".", "_" and "-", joined by "/"`,
  );
}

/** @throws InvalidKeyError if the folder part of `prefix` is not a valid key */
export function checkPrefix(prefix: string): void {
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  if (folder !== '') checkKey(folder.slice(0, -1));
}

/** It reads no Secret and opens no connection. */
export function refusingStore(location: string, error: StoreError): Store {
  const refuse = (): Promise<never> => Promise.reject(error);
  const reads = { get: refuse, getRange: refuse, list: refuse };
  const writes = { put: refuse, putStream: refuse, create: refuse, copy: refuse, remove: refuse };
  const versions = { list: refuse, get: refuse, restore: refuse, lock: refuse };
  return { location, ...reads, ...writes, versions };
}
