/** How long a capture waits for volume snapshots. Pure. */
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Millis, minutes, parseDuration } from '../../base/time.ts';

export const snapshotTimeoutOf = (volumes: VolumesSpec | undefined): Millis =>
  parseDuration(volumes?.snapshotTimeout ?? '') ?? minutes(5);

/** For any snapshot or clone that the storage is working on. It may copy the whole disk, which can take hours. */
export const firstSnapshotTimeoutOf = ({ firstSnapshotTimeout = '' }: VolumesSpec): Millis =>
  parseDuration(firstSnapshotTimeout) ?? minutes(4 * 60);
