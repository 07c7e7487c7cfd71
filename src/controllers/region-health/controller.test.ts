import { pino } from 'pino';
import { beforeEach, describe, expect, test } from 'vitest';
import { type ManualClock, manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import {
  available,
  type TestObjective,
  type TestRegion,
  testObjective,
  testProber,
  testRegion,
} from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { type Millis, millis, seconds } from '../../domain/base/time.ts';
import { OPEN_TO_ALL } from '../../domain/records/access/grant.ts';
import type { ClusterAccess } from '../../system/kube/cluster.ts';
import type { Next, Reconcile } from '../../system/kube/controller/reconciler.ts';
import { regionHealthReconciler } from './controller.ts';

const never = new AbortController().signal;
const ZONES = ['a', 'b', 'c'];

let clock: ManualClock;
let objective: TestObjective;
let west: TestRegion;
let north: TestRegion;
let access: Map<string, ClusterAccess>;
let events: string[];
let scenarios: readonly KubeObject[];
let reconcile: Reconcile;
const metrics = new Map<string, string>();

const spec = (region: string, probed: boolean) => ({
  region,
  clusterRef: { secretName: region },
  probes: probed
    ? ZONES.map((zone) => ({ name: zone, zone, tcp: { host: `${region}-${zone}`, port: 80 } }))
    : [],
  failure: { zones: 2, for: '30s', recoverAfter: '2m' },
});

/** Starts a new process against the current state of the objective cluster. */
function start(): Reconcile {
  return regionHealthReconciler({
    objective: objective.cluster,
    clusters: {
      region: (name) => access.get(name) ?? { kind: 'unavailable', reason: 'RegionNotFound', message: '' },
    },
    clock,
    log: pino({ level: 'silent' }),
    events: {
      record: (object, type, reason, message) =>
        events.push(`${type} ${object.metadata.name} ${reason}: ${message}`),
    },
    probes: testProber([west, north]),
    observer: {
      region: (region, verdict) => metrics.set(region, verdict),
      regionConditions: () => undefined,
      zone: (region, zone, state) => metrics.set(`${region}/${zone}`, state),
      forgetRegion: (region) => {
        for (const name of metrics.keys())
          if (name === region || name.startsWith(`${region}/`)) metrics.delete(name);
      },
    },
    observerName: 'objective',
    objectiveUid: 'objective',
    observerLinks: { read: async () => new Map(), close: async () => undefined },
    accessPolicy: OPEN_TO_ALL,
    objectiveRegion: async () => 'us-east-1',
    watched: { scenarios: () => scenarios },
    lifetime: new AbortController().signal,
  });
}

beforeEach(() => {
  clock = manualClock();
  objective = testObjective();
  west = testRegion('west', 'west-1', ZONES);
  north = testRegion('north', 'north-1', ZONES);
  access = new Map([
    ['west', available(west)],
    ['north', available(north)],
  ]);
  events = [];
  metrics.clear();
  scenarios = [];
  objective.put('west', spec('west-1', true));
  objective.put('north', spec('north-1', true));
  reconcile = start();
});

/** Reconciles both regions at their requested times for the given duration. */
async function run(time: Millis): Promise<void> {
  const end = clock.tick() + time;
  const due = new Map<string, number>([
    ['west', clock.tick()],
    ['north', clock.tick()],
  ]);
  while (clock.tick() < end) {
    for (const [name, at] of due) {
      if (at > clock.tick()) continue;
      const next = await reconcileNow(name);
      due.set(name, next.kind === 'after' ? clock.tick() + next.delay : Number.POSITIVE_INFINITY);
    }
    const soonest = Math.min(end, ...due.values());
    await clock.advance(millis(Math.max(0, soonest - clock.tick())));
  }
}

/** Runs one reconcile, advancing the clock while it waits. */
async function reconcileNow(name: string): Promise<Next> {
  const progress = { ended: false };
  const running = reconcile({ name }, never).finally(() => {
    progress.ended = true;
  });
  running.catch(() => undefined);
  await clock.advance(millis(0));
  while (!progress.ended) await clock.advance(millis(100));
  return running;
}

/** Runs until the region has the verdict, and returns the elapsed seconds. */
async function timeTo(verdict: Verdict, name = 'west', limit = 400): Promise<number> {
  const begin = clock.tick();
  while (objective.status(name).verdict !== verdict) {
    if (clock.tick() - begin > limit * 1000)
      throw new Error(`not ${verdict} within ${limit} s but ${objective.status(name).message}`);
    await run(millis(500));
  }
  return (clock.tick() - begin) / 1000;
}

function lose(region: TestRegion, provider: string): void {
  region.controlPlane = 'dead';
  for (const zone of ZONES) region.refusing.add(`${provider}-${zone}`);
}

function restore(region: TestRegion): void {
  region.controlPlane = 'up';
  region.refusing.clear();
  for (const zone of ZONES) region.ready.set(zone, 3);
}

test('marks the region where the operator runs', async () => {
  objective.put('here', spec('us-east-1', false));
  access.set('here', available(testRegion('here', 'us-east-1', ZONES)));
  await reconcileNow('here');
  await reconcileNow('west');

  expect(objective.status('here').objective).toBe(true);
  expect(objective.status('west').objective).toBeUndefined();
});

describe('a region', () => {
  test('is Healthy, with its zones, nodes and probes in the status', async () => {
    await run(seconds(1));
    expect(objective.status('west')).toMatchObject({
      verdict: 'Healthy',
      message: '3 of 3 zones healthy',
      zonesHealthy: '3/3',
      zonesTotal: 3,
      zonesFailed: 0,
      zones: [
        {
          name: 'a',
          state: 'Healthy',
          nodesReady: 3,
          nodesTotal: 3,
          probesPassed: 1,
          probesTotal: 1,
          latencyMillis: 10,
        },
        { name: 'b' },
        { name: 'c' },
      ],
      observations: [{ observer: 'objective', sequence: 1, verdict: 'Healthy', controlPlaneReachable: true }],
    });
    expect(events).toContain('Normal west RegionHealthy: 3 of 3 zones healthy');
    expect(metrics.get('west/a')).toBe('Healthy');
  });

  test('fails zone by zone, and is Failed only when enough are', async () => {
    objective.put('west', spec('west-1', false));
    await run(seconds(10));
    west.ready.set('a', 0);
    await run(seconds(60));
    expect(objective.status('west')).toMatchObject({
      verdict: 'Degraded',
      zonesFailed: 1,
      zonesHealthy: '2/3',
    });
    west.ready.set('b', 1);
    await run(seconds(20));
    const { verdict, message } = objective.status('west');
    expect(verdict).toBe('Degraded');
    expect(message).toMatch(
      /^2 of 3 zones are down \(.*\); the failure threshold is 2 zones; failing for 1\ds, will be marked Failed after 30s$/,
    );
    expect(await timeTo('Failed')).toBeLessThan(20);
    expect(objective.status('north').verdict).toBe('Healthy');
    expect(events.filter((event) => event.includes('RegionFailed'))).toHaveLength(1);
  });

  test('is Failed within ten seconds of the configured time after an outage', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    const took = await timeTo('Failed');
    expect(took).toBeGreaterThanOrEqual(30);
    expect(took).toBeLessThan(40);
    expect(objective.status('west').message).toBe(
      'All 3 zones are down (connection refused) and the API server is unreachable',
    );
  });

  test('is Failed within ten seconds of the configured time when it drops packets', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    west.controlPlane = 'black-hole';
    expect(await timeTo('Failed')).toBeLessThan(40);
    expect(west.inFlight).toBe(0);
  });

  test('is checked more often while failing, so the interval does not stretch a short failure.for', async () => {
    const { failure } = spec('west-1', true);
    objective.put('west', { ...spec('west-1', true), failure: { ...failure, for: '5s' } });
    await run(seconds(1));
    lose(west, 'west-1');
    expect(await timeTo('Failed')).toBeLessThan(12);
  });

  test('is Unreachable while only its API server is down and its probes pass', async () => {
    await run(seconds(12));
    west.controlPlane = 'dead';
    await run(seconds(200));
    const status = objective.status('west');
    expect(status).toMatchObject({ verdict: 'Unreachable', zonesTotal: 3, zonesFailed: 0 });
    expect(findCondition(status.conditions ?? [], 'Reachable')).toMatchObject({
      status: 'False',
      reason: 'NoAnswer',
    });
    expect(status.zones?.[0]).not.toHaveProperty('nodesReady');
  });

  test('without probes is never Failed while unreachable, and reports the remedy', async () => {
    objective.put('west', spec('west-1', false));
    await run(seconds(12));
    west.controlPlane = 'dead';
    await run(seconds(200));
    expect(objective.status('west').verdict).toBe('Unreachable');
    expect(objective.status('west').message).toContain('add probes');
  });

  test('recovers after recoverAfter with one Event, and a relapse resets the timer', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    await timeTo('Failed');
    restore(west);
    await run(seconds(50));
    const { recoversAt } = objective.status('west');
    await run(seconds(50));
    expect(recoversAt).toBeDefined();
    expect(objective.status('west')).toMatchObject({ verdict: 'Failed', recoversAt });
    lose(west, 'west-1');
    await run(seconds(10));
    expect(objective.status('west').recoversAt).toBeUndefined();
    restore(west);
    const took = await timeTo('Healthy');
    expect(took).toBeGreaterThanOrEqual(115);
    expect(took).toBeLessThan(130);
    expect(events.filter((event) => event.includes('RegionRecovered'))).toHaveLength(1);
  });
});

