import { describe, expect, it } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { aKey, keyringOf } from '../../../test/support/store/keyring.ts';
import { type DRScenarioStatus, drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { instant, millis, type Tick } from '../../domain/base/time.ts';
import { afterAttempt, NO_PAST_CAPTURES } from '../../domain/executions/protection/past-captures.ts';
import { NewestKeyMissingError } from '../../replication/points/list.ts';
import { toCaptureFailure } from './capture/capture-with-spec.ts';
import type { StoreContents } from './capture/outcome.ts';
import { decide } from './decide.ts';
import type { Announcement } from './dns/dns-state.ts';
import { type ScenarioInputs } from './inputs.ts';
import { withVerdict } from './phase.ts';
import { statusFor } from './status.ts';

const noon = instant(Date.parse('2026-03-01T12:00:00Z'));
const now = { tick: 0 as Tick, instant: noon };
const nothingDone = {
  capture: undefined,
  announcements: undefined,
  replication: { kind: 'idle' as const },
};
const manifest = {
  formatVersion: 1 as const,
  name: 'dr-shop-1',
  scenario: { namespace: 'dr', name: 'shop', uid: 'uid-1' },
  sourceRegion: 'eu-west',
  capturedAt: '2026-03-01T11:59:50Z',
  finishedAt: '2026-03-01T11:59:52Z',
  resourceVersions: {},
  objects: [{ key: 'Secret/shop/db', apiVersion: 'v1', digest: 'd', resourceVersion: '1', bytes: 10 }],
  leftOut: [],
  units: [{ id: 'Secret/shop/db', objects: ['Secret/shop/db'] }],
  edges: [],
  longestPath: ['Secret/shop/db'],
  volumesWithoutData: ['PersistentVolumeClaim/shop/data'],
  archive: { sha256: 'a', bytes: 100 },
};
const point = { manifest, digest: 'sha256:m' };
const summary = {
  name: manifest.name,
  capturedAt: manifest.capturedAt,
  objects: manifest.objects.length,
  bytes: 100,
  digest: point.digest,
};
const captured = {
  kind: 'succeeded' as const,
  point,
  verifiedAt: noon,
  warnings: [],
  stored: { points: [summary] },
  startedAt: 0 as Tick,
  took: millis(2000),
};

it("is not protected by a point in the installation's former bucket, if it may no longer use that", () => {
  const [former, store] = ['former', 'current'].map((bucket) => ({
    s3: { bucket, region: 'elsewhere', forcePathStyle: false },
  }));
  const recoveryPoint = { ...summary, verifiedAt: summary.capturedAt, store: former };
  const status = { recoveryPoint, recoveryPoints: [recoveryPoint] };
  const base = aScenarioInputs({ spec: { replication: { store } }, status });
  const reasonWith = (stores: readonly string[]) => {
    const inputs = { ...base, accessPolicy: { ...base.accessPolicy, store, stores } };
    const { conditions } = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), nothingDone, noon);
    return findCondition(conditions, 'Protected')?.reason;
  };

  expect([reasonWith([]), reasonWith(['s3://former'])]).toEqual(['AccessDenied', 'RecoveryPointVerified']);
});

it('stops saying that captures are paused as soon as they resume', () => {
  const statusOf = (inputs: ScenarioInputs) =>
    statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), nothingDone, noon);
  const paused = statusOf(aScenarioInputs({ spec: { suspend: true } }));

  const resumed = statusOf(aScenarioInputs({ status: { conditions: paused.conditions } }));

  expect(findCondition(paused.conditions, 'Replicated')?.message).toContain('spec.suspend');
  expect(findCondition(resumed.conditions, 'Replicated')).toMatchObject({
    status: 'Unknown',
    reason: 'Suspended',
    message: expect.not.stringContaining('spec.suspend'),
  });
});

