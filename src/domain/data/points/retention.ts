/**
 * Decides which recovery points are retained, and why. Retention counts points rather than days wherever possible: an
 * outage without captures must not shrink the history, and a clock that was ahead must not make later points look old.
 * The current time matters only for `maxAge`, and capture times only for assigning points to periods.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  elapsed,
  formatDuration,
  type Instant,
  type Millis,
  millis,
  parseDuration,
} from '../../base/time.ts';
import { DEFAULT_RECENT } from '../../records/scenario/defaults.ts';
import { byNewest, type InstantPoint } from './point-order.ts';

export interface RetainedPoint extends InstantPoint {
  /** It was read back and compared with the source. */
  readonly verified: boolean;
  /** Earlier points that contain objects the user has excluded since. */
  readonly lastWith?: readonly string[] | undefined;
  /** The last points that copied the PVCs which this one could not. */
  readonly carriedFrom?: readonly string[] | undefined;
  /** The number of objects in the point, if known. */
  readonly objects?: number | undefined;
  /** It holds no storage snapshot, so it costs only what has changed. */
  readonly isDeduplicated?: boolean | undefined;
  /** No other point has passed a DR test since this one. */
  readonly isLastProven?: boolean;
  /** The size of the files that the mover copied. */
  readonly fileBytes?: number | undefined;
  /** The refKeys of its PVCs. */
  readonly pvcs?: readonly string[] | undefined;
  /** It lacks an object that a workload needs. */
  readonly isIncomplete?: boolean | undefined;
  /** The reason why the point is exempt from retention. */
  readonly held?: string | undefined;
}

/** spec.replication.keep and spec.replication.retention. */
export interface RetentionPolicy {
  /** The number of newest points, and of newest verified points, to keep. At least 1. */
  readonly keep: number;
  /** Keeps the newest point of this many hours that have points. Likewise for days, weeks and months. */
  readonly hourly: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  readonly maxAge: Millis | undefined;
  /** Replaces those counts for deduplicated points. */
  readonly deduplicated?: Partial<Record<Period, number>>;
}

export interface Retention {
  /** Newest first, each with every reason. */
  readonly kept: readonly { readonly name: string; readonly because: readonly string[] }[];
  readonly dropped: readonly { readonly name: string; readonly because: string }[];
}

type Period = 'hour' | 'day' | 'week' | 'month';

const PERIOD_HOURS = [
  ['monthly', 28 * 24],
  ['weekly', 7 * 24],
  ['daily', 24],
  ['hourly', 1],
] as const;

/** Explains a `maxAge` that would delete the history which the other settings ask for. In restic, `1m` is a month. */
export function retentionProblem(spec: {
  readonly replication: Pick<DRScenarioSpec['replication'], 'retention'>;
  readonly objectives: Pick<DRScenarioSpec['objectives'], 'rpo'>;
}): string | undefined {
  const [{ retention }, { rpo }] = [spec.replication, spec.objectives];
  const maxAge = parseDuration(retention.maxAge);
  if (maxAge === undefined) return undefined;
  const [period] =
    PERIOD_HOURS.find(([field, hours]) => (retention[field] ?? 0) > 0 && maxAge < hours * 3_600_000) ?? [];
  if (period === undefined && maxAge >= (parseDuration(rpo) ?? 0)) return undefined;
  const other = period === undefined ? `the RPO of ${rpo}` : `one period of ${period}: ${retention[period]}`;
  return `replication.retention.maxAge is ignored, because ${retention.maxAge} is shorter than ${other} and would delete the history. Raise or remove it in the DRScenario or its DRPolicy: m means minutes, and 30 days are 720h`;
}

export function retentionPolicy(spec: DRScenarioSpec): RetentionPolicy {
  const { keep, retention } = spec.replication;
  const { maxAge, hourly, daily, ...counts } = retention;
  return {
    keep,
    hourly: hourly ?? 0,
    daily: daily ?? 0,
    deduplicated: {
      ...(hourly === undefined && { hour: DEFAULT_RECENT.hourly }),
      ...(daily === undefined && { day: DEFAULT_RECENT.daily }),
    },
    ...counts,
    maxAge: retentionProblem(spec) === undefined ? parseDuration(maxAge) : undefined,
  };
}