const withPort = (port: number) => {
  const { probes, ...rest } = spec('west-1', true);
  return { ...rest, probes: probes.map((probe) => ({ ...probe, tcp: { ...probe.tcp, port } })) };
};

describe('failing probes in a healthy region', () => {
  const refuse = () => ZONES.forEach((zone) => west.refusing.add(`west-1-${zone}`));

  test('are not evidence until they have passed once, and are reported immediately', async () => {
    refuse();
    await run(seconds(1));
    const { verdict, message, withheld, conditions } = objective.status('west');
    expect(verdict).toBe('Unknown');
    expect(message).toContain('probes a, b, c have not passed since they were declared (connection refused)');
    expect(withheld).toContain('no probe has ever passed');
    expect(findCondition(conditions ?? [], 'Healthy')?.reason).toBe('NoProbePassedYet');
    await run(seconds(300));
    expect(objective.status('west').verdict).toBe('Unknown');
    restore(west);
    await run(seconds(6));
    expect(objective.status('west')).toMatchObject({ verdict: 'Healthy' });
    expect(objective.status('west').withheld).toBeUndefined();
  });

  test('indicate an application outage and do not fail the region', async () => {
    await run(seconds(12));
    refuse();
    await run(seconds(300));
    expect(objective.status('west')).toMatchObject({ verdict: 'Degraded', zonesFailed: 3 });
    expect(objective.status('west').message).toContain('looks like an application outage');
  });

  test('do not date an outage from before the API server fell silent', async () => {
    await run(seconds(12));
    refuse();
    await run(seconds(10));
    const lostAt = clock.now();
    lose(west, 'west-1');

    expect(await timeTo('Failed')).toBeLessThan(30);
    const late = Date.parse(objective.status('west').failingSince ?? '') - lostAt;
    expect(late).toBeGreaterThanOrEqual(0);
    expect(late).toBeLessThan(10_000);
  });

  test.each([
    [15, false],
    [70, true],
  ])('and an outage that nobody watched for %i s: writes were possible is %s', async (gap, isBroken) => {
    await run(seconds(12));
    lose(west, 'west-1');
    await run(seconds(90));
    const { outage, failingSince } = objective.status('west');

    await clock.advance(seconds(gap));
    const resumedAt = clock.now();
    reconcile = start();
    await run(seconds(12));

    const after = objective.status('west');
    expect([outage?.downSince, after.failingSince]).toEqual([failingSince, failingSince]);
    expect(Date.parse(after.outage?.downSince ?? '')).toBe(
      isBroken ? resumedAt : Date.parse(failingSince ?? ''),
    );
  });

  test('must pass again after an edit, even across an operator restart', async () => {
    await run(seconds(12));
    refuse();
    objective.put('west', withPort(81));
    for (const _ of ['at once', 'after a restart']) {
      await run(seconds(60));
      expect(objective.status('west').verdict).toBe('Unknown');
      expect(objective.status('west').message).toContain('a, b, c have not passed since they were changed');
      reconcile = start();
    }
    objective.put('west', withPort(80));
    lose(west, 'west-1');
    expect(await timeTo('Failed')).toBeLessThan(45);
  });

  test('mark the region Failed if probesSuffice is set', async () => {
    const { failure } = spec('west-1', true);
    objective.put('west', { ...spec('west-1', true), failure: { ...failure, probesSuffice: true } });
    await run(seconds(12));
    refuse();
    expect(await timeTo('Failed')).toBeLessThan(40);
  });
});

