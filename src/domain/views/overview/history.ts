/** How far back a scenario can be restored, and the space that this takes in its store. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { isIntact } from '../../data/points/point-data.ts';
import { newestFirst } from '../../data/points/point-order.ts';

export interface History {
  readonly points: number;
  /** The time of the oldest usable point. */
  readonly since: string;
  /** Approximate, because a repository is measured only when it is pruned. Storage snapshots are not included. */
  readonly bytes: number;
}

export function historyOf({ recoveryPoints = [], volumes = [] }: DRScenarioStatus): History | undefined {
  const usable = newestFirst(recoveryPoints.filter(isIntact));
  const oldest = usable.at(-1);
  const sizes = [
    ...recoveryPoints.map(({ bytes }) => bytes),
    ...volumes.map(({ repositoryBytes, bytes }) => repositoryBytes ?? bytes ?? 0),
  ];
  return (
    oldest && {
      points: usable.length,
      since: oldest.capturedAt,
      bytes: sizes.reduce((sum, size) => sum + size, 0),
    }
  );
}