/**
 * A point that is not older than `maxAge` is kept if it is among the newest `keep` points or verified points,
 * represents a period, is the last that passed a DR test, or has objects or files that the best point lacks. These
 * are always kept: held points, points in use, and the newest verified point (or the newest, if none is verified).
 * Adding a point never brings back one that was dropped.
 * @param inUse maps the name of each point in use to its user
 */
export function retained(
  points: readonly RetainedPoint[],
  policy: RetentionPolicy,
  inUse: ReadonlyMap<string, string>,
  now: Instant,
): Retention {
  const newestFirst = points.toSorted(byNewest);
  const wanted = wantedBy(newestFirst, policy, now);
  const kept: { name: string; because: string[] }[] = [];
  const dropped: { name: string; because: string }[] = [];
  for (const point of newestFirst) {
    const { name, held, verified } = point;
    const because = inUse.has(name) ? [`in use by ${inUse.get(name)}`] : [];
    if (held !== undefined) because.push(`held: ${held}`);
    if (point === bestOf(newestFirst))
      because.push(verified ? 'the newest verified point' : 'the newest point, while none is verified');

    const { maxAge } = policy;
    const tooOld = maxAge !== undefined && elapsed(point.capturedAt, now) > maxAge;
    if (!tooOld) because.push(...(wanted.get(name) ?? []));
    if (because.length > 0) kept.push({ name, because });
    else if (tooOld) dropped.push({ name, because: `older than ${formatDuration(maxAge)}` });
    else dropped.push({ name, because: 'outside the retention policy in spec.replication' });
  }
  return { kept, dropped };
}

/** A mass deletion can span several captures, each of which loses only a few objects. */
export const LARGEST_POINT_WINDOW = millis(24 * 60 * 60_000);

/** Returns the last day's verified point with the most objects, or undefined if that is the newest verified point. */
export function largestRecentPoint<Point extends Pick<RetainedPoint, 'capturedAt' | 'verified' | 'objects'>>(
  newestFirst: readonly Point[],
  now: Instant,
): Point | undefined {
  const [best, ...earlier] = newestFirst.filter(({ verified }) => verified);
  return earlier
    .filter(({ capturedAt }) => elapsed(capturedAt, now) <= LARGEST_POINT_WINDOW)
    .filter(({ objects = 0 }) => objects > (best?.objects ?? 0))
    .toSorted((a, b) => (b.objects ?? 0) - (a.objects ?? 0))[0];
}

/** Returns the point that a failover would use. */
const bestOf = (newestFirst: readonly RetainedPoint[]): RetainedPoint | undefined =>
  newestFirst.find(({ verified }) => verified) ?? newestFirst[0];

function wantedBy(
  newestFirst: readonly RetainedPoint[],
  { keep, hourly, daily, weekly, monthly, deduplicated = {} }: RetentionPolicy,
  now: Instant,
): ReadonlyMap<string, readonly string[]> {
  const wanted = new Map<string, string[]>();
  const want = (because: string, ...points: readonly (RetainedPoint | undefined)[]): void => {
    for (const point of new Set(points)) if (point) wanted.getOrInsert(point.name, []).push(because);
  };
  const named = (names: readonly string[] = []) => newestFirst.filter(({ name }) => names.includes(name));
  const best = bestOf(newestFirst);
  want('the last one that contains objects excluded since', ...named(best?.lastWith));
  want(`in use by ${best?.name}`, ...named(best?.carriedFrom));
  // The best point has fewer objects, which may have been deleted by mistake a few at a time.
  want('the one with the most objects in the last day', largestRecentPoint(newestFirst, now));
  // That may be intended, so nobody is notified.
  want('the last one before the volume data shrank by half', lastBeforeShrinking(newestFirst, now));
  want('the last one that passed a DR test', ...newestFirst.filter(({ isLastProven }) => isLastProven));

  const verified = newestFirst.filter((point) => point.verified);
  const complete = verified.find(({ isIncomplete }) => isIncomplete !== true);
  if (complete !== verified[0]) want('the last one with everything that its workloads need', complete);
  // Deleting a few PVCs is routine and no mass deletion, but may still be a mistake.
  want('the last one with a PVC that was deleted since', ...lastWithDeletedPvcs(verified, now));
  // Points that failed verification must not displace verified ones.
  const newest = [newestFirst, verified].flatMap((points) => points.slice(0, Math.max(keep, 1)));
  want(keep > 1 ? `among the newest ${keep}` : 'the newest one', ...newest);

  const periods = { hour: hourly, day: daily, week: weekly, month: monthly } as const;
  const cheap = newestFirst.filter(({ isDeduplicated }) => isDeduplicated);
  for (const period of ['hour', 'day', 'week', 'month'] as const)
    for (const [bucket, point] of [
      ...representatives(newestFirst, period).slice(0, periods[period]),
      ...representatives(cheap, period).slice(0, deduplicated[period] ?? 0),
    ])
      want(`the newest of the ${period} ${bucket}`, point);
  if (deduplicated.hour !== undefined)
    want('it stands for a recent period of ten minutes', ...recentCopies(cheap));
  return wanted;
}

