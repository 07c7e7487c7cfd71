import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { between, type Millis, millis, minutes, seconds, type Tick, tick } from '../../base/time.ts';
import { type CaptureHistory, captureBefore, nextCapture as plan, rpoState } from './capture-schedule.ts';
import { afterAttempt, NO_PAST_CAPTURES } from './past-captures.ts';

const history = (parts: Partial<CaptureHistory>): CaptureHistory => ({
  spread: 0,
  rpo: minutes(5),
  last: attempt(tick(0), seconds(10)),
  durations: [seconds(10)],
  consecutiveFailures: 0,
  now: tick(seconds(10)),
  ...parts,
});
const attempt = (startedAt: Tick, took: Millis, endedAt = after(startedAt, took)) => ({
  startedAt,
  endedAt,
  took,
});

const nextCapture = (known: Omit<CaptureHistory, 'spread'>): Millis => plan({ ...known, spread: 0 }).delay;

describe('nextCapture', () => {
  it('follows new PVCs ever more slowly, never later than the RPO requires, and promptly again after a quiet period', () => {
    const [rpo, took] = [minutes(60), seconds(10)];
    const change = { because: 'a PVC was bound', seenAt: tick(took) };
    const ended = { kind: 'succeeded', startedAt: tick(0), took } as const;
    let past = afterAttempt(NO_PAST_CAPTURES, ended, tick(took));

    const delays = [1, 1, 1, 1, 1, 1, 1, 1, 0, 1].map((isNew) => {
      const seen = { ...past, ...(isNew === 1 && { change }) };
      past = afterAttempt(seen, ended, tick(took));
      return nextCapture({ ...seen, rpo, now: tick(took) }) / 1000;
    });

    expect(delays).toEqual([30, 60, 120, 240, 480, 960, 1920, 3200, 3200, 30]);
  });

  it('keeps the pause after a slow capture, and the backoff after a failed one, despite a new PVC', () => {
    const change = { because: 'a PVC was bound', seenAt: tick(0) };
    const slow = { rpo: minutes(60), last: attempt(tick(0), minutes(5)), now: tick(minutes(5)) };

    expect(plan(history({ ...slow, change })).delay).toBe(minutes(5));
    expect(plan(history({ change, consecutiveFailures: 4 }))).toEqual(
      plan(history({ consecutiveFailures: 4 })),
    );
  });

  it.each([1, 30])(
    'leaves time for a whole copy after %i copies of only the busy folders',
    (consecutiveSuccesses) => {
      const [longestCopy, known] = [seconds(130), history({ consecutiveSuccesses })];

      expect(known.now + plan({ ...known, longestCopy }).delay + longestCopy).toBeLessThan(known.rpo);
      expect(plan({ ...known, longestCopy: known.rpo })).toEqual(plan(known));
    },
  );

  it('staggers scenarios with the same RPO, without making any late', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0, max: 1, noNaN: true }), fc.nat(20), (spread, consecutiveFailures) => {
        const latest = plan(history({ consecutiveFailures, spread: 0 })).delay;
        const own = plan(history({ consecutiveFailures, spread })).delay;

        expect(own).toBeLessThanOrEqual(latest);
        expect(own).toBeGreaterThanOrEqual(latest * 0.85 - 1000);
      }),
    );
  });

  it('staggers scenarios that were queued together by as long as they waited, within a limit', () => {
    const range = (waited: Millis) => {
      const last = { ...attempt(tick(0), seconds(10)), waited };
      return plan(history({ last, spread: 0 })).delay - plan(history({ last, spread: 1 })).delay;
    };

    expect([0, 60, 600].map((waited) => range(seconds(waited)) / 1000)).toEqual([24, 60, 96]);
  });

  it('counts the wait for snapshots as a pause, but only as far as the RPO requires', () => {
    const took = seconds(110);
    const slow = { last: attempt(tick(0), took), durations: [took], now: tick(took) };
    const pauseAt = (rpo: number, snapshotWait = seconds(90)) =>
      plan(history({ ...slow, rpo: seconds(rpo), snapshotWait })).delay / 1000;

    expect([240, 300, 480].map((rpo) => pauseAt(rpo))).toEqual([2, 50, 110]);
    expect(pauseAt(240, seconds(0))).toBe(110);
  });

  it('follows one slow capture at once if the RPO requires it, but pauses after a second', () => {
    const [took, fast] = [seconds(60), Array.from({ length: 12 }, () => seconds(3))];
    const slow = { rpo: seconds(15), last: attempt(tick(0), took), now: tick(took) };
    const pauseAfter = (durations: readonly Millis[]) => plan(history({ ...slow, durations })).delay;

    expect(pauseAfter([...fast, took])).toBe(seconds(3));
    expect(pauseAfter([took, ...fast, took])).toBe(took);
    expect(pauseAfter([seconds(3), took])).toBe(took);
  });

  it('gives the reason', () => {
    expect(plan(history({})).because).toBe('the RPO of 5m holds with time for one retry');
    expect(plan(history({ consecutiveFailures: 3 })).because).toBe('the last 3 runs failed');
  });

  it('runs once before an exclusion window, with time for one retry', () => {
    const before = (closing: Millis, endedAt: Tick): Millis | undefined =>
      captureBefore(
        closing,
        history({ last: attempt(tick(0), seconds(10), endedAt), now: tick(seconds(60)) }),
      )?.delay;

    // 10 s each for the attempt and the retry, 10 s rest in between.
    expect(before(seconds(100), tick(seconds(10)))).toBe(seconds(70));
    expect(before(seconds(20), tick(seconds(10)))).toBe(0);
    expect(before(seconds(20), tick(seconds(55)))).toBeUndefined();
    expect(before(seconds(-5), tick(seconds(10)))).toBeUndefined();
  });

  it('never starts within an exclusion window, and always pauses first', async () => {
    await fc.assert(
      fc.property(
        fc.nat(1_000_000),
        fc.nat(60_000),
        fc.nat(60_000),
        fc.double({ min: 0, max: 1, noNaN: true }),
        (closing, expected, since, spread) => {
          const now = tick(1_000_000);
          const took = millis(expected);
          const last = attempt(tick(now - since - took), took);
          const known = history({ durations: [took], last, now, spread });
          const delay = captureBefore(millis(closing), known)?.delay;

          if (delay === undefined) return;
          expect(delay).toBeLessThan(closing);
          expect(since + delay).toBeGreaterThanOrEqual(Math.max(2000, expected));
        },
      ),
    );
  });

  it('is due at once when there was none', () => {
    expect(nextCapture(history({ last: undefined, durations: [] }))).toBe(0);
  });

  it('leaves room for one failed attempt and its retry before the RPO, with a tenth to spare', () => {
    // 270 s may pass; 10 s each for the attempt and the retry, 10 s rest in between, 10 s have passed.
    expect(nextCapture(history({}))).toBe(seconds(270 - 30 - 10));
  });

  it('plans for the slowest measured duration', () => {
    expect(nextCapture(history({ durations: [seconds(5), seconds(20), seconds(10)] }))).toBe(
      seconds(270 - 60 - 10),
    );
  });

  it('is due at once when its time has passed', () => {
    expect(nextCapture(history({ now: tick(minutes(60)) }))).toBe(0);
  });

  it('pauses as long as the last capture took when the RPO is too short for more', () => {
    const tooShort = history({ rpo: seconds(5) });

    expect(nextCapture(tooShort)).toBe(seconds(10));
  });

  it('never follows its predecessor within two seconds', () => {
    const quick = history({
      rpo: seconds(1),
      durations: [millis(5)],
      last: attempt(tick(0), millis(5)),
      now: tick(5),
    });

    expect(nextCapture(quick)).toBe(seconds(2));
  });

  it.each([
    [1, seconds(10)],
    [2, seconds(20)],
    [3, seconds(40)],
    [4, seconds(80)],
    [5, seconds(150)],
    [100, seconds(150)],
  ])('after %d failures in a row waits %d ms', (consecutiveFailures, expected) => {
    const ended = tick(seconds(30));
    const last = attempt(tick(seconds(20)), seconds(10));

    expect(nextCapture(history({ consecutiveFailures, last, now: ended }))).toBe(expected);
  });

  it('retries within five minutes however long the RPO', () => {
    const failing = history({ rpo: minutes(60 * 24), consecutiveFailures: 50, now: tick(seconds(10)) });

    expect(nextCapture(failing)).toBe(minutes(5));
  });
});

