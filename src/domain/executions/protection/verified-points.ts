/** Finds a scenario's newest verified recovery point, and explains why there is no usable one. Pure. */
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { counted } from '../../base/first-few.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { sourceReadAt } from '../../data/points/point-age.ts';
import {
  isDataElsewhere,
  isIntact,
  isUnreadable,
  isVerified,
  isVerifiedFor,
} from '../../data/points/point-data.ts';
import { newestFirst } from '../../data/points/point-order.ts';

/** Ignores where the volume data is, because a point's objects can be dry-run in any region. */
export const newestVerified = (points: readonly PointStatus[]): PointStatus | undefined =>
  newestFirst(points.filter(isVerified))[0];

/**
 * Whether a capture would make up for damage: to the volume data of the current point, or to a whole point that was
 * captured after the source was last read for the current one.
 */
export function needsRepair(points: readonly PointStatus[], current: PointStatus | undefined): boolean {
  if (current?.damage !== undefined) return true;
  const [newest] = newestFirst(points);
  if (newest === undefined || !isUnreadable(newest)) return false;
  return ((current && sourceReadAt(current)) ?? 0) < (fromRfc3339(newest.capturedAt) ?? 0);
}

/** Returns a message if there are verified points but all of their volume data is in other regions. */
export function explainDataElsewhere(points: readonly PointStatus[], region: string): string | undefined {
  const newest = newestVerified(points);
  if (newest === undefined || points.some((point) => isVerifiedFor(point, region))) return undefined;
  return `no recovery point is verified for ${region} yet: the volume data of ${newest.name} is in ${newest.dataRegion ?? 'another region'}`;
}

/** The point of the history that loses least, unless a newer point may be readable. A failover only uses it by name. */
export function lastResortPoint(points: readonly PointStatus[], region: string): PointStatus | undefined {
  const newest = newestFirst(points).find(
    (point) =>
      !isDataElsewhere(point, region) && (point.historyOnly ? isIntact(point) : !isUnreadable(point)),
  );
  return newest?.historyOnly ? newest : undefined;
}

/** Returns a message if there are points but none is verified. */
export function explainUnverifiedPoints(points: readonly PointStatus[], region: string): string | undefined {
  const [newest, ...others] = newestFirst(
    points.filter((one) => !one.historyOnly && !isUnreadable(one) && !isDataElsewhere(one, region)),
  );
  if (newest === undefined || points.some(isVerified)) return undefined;
  const more = others.length === 0 ? '' : ` and ${counted(others.length, 'older point')}`;
  return `no recovery point has been verified against the source yet. The store has ${newest.name} from ${newest.capturedAt}${more}: a manually created DRExecution can use it after reading it back in full, but an automatic failover cannot`;
}
