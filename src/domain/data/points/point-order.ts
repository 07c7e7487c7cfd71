/**
 * Orders a scenario's recovery points by sequence number, not by time. Timestamps come from whichever replica created
 * the point, and a clock that was once ahead would make every later point look old. Timestamps only break ties: between
 * points that Velero created on its own, which have no sequence, and between points from two concurrent operators.
 */

import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { fromRfc3339, type Instant, instant } from '../../base/time.ts';

export type SequencedPoint = Pick<PointStatus, 'name' | 'sequence'>;

export interface InstantPoint extends SequencedPoint {
  readonly capturedAt: Instant;
}

/** A `capturedAt` that cannot be parsed sorts as the oldest. */
type TextPoint = SequencedPoint & Pick<PointStatus, 'capturedAt' | 'historyOnly' | 'store'>;

/** A comparator. Points without a sequence are older than all points that have one. */
export const byNewest = (a: InstantPoint, b: InstantPoint): number =>
  sequenceOf(b) - sequenceOf(a) || b.capturedAt - a.capturedAt || (a.name < b.name ? 1 : -1);

export const newestFirst = <Point extends TextPoint>(points: readonly Point[]): Point[] =>
  points.toSorted(
    (a, b) => Number(isLeftBehind(a)) - Number(isLeftBehind(b)) || byNewest(dated(a), dated(b)),
  );

const dated = (point: TextPoint) => ({ ...point, capturedAt: fromRfc3339(point.capturedAt) ?? instant(0) });

/** The sequence numbers of a previous store are unrelated to those of the current one. */
const isLeftBehind = ({ historyOnly, store }: TextPoint): boolean =>
  historyOnly === true && store !== undefined;

export const nextSequence = (points: readonly SequencedPoint[]): number =>
  points.reduce((highest, point) => Math.max(highest, sequenceOf(point)), 0) + 1;

const sequenceOf = ({ sequence = 0 }: SequencedPoint): number => sequence;
