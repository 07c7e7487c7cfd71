/** How the preflight checks and the final capture of a planned move respond to failed requests. */
import { expect, test } from 'vitest';
import { depsOf, engineOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { seconds } from '../../../domain/time.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { Engine } from '../../../replication/engine.ts';
import { StoreError } from '../../../store/store.ts';
import { act } from '../act.ts';
import { emptyCache, recordAttempt } from '../deps.ts';

const { signal } = new AbortController();
const side = (region: string) => ({ region, namespaces: ['shop'] });
const move = { epoch: 1, from: side('eu-west'), to: side('eu-north'), planned: true } as const;
const unavailable = new StoreError('StoreUnavailable', 'connection reset');

function aStep(kind: 'Prepare' | 'Capture', error?: Error) {
  const [clock, cache] = [manualClock(), emptyCache()];
  const state = { error, writes: 0, isComparing: true };
  const steps = [{ id: kind.toLowerCase(), kind, phase: 'Running' } as const];
  const world = worldOf(steps);
  const engine: Engine = {
    ...engineOf({}),
    capture: () => Promise.reject(state.error ?? unavailable),
    dryRun: async () => ({ done: 0, total: 0, accepted: 0, unchecked: new Map(), findings: [], added: [] }),
    compareVolumes: async () => (state.isComparing ? { kind: 'waiting', message: 'comparing' } : undefined),
  };
  const put = async () => {
    if (state.error !== undefined) throw state.error;
    state.writes += 1;
  };
  const { cluster } = memoryCluster('eu-north', {});
  const deps = depsOf({
    clock,
    clusters: { objective: cluster, region: () => ({ kind: 'available', cluster }) },
    engine: () => engine,
    store: (spec) => ({ ...depsOf().store(spec), put, remove: async () => undefined }),
  });
  recordAttempt(cache, kind.toLowerCase(), clock.tick());
  /** Runs the step after each pause, given in seconds. */
  const runAfter = async (...pauses: readonly number[]) => {
    const observations = [];
    for (const pause of pauses) {
      await clock.advance(seconds(pause));
      const observed = await act(steps, { ...world, plan: { ...world.plan, move } }, cache, deps, signal);
      observations.push(...observed.values());
    }
    return observations.map((observation) => observation.kind);
  };
  return { state, runAfter };
}

test('the store is tested once while volumes are compared', async () => {
  const { state, runAfter } = aStep('Prepare');

  expect(await runAfter(0, 1, 3600)).toEqual(['waiting', 'waiting', 'waiting']);
  expect(state.writes).toBe(1);
});

test('the store is tested again after a long comparison, and one error in each test does not fail the move', async () => {
  const { state, runAfter } = aStep('Prepare', unavailable);
  expect(await runAfter(0)).toEqual(['blocked']);
  state.error = undefined;
  expect(await runAfter(1)).toEqual(['waiting']);

  Object.assign(state, { error: unavailable, isComparing: false });
  expect(await runAfter(3600)).toEqual(['blocked']);
  state.error = undefined;
  expect(await runAfter(1)).toEqual(['done']);
});

test.each(['Prepare', 'Capture'] as const)(
  '%s gives a store 30 seconds from its first error',
  async (kind) => {
    expect(await aStep(kind, unavailable).runAfter(3600, 29, 1)).toEqual(['blocked', 'blocked', 'failed']);
  },
);

test.each(['Prepare', 'Capture'] as const)('%s fails at once if the store refuses', async (kind) => {
  expect(await aStep(kind, new StoreError('StoreReadOnly', 'denied')).runAfter(0)).toEqual(['failed']);
});

test.each([
  ['Forbidden', 'failed'],
  ['Unavailable', 'blocked'],
] as const)('a final capture whose requests stay %s is %s after 30 seconds', async (code, result) => {
  const { runAfter } = aStep('Capture', new KubeError(code, code, { cluster: 'eu-west' }));

  expect(await runAfter(0, 30)).toEqual(['blocked', result]);
});
