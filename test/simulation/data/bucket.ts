/** An S3 bucket without versioning, and the product's `Store` on it. */
import type { S3StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import { explainS3 } from '../../../src/store/s3-errors.ts';
import { checkKey, checkPrefix, isSegment, type Store } from '../../../src/store/store.ts';
import { NotModelled } from '../kernel/scheduler.ts';
import { RecordCache } from './records.ts';

export class Bucket {
  /** By key, including a store's prefix. To damage an object, replace its body: parsed bodies are cached. */
  readonly objects = new Map<string, Uint8Array>();
  isDown = false;
  /** Uploads are rejected. Reading and deleting still work. */
  isFull = false;
  readonly records = new RecordCache();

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

const unversioned = (): Promise<never> => Promise.reject(new NotModelled('object versions and Object Lock'));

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
    return send({ verb, key, isWrite: UPLOADS.has(verb) || verb === 'remove' }, serve, signal);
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
    remove: (key, signal) => request('remove', key, signal, (path) => void objects.delete(path)),
    versions: { list: unversioned, get: unversioned, restore: unversioned, lock: unversioned },
  };
}
