/** Spreads the daily read of every file over the copies of the day, so that none of them misses the RPO. Pure. */

import { DAY, elapsed, fromRfc3339, type Instant, type Millis, toRfc3339 } from '../../base/time.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';
import { isAhead } from '../points/point-age.ts';
import type { Sweep } from './task.ts';

/** A smaller share is not worth the extra runs of restic. */
const STEP_BYTES = 256 * 2 ** 20;

type Pass = Pick<ResticCopy, 'fullReadAt' | 'sweptTo'>;

/** @returns undefined if this copy must read every file */
export function dueSweep(
  { fullReadAt, sweptTo, bytes }: Pass & Pick<ResticCopy, 'bytes'>,
  now: Instant,
  period: Millis = DAY,
): Sweep | undefined {
  const since = fromRfc3339(fullReadAt);
  const age = since === undefined ? period : elapsed(since, now);
  if (age >= period || isAhead(age)) return sweptTo === undefined ? undefined : { after: sweptTo };
  return { after: sweptTo ?? '', untilBytes: Math.floor((bytes * age) / period / STEP_BYTES) * STEP_BYTES };
}

/** @param sweptTo what the mover reported for the sweep that was due at `startedAt` */
export function afterSweep(
  before: Pass & Pick<ResticCopy, 'bytes'>,
  sweptTo: string | undefined,
  startedAt: Instant,
  period: Millis = DAY,
): Pass {
  const { fullReadAt } = before;
  if (sweptTo === undefined) return { fullReadAt };
  return dueSweep(before, startedAt, period)?.untilBytes === undefined
    ? { fullReadAt: toRfc3339(startedAt), sweptTo: '' }
    : { fullReadAt, sweptTo };
}

/** Up to this size, reading everything is faster than working out what to read. */
export const isSmallCopy = (bytes: number, files: number): boolean =>
  bytes <= 128 * 2 ** 20 && files <= 5_000;

/** Whether a planned move reads the volume before it stops the application. */
export const isReadAhead = ({ bytes, sample, blocks }: ResticCopy): boolean =>
  blocks === undefined && !isSmallCopy(bytes, sample?.files ?? 0);
