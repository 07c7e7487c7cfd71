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

/** Any copy of a database's log may be a new base instead. Until one has been timed, the first copy stands for it. */
export function longestCopy(volumes: readonly VolumeStatus[]): Millis {
  const times = volumes.map((one) => one.copyMillis ?? (one.replayBytes === undefined ? 0 : copyTime(one)));
  return millis(Math.max(0, ...times));
}

/** Each page of 8 KiB in a log may have changed another of restic's chunks, which have about 1 MiB. */
const CHANGED_PER_LOGGED_BYTE = 128;

/** The part of a volume that its points have only as a log. A stopped database has it in its data files instead. */
export const changedSinceBase = (volume: VolumeStatus): VolumeStatus => ({
  ...volume,
  bytes: Math.min(volume.bytes ?? 0, (volume.replayBytes ?? 0) * CHANGED_PER_LOGGED_BYTE),
});

/** For the volumes that are not pre-filled. Restores for an execution all run at once. */
export function predictDownload(volumes: readonly VolumeStatus[]): {
  readonly bytes: number;
  readonly time: Millis;
} {
  const downloaded = volumes.filter((volume) => usesMover(volume) && volume.prefill?.state !== 'Ready');
  return { bytes: sizeOf(downloaded), time: millis(Math.max(0, ...downloaded.map(copyTime))) };
}
