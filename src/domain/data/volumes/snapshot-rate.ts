/** Cloud storage limits how often a volume may be snapshotted. Captures keep to that limit. Pure. */
import type { VolumeStatus, VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { formatDuration, type Millis, millis, parseDuration } from '../../base/time.ts';
import { driverProperties } from './drivers.ts';

export interface SnapshotLimit {
  /** From the start of one capture to the start of the next. */
  readonly interval: Millis;
  readonly because: string;
}

export function snapshotLimit(
  spec: VolumesSpec,
  volumes: readonly Pick<VolumeStatus, 'snapshotDriver'>[] = [],
): SnapshotLimit | undefined {
  const requested = parseDuration(spec.minSnapshotInterval ?? '');
  if (requested !== undefined)
    return { interval: requested, because: `minSnapshotInterval is ${formatDuration(requested)}` };
  const limits = volumes.flatMap(({ snapshotDriver: driver }) => {
    if (driver === undefined) return [];
    const interval = parseDuration(driverProperties(driver, spec).minSnapshotInterval ?? '');
    return interval === undefined
      ? []
      : { interval, because: `${driver} allows a snapshot every ${formatDuration(interval)}` };
  });
  return limits.toSorted((a, b) => b.interval - a.interval)[0];
}

/** How long the last capture did nothing but wait for its snapshots. */
export const snapshotWaitOf = (volumes: readonly Pick<VolumeStatus, 'snapshotMillis'>[] = []): Millis =>
  millis(Math.max(0, ...volumes.map(({ snapshotMillis = 0 }) => snapshotMillis)));
