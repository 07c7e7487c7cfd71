/** Simulates one scenario's capture history and schedule over hours of captures with given durations. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { between, instant, type Millis, millis, minutes, seconds, type Tick, tick } from '../../base/time.ts';
import { nextCapture } from './capture-schedule.ts';
import { afterAttempt, type Ended, NO_PAST_CAPTURES, type PastCaptures } from './past-captures.ts';

interface Run {
  readonly kind: Ended['kind'];
  readonly took: Millis;
}

const copied = (took: Millis): Run => ({ kind: 'succeeded', took });
const quiet = (took: Millis): Run => ({ kind: 'unchanged', took });

/** Returns the start and end time of each run. */
function follow(rpo: Millis, runs: readonly Run[]): readonly { readonly start: Tick; readonly end: Tick }[] {
  let past: PastCaptures = NO_PAST_CAPTURES;
  let now = tick(0);
  return runs.map(({ kind, took }) => {
    const start = tick(now + nextCapture({ ...past, rpo, spread: 0, now }).delay);
    now = tick(start + took);
    past = afterAttempt(past, { kind, startedAt: start, took }, now);
    return { start, end: now };
  });
}

/** Returns the age of the current point just before each following point replaces it. */
const ages = (runs: ReturnType<typeof follow>): readonly Millis[] =>
  runs.slice(1).map(({ end }, index) => between(runs[index]?.start ?? tick(0), end));

const many = (run: Run, times = 12): readonly Run[] => Array.from({ length: times }, () => run);

describe('a scenario with an RPO of 15 minutes', () => {
  it('captures again right after a slow initial copy of a volume, and does not use it as a sample', () => {
    const [startedAt, took] = [tick(0), minutes(180)];
    const now = tick(took);

    const past = afterAttempt(
      NO_PAST_CAPTURES,
      { kind: 'succeeded', startedAt, took, isInitialCopy: true },
      now,
    );

    expect(nextCapture({ ...past, rpo: minutes(15), spread: 0, now }).delay).toBe(seconds(2));
    expect(past.durations).toEqual([]);
  });

  const rpo = minutes(15);

  it('meets it as soon as a slow capture, such as the first, is followed by a short one', () => {
    const runs = follow(rpo, [copied(minutes(120)), ...many(copied(minutes(1)))]);

    for (const age of ages(runs.slice(1))) expect(age).toBeLessThanOrEqual(rpo);
  });

  it('does not plan for a capture that is slower than the RPO', () => {
    const [, second, third] = follow(rpo, [copied(minutes(120)), ...many(copied(minutes(1)))]);

    expect(between(second?.start ?? tick(0), third?.start ?? tick(0))).toBe(seconds(13.5 * 60 - 3 * 60));
  });

  it('returns to the normal schedule after twenty short captures', () => {
    const slow = follow(rpo, [copied(minutes(10)), ...many(copied(seconds(1)), 22)]);
    const never = follow(rpo, many(copied(seconds(1)), 22));

    expect(ages(slow).at(-1)).toBe(ages(never).at(-1));
  });

  it('forgets a slow capture while the source is unchanged, if it has a shorter sample', () => {
    const quietly = [...many(quiet(millis(18)), 3)];
    const slow = follow(rpo, [copied(minutes(10)), copied(seconds(1)), ...quietly]);
    const never = follow(rpo, [copied(seconds(1)), copied(seconds(1)), ...quietly]);

    expect(ages(slow).at(-1)).toBe(ages(never).at(-1));
  });

  it('is not checked every two seconds because an unchanged source was once slow to capture', () => {
    const runs = follow(rpo, [copied(minutes(10)), ...many(quiet(millis(18)))]);

    for (const age of ages(runs.slice(1))) expect(age).toBeGreaterThanOrEqual(minutes(3));
  });

  it('still meets it when a ten-minute capture follows short ones', () => {
    const runs = follow(rpo, [copied(minutes(10)), copied(minutes(1)), copied(minutes(10))]);

    expect(ages(runs).at(-1)).toBeLessThanOrEqual(rpo);
  });
});

describe('for any history of captures', () => {
  const someRuns = fc.array(
    fc.record({
      kind: fc.constantFrom('succeeded', 'unchanged', 'failed'),
      took: fc.nat(7_200_000).map(millis),
    }),
    { minLength: 1, maxLength: 30 },
  );
  const someRpo = fc.integer({ min: 60_000, max: 86_400_000 }).map(millis);

  it('the RPO holds again after a short one, as long as the next takes no longer than it did', async () => {
    await fc.assert(
      fc.property(someRpo, someRuns, fc.double({ min: 0, max: 0.25, noNaN: true }), (rpo, before, share) => {
        const short = copied(millis(Math.floor(rpo * share)));
        const runs = follow(rpo, [...before, short, short]);

        expect(ages(runs).at(-1)).toBeLessThanOrEqual(rpo);
      }),
    );
  });

  it('each pause is at least as long as the previous run, and at least two seconds', async () => {
    await fc.assert(
      fc.property(someRpo, someRuns, (rpo, before) => {
        const runs = follow(rpo, before);

        for (const [index, { end }] of runs.slice(0, -1).entries()) {
          const rest = between(end, runs[index + 1]?.start ?? tick(0));
          expect(Math.ceil(rest)).toBeGreaterThanOrEqual(Math.max(2000, before[index]?.took ?? 0));
        }
      }),
    );
  });
});

it.each([
  [false, [true, false, false]],
  [true, [false, false, false]],
])(
  'a profile that keeps failing (refused: %s) is retried early after these attempts: %o',
  (isRefused, retries) => {
    const databases = [{ namespace: 'shop', name: 'db-0', container: 'db', isRefused }];
    const unprepared = { databases, region: 'west', capturedAt: instant(0), generation: 1 };
    let past = NO_PAST_CAPTURES;

    const seen = retries.map(() => {
      past = afterAttempt(
        past,
        { kind: 'succeeded', startedAt: tick(0), took: millis(1), unprepared },
        tick(1),
      );
      return past.change !== undefined;
    });

    expect(seen).toEqual(retries);
  },
);