describe('steady captures', () => {
  /** Returns the time from the start of the last capture to that of the next. 0 stands for a failed one. */
  function intervalAfter(durations: readonly number[], rpo: Millis, spread = 0): number {
    const past = durations.reduce(
      (before, took) =>
        afterAttempt(
          before,
          { kind: took === 0 ? 'failed' : 'succeeded', startedAt: tick(0), took: millis(took) },
          tick(took),
        ),
      NO_PAST_CAPTURES,
    );
    const now = tick(durations.at(-1) ?? 0);
    return now + plan({ ...past, rpo, spread, now }).delay;
  }
  const repeated = (took: number) => Array.from({ length: 10 }, () => took);

  it('hold the RPO with at most 1.3 times the fewest possible captures', async () => {
    const percent = (max: number) => fc.integer({ min: 1, max }).map((number) => number / 100);
    await fc.assert(
      fc.property(
        fc.integer({ min: 30, max: 86_400 }).map(seconds),
        percent(33),
        percent(99),
        (rpo, share, spread) => {
          const took = rpo * share;
          const interval = intervalAfter(repeated(took), rpo, spread);
          expect(interval + took).toBeLessThanOrEqual(rpo);
          expect((rpo - took) / interval).toBeLessThanOrEqual(1.3);
        },
      ),
    );
  });

  it('reserve more when their durations vary, and time for a retry after a failure', () => {
    const interval = (...last: number[]) =>
      Math.round(intervalAfter([...repeated(40), ...last].map(seconds), minutes(5)) / 1000);
    expect([interval(), interval(80, 40), interval(0, 40)]).toEqual([222, 180, 150]);
  });
});

