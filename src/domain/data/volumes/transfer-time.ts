/** Predicts how long the mover takes to read or download whole volumes. Pure. */
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { sumOf } from '../../base/quantity.ts';
import { type Millis, millis } from '../../base/time.ts';

/** 100 MiB/s, a little below the baseline of a general-purpose cloud disk. */
const ASSUMED_BYTES_PER_MILLI = (100 * 2 ** 20) / 1000;
/** A smaller read mostly measures the start of its Pod, not a rate. */
const MIN_BYTES_FOR_RATE = 2 ** 30;

export const usesMover = ({ repository }: VolumeStatus): boolean => repository !== undefined;

export const sizeOf = (volumes: readonly VolumeStatus[]): number => sumOf(volumes, ({ bytes = 0 }) => bytes);

export const copyTime = ({ bytes = 0, fullRead = { millis: 0, bytes: 0 } }: VolumeStatus): number =>
  fullRead.bytes >= MIN_BYTES_FOR_RATE
    ? (fullRead.millis * bytes) / fullRead.bytes
    : fullRead.millis + Math.max(0, bytes - fullRead.bytes) / ASSUMED_BYTES_PER_MILLI;

/** For the volumes that are not pre-filled. Restores for an execution all run at once. */
export function predictDownload(volumes: readonly VolumeStatus[]): {
  readonly bytes: number;
  readonly time: Millis;
} {
  const downloaded = volumes.filter((volume) => usesMover(volume) && volume.prefill?.state !== 'Ready');
  return { bytes: sizeOf(downloaded), time: millis(Math.max(0, ...downloaded.map(copyTime))) };
}