describe('the DNS records of a scenario', () => {
  const dnsReady = (...announcements: readonly Announcement[]) => {
    const inputs = aScenarioInputs({
      spec: { dns: { records: announcements.map(({ hostname }) => recordOf(hostname)) } },
    });
    const outcome = { ...nothingDone, announcements };
    const { conditions } = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), outcome, noon);
    return findCondition(conditions ?? [], 'DNSReady');
  };
  const recordOf = (hostname: string) => ({
    hostname,
    source: { addresses: ['192.0.2.1'] },
    recovery: { addresses: ['198.51.100.1'] },
  });

  it('have unknown readiness when they are published but not yet checked', () => {
    expect(dnsReady({ hostname: 'a.example.com' }, { hostname: 'b.example.com' })).toMatchObject({
      status: 'Unknown',
      reason: 'RecordsPublished',
      message: expect.stringContaining('a.example.com, b.example.com'),
    });
  });

  it('are not ready while a failover could not switch one of them', () => {
    const stuck = 'b.example.com would change from CNAME to A';
    expect(dnsReady({ hostname: 'a.example.com' }, { hostname: 'b.example.com', stuck })).toMatchObject({
      status: 'False',
      reason: 'DNSTypesMixed',
      message: `a failover would be unable to switch some DNS records: ${stuck}`,
    });
  });

  it('report both problems when another record could not be published', () => {
    const stuck = 'b.example.com would change from CNAME to A';
    const failed = { hostname: 'a.example.com', problem: 'no address' };
    expect(dnsReady(failed, { hostname: 'b.example.com', stuck })).toMatchObject({
      reason: 'PublishingFailed',
      message: `a.example.com: no address; ${stuck}`,
    });
  });
});

