/**
 * Positions recovery points on a timeline by the data loss that restoring each would cause. The scale is logarithmic,
 * because the last minutes matter as much as the oldest weeks. Pure.
 */

import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { elapsed, type Instant, type Millis, millis } from '../../../src/domain/base/time.ts';
import { currentAsOf } from '../../../src/domain/data/points/point-age.ts';
import { count } from '../../parts/names.ts';
import { formatTimestamps, span } from '../../parts/timestamp.ts';

export interface Mark {
  /** The position in percent, from the oldest point to now. */
  readonly place: number;
  /** Newest first. A marker has several points if there is no room to show them separately. */
  readonly points: readonly PointStatus[];
}

/** Smaller losses are drawn as zero. */
const MIN_LOSS = 2000;

export const lossOf = (point: PointStatus, now: Instant): Millis =>
  millis(Math.max(0, elapsed(currentAsOf(point) ?? now, now)));

/** @returns a function that gives the position of a loss, in percent */
export function scaleTo(oldest: Millis): (loss: Millis) => number {
  // The minimum length keeps a first point that is only seconds old away from the far end.
  const length = Math.log(Math.max(oldest, 60_000) / MIN_LOSS);
  return (loss) => Math.max(0, 100 - (Math.log(Math.max(loss, MIN_LOSS) / MIN_LOSS) / length) * 100);
}

/** @param points newest first @param room how many markers fit side by side */
export function marksOf(points: readonly PointStatus[], now: Instant, room: number): readonly Mark[] {
  const placeOf = scaleTo(oldestLoss(points, now));
  const marks: { place: number; points: PointStatus[] }[] = [];
  for (const point of points) {
    const place = placeOf(lossOf(point, now));
    const last = marks.at(-1);
    if (last !== undefined && last.place - place < 100 / room) last.points.push(point);
    else marks.push({ place, points: [point] });
  }
  return marks.toReversed();
}

export const oldestLoss = (points: readonly PointStatus[], now: Instant): Millis =>
  millis(points.reduce((most, point) => Math.max(most, lossOf(point, now)), 0));

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const TICKS = [10_000, MINUTE, 10 * MINUTE, HOUR, 6 * HOUR, DAY, 7 * DAY, 30 * DAY, 365 * DAY].map(millis);

/** The losses that get an axis label. @param room how many labels fit side by side */
export function ticksTo(oldest: Millis, room: number): readonly Millis[] {
  const placeOf = scaleTo(oldest);
  const shown: Millis[] = [];
  for (const tick of TICKS) {
    const last = shown.at(-1);
    if (tick < oldest && (last === undefined || placeOf(last) - placeOf(tick) >= 100 / room))
      shown.push(tick);
  }
  return shown;
}

export type PointState = 'proven' | 'verified' | 'copied';
export function stateOf({ provenAt, verifiedAt }: PointStatus): PointState {
  if (provenAt !== undefined) return 'proven';
  return verifiedAt === undefined ? 'copied' : 'verified';
}

export const lacksData = ({ claims = 0, claimsWithData = 0 }: PointStatus): boolean =>
  claimsWithData < claims;

const STATES: Readonly<Record<PointState, string>> = {
  proven: 'verified by a DR test',
  verified: 'verified against the source',
  copied: 'not verified',
};

/** Describes a marker and the data loss of restoring it. @param keepOf returns `spec.keep` of a recovery point */
export function describeMark(
  { points }: Mark,
  keepOf: (name: string) => string | undefined,
  now: Instant,
): string {
  const [newest, ...others] = points;
  if (newest === undefined) return '';
  const lost = span(lossOf(newest, now));
  if (others.length > 0) {
    const number = (what: (point: PointStatus) => boolean): number => points.filter(what).length;
    const parts = [
      [number((point) => stateOf(point) === 'proven'), 'tested'],
      [number(({ name }) => keepOf(name) !== undefined), 'exempt from retention'],
      [number(lacksData), 'with missing PVC data'],
    ] as const;
    const details = parts.flatMap(([n, what]) => (n === 0 ? [] : [`, ${n} ${what}`])).join('');
    return `${count(points.length, 'recovery point')}${details}. Restoring the newest of them loses the last ${lost}.`;
  }
  const { claims = 0, claimsWithData = 0, name } = newest;
  const keep = keepOf(name);
  return [
    `Recovery point, ${STATES[stateOf(newest)]}.`,
    ...(lacksData(newest) ? [`It has the data of ${claimsWithData} of ${count(claims, 'PVC')}.`] : []),
    ...(keep === undefined ? [] : [`Kept: ${formatTimestamps(keep)}.`]),
    `Restoring it loses the last ${lost}.`,
  ].join(' ');
}
