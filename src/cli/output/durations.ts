/** Formats durations and ages for tables. */
import {
  DAY,
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
} from '../../domain/base/time.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** `40s`, `1m35s`, `3h5m`, `12d`: no more than two units. */
export function span(duration: Millis): string {
  if (duration < 1000) return '0s';
  if (duration >= 2 * DAY) return `${Math.floor(duration / DAY)}d`;
  return formatDuration(millis(duration < HOUR ? duration : Math.floor(duration / MINUTE) * MINUTE));
}

/** Time since an RFC 3339 timestamp, or `-` if there is none. */
export function since(time: string | undefined, now: Instant): string {
  const moment = time === undefined ? undefined : fromRfc3339(time);
  return moment === undefined ? '-' : span(millis(Math.max(0, elapsed(moment, now))));
}
