/** Reads stored data back in slices that are spread over a period, so that no single check costs much. Pure. */
import { z } from 'zod';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  DAY,
  elapsed,
  type Instant,
  instant,
  type Millis,
  millis,
  minutes,
  parseDuration,
} from '../../base/time.ts';
import { isAhead } from '../points/point-age.ts';
import type { Slice } from './task.ts';

const SLICE_BYTES = 2 ** 30;
/** restic divides a repository into at most 256 parts. */
const MAX_SLICES = 128;
export const WHOLE: Slice = { index: 0, count: 1 };

export const checkPeriodOf = (volumes: Pick<VolumesSpec, 'mover'> | undefined): Millis =>
  parseDuration(volumes?.mover?.checkPeriod) ?? millis(7 * DAY);

const moment = z.number().transform((value) => instant(value));

export const rotation = z.object({
  /** When the current pass began. */
  startedAt: moment,
  count: z.int().min(1).max(MAX_SLICES),
  /** The number of slices of the current pass that have been read. */
  done: z.int().min(0),
  /** When the last slice of the last complete pass was read. */
  readAt: moment.optional(),
});
export type Rotation = z.infer<typeof rotation>;

const sliceCount = (bytes: number): number =>
  Math.min(MAX_SLICES, Math.max(1, Math.ceil(bytes / SLICE_BYTES)));

/** The first slice of data that was never read back is due at once. */
export const firstRotation = (now: Instant): Rotation => ({ startedAt: now, count: 1, done: 0 });

/** Slices are at most a day apart, so small volumes are read more often than the period demands. */
export function dueAt({ startedAt, count, done, readAt }: Rotation, period: Millis): Instant {
  const slices = readAt === undefined ? done : done + 1;
  return instant(startedAt + Math.round(slices * Math.min(DAY, period / count)));
}

/** @returns undefined if no slice is due */
export function dueSlice(state: Rotation, bytes: number, period: Millis, now: Instant): Slice | undefined {
  // A pass that is dated in the future would stop the checks until then.
  if (now < dueAt(state, period) && !isAhead(elapsed(state.startedAt, now))) return undefined;
  return { index: state.done % state.count, count: state.done === 0 ? sliceCount(bytes) : state.count };
}

/** A slice that does not continue the current pass, such as the result of a late Pod, is ignored. */
export function afterSlice(state: Rotation, { index, count }: Slice, bytes: number, at: Instant): Rotation {
  if (index > 0 && (index !== state.done || count !== state.count)) return state;
  return index + 1 < count
    ? { ...state, count, done: index + 1 }
    : { startedAt: at, count: sliceCount(bytes), done: 0, readAt: at };
}

/** Evidence expires when a slice is late by a seventh of the period, which is a day by default. */
export const isOverdue = (due: Instant, period: Millis, now: Instant): boolean =>
  now - due > Math.max(minutes(5), period / 7);
