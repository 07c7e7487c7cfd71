/** Finds the longest time between two runs of a Velero Schedule, which is the RPO that it gives. Pure. */
import { type Millis, minutes, parseDuration } from '../../../base/time.ts';

const ALIASES = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
]);
const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const WEEKDAYS = 'sun mon tue wed thu fri sat'.split(' ');
const DAY_MINUTES = 24 * 60;
/** Includes two leap days. */
const SAMPLED_DAYS = 8 * 366;

/** @returns the values in ascending order, or none if the field is invalid */
function valuesOf(field: string, first: number, last: number, names: readonly string[] = []): number[] {
  const numeric = field.replaceAll(/[a-z]+/g, (name) =>
    names.includes(name) ? String(names.indexOf(name) + first) : name,
  );
  const ranges = numeric.split(',').map((part) => {
    const [isValid, from, to, step] = /^(?:[*?]|(\d+)(?:-(\d+))?)(?:\/([1-9]\d*))?$/.exec(part) ?? [];
    const end = isValid ? Number(to ?? (step === undefined ? from : undefined) ?? last) : Number.NaN;
    return { start: Number(from ?? first), end, step: Number(step ?? 1) };
  });
  if (!ranges.every(({ start, end }) => first <= start && start <= end && end <= last)) return [];
  return Array.from({ length: last + 1 }, (_, value) => value).filter((value) =>
    ranges.some(({ start, end, step }) => start <= value && value <= end && (value - start) % step === 0),
  );
}

const longestGap = (times: readonly number[]): number =>
  Math.max(0, ...times.slice(1).map((time, index) => time - (times[index] ?? time)));

/** Ignores changes to daylight saving time. @returns undefined if the expression is invalid or never matches */
export function longestInterval(expression: string): Millis | undefined {
  const text = expression.trim().replace(/^(CRON_)?TZ=\S+\s+/, '');
  if (text.startsWith('@every ')) return parseDuration(text.slice('@every '.length).trim());
  const fields = (ALIASES.get(text) ?? text).toLowerCase().split(/\s+/);
  const [minute = '', hour = '', day = '', month = '', weekday = ''] = fields;
  const times = valuesOf(hour, 0, 23).flatMap((one) => valuesOf(minute, 0, 59).map((at) => one * 60 + at));
  const [days, months] = [valuesOf(day, 1, 31), valuesOf(month, 1, 12, MONTHS)];
  const weekdays = valuesOf(weekday, 0, 6, WEEKDAYS);
  // If both day fields are restricted, cron runs when either matches.
  const needsBoth = [day, weekday].some((field) => /(^|,)[*?](\/1)?(,|$)/.test(field));
  const runDays = Array.from({ length: SAMPLED_DAYS }, (_, index) => index).filter((index) => {
    const date = new Date(minutes(index * DAY_MINUTES));
    const hits = [days.includes(date.getUTCDate()), weekdays.includes(date.getUTCDay())];
    return (
      months.includes(date.getUTCMonth() + 1) && (needsBoth ? !hits.includes(false) : hits.includes(true))
    );
  });
  if (fields.length !== 5 || [times, days, weekdays, runDays].some(({ length }) => length === 0))
    return undefined;
  const overnight = longestGap(runDays) * DAY_MINUTES - Math.max(...times) + Math.min(...times);
  return minutes(Math.max(longestGap(times), overnight));
}