const RECENT_PERIOD = 600_000;

/**
 * The first point with files in each of the last six periods of ten minutes. Changing files give a new point with
 * every capture, so a mistake would otherwise cost everything since the previous full hour. A point that remained the
 * newest for a whole period counts as one of its own.
 */
function recentCopies(newestFirst: readonly RetainedPoint[]): readonly RetainedPoint[] {
  const copies = newestFirst.filter(({ verified, fileBytes = 0 }) => verified && fileBytes > 0);
  const periodOf = ({ name, capturedAt }: RetainedPoint, next: RetainedPoint | undefined) =>
    (next?.capturedAt ?? 0) - capturedAt >= RECENT_PERIOD ? name : Math.floor(capturedAt / RECENT_PERIOD);
  const firsts = new Map(copies.map((one, index) => [periodOf(one, copies[index - 1]), one]));
  return [...firsts.values()].slice(0, 6);
}

/** An application that deletes PVCs all the time must not keep every point. */
const DELETED_PVCS = { points: 3, window: 7 * LARGEST_POINT_WINDOW };

function lastWithDeletedPvcs(newestFirst: readonly RetainedPoint[], now: Instant): readonly RetainedPoint[] {
  const seen = new Set(newestFirst[0]?.pvcs);
  const last: RetainedPoint[] = [];
  for (const point of newestFirst) {
    const before = seen.size;
    for (const pvc of point.pvcs ?? []) seen.add(pvc);
    if (seen.size > before && elapsed(point.capturedAt, now) <= DELETED_PVCS.window) last.push(point);
  }
  return last.slice(0, DELETED_PVCS.points);
}

function lastBeforeShrinking(newestFirst: readonly RetainedPoint[], now: Instant): RetainedPoint | undefined {
  const current = bestOf(newestFirst)?.fileBytes ?? 0;
  return newestFirst.find(
    ({ verified, fileBytes = 0, capturedAt }) =>
      verified && fileBytes > 2 * current && elapsed(capturedAt, now) <= LARGEST_POINT_WINDOW,
  );
}

/** For each period with points, latest first, returns its newest verified point, or else its newest point. */
function representatives(newestFirst: readonly RetainedPoint[], period: Period) {
  return [...Map.groupBy(newestFirst, ({ capturedAt }) => bucketOf(capturedAt, period))]
    .toSorted(([a], [b]) => (a < b ? 1 : -1))
    .map(([bucket, points]) => [bucket, bestOf(points)] as const);
}

/** In UTC; a week is named by its Monday. */
function bucketOf(moment: Instant, period: Period): string {
  const date = new Date(moment);
  if (period === 'week') date.setUTCDate(date.getUTCDate() - ((date.getUTCDay() + 6) % 7));
  const example = { hour: '2026-11-23T14', day: '2026-11-23', week: '2026-11-23', month: '2026-11' }[period];
  return date.toISOString().slice(0, example.length);
}
