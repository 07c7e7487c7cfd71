/**
 * A point records how an object stood: its best state of the last day, since the
 * newest point may have been taken in the middle of the outage. A better state
 * always counts; a worse one only from a region that is Healthy, and only when it
 * has lasted for a day. What is not known was ready.
 */
import { elapsed, fromRfc3339, type Instant, type Millis, minutes, toRfc3339 } from '../time.ts';
import type { Ran } from './ran.ts';
import type { Stood } from './stood.ts';

/** These fields of a point's object tell of it. */
export interface Standing {
  /** This is how it stood at its best; absent when that was ready, or is not known. */
  readonly stood?: Stood | undefined;
  /** It has been worse than that since then, in RFC 3339. */
  readonly worseSince?: string | undefined;
  /** It has shown these signs of readiness (graph/readiness/signs.ts). */
  readonly shown?: readonly string[] | undefined;
  /** It ran by this Pod template, where that is not what a copy starts. */
  readonly ran?: Ran | undefined;
}

export interface Look {
  /** The region was healthy, as far as is known. */
  readonly isHealthy: boolean;
  /** The time is by the clock of this operator, as every time here. */
  readonly at: Instant;
}

/** What lasts longer is how the object is, and not what has happened to it. */
export const LASTING: Millis = minutes(24 * 60);

export interface Seen {
  /** It is undefined when the object was ready. */
  readonly stood: Stood | undefined;
  readonly shown: readonly string[];
  readonly ran?: Ran | undefined;
}

/**
 * @param before undefined when nothing is known of the object yet
 * @returns undefined when nothing is to be known of it now either
 */
export function standingAfter(
  { stood, shown, ran }: Seen,
  before: Standing | undefined,
  { isHealthy, at }: Look,
): Standing | undefined {
  const now: Standing = { stood, shown, ran };
  if (before === undefined) return stood === undefined || isHealthy ? now : undefined;
  if (stood === undefined || rank(stood) > rank(before.stood)) return now;
  // Where nothing runs any more, or the region is failing, what ran is known from before.
  const isTelling = isHealthy && stood.available !== 0;
  const known: Standing = {
    stood: before.stood,
    shown: union(before.shown, shown),
    ran: isTelling ? ran : before.ran,
  };
  // Its words stay as well: two points that say the same are one.
  if (rank(stood) === rank(before.stood) || !isHealthy) return known;
  const since = fromRfc3339(before.worseSince ?? '') ?? at;
  return elapsed(since, at) < LASTING ? { ...known, worseSince: toRfc3339(since) } : now;
}

const union = (before: readonly string[] = [], now: readonly string[]): readonly string[] => [
  ...new Set([...before, ...now]),
];

/** More is better. */
const rank = (stood: Stood | undefined): number =>
  stood === undefined ? Number.POSITIVE_INFINITY : (stood.available ?? 0);

/** Tells whether an object that has not changed is to be looked at again, as what is worse has lasted. */
export function hasLasted({ worseSince }: Standing, now: Instant): boolean {
  const since = worseSince === undefined ? undefined : fromRfc3339(worseSince);
  return since !== undefined && elapsed(since, now) >= LASTING;
}
