import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  type Concurrency,
  INITIAL_CONCURRENCY,
  MAX_CONCURRENCY,
  nextConcurrency,
  type Round,
  roundSize,
  slots,
} from './concurrency.ts';

const calm: Round = { latency: 10, refused: 0, wanted: true };
const after = (concurrency: Concurrency, ...rounds: readonly Round[]): Concurrency =>
  rounds.reduce(nextConcurrency, concurrency);
const times = (count: number, round: Round): readonly Round[] => Array.from({ length: count }, () => round);
/** A CPU-bound server that adds 5 ms for each concurrent call. */
const saturated = (concurrency: Concurrency): Concurrency =>
  nextConcurrency(concurrency, { ...calm, latency: 5 * slots(concurrency) });

describe('the concurrency limit', () => {
  test('doubles up to the maximum on an idle server, and stays there', () => {
    const limits = [0, 1, 2, 3].map((rounds) => slots(after(INITIAL_CONCURRENCY, ...times(rounds, calm))));
    expect(limits).toEqual([8, 16, 32, 32]);
  });

  test('is halved by one throttled response, and then rises by one per round', () => {
    const refused = after(INITIAL_CONCURRENCY, calm, calm, { ...calm, refused: 1 });
    expect(slots(refused)).toBe(16);
    expect(slots(after(refused, calm, calm))).toBe(18);
  });

  test('falls when the same work takes more than twice its usual time', () => {
    const usual = after(INITIAL_CONCURRENCY, ...times(30, calm));
    expect(slots(after(usual, { ...calm, latency: 21 }))).toBeLessThan(slots(usual));
    expect(slots(after(usual, { ...calm, latency: 19 }))).toBe(slots(usual));
  });

  test('does not fall just because more concurrent calls slow each other on a busy server', () => {
    const concurrency = saturated(saturated(saturated(saturated(INITIAL_CONCURRENCY))));
    expect(slots(concurrency)).toBe(MAX_CONCURRENCY);
  });

  test('falls when writes exceed the Kubernetes SLO, regardless of the average', () => {
    const slow: Round = { ...calm, latency: 1001 };
    expect(slots(after(INITIAL_CONCURRENCY, slow))).toBeLessThan(slots(INITIAL_CONCURRENCY));
  });

  test('does not rise while it is not fully used', () => {
    expect(after(INITIAL_CONCURRENCY, { ...calm, wanted: false }).limit).toBe(INITIAL_CONCURRENCY.limit);
  });

  test('adapts to a server that has become permanently slower', () => {
    const slower = times(80, { ...calm, latency: 40 });
    const calmly = after(INITIAL_CONCURRENCY, ...times(30, calm));
    const [first] = slower;
    if (first === undefined) throw new Error('no round');
    expect(slots(after(calmly, first))).toBeLessThan(MAX_CONCURRENCY);
    expect(slots(after(calmly, ...slower))).toBe(MAX_CONCURRENCY);
  });

  test('always stays between one and the maximum', async () => {
    const round = fc.record({
      latency: fc.double({ min: 0, max: 60_000, noNaN: true }),
      refused: fc.nat(40),
      wanted: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(round, { maxLength: 60 }), (rounds) => {
        const concurrency = after(INITIAL_CONCURRENCY, ...rounds);
        expect(slots(concurrency)).toBeGreaterThanOrEqual(1);
        expect(slots(concurrency)).toBeLessThanOrEqual(MAX_CONCURRENCY);
        expect(roundSize(concurrency)).toBeGreaterThanOrEqual(slots(concurrency));
      }),
    );
  });

  test('never rises after throttling', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: MAX_CONCURRENCY }),
        fc.integer({ min: 1, max: 99 }),
        (limit, refused) => {
          const concurrency: Concurrency = { limit, starting: false, usual: 1 };
          expect(nextConcurrency(concurrency, { ...calm, refused }).limit).toBeLessThanOrEqual(limit);
        },
      ),
    );
  });
});
