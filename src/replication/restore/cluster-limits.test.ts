import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { partialCluster } from '../../../test/support/region.ts';
import { tick } from '../../domain/base/time.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import {
  type Concurrency,
  clusterLimits,
  INITIAL_CONCURRENCY,
  MAX_CONCURRENCY,
  nextConcurrency,
  type Round,
  roundSize,
  slots,
} from './cluster-limits.ts';

const configMaps: ResourceType = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  namespaced: true,
  verbs: [],
};
const never = new AbortController().signal;
const FIRST = slots(INITIAL_CONCURRENCY);

/** A cluster whose responses and throttling are controlled by the test. */
function slowCluster() {
  const open: (() => void)[] = [];
  const state = { refusals: 0, now: 0, most: 0 };
  const cluster = partialCluster('eu-north', {
    throttledResponses: () => state.refusals,
    get: () =>
      new Promise((resolve) => {
        open.push(() => resolve(undefined));
        state.most = Math.max(state.most, open.length);
      }),
  });
  return { cluster, open, state, clock: { tick: () => tick(state.now) } };
}

const settled = async (): Promise<void> => {
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
};
const ask = (cluster: Cluster, signal = never) => cluster.get(configMaps, { name: 'a' }, signal);

/** Answers the requests that are in flight at this moment. */
async function answer(open: (() => void)[]): Promise<number> {
  const now = open.splice(0);
  for (const done of now) done();
  await settled();
  return now.length;
}

describe('a cluster with a concurrency limit', () => {
  test('has one wrapper and one limit for all callers', async () => {
    const { cluster, open, clock } = slowCluster();
    const limits = clusterLimits(clock);
    const [one, other] = [limits.limited(cluster), limits.limited(cluster)];
    expect(limits.limited(one)).toBe(one);
    const calls = Array.from({ length: 40 }, (_, index) => ask(index % 2 === 0 ? one : other));
    await settled();
    expect(open).toHaveLength(FIRST);
    while ((await answer(open)) > 0);
    await Promise.all(calls);
  });

  test('gets more concurrent requests while it responds well, up to the maximum', async () => {
    const { cluster, open, state, clock } = slowCluster();
    const limited = clusterLimits(clock).limited(cluster);
    const calls = Array.from({ length: 400 }, () => ask(limited));
    await settled();
    do state.now += 10;
    while ((await answer(open)) > 0);
    await Promise.all(calls);
    expect(state.most).toBe(MAX_CONCURRENCY);
  });

  test('gets fewer as soon as it throttles, and only one reduction for the requests in flight', async () => {
    const { cluster, open, state, clock } = slowCluster();
    const limited = clusterLimits(clock).limited(cluster);
    const calls = Array.from({ length: 200 }, () => ask(limited));
    await settled();
    for (let round = 0; round < 4; round += 1) await answer(open);
    expect(open).toHaveLength(MAX_CONCURRENCY);
    state.refusals += MAX_CONCURRENCY;
    await answer(open);
    expect(open).toHaveLength(MAX_CONCURRENCY / 2);
    while ((await answer(open)) > 0) state.now += 10;
    await Promise.all(calls);
  });

  test('a caller that aborts while waiting leaves its slot to others', async () => {
    const { cluster, open, clock } = slowCluster();
    const limited = clusterLimits(clock).limited(cluster);
    const calls = Array.from({ length: FIRST }, () => ask(limited));
    const impatient = new AbortController();
    const given = ask(limited, impatient.signal);
    const patient = ask(limited);
    await settled();
    impatient.abort(new Error('no longer'));
    await expect(given).rejects.toThrow('no longer');
    await answer(open);
    expect(open).toHaveLength(1);
    await answer(open);
    await Promise.all([...calls, patient]);
  });

  test('a failed call releases its slot', async () => {
    const { clock } = slowCluster();
    const broken = partialCluster('eu-north', { get: () => Promise.reject(new Error('no answer')) });
    const limited = clusterLimits(clock).limited(broken);
    const calls = await Promise.allSettled(Array.from({ length: 3 * FIRST }, () => ask(limited)));
    expect(calls.every(({ status }) => status === 'rejected')).toBe(true);
  });
});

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
