/**
 * Evaluates exclusion windows, during which no capture starts. Windows use the local time of a time zone, so an hour
 * that daylight saving skips or repeats is treated like any other.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Instant, instant, minutes } from '../../base/time.ts';

export type Window = DRScenarioSpec['replication']['schedule']['exclusionWindows'][number];

const DAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];
const DAY_MINUTES = 24 * 60;
/** The search horizon. Windows that cover this whole period are treated as permanent. */
const HORIZON_DAYS = 8;
const STEPS = HORIZON_DAYS * DAY_MINUTES;

/** @returns a problem naming the zone, or undefined when it is known */
export function timeZoneProblem(timeZone: string): string | undefined {
  try {
    clockOf(timeZone);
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
  const clocks = new Map(windows.map(({ timeZone }) => [timeZone, clockOf(timeZone)]));
  return (at) => {
    const times = new Map([...clocks].map(([timeZone, clock]) => [timeZone, localTime(clock, at)]));
    return !windows.some((window) => covers(window, times.get(window.timeZone)));
  };
}

interface LocalTime {
  /** 0 for Monday. */
  readonly day: number;
  /** Minutes since midnight. */
  readonly minute: number;
}

function covers({ from, to, days }: Window, time: LocalTime | undefined): boolean {
  if (time === undefined) return false;
  const { day, minute } = time;
  const start = minuteOf(from);
  const end = minuteOf(to);
  const startsOn = (index: number): boolean =>
    days === undefined || days.some((name) => name === DAYS[(index + DAYS.length) % DAYS.length]);
  if (start < end) return startsOn(day) && minute >= start && minute < end;
  return (startsOn(day) && minute >= start) || (startsOn(day - 1) && minute < end);
}

function minuteOf(time: string): number {
  const [hours, rest] = time.split(':');
  return Number(hours) * 60 + Number(rest);
}

function clockOf(timeZone: string): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat('en-US', {
    timeZone,
    weekday: 'short',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
  });
}

function localTime(clock: Intl.DateTimeFormat, moment: Instant): LocalTime {
  const parts = new Map(clock.formatToParts(moment).map(({ type, value }) => [type, value]));
  return {
    day: DAYS.indexOf(parts.get('weekday') ?? ''),
    minute: minuteOf(`${parts.get('hour')}:${parts.get('minute')}`),
  };
}