describe('the status of a scenario', () => {
  it('is Protecting before the first recovery point', () => {
    const inputs = aScenarioInputs();
    const status = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), nothingDone, noon);
    expect(status.phase).toBe('Protecting');
    expect(findCondition(status.conditions ?? [], 'Protected')).toMatchObject({
      status: 'False',
      reason: 'NoRecoveryPoint',
    });
  });

  it('is Protected by a verified point, dated by its capture and not the end of the transfer', () => {
    const inputs = aScenarioInputs();
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture: captured },
      noon,
    );
    expect(status).toMatchObject({
      phase: 'Protected',
      acceptedGeneration: 2,
      recoveryPoint: {
        name: 'dr-shop-1',
        capturedAt: '2026-03-01T11:59:50Z',
        verifiedAt: '2026-03-01T12:00:00.000Z',
      },
      replication: { lastResult: 'Succeeded', lastDurationMillis: 2000, consecutiveFailures: 0 },
    });
  });

  it('takes the capture duration from the last run that created a point, not from an unchanged one', () => {
    const replication = { lastDurationMillis: 4000, lastCaptureMillis: 4000 };
    const inputs = aScenarioInputs({ status: { replication } });
    const { stored, startedAt } = captured;
    const runs = [
      { kind: 'unchanged' as const, point: captured.point, asOf: noon, stored, startedAt, took: millis(18) },
      {
        kind: 'failed' as const,
        reason: 'CaptureFailed' as const,
        message: 'no',
        startedAt,
        took: millis(18),
      },
      captured,
    ];

    const seen = runs.map((capture) => {
      const decision = decide(inputs, NO_PAST_CAPTURES, now);
      return statusFor(inputs, decision, { ...nothingDone, capture }, noon).replication;
    });

    expect(seen.map((run) => run?.lastDurationMillis)).toEqual([18, 18, 2000]);
    expect(seen.map((run) => run?.lastCaptureMillis)).toEqual([4000, 4000, 2000]);
  });

  it('reports a prune problem although the capture succeeded', () => {
    const inputs = aScenarioInputs();
    const stored = {
      points: [summary],
      problem: 'older recovery points could not be removed: access denied',
    };
    const capture = { ...captured, stored };
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture },
      noon,
    );
    expect(status.replication).toMatchObject({
      lastResult: 'Succeeded',
      lastMessage: expect.stringMatching(
        /captured and verified; older recovery points could not be removed: access denied$/,
      ),
    });
  });

  it('lists verification warnings before the warnings of the point itself', () => {
    const inputs = aScenarioInputs();
    const warned = { ...point, manifest: { ...point.manifest, warnings: ['a doubt'] } };
    const capture = { ...captured, point: warned, warnings: ['no volume was made of its snapshots'] };
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture },
      noon,
    );
    expect(status.graph?.warnings).toEqual(['no volume was made of its snapshots', 'a doubt']);
  });

  it('lists as many points as the schema allows, preferring verified ones', () => {
    const others = Array.from({ length: 150 }, (_, index) => ({
      ...summary,
      name: `p${index}`,
      digest: `d${index}`,
    }));
    const known = others.slice(-50).map((one) => ({ ...one, verifiedAt: '2026-03-01T11:00:00Z' }));
    const inputs = aScenarioInputs({ status: { recoveryPoints: known } });
    const capture = { ...captured, stored: { points: [summary, ...others] } };
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture },
      noon,
    );
    const listed = (status.recoveryPoints ?? []).map(({ name }) => name);
    expect(listed).toHaveLength(100);
    expect(listed[0]).toBe(summary.name);
    expect(listed).toEqual(expect.arrayContaining(known.map(({ name }) => name)));
  });

  it('names the PVCs that would be restored empty', () => {
    const inputs = aScenarioInputs();
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture: captured },
      noon,
    );
    expect(findCondition(status.conditions ?? [], 'VolumeDataProtected')).toMatchObject({
      status: 'False',
      message: expect.stringContaining('PersistentVolumeClaim/shop/data'),
    });
  });

  it('is AtRisk when the newest verified point is older than the RPO', () => {
    const old = {
      name: 'p',
      capturedAt: '2026-03-01T11:58:00Z',
      verifiedAt: '2026-03-01T11:58:01Z',
      objects: 1,
      bytes: 1,
      digest: 'd',
    };
    const inputs = aScenarioInputs({
      status: { recoveryPoint: old, recoveryPoints: [old], acceptedSpec: shopSpec },
    });
    const status = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), nothingDone, noon);
    expect(status.phase).toBe('AtRisk');
    expect(status.recoveryPoint).toEqual(old);
  });

  describe('after the recovery region was changed', () => {
    const there = {
      name: 'p2',
      capturedAt: '2026-03-01T11:59:40Z',
      verifiedAt: '2026-03-01T11:59:41Z',
      objects: 1,
      bytes: 1,
      digest: 'd2',
      claimsWithData: 1,
      dataRegion: 'eu-north',
    };
    const bare = { ...there, name: 'p1', digest: 'd1', claimsWithData: 0, dataRegion: undefined };
    const south = { ...shopSpec, recovery: { region: 'eu-south' } };
    const statusIn = (spec: object, ...recoveryPoints: (typeof there | typeof bare)[]) => {
      const [recoveryPoint] = recoveryPoints;
      const inputs = aScenarioInputs({
        spec,
        status: { recoveryPoint, recoveryPoints, acceptedSpec: shopSpec },
        regions: new Map(['eu-west', 'eu-north', 'eu-south'].map((name) => [name, aRegion(`${name}-1`)])),
      });
      return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), nothingDone, noon);
    };

    it('is not Protected by a point whose data is in another region, and names that region', () => {
      const status = statusIn(south, there);

      const message = expect.stringMatching(/eu-south.*p2 is in eu-north/);
      expect(findCondition(status.conditions ?? [], 'Protected')).toMatchObject({
        status: 'False',
        reason: 'NoRecoveryPoint',
        message,
      });
      expect(findCondition(status.conditions ?? [], 'VolumeDataProtected')).toMatchObject({
        status: 'False',
        reason: 'VolumeDataNotCopied',
        message,
      });
      expect(status.recoveryPoint).toBeUndefined();
      expect(status.recoveryPoints).toEqual([there]);
    });

    it('is Protected by an older point of objects only', () => {
      const status = statusIn(south, there, bare);

      expect(status).toMatchObject({ phase: 'Protected', recoveryPoint: { name: 'p1' } });
    });

    it('is Protected by the same point again when the region is set back', () => {
      expect(statusIn(shopSpec, there)).toMatchObject({ phase: 'Protected', recoveryPoint: { name: 'p2' } });
    });
  });

  it('adds volume data details to a point that an earlier version listed', () => {
    const { name, capturedAt, digest } = summary;
    const known = { name, capturedAt, objects: 1, bytes: 100, digest, verifiedAt: '2026-03-01T11:59:55Z' };
    const inputs = aScenarioInputs({ status: { recoveryPoints: [known] } });
    const stored = { points: [{ ...summary, claimsWithData: 1, dataRegion: 'eu-north' }] };
    const capture = { ...captured, kind: 'unchanged' as const, asOf: noon, stored };

    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture },
      noon,
    );

    expect(status.recoveryPoints).toEqual([
      { ...known, claimsWithData: 1, dataRegion: 'eu-north', confirmedAt: '2026-03-01T12:00:00.000Z' },
    ]);
  });

  it('keeps the details of missing points, and lists them as before when they return', () => {
    const { stored: _, ...run } = captured;
    const verifiedAt = '2026-03-01T11:00:01Z';
    const confirmedAt = '2026-03-01T11:00:00Z';
    const lost = { ...summary, name: 'p0', digest: 'd0', verifiedAt, confirmedAt };
    const bare = { ...summary, name: 'p0', digest: 'd0' };
    const after = (status: DRScenarioStatus, stored: StoreContents | undefined): DRScenarioStatus => {
      const inputs = aScenarioInputs({ status });
      const capture = stored === undefined ? undefined : { ...run, stored };
      return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), { ...nothingDone, capture }, noon);
    };

    const first = after(
      { recoveryPoints: [lost], recoveryPoint: lost },
      { points: [summary], missing: ['p0'] },
    );
    const later = after(after(first, undefined), { points: [summary], missing: ['p0'] });
    const back = after(later, { points: [summary, bare] });

    for (const status of [first, later]) {
      expect(status.missingPoints).toEqual([lost]);
      expect(status.recoveryPoints?.map(({ name }) => name)).toEqual([summary.name]);
    }
    expect(back.missingPoints).toBeUndefined();
    expect(back.recoveryPoints).toContainEqual(lost);
  });

  it('is not Protected by a point that the store has lost', () => {
    const lost = { ...summary, name: 'p0', digest: 'd0', verifiedAt: '2026-03-01T11:59:59Z' };
    const inputs = aScenarioInputs({ status: { recoveryPoints: [lost], recoveryPoint: lost } });
    const capture = {
      kind: 'failed' as const,
      reason: 'VerificationFailed' as const,
      message: 'not proven',
      stored: { points: [summary], missing: ['p0'] },
      startedAt: 0 as Tick,
      took: millis(10),
    };

    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture },
      noon,
    );

    expect(status.recoveryPoint).toBeUndefined();
    expect(findCondition(status.conditions ?? [], 'Protected')?.status).toBe('False');
  });

  describe('with a point dated in the future', () => {
    const ahead = {
      name: 'ahead',
      capturedAt: '2026-03-01T12:30:00.000Z',
      verifiedAt: '2026-03-01T12:30:01.000Z',
      confirmedAt: '2026-03-01T12:30:00.000Z',
      objects: 1,
      bytes: 1,
      digest: 'sha256:ahead',
    };
    const status = { recoveryPoint: ahead, recoveryPoints: [ahead], acceptedSpec: shopSpec };
    const statusAfter = (capture: Parameters<typeof statusFor>[2]['capture'], counted: object = {}) => {
      const newest = { ...ahead, ...counted };
      const inputs = aScenarioInputs({
        status: { ...status, recoveryPoint: newest, recoveryPoints: [newest] },
      });
      return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), { ...nothingDone, capture }, noon);
    };

    it('is not Protected, because the age of the point is unknown', () => {
      const { phase, conditions = [] } = statusAfter(undefined);
      expect(phase).toBe('AtRisk');
      expect(findCondition(conditions, 'Protected')).toMatchObject({
        status: 'Unknown',
        reason: 'RecoveryPointAhead',
        message: expect.stringContaining("recovery point, ahead, is ahead of the operator's clock"),
      });
    });

    it('is Protected again by the next point, which counts as the newest', () => {
      const next = { ...summary, sequence: 2 };
      const known = { ...ahead, sequence: 1 };
      // In any order: that of the list is not relied upon.
      const after = statusAfter({ ...captured, stored: { points: [known, next] } }, { sequence: 1 });
      expect(after).toMatchObject({ phase: 'Protected', recoveryPoint: { name: 'dr-shop-1', sequence: 2 } });
    });

    it('is Protected again as soon as the source is found to be still the same', () => {
      const { name, digest, capturedAt } = ahead;
      const after = statusAfter({
        kind: 'unchanged',
        point: { manifest: { ...manifest, name, capturedAt }, digest },
        asOf: instant(noon - 1000),
        stored: { points: [ahead] },
        startedAt: 0 as Tick,
        took: millis(20),
      });
      expect(after).toMatchObject({
        phase: 'Protected',
        recoveryPoint: { name: 'ahead', confirmedAt: '2026-03-01T11:59:59.000Z' },
      });
    });
  });

  it('keeps the earlier point when a capture fails, and counts the failures', () => {
    const good = {
      name: 'p',
      capturedAt: '2026-03-01T11:59:30Z',
      verifiedAt: '2026-03-01T11:59:31Z',
      objects: 1,
      bytes: 1,
      digest: 'd',
    };
    const inputs = aScenarioInputs({
      status: {
        recoveryPoint: good,
        recoveryPoints: [good],
        acceptedSpec: shopSpec,
        replication: { consecutiveFailures: 2 },
      },
    });
    const failed = {
      kind: 'failed' as const,
      reason: 'CaptureFailed' as const,
      message: 'the store is full',
      startedAt: 0 as Tick,
      took: millis(10),
    };
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture: failed },
      noon,
    );
    expect(status).toMatchObject({
      phase: 'Protected',
      recoveryPoint: good,
      replication: { lastResult: 'Failed', lastMessage: 'the store is full', consecutiveFailures: 3 },
    });
    expect(findCondition(status.conditions ?? [], 'Replicated')).toMatchObject({
      status: 'False',
      reason: 'CaptureFailed',
    });
  });

  it('reports when a running capture started', () => {
    const inputs = aScenarioInputs();
    const running = { kind: 'running' as const, since: instant(noon - 1000) };
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, replication: running },
      noon,
    );
    expect(status.replication).toEqual({ lastStartedAt: '2026-03-01T11:59:59.000Z' });
  });

  it('reports why a due capture is waiting', () => {
    const inputs = aScenarioInputs();
    const waiting = { kind: 'waiting' as const, ahead: 3 };
    const status = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, replication: waiting },
      noon,
    );
    expect(status.replication?.nextReason).toContain('3 captures of the same region are queued ahead');
  });

  it('reports the time and reason of the next capture', () => {
    const inputs = aScenarioInputs();
    const cache = afterAttempt(
      NO_PAST_CAPTURES,
      { kind: 'succeeded', startedAt: 0 as Tick, took: millis(0) },
      0 as Tick,
    );
    const status = statusFor(inputs, decide(inputs, cache, now), nothingDone, noon);
    expect(status.replication?.nextReason).toContain('holds with time for one retry');
    expect(Date.parse(status.replication?.nextAt ?? '')).toBeGreaterThan(noon);
  });

  it('keeps the time of transition while the status of a condition stays the same', () => {
    const inputs = aScenarioInputs();
    const first = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      { ...nothingDone, capture: captured },
      noon,
    );
    const later = instant(noon + 10_000);
    const next = aScenarioInputs({ status: first });
    const second = statusFor(next, decide(next, NO_PAST_CAPTURES, now), nothingDone, later);
    expect(findCondition(second.conditions ?? [], 'Protected')?.lastTransitionTime).toBe(
      '2026-03-01T12:00:00.000Z',
    );
  });

  describe('with an unchanged source', () => {
    const protectedStatus = () => {
      const inputs = aScenarioInputs();
      return statusFor(
        inputs,
        decide(inputs, NO_PAST_CAPTURES, now),
        { ...nothingDone, capture: captured },
        noon,
      );
    };
    const later = instant(noon + 60 * 60_000);
    const unchanged = {
      kind: 'unchanged' as const,
      point,
      asOf: instant(later - 30_000),
      stored: { points: [summary] },
      startedAt: 0 as Tick,
      took: millis(20),
    };
    const statusAfter = (capture: typeof unchanged) => {
      const inputs = aScenarioInputs({ status: protectedStatus() });
      return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), { ...nothingDone, capture }, later);
    };

    it('confirms the same point, and is Protected by it however old it is', () => {
      const status = statusAfter(unchanged);
      expect(status.phase).toBe('Protected');
      expect(status.recoveryPoint).toEqual({
        ...protectedStatus().recoveryPoint,
        confirmedAt: '2026-03-01T12:59:30.000Z',
      });
      expect(status.replication).toMatchObject({ lastResult: 'Succeeded', consecutiveFailures: 0 });
      expect(findCondition(status.conditions ?? [], 'Replicated')?.message).toContain('nothing has changed');
      expect(status.graph).toEqual(protectedStatus().graph);
    });

    it('confirms no other point, even one with the same name', () => {
      const other = { ...unchanged, point: { manifest, digest: 'sha256:other' } };
      expect(statusAfter(other).recoveryPoint).toEqual(protectedStatus().recoveryPoint);
    });

    it('is never confirmed backwards', () => {
      const early = { ...unchanged, asOf: instant(noon - 60 * 60_000) };
      expect(statusAfter(early).recoveryPoint?.confirmedAt).toBe('2026-03-01T11:59:50.000Z');
    });

    it('is at risk again when it was last confirmed longer ago than the RPO', () => {
      const inputs = aScenarioInputs({ status: protectedStatus() });
      const status = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), nothingDone, later);
      expect(status.phase).toBe('AtRisk');
    });
  });
});