describe('lastServedAt', () => {
  test('is accurate to one check, survives a restart and is published with the verdict', async () => {
    await run(seconds(62));
    const lastPass = clock.now();
    lose(west, 'west-1');
    await timeTo('Failed');
    const served = Date.parse(objective.status('west').lastServedAt ?? '');
    expect(lastPass - served).toBeGreaterThanOrEqual(0);
    expect(lastPass - served).toBeLessThan(5_000);
    reconcile = start();
    await run(seconds(60));
    expect(Date.parse(objective.status('west').lastServedAt ?? '')).toBe(served);
  });
});

describe('a restart of the operator', () => {
  test('preserves a Failed verdict and its timestamp', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    await timeTo('Failed');
    const { verdictSince } = objective.status('west');
    reconcile = start();
    await run(seconds(20));
    expect(objective.status('west')).toMatchObject({ verdict: 'Failed', verdictSince });
  });

  test('remembers the zones of an unreachable region and can still mark it Failed', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    reconcile = start();
    expect(await timeTo('Failed')).toBeGreaterThanOrEqual(30);
    expect(objective.status('west').zonesTotal).toBe(3);
  });

  test('continues the sequence', async () => {
    await run(seconds(12));
    const before = objective.status('west').observations?.[0]?.sequence ?? 0;
    reconcile = start();
    await run(seconds(1));
    expect(objective.status('west').observations?.[0]?.sequence).toBeGreaterThan(before);
  });
});