describe('schedule properties', () => {
  const someRpo = fc.integer({ min: 30_000, max: 86_400_000 }).map(millis);
  const someWork = fc.double({ min: 0, max: 0.15, noNaN: true });

  it('the RPO holds even when one attempt fails, as long as a capture takes less than 15% of it', async () => {
    await fc.assert(
      fc.property(someRpo, someWork, (rpo, share) => {
        const duration = millis(Math.floor(rpo * share));
        const durations = [duration];
        const begin = tick(0);
        const firstEnd = tick(duration);

        const second = after(
          firstEnd,
          nextCapture({
            rpo,
            last: attempt(begin, duration),
            durations,
            consecutiveFailures: 0,
            now: firstEnd,
          }),
        );
        const failedAt = after(second, duration);
        const retry = after(
          failedAt,
          nextCapture({
            rpo,
            last: attempt(second, duration),
            durations,
            consecutiveFailures: 1,
            now: failedAt,
          }),
        );
        const verifiedAt = after(retry, duration);

        expect(between(begin, verifiedAt)).toBeLessThanOrEqual(rpo);
      }),
    );
  });

  it('a capture never follows another without a pause, and the wait is finite', async () => {
    await fc.assert(
      fc.property(someRpo, fc.nat(10_000_000), fc.nat(2000), (rpo, work, consecutiveFailures) => {
        const end = tick(work);
        const delay = nextCapture({
          rpo,
          last: attempt(tick(0), millis(work)),
          durations: [millis(work)],
          consecutiveFailures,
          now: end,
        });

        expect(delay).toBeGreaterThanOrEqual(Math.max(2000, work));
        expect(Number.isFinite(delay)).toBe(true);
      }),
    );
  });
});

const after = (moment: Tick, delay: Millis): Tick => tick(moment + delay);

describe('rpoState', () => {
  it.each([
    [undefined, 'none'],
    [seconds(1), 'held'],
    [minutes(5), 'held'],
    [millis(300_001), 'breached'],
    // A clock was ahead: the point may be as old as can be.
    [minutes(-30), 'ahead'],
    // Clocks differ a little.
    [seconds(-1), 'held'],
  ] as const)('a point of age %s is %s at an RPO of five minutes', (age, expected) => {
    expect(rpoState(age, minutes(5))).toBe(expected);
  });
});
