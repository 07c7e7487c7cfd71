import { beforeEach, expect, it } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { type ManualClock, manualClock } from '../../../../test/support/manual-clock.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { instant, minutes, seconds, tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import type { KeptPoint } from '../../../replication/kept-points.ts';
import { keyFromText } from '../../../system/kube/controller/reconciler.ts';
import { StoreError } from '../../../system/store/store.ts';
import { decide } from '../decide.ts';
import { createDiscovery, type DiscoveryRequest, discoveryRequestOf } from './discovery.ts';
import { pointsAfter } from './points-after.ts';

const signal = new AbortController().signal;
const key = keyFromText('dr/shop');
const request: DiscoveryRequest = {
  scenario: { namespace: 'dr', name: 'shop', uid: 'uid-1' },
  spec: shopSpec,
};
const point: KeptPoint = {
  name: 'p1',
  capturedAt: '2026-03-01T11:59:50Z',
  objects: 1,
  bytes: 100,
  digest: 'sha256:p1',
  claimsWithData: 0,
  claims: 0,
  scenario: request.scenario,
  sourceRegion: 'eu-west',
};

let clock: ManualClock;
let stored: readonly KeptPoint[] | StoreError;
let searches: number;
let notifications: number;
let discovery: ReturnType<typeof createDiscovery>;
beforeEach(() => {
  clock = manualClock();
  stored = [];
  searches = 0;
  notifications = 0;
  discovery = createDiscovery({
    queue: { add: () => undefined },
    callers: { add: () => void (notifications += 1) },
    points: () => ({
      newerPoints: async () => ({
        points: [
          { ...point, name: 'p3' },
          { ...point, name: 'p2', verifiedAt: point.capturedAt },
        ],
      }),
      list: async () => {
        searches += 1;
        if (stored instanceof StoreError) throw stored;
        return stored;
      },
    }),
    clock,
    log: silent,
  });
});

async function pass(input: DiscoveryRequest = request) {
  discovery.start(key, input);
  await discovery.reconcile(key, signal);
  return discovery.start(key, input);
}

it('returns the points in the store and queues the scenario', async () => {
  stored = [point];

  expect(await pass()).toMatchObject({ points: [point], problem: undefined });
  expect(notifications).toBe(1);
});

it('backs off while it finds nothing', async () => {
  for (let passed = 0; passed < 60; passed += 1) {
    await pass();
    await clock.advance(seconds(30));
  }

  // After 0, 30 s, 1 m 30 s, 3 m 30 s, 7 m 30 s, 15 m 30 s and 25 m 30 s.
  expect(searches).toBe(7);
});

it('reports why a store cannot be listed, and finds the points once it can', async () => {
  stored = new StoreError('StoreUnavailable', 'bucket points does not answer');
  expect(await pass()).toMatchObject({ points: [], problem: 'bucket points does not answer' });

  stored = [point];
  await clock.advance(minutes(1));

  expect(await pass()).toMatchObject({ points: [point], problem: undefined });
});

it('searches a newly configured store immediately', async () => {
  await pass();
  const store = { filesystem: { path: '/other' } };
  await pass({ ...request, spec: { ...shopSpec, replication: { ...shopSpec.replication, store } } });

  expect(searches).toBe(2);
});

it('discards its result once points are listed, because it may be stale when the list is empty again', async () => {
  stored = [point];
  await pass();
  discovery.start(key, undefined);
  stored = [];

  expect(await pass()).toMatchObject({ points: [] });
});

it('searches for all points only while the status lists none', () => {
  const { name, capturedAt, objects, bytes, digest } = point;
  const listed = { name, capturedAt, objects, bytes, digest };
  const now = { tick: tick(0), instant: instant(0) };
  const requestIn = (status: object) => {
    const inputs = aScenarioInputs({ status });
    return discoveryRequestOf(inputs, decide(inputs, NO_PAST_CAPTURES, now).effectiveSpec);
  };

  expect(requestIn({})).toMatchObject({ scenario: request.scenario });
  expect(requestIn({ recoveryPoints: [listed] })).toBeUndefined();
  expect(requestIn({ recoveryPoints: [{ ...listed, sequence: 4 }] })?.newer).toMatchObject({ after: 4 });
  expect(requestIn({ missingPoints: [{ name: 'p0' }] })).toBeUndefined();
});

it('finds newer points, and unverified ones too once no capture can verify them', async () => {
  const newer = { listed: ['p1'], after: 1, sourceRegion: 'eu-west' };

  expect((await pass({ ...request, newer }))?.points).toMatchObject([{ name: 'p2' }]);
  expect((await pass({ ...request, newer, isSourceFailed: true }))?.points).toHaveLength(2);
  expect(discovery.start(key, { ...request, newer: { ...newer, after: 3 } })).toBeUndefined();
});

it("lists a planned move's final point as history if its target fails before the first capture", () => {
  const { name, capturedAt, objects, bytes, digest } = point;
  const placement = {
    epoch: 2,
    state: 'Whole' as const,
    startedAt: capturedAt,
    active: { region: 'eu-west', namespaces: ['shop'] },
    departure: { recoveryPoint: 'final', lossless: true as const },
  };
  const inputs = aScenarioInputs({
    status: { placement, recoveryPoints: [{ name, capturedAt, objects, bytes, digest, sequence: 4 }] },
    regions: new Map([['eu-west', aRegion('eu-west-1', { verdict: 'Failed' })]]),
  });
  const final = { ...point, name: 'final', sourceRegion: 'eu-north', verifiedAt: capturedAt };
  const discovered = { points: [final], problem: undefined, place: '', delay: seconds(30) };

  const after = pointsAfter(
    inputs.points,
    { capture: undefined, discovered },
    shopSpec,
    shopSpec,
    instant(0),
  );

  expect(discoveryRequestOf(inputs, shopSpec)?.newer?.arrivedWith).toBe('final');
  expect(after.offered[0]).toMatchObject({ name: 'final', historyOnly: true });
});

it('does not search after a capture, but does once the status has gone back or the source has failed', async () => {
  let reads = 0;
  discovery = createDiscovery({
    queue: { add: () => undefined },
    callers: { add: () => undefined },
    points: () => ({
      list: async () => [],
      newerPoints: async () => {
        reads += 1;
        return { points: [] };
      },
    }),
    clock,
    log: silent,
  });
  const readsAfter = async (after: number, isSourceFailed = false): Promise<number> => {
    await pass({ ...request, newer: { listed: [], after, sourceRegion: 'eu-west' }, isSourceFailed });
    return reads;
  };

  expect([await readsAfter(5), await readsAfter(6), await readsAfter(7)]).toEqual([1, 1, 1]);
  expect(await readsAfter(4)).toBe(2);
  expect(await readsAfter(5, true)).toBe(3);
});