describe('an observer that cannot reach any region', () => {
  test('reports Unknown and that it is isolated', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    lose(north, 'north-1');
    await run(seconds(300));
    for (const name of ['west', 'north']) {
      const status = objective.status(name);
      expect(status.verdict).toBe('Unknown');
      expect(status.message).toContain('this observer is probably isolated');
      expect(findCondition(status.conditions ?? [], 'Healthy')?.reason).toBe('ObserverIsolated');
    }
    expect(events.some((event) => event.includes('RegionFailed'))).toBe(false);
  });

  test('restarts the timer when it regains contact', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    lose(north, 'north-1');
    await run(seconds(300));
    restore(north);
    expect(await timeTo('Failed')).toBeGreaterThanOrEqual(25);
    expect(objective.status('north').verdict).toBe('Healthy');
  });

  test('keeps an earlier Failed verdict', async () => {
    await run(seconds(12));
    lose(west, 'west-1');
    await timeTo('Failed');
    lose(north, 'north-1');
    await run(seconds(120));
    expect(objective.status('west').verdict).toBe('Failed');
    expect(objective.status('north').verdict).toBe('Unknown');
  });
});

describe('publishing', () => {
  test('writes an unchanged status only every thirty seconds', async () => {
    await run(seconds(5));
    const before = objective.writes;
    await run(seconds(300));
    expect(objective.writes - before).toBeLessThanOrEqual(2 * 11);
    expect(objective.writes - before).toBeGreaterThanOrEqual(2 * 8);
  });

  test('an early reconcile neither checks nor writes', async () => {
    await run(seconds(1));
    const before = objective.status('west').observations?.[0]?.sequence;
    const next = await reconcileNow('west');
    expect(next).toMatchObject({ kind: 'after' });
    expect(objective.status('west').observations?.[0]?.sequence).toBe(before);
  });

  test('a spec change triggers an immediate check', async () => {
    await run(seconds(1));
    objective.put('west', { ...spec('west-1', true), failure: { zones: 1 } });
    await reconcileNow('west');
    expect(objective.status('west').observedGeneration).toBe(2);
  });

  test('no observation is lost while status writes fail', async () => {
    await run(seconds(12));
    const refused: unknown[] = [];
    objective.broken = true;
    lose(west, 'west-1');
    for (let round = 0; round < 40; round += 1) {
      for (const name of ['west', 'north'])
        await reconcileNow(name).catch((error: unknown) => refused.push(error));
      await clock.advance(seconds(1));
    }
    expect(refused.length).toBeGreaterThan(0);
    objective.broken = false;
    expect(await timeTo('Failed')).toBeLessThan(10);
  });
});

