/** Compares the time to retrieve a bucket's archived objects with the RTO. Pure. */
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../base/counted.ts';
import { formatDuration, type Millis, minutes } from '../../base/time.ts';

/** The longest standard retrieval that Amazon S3 documents for each class, slowest first. */
const RETRIEVAL_TIMES: readonly (readonly [storageClass: string, time: Millis])[] = [
  ['DEEP_ARCHIVE', minutes(12 * 60)],
  ['GLACIER', minutes(5 * 60)],
];

/** @param counts the number of objects by storage class */
export function retrievalWarning(
  counts: ReadonlyMap<string, number>,
  rto: Millis,
): ReplicatorStatus['warning'] {
  const [storageClass, time] = RETRIEVAL_TIMES.find(([name]) => counts.has(name)) ?? [];
  if (storageClass === undefined || time === undefined || time <= rto) return undefined;
  const message = `the copy has ${counted(counts.get(storageClass) ?? 0, 'object')} in ${storageClass}, and a retrieval takes up to ${formatDuration(time)}, longer than the RTO of ${formatDuration(rto)}. Change the bucket's lifecycle rules`;
  return { reason: 'RetrievalTooSlow', message };
}
