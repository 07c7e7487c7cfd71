import { describe, expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339, instant } from '../../base/time.ts';
import type { AdmissionFacts } from './admission-facts.ts';
import { admit, isTransientRefusal, shouldSearchStore } from './admit.ts';
import type { PointFacts } from './choose-point.ts';

const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
  failover: { mode: 'Automatic' },
});
const point = (name: string, capturedAt: string, verified = true): PointFacts => ({
  name,
  capturedAt,
  digest: 'sha256:00',
  ...(verified ? { verifiedAt: capturedAt } : {}),
});
const older = point('p1', '2026-01-01T00:00:00Z');
const newer = point('p2', '2026-01-01T00:05:00Z');
const unverified = point('p3', '2026-01-01T00:10:00Z', false);

const facts = (changes: Partial<AdmissionFacts> = {}): AdmissionFacts => ({
  spec: { scenario: 'shop', kind: 'Failover', recoveryPoint: 'latest', reason: 'test' },
  automatic: false,
  scenario: { acceptedSpec: spec, activeRegion: 'eu-west', points: [older, newer, unverified] },
  running: [],
  source: { verdict: 'Failed', since: fromRfc3339('2026-01-01T00:12:00Z'), message: '3 of 3 zones failed' },
  recovery: { verdict: 'Healthy', since: instant(0), message: 'all zones healthy' },
  now: fromRfc3339('2026-01-01T00:13:00Z') ?? instant(0),
  ...changes,
});
const withPoint = (recoveryPoint: string) => ({ ...facts().spec, recoveryPoint });
const withSpec = (acceptedSpec: typeof spec) => ({ acceptedSpec, activeRegion: 'eu-west', points: [newer] });