describe('a region that cannot be observed', () => {
  test('an invalid kubeconfig does not turn an application outage into a region outage', async () => {
    const shop = { name: 'shop', tcp: { host: 'shop', port: 80 } };
    objective.put('west', { ...spec('west-1', false), probes: [shop] });
    await run(seconds(1));
    west.refusing.add('shop');
    await run(seconds(60));
    expect(objective.status('west').verdict).toBe('Degraded');
    access.set('west', { kind: 'unavailable', reason: 'KubeconfigInvalid', message: 'expired' });
    await run(seconds(120));
    expect(objective.status('west').verdict).toBe('Unreachable');
    expect(objective.status('west').message).toContain('failing probes alone do not mark the region Failed');
  });

  test('reports an unusable kubeconfig with its reason, and uses it once it is fixed', async () => {
    access.set('west', {
      kind: 'unavailable',
      reason: 'KubeconfigSecretNotFound',
      message: 'Secret dr/west does not exist',
    });
    await run(seconds(5));
    const status = objective.status('west');
    expect(findCondition(status.conditions ?? [], 'Accepted')).toMatchObject({
      status: 'False',
      reason: 'KubeconfigSecretNotFound',
      message: 'Secret dr/west does not exist',
    });
    expect(findCondition(status.conditions ?? [], 'Reachable')).toMatchObject({
      status: 'Unknown',
      reason: 'NotQueried',
    });
    expect(events).toContain('Warning west KubeconfigSecretNotFound: Secret dr/west does not exist');
    access.set('west', available(west));
    await reconcileNow('west');
    expect(objective.status('west').verdict).toBe('Healthy');
  });

  test('failing probes do not fail a region whose zones were never discovered', async () => {
    access.set('west', { kind: 'unavailable', reason: 'KubeconfigInvalid', message: 'not YAML' });
    lose(west, 'west-1');
    await run(seconds(300));
    expect(objective.status('west').verdict).toBe('Unreachable');
    expect(objective.status('west').message).toContain('no zones were ever discovered');
  });

  test('rejects an invalid spec with the field, and resumes once it is corrected', async () => {
    await run(seconds(1));
    objective.put('west', { ...spec('west-1', true), failure: { zones: '200%' } });
    expect(await reconcileNow('west')).toEqual({ kind: 'done' });
    const status = objective.status('west');
    expect(findCondition(status.conditions ?? [], 'Accepted')).toMatchObject({
      status: 'False',
      reason: 'InvalidSpec',
    });
    expect(status.message).toContain('spec.failure.zones');
    expect(status.verdict).toBe('Unknown');
    objective.put('west', spec('west-1', true));
    await reconcileNow('west');
    expect(objective.status('west').verdict).toBe('Healthy');
  });

  test('forgets a deleted RegionHealth', async () => {
    await run(seconds(1));
    objective.remove('west');
    expect(await reconcileNow('west')).toEqual({ kind: 'done' });
    expect([...metrics.keys()].some((name) => name.startsWith('west'))).toBe(false);
  });
});

