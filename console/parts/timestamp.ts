/** Formats durations, and timestamps in UTC, so that they can be compared with logs. Pure. */
import { elapsed, fromRfc3339, type Instant, type Millis, toRfc3339 } from '../../src/domain/base/time.ts';

export const clock = (at: Instant): string => toRfc3339(at).slice(11, 19);

const date = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' });

/** Includes the date unless it is today, and the year unless it is the current one. */
export function exact(at: Instant, now: Instant): string {
  const [then, today] = [toRfc3339(at), toRfc3339(now)];
  if (then.slice(0, 10) === today.slice(0, 10)) return clock(at);
  const year = then.slice(0, 4) === today.slice(0, 4) ? '' : ` ${then.slice(0, 4)}`;
  return `${date.format(at)}${year} ${then.slice(11, 16)}`;
}

/** `40 s ago`, `in 5 min`. */
export function relative(at: Instant, now: Instant): string {
  return at > now ? `in ${span(elapsed(now, at))}` : `${span(elapsed(at, now))} ago`;
}

/** An RFC 3339 timestamp in prose. After `=`, `/` or a quote it is a value that the user may need to copy. */
const TIMESTAMP = /(?<![\w=/"'@-])\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)/g;

/** Rewrites the timestamps in a message from the cluster, for example as `25 Dec 2026 08:51:32 UTC`. */
export const formatTimestamps = (text: string): string =>
  text.replace(TIMESTAMP, (match) => {
    const at = fromRfc3339(match);
    return at === undefined ? match : `${date.format(at)} ${toRfc3339(at).slice(0, 4)} ${clock(at)} UTC`;
  });

const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];

/**
 * Formats durations with at most two units.
 * `0.4 s`, `16 s`, `2 min 5 s`, `3 h 8 min`, `12 days`. A negative duration is shown as zero.
 */
export function span(duration: Millis): string {
  if (duration > 0 && duration < 950) return `${(duration / 1000).toFixed(1)} s`;
  const whole = Math.round(Math.max(0, duration) / 1000);
  if (whole < MINUTE) return `${whole} s`;
  // Seconds stop mattering after some minutes.
  if (whole < 20 * MINUTE) return two(whole, MINUTE, 'min', 1, 's');
  const minutes = Math.round(whole / MINUTE) * MINUTE;
  if (minutes < 2 * DAY) return two(minutes, HOUR, 'h', MINUTE, 'min');
  const hours = Math.round(whole / HOUR) * HOUR;
  return hours < 10 * DAY ? two(hours, DAY, 'd', HOUR, 'h') : `${Math.round(hours / DAY)} days`;
}

function two(whole: number, large: number, largeName: string, small: number, smallName: string): string {
  const [first, rest] = [Math.floor(whole / large), Math.round((whole % large) / small)];
  return [first > 0 && `${first} ${largeName}`, rest > 0 && `${rest} ${smallName}`].filter(Boolean).join(' ');
}