describe('admit', () => {
  test('takes the newest verified point for latest', () => {
    expect(admit(facts())).toMatchObject({ kind: 'admitted', point: { name: 'p2' } });
  });

  test.each([
    ['a weekly test', 'Failed', 'Healthy', true, undefined, 'TestPostponed'],
    ['a weekly test', 'Healthy', 'Unreachable', true, undefined, 'TestPostponed'],
    ['a weekly test', 'Degraded', 'Healthy', true, undefined, 'admitted'],
    ['a test from verification.every', 'Failed', 'Healthy', true, '24h', 'admitted'],
    ["a user's test", 'Failed', 'Healthy', false, undefined, 'admitted'],
  ] as const)('decides %s from a %s to a %s region', (_, from, to, isScheduled, every, expected) => {
    const admission = admit(
      facts({
        spec: { ...facts().spec, kind: 'Test' },
        isScheduled,
        scenario: withSpec({ ...spec, verification: { ...spec.verification, every } }),
        source: { ...facts().source, verdict: from },
        recovery: { ...facts().recovery, verdict: to },
      }),
    );

    expect(admission.kind === 'refused' ? admission.rule : admission.kind).toBe(expected);
  });

  test('chooses latest by sequence, even if clock skew gave an older point a later timestamp', () => {
    const points = [
      { ...older, sequence: 2 },
      { ...newer, sequence: 1 },
    ];
    const scenario = { acceptedSpec: spec, activeRegion: 'eu-west', points };
    expect(admit(facts({ scenario }))).toMatchObject({ kind: 'admitted', point: { name: 'p1' } });
  });

  test('a database that is opened beside production gets none of the exceptions of a DR test', () => {
    const api = { service: 'default/kubernetes', port: 443 };
    const allowEgress = [api, { service: 'queue/broker', port: 5672 }];
    const verification = { ...spec.verification, withoutIsolation: true, allowEgress };
    const open = facts({
      spec: { ...facts().spec, kind: 'Test', objects: ['PersistentVolumeClaim/shop/db'], keepFor: '4h' },
      scenario: withSpec({ ...spec, verification }),
      source: facts().recovery,
    });

    expect(admit(open)).toMatchObject({ spec: { recovery: { region: 'eu-north' }, verification } });
    expect(admit({ ...open, recovery: facts().source })).toMatchObject({
      spec: {
        recovery: { region: 'eu-west' },
        verification: { withoutIsolation: false, allowEgress: [api] },
      },
    });
    expect(admit({ ...open, recovery: { ...facts().recovery, isAbsent: true } })).toMatchObject({
      spec: { verification: { withoutIsolation: true, allowEgress: [api] } },
    });
  });

  describe('after a partial failover', () => {
    const plan = {
      scenarioUid: 'uid-1',
      sourceRegion: 'eu-west',
      recoveryRegion: 'eu-north',
      recoveryPoint: 'p1',
      pointDigest: 'sha256:00',
      pointCapturedAt: older.capturedAt,
      stepTimeout: '5m',
      dnsTimeout: '2m',
    };
    const scenario = {
      acceptedSpec: spec,
      activeRegion: 'eu-north',
      points: [older, newer],
      unfinished: { plan, steps: [], startedAt: '2026-01-01T00:12:00Z' },
    };

    test('the next one resumes with the same point, unless another is named', () => {
      expect(admit(facts({ scenario }))).toMatchObject({ kind: 'admitted', point: { name: 'p1' } });
      expect(admit(facts({ scenario, spec: withPoint('p2') }))).toMatchObject({ point: { name: 'p2' } });
    });

    test('an automatic failover does not resume it', () => {
      expect(admit(facts({ scenario, automatic: true }))).toMatchObject({ rule: 'AlreadyFailedOver' });
    });
  });

  test('takes the point that is named', () => {
    expect(admit(facts({ spec: withPoint('p1') }))).toMatchObject({
      kind: 'admitted',
      point: { name: 'p1' },
    });
  });

  test('names the ten newest points when the one asked for does not exist, and counts the others', () => {
    const points = Array.from({ length: 79 }, (_, index) =>
      point(`p${index}`, `2026-01-01T00:${String(index % 60).padStart(2, '0')}:${index < 60 ? '00' : '30'}Z`),
    );
    const scenario = { acceptedSpec: spec, activeRegion: 'eu-west', points };

    const result = admit(facts({ scenario, spec: withPoint('p790') }));

    const newest = 'p59, p58, p57, p56, p55, p54, p53, p52, p51, p50';
    expect(result).toMatchObject({
      kind: 'refused',
      message: `recovery point p790 of shop does not exist; verified points: ${newest} and 69 more, see status.recoveryPoints of the DRScenario`,
    });
  });

  test('accepts an unverified stored point for a manual failover, but never for an automatic one', () => {
    const found = [{ ...older, sourceRegion: 'eu-west' }];
    const scenario = { acceptedSpec: spec, activeRegion: 'eu-west', points: [], found };

    expect(admit(facts({ scenario }))).toMatchObject({
      kind: 'admitted',
      point: { name: 'p1', unproven: {} },
    });
    expect(admit(facts({ scenario, automatic: true }))).toMatchObject({ rule: 'NoVerifiedRecoveryPoint' });
  });

  test('lists the store once, and only for a manual execution without a verified point', () => {
    const scenario = { acceptedSpec: spec, activeRegion: 'eu-west', points: [] };
    const mayFindBy = (changes: Partial<AdmissionFacts>): boolean => {
      const all = facts({ scenario, ...changes });
      const result = admit(all);
      return result.kind === 'refused' && shouldSearchStore(all, result);
    };

    expect(mayFindBy({})).toBe(true);
    expect(mayFindBy({ automatic: true })).toBe(false);
    expect(mayFindBy({ scenario: { ...scenario, found: [] } })).toBe(false);
    expect(mayFindBy({ running: ['other'] })).toBe(false);
  });

  describe('after the recovery region was changed', () => {
    const south = { ...spec, recovery: { region: 'eu-south' } };
    const there = { ...newer, dataRegion: 'eu-north' };
    const changed = (...points: readonly PointFacts[]) =>
      facts({ scenario: { acceptedSpec: south, activeRegion: 'eu-west', points } });

    test('refuses a point whose data is in another region, and names both regions', () => {
      expect(admit(changed(there))).toMatchObject({
        kind: 'refused',
        rule: 'NoVerifiedRecoveryPoint',
        message: expect.stringMatching(/no point .*eu-south.*p2.*eu-north.*spec\.recovery\.region/),
      });
    });

    test('refuses such a point even when it is named', () => {
      expect(admit({ ...changed(there, older), spec: withPoint('p2') })).toMatchObject({
        kind: 'refused',
        message: expect.stringMatching(/p2 of shop has .*data.* in eu-north, not in eu-south.*points: p1$/),
      });
    });

    test('accepts a point without volume data, or with data in the new region', () => {
      expect(admit(changed(there, older))).toMatchObject({ kind: 'admitted', point: { name: 'p1' } });
      expect(admit(changed({ ...newer, dataRegion: 'eu-south' }, older))).toMatchObject({
        point: { name: 'p2' },
      });
    });
  });

  const refusals: Readonly<Record<string, readonly [Partial<AdmissionFacts>, rule: string, says: string]>> = {
    'a scenario that does not exist': [{ scenario: undefined }, 'ScenarioNotFound', 'shop'],
    'a scenario without an accepted spec': [
      { scenario: { acceptedSpec: undefined, activeRegion: undefined, points: [newer] } },
      'ScenarioNotAccepted',
      'Accepted',
    ],
    'another execution running on the scenario': [{ running: ['other'] }, 'OneExecutionAtATime', 'other'],
    'a scenario that already runs in the recovery region': [
      { scenario: { acceptedSpec: spec, activeRegion: 'eu-north', points: [newer] } },
      'AlreadyFailedOver',
      'eu-north',
    ],
    'a scenario without any verified point': [
      { scenario: { acceptedSpec: spec, activeRegion: 'eu-west', points: [unverified] } },
      'NoVerifiedRecoveryPoint',
      'no verified recovery point',
    ],
    'a named point that is not verified': [
      { spec: withPoint('p3') },
      'NoVerifiedRecoveryPoint',
      'is not verified',
    ],
    'a named point that does not exist': [
      { spec: withPoint('p9') },
      'NoVerifiedRecoveryPoint',
      'does not exist; verified points: p2, p1',
    ],
    'a DNS record that would change from addresses to an alias': [
      {
        scenario: withSpec({
          ...spec,
          dns: {
            ...spec.dns,
            records: [
              {
                hostname: 'shop.test.example',
                ttl: 30,
                source: { addresses: ['192.0.2.1'] },
                recovery: { addresses: ['lb.example.com'] },
              },
            ],
          },
        }),
      },
      'DNSTypesMixed',
      'from A (192.0.2.1) to CNAME (lb.example.com)',
    ],
    'an automatic failover whose source is not failed': [
      { automatic: true, source: { verdict: 'Unreachable', since: undefined, message: 'no answer' } },
      'SourceNotFailed',
      'Unreachable (no answer)',
    ],
    'an automatic failover whose source has recovered, whatever else may be wrong': [
      {
        automatic: true,
        scenario: { acceptedSpec: spec, activeRegion: 'eu-west', points: [] },
        running: ['other'],
        source: { verdict: 'Healthy', since: undefined, message: 'all zones healthy' },
      },
      'SourceNotFailed',
      'no automatic failover is needed',
    ],
    'an automatic failover of a scenario whose mode was changed to Manual': [
      {
        automatic: true,
        scenario: withSpec({ ...spec, failover: { ...spec.failover, mode: 'Manual' } }),
      },
      'ManualMode',
      'failover.mode',
    ],
    'an automatic failover of a scenario that was suspended': [
      { automatic: true, scenario: withSpec({ ...spec, suspend: true }) },
      'ManualMode',
      'spec.suspend',
    ],
    'an automatic failover into an unreachable region': [
      { automatic: true, recovery: { verdict: 'Unreachable', since: undefined, message: 'no answer' } },
      'RecoveryRegionUnhealthy',
      'eu-north is Unreachable',
    ],
    'an automatic failover that would lose more than allowed': [
      {
        automatic: true,
        scenario: withSpec({ ...spec, failover: { ...spec.failover, maxDataLoss: '6m' } }),
      },
      'MaxDataLoss',
      'would lose 7m, more than the 6m',
    ],
    'an automatic failover to a point with a timestamp in the future': [
      { automatic: true, now: fromRfc3339('2026-01-01T00:03:00Z') ?? instant(0) },
      'MaxDataLoss',
      "the data loss of recovery point p2 is unknown because its timestamp 2026-01-01T00:05:00Z is invalid or ahead of the operator's clock",
    ],
  };
  test.each(Object.entries(refusals))('refuses %s', (_, [changes, rule, text]) => {
    expect(admit(facts(changes))).toMatchObject({
      kind: 'refused',
      rule,
      message: expect.stringContaining(text),
    });
  });

  test('waits for transient refusals in an automatic failover, but never in a manual one', () => {
    const waited = (automatic: boolean) =>
      Object.values(refusals).flatMap(([changes]) => {
        const input = facts({ ...changes, automatic });
        const admission = admit(input);
        return admission.kind === 'refused' && isTransientRefusal(input, admission) ? admission.rule : [];
      });
    expect(new Set(waited(true))).toEqual(
      new Set([
        'ScenarioNotAccepted',
        'OneExecutionAtATime',
        'NoVerifiedRecoveryPoint',
        'DNSTypesMixed',
        'RecoveryRegionUnhealthy',
        'MaxDataLoss',
      ]),
    );
    expect(waited(false)).toEqual([]);
  });

  test.each([
    ['was not flushed', { database: { profile: 'redis', unflushed: true } }],
    ['was carried forward', { copyError: 'no space', instant: '2025-12-31T00:00:00Z' }],
  ] as const)('refuses an automatic failover to a copy that %s', (_, fields) => {
    const volume = {
      claim: 'PersistentVolumeClaim/shop/db',
      strategy: 'Mover',
      reason: '',
      ...fields,
    } as const;
    const scenario = { ...withSpec(spec), volumes: [volume] };

    expect(admit(facts({ automatic: true, scenario }))).toMatchObject({
      kind: 'refused',
      rule: 'MaxDataLoss',
    });
  });

  test('allows an automatic failover that loses up to twice the RPO when no budget is given', () => {
    expect(admit(facts({ automatic: true }))).toMatchObject({ kind: 'admitted' });
  });

  test('allows an automatic failover to a region whose probes cannot pass until the application runs', () => {
    const recovery = { verdict: 'Unknown', since: undefined, message: 'web has not passed' } as const;
    expect(admit(facts({ automatic: true, recovery }))).toMatchObject({ rule: 'RecoveryRegionUnhealthy' });
    const standby = { ...recovery, isUnproven: true };
    expect(admit(facts({ automatic: true, recovery: standby }))).toMatchObject({ kind: 'admitted' });
  });

  test("counts an automatic failover's data loss from the last confirmation of the chosen point", () => {
    const strict = { ...spec, failover: { ...spec.failover, maxDataLoss: '2m' } };
    const confirmedAt = '2026-01-01T00:11:00Z';
    const points = (changes: { older?: object; newer?: object }) => ({
      ...withSpec(strict),
      points: [
        { ...older, ...changes.older },
        { ...newer, ...changes.newer },
      ],
    });
    const admitWith = (changes: { older?: object; newer?: object }) =>
      admit(facts({ automatic: true, scenario: points(changes) }));
    expect(admitWith({ newer: { confirmedAt } })).toMatchObject({ kind: 'admitted', point: { name: 'p2' } });
    expect(admitWith({ older: { confirmedAt } })).toMatchObject({ kind: 'refused', rule: 'MaxDataLoss' });
  });

  test('allows a manual failover whatever the verdicts are', () => {
    const unknown = { verdict: 'Unreachable', since: undefined, message: 'no answer' } as const;
    expect(admit(facts({ source: unknown, recovery: unknown }))).toMatchObject({ kind: 'admitted' });
  });
});

