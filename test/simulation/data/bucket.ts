/** A versioned S3 bucket, and the product's `Store` on it. */

import type { S3StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import { instant } from '../../../src/domain/base/time.ts';
import type { Scope } from '../../../src/domain/data/mover/bucket-policy.ts';
import { explainS3 } from '../../../src/system/store/s3-errors.ts';
import {
  checkKey,
  checkPrefix,
  isSegment,
  type Store,
  type Version,
} from '../../../src/system/store/store.ts';
import { RecordCache } from './records.ts';

const MODELLED_PACK_BYTES = 73;

interface StoredVersion {
  readonly at: number;
  /** Undefined for a delete marker. */
  readonly body: Uint8Array | undefined;
}

/** The current objects. Each `set` and `delete` adds a version, and no version is ever destroyed. */
class VersionedObjects extends Map<string, Uint8Array> {
  /** By key, oldest first. */
  readonly versions = new Map<string, StoredVersion[]>();
  readonly #now: () => number;

  constructor(now: () => number) {
    super();
    this.#now = now;
  }

  override set(key: string, body: Uint8Array): this {
    this.#addVersion(key, body);
    return super.set(key, body);
  }

  override delete(key: string): boolean {
    if (this.has(key)) this.#addVersion(key, undefined);
    return super.delete(key);
  }

  override clear(): void {
    for (const key of this.keys()) this.delete(key);
  }

  #addVersion(key: string, body: Uint8Array | undefined): void {
    const versions = this.versions.get(key) ?? [];
    versions.push({ at: this.#now(), body });
    this.versions.set(key, versions);
  }
}

export class Bucket {
  /** By key, including a store's prefix. To damage an object, replace its body: parsed bodies are cached. */
  readonly objects: VersionedObjects;
  isDown = false;
  /** Uploads are rejected. Reading and deleting still work. */
  isFull = false;
  readonly now: () => number;
  readonly records = new RecordCache();
  /** What temporary credentials may do, by access key ID. They never expire. */
  readonly sessions = new Map<string, Scope>();

  /** @param now the server's clock, in epoch milliseconds */
  constructor(now: () => number) {
    this.now = now;
    this.objects = new VersionedObjects(now);
  }

  /** Leaves a delete marker. */
  delete(key: string): void {
    this.objects.delete(key);
  }

  /** Sorted. */
  keys(prefix: string): string[] {
    const keys: string[] = [];
    for (const key of this.objects.keys()) if (key.startsWith(prefix)) keys.push(key);
    return keys.toSorted();
  }
}

export interface StoreCall {
  readonly verb: string;
  /** Without the store's prefix. */
  readonly key: string;
  readonly isWrite: boolean;
}

/**
 * Carries a request to the bucket. `work` throws StoreError if the bucket is down or full. It may run again: the
 * real store retries an unreachable bucket with `retrying`, which is left to this function.
 */
export type Send = <T>(call: StoreCall, work: () => T, signal: AbortSignal) => Promise<T>;

const UPLOADS: ReadonlySet<string> = new Set(['put', 'create', 'copy']);
const PACED_BYTES = 64 * 1024;

export function bucketStore(bucket: Bucket, spec: S3StoreSpec, send: Send): Store {
  const { objects } = bucket;
  const folder = spec.prefix === undefined ? '' : `${spec.prefix}/`;
  const refusal = (code: string): unknown => explainS3(Object.assign(new Error(code), { code }), spec);
  const request = async <T>(verb: string, key: string, signal: AbortSignal, work: (path: string) => T) => {
    if (verb === 'list') checkPrefix(key);
    else checkKey(key);
    signal.throwIfAborted();
    const serve = (): T => {
      if (bucket.isDown) throw refusal('ECONNREFUSED');
      if (bucket.isFull && UPLOADS.has(verb)) throw refusal('QuotaExceeded');
      return work(folder + key);
    };
    return send({ verb, key, isWrite: verb !== 'get' && verb !== 'list' }, serve, signal);
  };
  const put: Store['put'] = async (key, body, signal, limiter) => {
    if (limiter !== undefined)
      for (let left = body.length; left > 0; left -= PACED_BYTES)
        await limiter.take(Math.min(left, PACED_BYTES), signal);
    await request('put', key, signal, (path) => objects.set(path, new Uint8Array(body)));
  };
  const read = (path: string, start?: number, end?: number): Uint8Array | undefined => {
    const body = objects.get(path);
    return body && new Uint8Array(body.subarray(start, end));
  };
  const versionsOf = (path: string): Version[] =>
    (objects.versions.get(path) ?? [])
      .map(({ at, body }, index, all) => ({
        key: path.slice(folder.length),
        id: String(index),
        at: instant(at),
        isDeleteMarker: body === undefined,
        isLatest: index === all.length - 1,
      }))
      .toReversed();
  const bodyOf = ({ key, id }: Version): Uint8Array => {
    const body = objects.versions.get(folder + key)?.[Number(id)]?.body;
    if (body === undefined) throw refusal('NoSuchVersion');
    return new Uint8Array(body);
  };
  return {
    location: `s3://${spec.bucket}/${folder}${spec.endpoint === undefined ? '' : ` at ${spec.endpoint}`}`,
    put,
    putStream: async (key, chunks, signal, limiter) => {
      const parts: Uint8Array[] = [];
      for await (const chunk of chunks) parts.push(chunk);
      await put(key, Buffer.concat(parts), signal, limiter);
    },
    create: (key, body, signal) =>
      request('create', key, signal, (path) => {
        if (objects.has(path)) return false;
        objects.set(path, new Uint8Array(body));
        return true;
      }),
    copy: async (from, to, signal) => {
      checkKey(from);
      return request('copy', to, signal, (path) => {
        const body = read(folder + from);
        if (body !== undefined) objects.set(path, body);
        return body !== undefined;
      });
    },
    get: (key, signal) => request('get', key, signal, read),
    getRange: (key, { offset, length }, signal) =>
      request('get', key, signal, (path) => read(path, offset, offset + length)),
    list: (prefix, signal) =>
      request('list', prefix, signal, (path) =>
        bucket
          .keys(path)
          .map((key) => key.slice(folder.length))
          .filter((key) => key.split('/').every(isSegment)),
      ),
    sizes: (prefix, signal) =>
      request('list', prefix, signal, (path) => {
        // A modelled index lists each pack with one empty blob.
        const sizeOf = (key: string) =>
          key.includes('/data/') ? MODELLED_PACK_BYTES : objects.get(key)?.length;
        return new Map(bucket.keys(path).map((key) => [key.slice(folder.length), sizeOf(key)]));
      }),
    remove: (key, signal) => request('remove', key, signal, (path) => bucket.delete(path)),
    // Like a session that the operator already has, it takes no time.
    issue: async ({ scope, life }) => {
      if (bucket.isDown) throw refusal('ECONNREFUSED');
      const [accessKeyId, below] = [`session ${bucket.sessions.size}`, (start: string) => folder + start];
      const {
        read: [first, ...others],
        write = [],
        remove = [],
      } = scope;
      bucket.sessions.set(accessKeyId, {
        read: [below(first), ...others.map(below)],
        write: write.map(below),
        remove: remove.map(below),
      });
      return {
        credentials: { accessKeyId, secretAccessKey: 'secret', sessionToken: 'token' },
        expiresAt: instant(bucket.now() + life),
      };
    },
    versions: {
      list: (prefix, signal) =>
        request('list', prefix, signal, (path) =>
          [...objects.versions.keys()]
            .filter((key) => key.startsWith(path))
            .toSorted()
            .flatMap(versionsOf),
        ),
      get: (version, signal) => request('get', version.key, signal, () => bodyOf(version)),
      restore: (version, signal) =>
        request('copy', version.key, signal, (path) => void objects.set(path, bodyOf(version))),
      // Every version is already indestructible, so this only checks that it exists.
      lock: (version, _mode, _until, signal) =>
        request('lock', version.key, signal, () => void bodyOf(version)),
    },
  };
}