it.each([
  ['RecoveryRefuses', 'AtRisk', 'False'],
  ['StoreInSourceRegion', 'AtRisk', 'False'],
  ['RecoveryTooSmall', 'AtRisk', 'True'],
] as const)('the preflight finding %s gives the phase %s', (reason, expected, ready) => {
  const inputs = aScenarioInputs();
  const decision = decide(inputs, NO_PAST_CAPTURES, now);
  const status = statusFor(inputs, decision, { ...nothingDone, capture: captured }, noon);
  const findings = [{ object: 'Service/shop/web', reason, message: 'denied', remedy: 'allow it' }];

  const { phase, conditions } = withVerdict({ ...status, feasibility: { findings } }, inputs, decision, noon);

  expect([phase, findCondition(conditions, 'Ready')?.status]).toEqual([expected, ready]);
});

it('names every gap in the Ready condition', () => {
  const inputs = aScenarioInputs();
  const decision = decide(inputs, NO_PAST_CAPTURES, now);
  const status = statusFor(inputs, decision, { ...nothingDone, capture: captured }, noon);
  const findings = ['Service/shop/web', 'Service/shop/api'].map(
    (object) => ({ object, reason: 'RecoveryRefuses', message: 'denied', remedy: 'allow it' }) as const,
  );
  const copy = { strategy: 'Mover', reason: '', consistency: 'None' } as const;
  const volumes = [
    { ...copy, claim: 'PersistentVolumeClaim/shop/uploads' },
    {
      ...copy,
      claim: 'PersistentVolumeClaim/shop/db',
      database: { profile: 'mysql', unprepared: true, warning: 'allow exec' },
    },
  ];

  const { conditions } = withVerdict(
    { ...status, volumes, feasibility: { findings } },
    inputs,
    decision,
    noon,
  );

  for (const fact of ['shop/uploads', 'allowLiveCopy', 'allow exec', 'shop/web', 'shop/api'])
    expect(findCondition(conditions, 'Ready')?.message).toContain(fact);
});

