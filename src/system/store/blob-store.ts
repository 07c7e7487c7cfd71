/**
 * What the Azure and Google stores share: keys, prefixes, rate limits, retries, credential rotation and error messages.
 * Each service only supplies a `BlobClient`.
 */
import { Readable } from 'node:stream';
import { textAt } from '../../api/fields.ts';
import { minutes } from '../../domain/base/time.ts';
import { orAborted, withinDeadline } from '../runtime/deadline.ts';
import { notingErrors } from '../runtime/read-limited.ts';
import { type Download, readDownload } from './limits.ts';
import { paced } from './rate-limit.ts';
import { retrying } from './retry.ts';
import type { S3Deps } from './s3.ts';
import { type AccessSetup, createAccess, withFreshCredentials } from './secrets.ts';
import {
  type ByteRange,
  checkKey,
  checkPrefix,
  isSegment,
  type Store,
  StoreError,
  type StoreErrorCode,
} from './store.ts';

/** Names include the store's prefix. Every method throws the SDK's errors, and does not retry. */
export interface BlobClient {
  /** @param isNew fail if the object exists */
  put(name: string, body: Uint8Array, isNew: boolean, signal: AbortSignal): Promise<unknown>;
  putStream(name: string, body: Readable, signal: AbortSignal): Promise<unknown>;
  get(name: string, range: ByteRange | undefined, signal: AbortSignal): Promise<Download>;
  copy(from: string, to: string, signal: AbortSignal): Promise<unknown>;
  /** Returns one page. */
  list(
    prefix: string,
    token: string | undefined,
    signal: AbortSignal,
  ): Promise<{ readonly names: readonly string[]; readonly next: string | undefined }>;
  remove(name: string, signal: AbortSignal): Promise<unknown>;
  /** Absent for Azure, where only the management API knows an account's region. */
  region?(prefix: string): Promise<string | undefined>;
}

export interface BlobService {
  readonly location: string;
  /** The store's field in the spec, for messages. */
  readonly field: string;
  readonly prefix: string | undefined;
  /** The HTTP status of an SDK error; undefined if there was no response. */
  readonly statusOf: (error: unknown) => number | undefined;
  /** Whether a 404 is about the object rather than the bucket. */
  readonly isMissingObject: (error: unknown) => boolean;
  /** The role that grants access, for messages. */
  readonly role: string;
}

/** Neither SDK has an idle timeout. This ends a request that hangs, and is ample for the few MiB that one carries. */
const REQUEST_TIMEOUT = minutes(2);

