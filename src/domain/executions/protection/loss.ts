/**
 * The data that a recovery loses, and how much it may lose. Every status, metric, preview, limit and report gets and
 * words it here. Pure.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import {
  elapsed,
  formatDuration,
  type Instant,
  instant,
  type Millis,
  millis,
  parseDuration,
  rpoOf,
  toRfc3339,
} from '../../base/time.ts';
import { isAhead } from '../../data/points/point-age.ts';

export type Loss =
  | { readonly kind: 'Nothing' }
  /** The writes of this time. `isGrowing`: the source was left, and may still accept more. */
  | { readonly kind: 'Duration'; readonly millis: Millis; readonly isGrowing?: boolean }
  /** All data of `count` volumes, of which `names` has those that are known. Without a recovery point, `count` is 0. */
  | { readonly kind: 'Everything'; readonly count: number; readonly names: readonly string[] }
  | { readonly kind: 'Unknown' };

export const NOTHING: Loss = { kind: 'Nothing' };
export const UNKNOWN: Loss = { kind: 'Unknown' };

/** The data that a recovery would start with. */
export interface Copies {
  /** When each part last matched the source; undefined if that is unknown. A final copy has no entry. */
  readonly asOf: readonly (Instant | undefined)[];
  /** The volumes without a good copy. Undefined if there are none. */
  readonly missing?: { readonly count: number; readonly names: readonly string[] } | undefined;
}

export interface Writes {
  /** When the source's writes ended. Undefined if it may still accept some. */
  readonly endedAt: Instant | undefined;
  readonly now: Instant;
  /** The application has left the source, so later writes there are lost too. */
  readonly isLeft?: boolean;
}

/** Undefined if the time of any part is unknown. */
const oldestOf = ({ asOf }: Copies): Instant | undefined =>
  asOf.every((time) => time !== undefined) ? instant(Math.min(...asOf)) : undefined;

/** A duration is at least zero, because its ends may come from different machines. */
export function lossOf(copies: Copies, { endedAt, now, isLeft = false }: Writes): Loss {
  if (copies.missing !== undefined) return { kind: 'Everything', ...copies.missing };
  if (copies.asOf.length === 0) return NOTHING;
  const oldest = oldestOf(copies);
  const isDated = (time: Instant | undefined): boolean => time !== undefined && !isAhead(elapsed(time, now));
  if (oldest === undefined || !copies.asOf.every(isDated)) return UNKNOWN;
  const lost = millis(Math.max(0, Math.round(elapsed(oldest, endedAt ?? now))));
  return { kind: 'Duration', millis: lost, ...(isLeft && endedAt === undefined && { isGrowing: true }) };
}

/** Undefined unless the loss is limited to a known time. */
export const millisOf = (loss: Loss): Millis | undefined =>
  loss.kind === 'Duration' ? loss.millis : loss.kind === 'Nothing' ? millis(0) : undefined;

export const exceeds = (loss: Loss, limit: Millis): boolean => (millisOf(loss) ?? Infinity) > limit;

/** The loss of several applications together. */
export function totalOf(losses: readonly Loss[]): Loss {
  const whole = losses.filter((loss) => loss.kind === 'Everything');
  if (whole.length > 0) {
    const count = whole.some((loss) => loss.count === 0) ? 0 : whole.reduce((sum, one) => sum + one.count, 0);
    return { kind: 'Everything', count, names: whole.flatMap(({ names }) => names) };
  }
  if (losses.some(({ kind }) => kind === 'Unknown')) return UNKNOWN;
  const times = losses.filter((loss) => loss.kind === 'Duration');
  if (times.length === 0) return NOTHING;
  const longest = millis(Math.max(...times.map((loss) => loss.millis)));
  return { kind: 'Duration', millis: longest, isGrowing: times.some(({ isGrowing }) => isGrowing) };
}

/** Follows "lost" or "would lose". @param format for a display that has its own style of durations */
export function describeLoss(loss: Loss, format: (time: Millis) => string = formatDuration): string {
  switch (loss.kind) {
    case 'Nothing':
      return 'nothing';
    case 'Unknown':
      return 'an unknown amount';
    case 'Everything':
      return loss.count === 0 ? 'everything' : `everything in ${counted(loss.count, 'volume')}`;
    case 'Duration':
      if (loss.isGrowing !== true) return format(loss.millis);
      return loss.millis === 0 ? 'a growing time' : `over ${format(loss.millis)}, growing`;
  }
}

/** {@link describeLoss} with the names of the volumes, where there is room for them. */
export function describeLossFully(loss: Loss, format?: (time: Millis) => string): string {
  const names = loss.kind === 'Everything' ? firstFew(loss.names, 5) : '';
  return names === '' ? describeLoss(loss, format) : `${describeLoss(loss, format)} (${names})`;
}

/** For a text that is stored. A duration would soon be too short, so this gives the times that bound it. */
export function describeLossLastingly(copies: Copies, writes: Writes): string {
  const [loss, oldest] = [lossOf(copies, writes), oldestOf(copies)];
  if (loss.kind !== 'Duration' || oldest === undefined) return describeLoss(loss);
  const inSeconds = (time: Instant): string => `${toRfc3339(time).slice(0, 19)}Z`;
  return writes.endedAt === undefined
    ? `since ${inSeconds(oldest)}`
    : `${describeLoss(loss)} until ${inSeconds(writes.endedAt)}`;
}

/** The data loss that a failover may cause without explicit approval: `failover.maxDataLoss`, or twice the RPO. */
export const allowedDataLoss = (spec: Pick<DRScenarioSpec, 'failover' | 'objectives'>): Millis =>
  parseDuration(spec.failover.maxDataLoss) ?? millis(2 * rpoOf(spec));