describe('a kubeconfig that points to a different cluster', () => {
  beforeEach(async () => {
    await run(seconds(12));
    access.set('west', available(north));
    await run(seconds(120));
  });

  test('does not fail a region whose probes pass, and reports the remedy, even after a restart', async () => {
    for (const when of ['at once', 'after a restart']) {
      const { verdict, message, conditions, zonesTotal } = objective.status('west');
      expect({ told: when, verdict, zonesTotal }).toEqual({ told: when, verdict: 'Unknown', zonesTotal: 3 });
      expect(message).toContain('points to a different cluster');
      expect(message).toContain('restore the correct kubeconfig');
      expect(findCondition(conditions ?? [], 'Discovered')).toMatchObject({
        status: 'False',
        reason: 'AnotherCluster',
      });
      reconcile = start();
      await run(seconds(60));
    }
    expect(events.filter((event) => event.includes('RegionFailed'))).toEqual([]);
  });

  test('does not fail a region without probes', async () => {
    objective.put('west', spec('west-1', false));
    await run(seconds(120));
    expect(objective.status('west')).toMatchObject({ verdict: 'Unknown', zonesTotal: 0 });
  });

  test('does not fail a region whose probes fail, even if they suffice', async () => {
    const probed = spec('west-1', true);
    objective.put('west', { ...probed, failure: { ...probed.failure, probesSuffice: true } });
    for (const zone of ZONES) west.refusing.add(zone);
    await run(seconds(120));
    expect(objective.status('west')).toMatchObject({ verdict: 'Unknown', otherClusterUid: 'cluster-north' });
  });

  test('is not accepted by an edit of spec.region', async () => {
    objective.put('west', spec('north-1', false));
    await run(seconds(30));
    expect(objective.status('west')).toMatchObject({ verdict: 'Unknown', clusterUid: 'cluster-west' });
  });

  test('has no lasting effect once it is corrected', async () => {
    access.set('west', available(west));
    await reconcileNow('west');
    expect(objective.status('west')).toMatchObject({ verdict: 'Healthy', clusterUid: 'cluster-west' });
  });
});

describe('a zone', () => {
  test('is dropped when it has no nodes left but other zones do', async () => {
    await run(seconds(1));
    objective.put('west', spec('west-1', false));
    west.ready.delete('a');
    await run(seconds(10));
    expect(objective.status('west')).toMatchObject({ verdict: 'Healthy', zonesTotal: 2 });
    expect(metrics.has('west/a')).toBe(false);
  });

  test('is Failed when the whole region has no nodes left', async () => {
    objective.put('west', spec('west-1', false));
    await run(seconds(1));
    west.ready.clear();
    await timeTo('Failed');
    expect(objective.status('west').message).toContain('no nodes remain');
  });

  test('is forgotten when the cluster is scaled to zero, also while the Pods of a failover wait for nodes', async () => {
    const healthy = () => objective.status('west').conditions?.find(({ type }) => type === 'Healthy');
    await run(seconds(1));
    west.ready.clear();
    west.hasPods = false;
    for (const zone of ZONES) west.refusing.add(`west-1-${zone}`);
    await run(seconds(120));
    expect(healthy()).toMatchObject({ status: 'Unknown', reason: 'ScaledToZero' });

    west.hasPods = true;
    reconcile = start();
    await run(seconds(120));
    expect(healthy()).toMatchObject({ status: 'Unknown', reason: 'ScaledToZero' });
  });

  test('is Failed without nodes and Pods if a scenario is active in the region', async () => {
    scenarios = [anObject('DRScenario', 'dr/shop', { status: { activeRegion: 'west' } })];
    objective.put('west', spec('west-1', false));
    await run(seconds(1));
    west.ready.clear();
    west.hasPods = false;
    await timeTo('Failed');
    expect(objective.status('west').message).toContain('no nodes remain');
  });

  test('stays Healthy while its probes fail only because the application is fenced', async () => {
    const fenced = anObject('DRScenario', 'dr/shop', {
      status: { activeRegion: 'north', gates: [{ region: 'west', state: 'Closed' }] },
    });
    await run(seconds(1));
    const addOn = { activeRegion: 'west', platform: { addOn: 'Provided' } };
    scenarios = [fenced, anObject('DRScenario', 'dr/traefik', { status: addOn })];
    for (const zone of ZONES) west.refusing.add(`west-1-${zone}`);
    await run(seconds(120));
    expect(objective.status('west').verdict).toBe('Healthy');

    // The probes may belong to the other application.
    scenarios = [fenced, anObject('DRScenario', 'dr/blog', { status: { activeRegion: 'west' } })];
    await run(seconds(120));
    expect(objective.status('west').verdict).not.toBe('Healthy');
  });

  test.each(['kubeconfig', 'process'])('is also Failed after a new %s for the same cluster', async (what) => {
    objective.put('west', spec('west-1', false));
    await run(seconds(1));
    west.ready.clear();
    if (what === 'process') reconcile = start();
    else access.set('west', { kind: 'available', cluster: { ...west.cluster } });
    await timeTo('Failed');
    expect(objective.status('west').message).toContain('no nodes remain');
  });
});