export function blobStore<Credentials extends object>(
  service: BlobService & AccessSetup<Credentials, BlobClient>,
  deps: Pick<S3Deps, 'clock' | 'random'>,
): Store {
  const { location, statusOf, isMissingObject } = service;
  const access = createAccess(service, deps.clock);
  const folder = service.prefix === undefined ? '' : `${service.prefix}/`;
  const nameOf = (key: string): string => folder + checkKey(key);
  const isRejection = (error: unknown): boolean => [401, 403].includes(statusOf(error) ?? 0);
  const isTransient = (error: unknown): boolean =>
    !(error instanceof StoreError) && [408, 429, 500, 502, 503, 504, undefined].includes(statusOf(error));
  const request = async <T>(
    work: (client: BlobClient, signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
    expected: (error: unknown) => { readonly value: T } | false = () => false,
  ): Promise<T> => {
    const attempt = (client: BlobClient) =>
      withinDeadline(deps.clock, REQUEST_TIMEOUT, signal, (bounded) =>
        orAborted(work(client, bounded), bounded),
      );
    const withCredentials = () => withFreshCredentials(access, isRejection, attempt, signal);
    try {
      return await retrying(withCredentials, isTransient, deps, signal);
    } catch (error) {
      signal.throwIfAborted();
      const result = expected(error);
      if (result === false) throw explain(error, service);
      return result.value;
    }
  };
  const download = async (key: string, range: ByteRange | undefined, signal: AbortSignal) => {
    const name = nameOf(key);
    return request<Uint8Array | undefined>(
      async (client, bounded) => readDownload(key, await client.get(name, range, bounded)),
      signal,
      (error) =>
        statusOf(error) === 416
          ? { value: new Uint8Array() }
          : isMissingObject(error) && { value: undefined },
    );
  };
  /** A stream can be read only once, so it is not retried here. */
  const putStream: Store['putStream'] = async (key, chunks, signal, limiter) => {
    const name = nameOf(key);
    const client = await access.connected(signal);
    const sourceErrors: unknown[] = [];
    const source = notingErrors(paced(chunks, limiter, signal), sourceErrors);
    const body = Readable.from(source, { objectMode: false });
    try {
      await orAborted(client.putStream(name, body, signal), signal);
    } catch (error) {
      signal.throwIfAborted();
      throw sourceErrors.length > 0 ? sourceErrors[0] : explain(error, service);
    } finally {
      body.destroy();
    }
  };
  return {
    location,
    putStream,
    put: async (key, body, signal, limiter) => {
      const name = nameOf(key);
      if (limiter !== undefined) await putStream(key, Readable.from([body]), signal, limiter);
      else await request((client, bounded) => client.put(name, body, false, bounded), signal);
    },
    create: async (key, body, signal) => {
      const name = nameOf(key);
      return request(
        (client, bounded) => client.put(name, body, true, bounded).then(() => true),
        signal,
        (error) => [409, 412].includes(statusOf(error) ?? 0) && { value: false },
      );
    },
    copy: async (from, to, signal) => {
      const [source, target] = [nameOf(from), nameOf(to)];
      return request(
        (client, bounded) => client.copy(source, target, bounded).then(() => true),
        signal,
        (error) => isMissingObject(error) && { value: false },
      );
    },
    get: (key, signal) => download(key, undefined, signal),
    getRange: download,
    region: (signal) =>
      request(
        async (client) => client.region?.(folder),
        signal,
        // An emulator or a proxy may not serve this request.
        (error) => [400, 403, 404, 405, 501].includes(statusOf(error) ?? 0) && { value: undefined },
      ),
    list: async (prefix, signal) => {
      checkPrefix(prefix);
      const keys: string[] = [];
      let token: string | undefined;
      do {
        const page = await request((client, bounded) => client.list(folder + prefix, token, bounded), signal);
        for (const name of page.names) keys.push(name.slice(folder.length));
        token = page.next;
      } while (token !== undefined);
      return keys.filter((key) => key.split('/').every(isSegment)).toSorted();
    },
    remove: async (key, signal) => {
      const name = nameOf(key);
      await request(
        (client, bounded) => client.remove(name, bounded),
        signal,
        (error) => isMissingObject(error) && { value: undefined },
      );
    },
  };
}

function explain(error: unknown, { location, field, role, statusOf }: BlobService): StoreError {
  if (error instanceof StoreError) return error;
  const denied = [
    'StoreUnauthorized',
    `access was denied: check ${field}.credentialsSecret, or grant the operator's identity the role ${role}`,
  ] as const;
  const busy = ['StoreBusy', 'the service is throttling requests; they are retried'] as const;
  const byStatus: Readonly<Record<number, readonly [StoreErrorCode, string]>> = {
    401: denied,
    403: denied,
    404: ['StoreNotFound', `it does not exist: create it, or correct ${field}`],
    429: busy,
    503: busy,
  };
  const [code, advice] = byStatus[statusOf(error) ?? 0] ?? [
    'StoreUnavailable',
    `the request failed: check ${field}, the network and the operator's identity`,
  ];
  const [detail] = (textAt(error, 'message') ?? String(error)).split('\n');
  return new StoreError(code, `${location}: ${advice} (${detail?.slice(0, 300)})`, { cause: error });
}