it.each([
  ['before', nothingDone],
  ['after', { ...nothingDone, capture: captured }],
])('is AtRisk %s its first point while the recovery region is down', (_, outcome) => {
  const healthy = aScenarioInputs();
  const regions = new Map(healthy.regions).set('eu-north', aRegion('eu-north-1', { verdict: 'Failed' }));
  const inputs = { ...healthy, regions };

  const { phase, conditions = [] } = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), outcome, noon);

  expect([phase, findCondition(conditions, 'Ready')?.status]).toEqual(['AtRisk', 'False']);
});

describe('PVC data', () => {
  const claim = 'PersistentVolumeClaim/shop/data';
  const statusWith = (strategy: 'Exclude' | 'SnapshotHandle', volumes = {}, restored = [claim]) => {
    const volumesWithoutData = strategy === 'Exclude' ? [claim] : [];
    const withVolumes = { ...manifest, volumes: [{ claim, strategy, reason: 'so' }], volumesWithoutData };
    const capture = { ...captured, restored, point: { ...point, manifest: withVolumes } };
    const inputs = aScenarioInputs({ spec: { replication: { volumes } } });
    return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), { ...nothingDone, capture }, noon);
  };

  it('puts the scenario at risk when it is neither copied nor excluded, though a point holds the RPO', () => {
    const { phase, data, conditions = [] } = statusWith('Exclude');
    expect({ phase, data }).toEqual({ phase: 'AtRisk', data: '0/1' });
    expect(findCondition(conditions, 'Protected')).toMatchObject({ status: 'False', reason: 'AtRisk' });
  });

  it('puts it at risk while the recovery region has not restored a copy', () => {
    const { phase, data, conditions = [] } = statusWith('SnapshotHandle', {}, []);
    expect({ phase, data }).toEqual({ phase: 'AtRisk', data: '0/1' });
    expect(findCondition(conditions, 'VolumeDataProtected')).toMatchObject({
      status: 'False',
      reason: 'RestoreNotVerified',
    });
  });

  it('leaves it Protected when it is copied, or excluded on purpose', () => {
    expect(statusWith('SnapshotHandle')).toMatchObject({ phase: 'Protected', data: '1/1' });
    const excluded = statusWith('Exclude', { strategy: 'Exclude' });
    expect(excluded.phase).toBe('Protected');
    expect(excluded.data).toBeUndefined();
  });
});

