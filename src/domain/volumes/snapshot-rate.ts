/** Cloud storage limits how often a volume may be snapshotted. Captures keep to that limit. Pure. */
import type { VolumeStatus, VolumesSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { formatDuration, type Millis, minutes, parseDuration, seconds } from '../time.ts';

/** Where the limit is a count per window, one snapshot is left for the last copy of a planned move. */
const INTERVALS: ReadonlyMap<string, Millis> = new Map([
  // Six in 60 minutes.
  ['pd.csi.storage.gke.io', minutes(12)],
  // Seven in five minutes.
  ['disk.csi.azure.com', seconds(50)],
  ['dobs.csi.digitalocean.com', minutes(10)],
  ['ebs.csi.aws.com', seconds(15)],
]);

export interface SnapshotLimit {
  /** From the start of one capture to the start of the next. */
  readonly interval: Millis;
  readonly because: string;
}

export function snapshotLimit(
  { minSnapshotInterval }: VolumesSpec,
  volumes: readonly Pick<VolumeStatus, 'snapshotDriver'>[] = [],
): SnapshotLimit | undefined {
  const requested = parseDuration(minSnapshotInterval ?? '');
  if (requested !== undefined)
    return { interval: requested, because: `minSnapshotInterval is ${formatDuration(requested)}` };
  const limits = volumes.flatMap(({ snapshotDriver: driver = '' }) => {
    const interval = INTERVALS.get(driver);
    return interval === undefined
      ? []
      : { interval, because: `${driver} allows a snapshot every ${formatDuration(interval)}` };
  });
  return limits.toSorted((a, b) => b.interval - a.interval)[0];
}
