/**
 * Branded time types. A plain `number` does not show whether it is seconds or milliseconds, or whether it can be
 * compared with a value from another machine.
 */

declare const unit: unique symbol;
/** A length of time in milliseconds. */
export type Millis = number & { readonly [unit]: 'ms' };
/** A wall-clock moment: milliseconds since 1970 on *this* machine's clock. For display and records. */
export type Instant = number & { readonly [unit]: 'epoch-ms' };
/**
 * A moment on this process's monotonic clock. Decisions about ages must use it, because wall clocks jump and differ
 * between machines.
 */
export type Tick = number & { readonly [unit]: 'monotonic-ms' };

/** The source of time. It is always injected, never imported. */
export interface Clock {
  now(): Instant;
  tick(): Tick;
  /** Resolves after `delay`, or rejects with the signal's reason when aborted first. */
  sleep(delay: Millis, signal: AbortSignal): Promise<void>;
  /** Resolves once pending timers and responses have had their turn. Long computations call it. */
  yield(): Promise<void>;
}

export const millis = (value: number): Millis => value as Millis;
export const seconds = (value: number): Millis => (value * 1000) as Millis;
export const minutes = (value: number): Millis => (value * 60_000) as Millis;
export const DAY = minutes(24 * 60);
export const toSeconds = (duration: Millis): number => duration / 1000;
export const instant = (epochMillis: number): Instant => epochMillis as Instant;
/** For implementations of {@link Clock}; everyone else gets ticks from one. */
export const tick = (monotonicMillis: number): Tick => monotonicMillis as Tick;

/** Time elapsed on one monotonic clock. */
export const between = (earlier: Tick, later: Tick): Millis => (later - earlier) as Millis;
/** Wall-clock difference; for reports only, both moments from the same machine. */
export const elapsed = (earlier: Instant, later: Instant): Millis => (later - earlier) as Millis;

/** Adds a duration, capped at the year 9999 because a user-supplied duration may exceed the range of dates. */
export const laterBy = (moment: Instant, duration: Millis): Instant =>
  instant(Math.min(moment + duration, Date.UTC(9999, 11, 31)));

export const toRfc3339 = (moment: Instant): string => new Date(moment).toISOString();

/** Also reads the `Date` header of HTTP. @returns undefined when `text` is no time. */
export function fromRfc3339(text = ''): Instant | undefined {
  const value = Date.parse(text);
  return Number.isNaN(value) ? undefined : instant(value);
}

/** @param times in RFC 3339, with the same zone and precision */
export const latestOf = (times: readonly (string | undefined)[]): string | undefined =>
  times
    .filter((time) => time !== undefined)
    .toSorted()
    .at(-1);

/** In the order of the groups of {@link DURATION}. */
const UNIT_MILLIS = [86_400_000, 3_600_000, 60_000, 1000, 1];
const DURATION = /^(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?(?:(\d+)ms)?$/;

/**
 * Parses `90s`, `5m`, `1h30m`, `250ms`, `1d12h` (Go's notation and days, whole numbers, largest unit first).
 * @returns undefined for any other text, including the empty string, and for durations too large to represent.
 */
export function parseDuration(text = ''): Millis | undefined {
  const match = DURATION.exec(text);
  if (text === '' || match === null) return undefined;
  const total = UNIT_MILLIS.reduce((sum, size, index) => sum + Number(match[index + 1] ?? 0) * size, 0);
  return Number.isSafeInteger(total) ? millis(total) : undefined;
}

/** Writes a duration the way {@link parseDuration} reads it, rounded to whole seconds from one second up. */
export function formatDuration(duration: Millis): string {
  if (duration < 1000) return `${Math.round(duration)}ms`;
  let rest = Math.round(duration / 1000);
  let text = '';
  for (const [name, size] of [
    ['h', 3600],
    ['m', 60],
    ['s', 1],
  ] as const) {
    const count = Math.floor(rest / size);
    rest -= count * size;
    if (count > 0) text += `${count}${name}`;
  }
  return text;
}

/** @returns undefined without samples */
export function nearestRank(samples: readonly Millis[], share: number): Millis | undefined {
  const rank = Math.max(1, Math.ceil(share * samples.length));
  return samples.toSorted((a, b) => a - b)[rank - 1];
}

/** An RPO that cannot be parsed counts as 0, and its spec is never accepted. */
export const rpoOf = ({ objectives }: { readonly objectives: { readonly rpo: string } }): Millis =>
  parseDuration(objectives.rpo) ?? millis(0);