it('reports a missing recovery key, and its return, without a capture', async () => {
  const [key, other] = [await aKey(), await aKey()];
  const verified = { ...summary, verifiedAt: manifest.finishedAt };
  const status = { recoveryPoints: [verified], recoveryKey: { id: key.id, encrypts: true } };
  const reasonsWith = (keyring: ScenarioInputs['keyring']) => {
    const inputs = { ...aScenarioInputs({ status, spec: { failover: { mode: 'Automatic' } } }), keyring };
    const { conditions, observedProblems } = statusFor(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, now),
      nothingDone,
      noon,
    );
    const [protection, automatic] = ['Protected', 'AutomaticFailover'].map(
      (type) => findCondition(conditions, type)?.reason,
    );
    return [protection, observedProblems?.[0]?.reason, automatic];
  };

  for (const keyring of [undefined, keyringOf([other]), 'the Secret is invalid'])
    expect(reasonsWith(keyring)).toEqual(['RecoveryKeyMissing', 'RecoveryKeyMissing', 'Withheld']);
  expect(reasonsWith(keyringOf([other, key]))).toEqual(['RecoveryPointVerified', undefined, 'Armed']);
});

it('is not protected if a capture finds a newer point whose key is missing', async () => {
  const [key, rotated] = [await aKey(), await aKey()];
  const verified = { ...summary, verifiedAt: manifest.finishedAt };
  const status = { recoveryPoints: [verified], recoveryKey: { id: key.id, encrypts: true } };
  const inputs = { ...aScenarioInputs({ status }), keyring: keyringOf([key]) };
  const error = new NewestKeyMissingError({ code: 'StoreMisconfigured', message: 'wrong key' }, rotated.id);
  const capture = {
    ...toCaptureFailure(error, drScenarioSpec.parse(shopSpec)),
    startedAt: 0 as Tick,
    took: millis(10),
  };

  const next = statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), { ...nothingDone, capture }, noon);

  expect(next).toMatchObject({ phase: 'AtRisk', recoveryKey: { id: rotated.id } });
  expect(findCondition(next.conditions, 'Protected')?.reason).toBe('RecoveryKeyMissing');
});

