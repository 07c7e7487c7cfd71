/** The operations on a replicated bucket that both modes of replication share. */
import type { BucketLocation, ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import {
  between,
  type Clock,
  millis,
  minutes,
  parseDuration,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { EPOCH_KEY } from '../../../domain/data/mover/task.ts';
import { retrievalWarning } from '../../../domain/data/replicators/lag.ts';
import { failed, finished, type Progress, type ReplicatorDeps, type Subject } from '../replicator.ts';
import type { Bucket } from './bucket-access.ts';

export const openBucket = (
  location: BucketLocation,
  { replicatorServices: services }: ReplicatorDeps,
): Bucket => services.openBucket(location, services.secrets);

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