describe('a manual failover to latest', () => {
  const scenario = { acceptedSpec: spec, activeRegion: 'eu-west', points: [older, newer] };
  const failedAt = (time: string) => ({ ...facts().source, since: fromRfc3339(`2026-01-01T${time}:00Z`) });

  test('skips a damaged point only within maxDataLoss, and otherwise names the point to pass', () => {
    const damaged = { ...scenario, damaged: ['p2'] };

    expect(admit(facts({ scenario: damaged, source: failedAt('00:06') }))).toMatchObject({
      point: { name: 'p1' },
    });
    expect(admit(facts({ scenario: damaged }))).toMatchObject({
      rule: 'RecoveryPointDamaged',
      message: expect.stringContaining('--point p1'),
    });
    expect(admit(facts({ scenario: damaged, spec: withPoint('p1') }))).toMatchObject({ kind: 'admitted' });
  });

  test('is refused after an unconfirmed mass deletion, but either point can be named', () => {
    const emptied = { ...scenario, vanished: 'all is gone', vanishedFrom: 'p1' };

    expect(admit(facts({ scenario: emptied }))).toMatchObject({
      rule: 'MuchVanished',
      message: expect.stringMatching(/--point p1.*--point p2/),
    });
    for (const name of ['p1', 'p2'])
      expect(admit(facts({ scenario: emptied, spec: withPoint(name) }))).toMatchObject({ point: { name } });
  });
});