it('is not protected if a volume of the newest point needs a retired key', async () => {
  const [retired, key] = [await aKey(), await aKey()];
  const restic = {
    repository: 'dr.shop/shop.data',
    snapshot: 'a',
    key: retired.id,
    bytes: 1,
    files: 1,
    bytesUploaded: 1,
    fullReadAt: manifest.capturedAt,
  };
  const volumes = [
    { claim: 'PersistentVolumeClaim/shop/data', strategy: 'Mover' as const, reason: '', restic },
  ];
  const capture = { ...captured, point: { ...point, key: key.id, manifest: { ...manifest, volumes } } };
  const statusWith = (keyring: ScenarioInputs['keyring'], status?: DRScenarioStatus) => {
    const inputs = { ...aScenarioInputs({ status: status ?? {} }), keyring };
    const outcome = status === undefined ? { ...nothingDone, capture } : nothingDone;
    return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), outcome, noon);
  };
  const before = statusWith(keyringOf([key, retired]));
  expect(before.conditions?.map(({ reason }) => reason)).not.toContain('RecoveryKeyMissing');

  for (const { conditions } of [statusWith(keyringOf([key])), statusWith(keyringOf([key]), before)])
    expect(findCondition(conditions, 'Protected')).toMatchObject({
      reason: 'RecoveryKeyMissing',
      message: expect.stringContaining(retired.id),
    });
});
