/** Predicts how long a planned move stops the application, and whether its final capture can finish at all. Pure. */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { formatDuration, type Millis, millis, parseDuration } from '../../base/time.ts';
import { DEFAULT_MAX_PODS } from '../../data/mover/settings.ts';
import { copyTime, predictDownload, sizeOf, usesMover } from '../../data/volumes/transfer-time.ts';

export interface Downtime {
  readonly capture: Millis;
  readonly restore: Millis;
  /** The size of the volumes of which the final capture reads every file. */
  readonly bytesRead: number;
  /** The size of the volumes that are not pre-filled. */
  readonly bytesDownloaded: number;
}

/** @returns undefined until a capture has been timed and the failover time has been predicted */
export function predictDowntime(
  { volumes = [], replication, rto }: DRScenarioStatus,
  spec: DRScenarioSpec,
): Downtime | undefined {
  const [lastCapture, start] = [replication?.lastCaptureMillis, rto?.predictedP50Millis];
  if (lastCapture === undefined || start === undefined) return undefined;
  const copied = volumes.filter(usesMover);
  const read = spec.replication.volumes.mover?.fullReadOnMove === false ? [] : copied;
  const { bytes: bytesDownloaded, time: download } = predictDownload(volumes);
  return {
    // Measured times may include the same copies, so they are lower bounds and are not added.
    capture: millis(Math.max(lastCapture, timeInPods(read.map(copyTime)))),
    restore: millis(rto?.basis === 'measured' ? Math.max(start, download) : start + download),
    bytesRead: sizeOf(read),
    bytesDownloaded,
  };
}

/** Each copy starts when a Pod becomes free. The region's own limit on Pods is not in the status. */
function timeInPods(copies: readonly number[]): number {
  const freeAt = Array.from({ length: DEFAULT_MAX_PODS }, () => 0);
  for (const copy of copies) {
    const earliest = Math.min(...freeAt);
    freeAt[freeAt.indexOf(earliest)] = earliest + copy;
  }
  return Math.max(...freeAt);
}

/** Returns why the final capture would time out, with the remedy. A running mover extends the timeout. */
export function describeSlowCapture(
  { failover: { stepTimeout } }: DRScenarioSpec,
  lastCaptureMillis = 0,
  volumes: readonly VolumeStatus[] = [],
): string | undefined {
  const limit = parseDuration(stepTimeout) ?? Number.POSITIVE_INFINITY;
  if (lastCaptureMillis <= limit || volumes.some(usesMover)) return undefined;
  return `the last capture took ${formatDuration(millis(lastCaptureMillis))}, so the final capture would exceed failover.stepTimeout (${stepTimeout}) while the application is stopped. Raise the timeout, or wait for a faster capture`;
}
