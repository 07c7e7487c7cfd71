/**
 * The lag and retrieval time of replicators, and what they mean for the scenario's RPO and RTO. An unknown lag never
 * counts as zero. Pure.
 */
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../base/first-few.ts';
import {
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  minutes,
  seconds,
} from '../../base/time.ts';
import { isAhead } from '../points/point-age.ts';

type Dated = Pick<ReplicatorStatus, 'name' | 'safeAsOf'>;

/** The data that is lost if writes end at `until`. Undefined if it is unknown. */
function replicatorLoss({ safeAsOf }: Dated, until: Instant, now: Instant = until): Millis | undefined {
  const safe = fromRfc3339(safeAsOf);
  if (safe === undefined || isAhead(elapsed(safe, now))) return undefined;
  return millis(Math.max(0, elapsed(safe, until)));
}

/** The status is published less often than the lag is measured, so a recent measurement stands for the present. */
const MEASUREMENT_LIFETIME = seconds(30);

/** Undefined if it is unknown. */
export function lagOf(status: ReplicatorStatus, now: Instant): Millis | undefined {
  const observed = fromRfc3339(status.observedAt);
  const isRecent =
    status.state === 'Replicating' && observed !== undefined && elapsed(observed, now) < MEASUREMENT_LIFETIME;
  return replicatorLoss(status, isRecent ? observed : now, now);
}

export function describeLag(status: ReplicatorStatus, now: Instant): string {
  const lag = lagOf(status, now);
  return lag === undefined ? 'unknown' : `${status.estimated === true ? 'about ' : ''}${formatDuration(lag)}`;
}

/** Names the replicators that would lose more than `limit`, or an unknown amount. Undefined if there are none. */
export function describeLagging(
  replicators: readonly Dated[] | undefined,
  limit: Millis,
  until: Instant,
  now: Instant = until,
): string | undefined {
  const texts = (replicators ?? []).flatMap((replicator) => {
    const loss = replicatorLoss(replicator, until, now);
    if (loss === undefined) return [`the lag of replicator ${replicator.name} is unknown`];
    return loss > limit ? [`replicator ${replicator.name} lags by more than ${formatDuration(limit)}`] : [];
  });
  return texts.length === 0 ? undefined : texts.join('; ');
}

/** The longest standard retrieval that Amazon S3 documents for each class, slowest first. */
const RETRIEVAL_TIMES: readonly (readonly [storageClass: string, time: Millis])[] = [
  ['DEEP_ARCHIVE', minutes(12 * 60)],
  ['GLACIER', minutes(5 * 60)],
];

/**
 * Compares the time to retrieve a bucket's archived objects with the RTO.
 * @param counts the number of objects by storage class
 */
export function retrievalWarning(
  counts: ReadonlyMap<string, number>,
  rto: Millis,
): ReplicatorStatus['warning'] {
  const [storageClass, time] = RETRIEVAL_TIMES.find(([name]) => counts.has(name)) ?? [];
  if (storageClass === undefined || time === undefined || time <= rto) return undefined;
  const message = `the copy has ${counted(counts.get(storageClass) ?? 0, 'object')} in ${storageClass}, and a retrieval takes up to ${formatDuration(time)}, longer than the RTO of ${formatDuration(rto)}. Change the bucket's lifecycle rules`;
  return { reason: 'RetrievalTooSlow', message };
}
