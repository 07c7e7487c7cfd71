/** Finds the longest time between two runs of a Velero Schedule, which is the RPO that it gives. Pure. */
import { Cron } from 'croner';
import { DAY, type Millis, millis, parseDuration } from '../../../base/time.ts';

/** Enough for every minute of a day, and for the days up to a leap day. */
const SAMPLED_RUNS = 24 * 60;
/** Velero accepts a step after a single number, as in `20/2`. */
const OPTIONS = { mode: '5-part', utcOffset: 0, sloppyRanges: true } as const;

const FIELD_SIZES = [60, 24, 31, 12, 7];

/** Velero accepts a step that is larger than its field, and then runs at the first value only. */
const withinField = (field: string, index: number): string =>
  field.replaceAll(/(?<=\/)\d+/g, (step) => String(Math.min(Number(step), FIELD_SIZES[index] ?? 0)));

/** @returns the first runs from 1970 on. @throws if the pattern is invalid */
const runsOf = (pattern: string): readonly number[] =>
  new Cron(pattern, OPTIONS).nextRuns(SAMPLED_RUNS, new Date(-1000)).map(Number);

const longestGap = (times: readonly number[]): number =>
  Math.max(0, ...times.slice(1).map((time, index) => time - (times[index] ?? time)));

/** Ignores changes to daylight saving time. @returns undefined if the expression is invalid or never matches */
export function longestInterval(expression: string): Millis | undefined {
  const text = expression.trim().replace(/^(CRON_)?TZ=\S+\s+/, '');
  if (text.startsWith('@every ')) return parseDuration(text.slice('@every '.length).trim());
  // Days and times are sampled separately, because a pattern may match every minute.
  const [, time, day] = /^(\S+ \S+)( .*)$/.exec(text.split(/\s+/).map(withinField).join(' ')) ?? [];
  try {
    const times = time === undefined ? [0] : runsOf(`${time} * * *`).filter((run) => run < DAY);
    const days = runsOf(day === undefined ? text : `0 0${day}`);
    const overnight = longestGap(days) - Math.max(...times) + Math.min(...times);
    return days.length < 2 ? undefined : millis(Math.max(longestGap(times), overnight));
  } catch {
    return undefined;
  }
}
