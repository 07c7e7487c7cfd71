/** The operator's own access to a replicated bucket, and what both modes of replication do with it. */
import type { BucketLocation, ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { EPOCH_KEY, REPLICATOR_FOLDER } from '../../domain/mover/task.ts';
import { retrievalWarning } from '../../domain/replicators/retrieval.ts';
import {
  between,
  type Clock,
  type Instant,
  instant,
  millis,
  minutes,
  parseDuration,
  seconds,
  type Tick,
} from '../../domain/time.ts';
import { listPage, requester, s3Store } from '../../store/s3.ts';
import { s3Access } from '../../store/s3-access.ts';
import { failed, finished, type Progress, type ReplicatorDeps, type Subject } from '../replicator.ts';

export interface BucketObject {
  readonly key: string;
  readonly size: number | undefined;
  readonly etag: string | undefined;
  readonly storageClass: string;
  readonly modifiedAt: Instant;
}

/** All methods throw StoreError. */
export interface Bucket {
  readonly location: string;
  /** @returns undefined if there is no such object */
  readNumber(key: string, signal: AbortSignal): Promise<number | undefined>;
  writeNumber(key: string, value: number, signal: AbortSignal): Promise<void>;
  /** @returns undefined if the bucket has no versions */
  versionOf(key: string, signal: AbortSignal): Promise<string | undefined>;
  /** Lists the application's objects. */
  page(
    token: string | undefined,
    signal: AbortSignal,
  ): Promise<{ readonly objects: readonly BucketObject[]; readonly next: string | undefined }>;
}

export function openBucket(
  location: BucketLocation,
  { clock, replicatorServices: { secrets, random, proxyFor } }: ReplicatorDeps,
): Bucket {
  const deps = { clock, secrets, random, proxyFor };
  const store = s3Store(location, deps);
  const requestWith = requester(location, s3Access(location, secrets, clock, proxyFor), deps);
  const folder = {
    Bucket: location.bucket,
    Prefix: location.prefix === undefined ? '' : `${location.prefix}/`,
  };
  return {
    location: store.location,
    readNumber: async (key, signal) => {
      const body = await store.getRange(key, { offset: 0, length: 32 }, signal);
      return Number(Buffer.from(body ?? []).toString()) || undefined;
    },
    writeNumber: (key, value, signal) => store.put(key, Buffer.from(String(value)), signal),
    versionOf: async (key, signal) => {
      const { VersionId } = await requestWith(signal)(({ library, client }) =>
        client.send(
          new library.HeadObjectCommand({ Bucket: location.bucket, Key: `${folder.Prefix}${key}` }),
          { abortSignal: signal },
        ),
      );
      return VersionId === 'null' ? undefined : VersionId;
    },
    page: async (token, signal) => {
      const { objects, next } = await listPage(folder, token, requestWith(signal), signal);
      const listed = objects.map(({ Key = '', Size, ETag, LastModified, StorageClass = 'STANDARD' }) => ({
        key: Key.slice(folder.Prefix.length),
        size: Size,
        etag: ETag,
        modifiedAt: instant(LastModified?.getTime() ?? 0),
        storageClass: StorageClass,
      }));
      return { objects: listed.filter(({ key }) => !key.startsWith(`${REPLICATOR_FOLDER}/`)), next };
    },
  };
}

/** Writing the epoch also shows that the bucket accepts writes. @throws StoreError */
export async function promoteBucket(
  bucket: Bucket,
  { epoch }: Subject,
  signal: AbortSignal,
): Promise<Progress> {
  if (((await bucket.readNumber(EPOCH_KEY, signal)) ?? 0) > epoch)
    return failed(`a later move has promoted ${bucket.location}`);
  await bucket.writeNumber(EPOCH_KEY, epoch, signal);
  return finished(`${bucket.location} accepts writes`);
}

/** @throws StoreError */
export async function checkReadable(bucket: Bucket, signal: AbortSignal): Promise<Progress> {
  await bucket.page(undefined, signal);
  return finished(`${bucket.location} can be listed; the DR test has no copy of it`);
}

export const SCAN_INTERVAL = minutes(60);
export const SCAN_BUDGET = seconds(2);

/** Looks for archived objects once an hour. Each call continues the listing for a moment. It throws StoreError. */
export function archiveScanner(
  bucket: Bucket,
  { spec }: Subject,
  clock: Clock,
): (signal: AbortSignal) => Promise<ReplicatorStatus['warning']> {
  let last: { readonly at: Tick; readonly warning: ReplicatorStatus['warning'] } | undefined;
  let counts = new Map<string, number>();
  let token: string | undefined;
  const isDue = (): boolean => last === undefined || between(last.at, clock.tick()) > SCAN_INTERVAL;
  return async (signal) => {
    const startedAt = clock.tick();
    while (isDue() && between(startedAt, clock.tick()) < SCAN_BUDGET) {
      const { objects, next } = await bucket.page(token, signal);
      for (const { storageClass } of objects) counts.set(storageClass, (counts.get(storageClass) ?? 0) + 1);
      token = next;
      if (next !== undefined) continue;
      last = {
        at: clock.tick(),
        warning: retrievalWarning(counts, parseDuration(spec.objectives.rto) ?? millis(0)),
      };
      counts = new Map();
    }
    return last?.warning;
  };
}
