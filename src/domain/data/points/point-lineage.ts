/**
 * Chooses the earlier points that a new one is compared with: those whose data the running application has inherited.
 * After a failover to an older point, the points that it passed over are not among them. Pure.
 */
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { isVerified, wasVerified } from './point-data.ts';
import { newestFirst } from './point-order.ts';
import { LARGEST_POINT_WINDOW } from './retention.ts';

export interface Ancestor
  extends Pick<PointStatus, 'name' | 'sequence' | 'capturedAt' | 'confirmedAt' | 'objects' | 'store'> {
  /** The application has moved since, so its volumes are new and its namespaces may have other names. */
  readonly isBeforeMove?: true;
}

export type Arrival = Pick<Placement, 'departure' | 'startedAt'>;

/**
 * @param arrival the move that brought the application to this region, if any
 * @returns newest first
 */
export function lineageOf(
  points: readonly PointStatus[],
  region: string,
  arrival: Arrival | undefined,
): readonly Ancestor[] {
  const ordered = newestFirst(points);
  const verified = ordered.filter(isVerified);
  // Points that were adopted from the store, or whose capture was interrupted, are better than none.
  const local = ordered.filter(({ sourceRegion }) => sourceRegion === region);
  if (arrival?.departure === undefined) {
    if (verified.length > 0) return verified;
    if (local.length > 0 || arrival === undefined) return local;
    // A user has chosen this region, and only the other one's points are left.
    return ordered.filter(wasVerified).map((point) => ({ ...point, isBeforeMove: true as const }));
  }
  const { departure, startedAt } = arrival;
  const index = ordered.findIndex(({ name }) => name === departure.recoveryPoint);
  if (index < 0 && verified.length > 0) return verified;
  const since =
    verified.length > 0
      ? verified
      : local.filter(({ historyOnly, capturedAt }) => !historyOnly && capturedAt > startedAt);
  // The final capture of a planned move is not listed until the next capture has ended.
  const restored = ordered[index] ?? {
    name: departure.recoveryPoint,
    sequence: Number.MAX_SAFE_INTEGER,
    capturedAt: startedAt,
    objects: 0,
  };
  const older = ordered.slice(index + 1).filter((point) => point.historyOnly && wasVerified(point));
  const left = (ordered[index] ?? older[0])?.sourceRegion;
  const end = older.findIndex(({ sourceRegion }) => sourceRegion !== left);
  const before = [restored, ...(end < 0 ? older : older.slice(0, end))];
  return [...since, ...before.map((point) => ({ ...point, isBeforeMove: true as const }))];
}

/** The points of one day, and the one before. It counts from the newest, so that an outage hides nothing. */
export function lastDayOf(lineage: readonly Ancestor[]): readonly Ancestor[] {
  const times = lineage.map(({ capturedAt }) => fromRfc3339(capturedAt) ?? 0);
  const [newest = 0] = times;
  const end = times.findIndex((time) => newest - time > LARGEST_POINT_WINDOW);
  return end < 0 ? lineage : lineage.slice(0, end + 1);
}
