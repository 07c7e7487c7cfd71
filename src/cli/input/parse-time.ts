/** Reads the times and durations that users type or paste from logs. Ambiguous text is refused, never guessed. */
import { InvalidArgumentError, Option } from 'commander';
import {
  formatDuration,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  millis,
  minutes,
  parseDuration,
  seconds,
  toRfc3339,
} from '../../domain/base/time.ts';

const UNITS: readonly (readonly [RegExp, Millis])[] = [
  [/^(w|weeks?)$/i, minutes(7 * 24 * 60)],
  [/^(d|days?)$/i, minutes(24 * 60)],
  [/^(h|h(ou)?rs?)$/i, minutes(60)],
  // Other tools read M as months.
  [/^m$/, minutes(1)],
  [/^min(ute)?s?$/i, minutes(1)],
  [/^(s|sec(ond)?s?)$/i, seconds(1)],
  [/^ms$/, millis(1)],
];
const AMOUNT = /(\d+(?:\.\d+)?) *([a-z]+),? */giy;
/** Logs may repeat an offset as a name, as in `+0100 CET`. A name alone is ambiguous. */
const TIMESTAMP = /^([\d/-]{10}(?:[t ][\d:.,]+)?) ?(?:(z|utc|gmt)|([+-][\d:]+)(?: (?![ap]m)[a-z]+)?)?$/i;
const NO_MONTHS = 'For months and years, use days (90d); m is minutes.';

function lengthOf(text: string): Millis | undefined {
  if (text === '' || text.replaceAll(AMOUNT, '') !== '') return undefined;
  let total = 0;
  for (const [, count, unit = ''] of text.matchAll(AMOUNT))
    total += Math.round(Number(count) * (UNITS.find(([name]) => name.test(unit))?.[1] ?? Number.NaN));
  return Number.isSafeInteger(total) ? millis(total) : undefined;
}

/** @throws InvalidArgumentError */
function parseLength(text: string): Millis {
  const length = lengthOf(text.trim());
  if (length === undefined)
    throw new InvalidArgumentError(`It must be a duration, such as 90s or 5m. ${NO_MONTHS}`);
  return length;
}

export const timeoutOption = (awaited: string, defaultMinutes: number): Option =>
  new Option('--timeout <duration>', `how long to wait for ${awaited}`)
    .argParser(parseLength)
    .default(minutes(defaultMinutes), `${defaultMinutes}m`);

/** Converts a duration to the notation of specs. Other text is left for the spec's validation to refuse. */
export function specDuration(text: string): string {
  const length = parseDuration(text) === undefined ? lengthOf(text.trim()) : undefined;
  return length === undefined ? text : formatDuration(length);
}

/** A timestamp without a zone is in local time, and a date means the start of that day. @throws InvalidArgumentError */
export function parseTime(input: string, now: Instant): Instant {
  const text = input.trim().replaceAll(/\s+/g, ' ');
  const age = /^now$/i.test(text) ? 0 : lengthOf(text.replace(/ago$/i, ''));
  const time = age === undefined ? parseTimestamp(text) : instant(Math.max(0, now - age));
  if (time === undefined)
    throw new InvalidArgumentError(
      `Write an age such as "2h ago", or a date and time such as 2026-03-01T14:30Z or "2026-03-01 15:30 +01". ${NO_MONTHS}`,
    );
  if (time > now) throw new InvalidArgumentError(`${toRfc3339(time)} is in the future: check the time zone.`);
  return time;
}

function parseTimestamp(text: string): Instant | undefined {
  const [, written = '', utc, offset] = TIMESTAMP.exec(text) ?? [];
  const zone = utc === undefined ? offset : 'UTC';
  try {
    const time = Temporal.PlainDateTime.from(written.replaceAll('/', '-').replace(/ (?=\d:)/, ' 0'));
    return zone ? instant(time.toZonedDateTime(zone).epochMilliseconds) : fromRfc3339(time.toString());
  } catch {
    return undefined;
  }
}
