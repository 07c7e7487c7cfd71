/**
 * Evaluates exclusion windows, during which no capture starts. Windows use the local time of a time zone, so an hour
 * that daylight saving skips or repeats is treated like any other.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Instant, instant, minutes } from '../../base/time.ts';

export type Window = DRScenarioSpec['replication']['schedule']['exclusionWindows'][number];

const DAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];
/** The search horizon, in minutes. Windows that cover this whole period are treated as permanent. */
const STEPS = 8 * 24 * 60;

/** Stored specs may have an abbreviation such as PST, which Intl resolves and Temporal does not. */
const zoneOf = (timeZone: string): string =>
  new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;

/** @returns a problem naming the zone, or undefined when it is known */
export function timeZoneProblem(timeZone: string): string | undefined {
  try {
    zoneOf(timeZone);
    return undefined;
  } catch {
    return `unknown time zone ${timeZone}: use an IANA name such as Europe/Paris`;
  }
}

/**
 * Returns `moment` if it is outside all windows, otherwise the first later minute that is.
 * @returns undefined if the windows cover the whole of the next eight days
 * @throws RangeError for a time zone that {@link timeZoneProblem} refuses
 */
export function firstOpen(windows: readonly Window[], moment: Instant): Instant | undefined {
  const isOpen = openness(windows);
  if (isOpen(moment)) return moment;
  // Stepping by minute takes at most 11,520 steps and is correct across daylight saving changes.
  const firstMinute = Math.floor(moment / minutes(1) + 1) * minutes(1);
  for (let step = 0; step < STEPS; step += 1) {
    const next = instant(firstMinute + step * minutes(1));
    if (isOpen(next)) return next;
  }
  return undefined;
}

/**
 * Returns when the contiguous windows that contain `moment` began. Returns undefined if `moment` is outside all windows
 * or they began more than eight days earlier.
 * @throws RangeError for a time zone that {@link timeZoneProblem} refuses
 */
export function closedSince(windows: readonly Window[], moment: Instant): Instant | undefined {
  const isOpen = openness(windows);
  if (isOpen(moment)) return undefined;
  const minute = Math.floor(moment / minutes(1)) * minutes(1);
  for (let step = 1; step < STEPS; step += 1)
    if (isOpen(instant(minute - step * minutes(1)))) return instant(minute - (step - 1) * minutes(1));
  return undefined;
}

/** Returns a predicate that is true outside all windows. */
function openness(windows: readonly Window[]): (at: Instant) => boolean {
  const zoned = windows.map((window) => ({ ...window, timeZone: zoneOf(window.timeZone) }));
  return (moment) => !zoned.some((window) => covers(window, moment));
}

function covers({ from, to, days, timeZone }: Window, moment: Instant): boolean {
  const local = Temporal.Instant.fromEpochMilliseconds(Math.floor(moment)).toZonedDateTimeISO(timeZone);
  // Times of the form HH:MM compare as text.
  const time = local.toPlainTime().toString({ smallestUnit: 'minute' });
  const started = (daysAgo: number): boolean =>
    days === undefined || days.some((name) => name === DAYS.at(local.dayOfWeek - 1 - daysAgo));
  if (from < to) return started(0) && time >= from && time < to;
  return (started(0) && time >= from) || (started(1) && time < to);
}
