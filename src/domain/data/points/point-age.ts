/**
 * Determines the time as of which a recovery point matches the source. This can be later than its capture time: an
 * unchanged source needs no new point, so data loss is counted from the last check that found no changes.
 */

import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { fromRfc3339, type Instant, type Millis, minutes } from '../../base/time.ts';

export type DatedPoint = Pick<PointStatus, 'capturedAt' | 'confirmedAt'>;

/**
 * Prefers the confirmation time even if the capture time is later, because the capturing replica's clock may have been
 * ahead. Returns undefined if the capture time cannot be parsed.
 */
export const currentAsOf = ({ capturedAt, confirmedAt }: DatedPoint): Instant | undefined =>
  fromRfc3339(capturedAt) === undefined ? undefined : (fromRfc3339(confirmedAt) ?? fromRfc3339(capturedAt));

/** Every point begins with a `confirmedAt`, which says nothing new about the age of its volumes. */
export const confirmedSinceCapture = ({ capturedAt, confirmedAt = '' }: DatedPoint): string | undefined =>
  Date.parse(confirmedAt) > Date.parse(capturedAt) ? confirmedAt : undefined;

/** The tolerated clock skew between replicas. */
const CLOCK_TOLERANCE = minutes(1);

/** True if the point is dated in the future beyond the tolerance, in which case its real age is unknown. */
export const isAhead = (age: Millis): boolean => age + CLOCK_TOLERANCE < 0;

/** When the source was last read for this point. Unlike its age, that ignores volume data that was carried forward. */
export function sourceReadAt(point: DatedPoint): Instant | undefined {
  const [captured, current] = [fromRfc3339(point.capturedAt), currentAsOf(point)];
  return captured !== undefined && current !== undefined && captured > current ? captured : current;
}
