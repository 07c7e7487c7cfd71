import { expect, it } from 'vitest';
import { ago, aScenario, NOW, point, regions } from '../../../../test/support/overview/fixtures.ts';
import { drPolicySpec } from '../../../api/v1alpha1/dr-policy.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { RegionHealthStatus } from '../../../api/v1alpha1/region-health.ts';
import { instant, laterBy, minutes } from '../../base/time.ts';
import { inStoreOf } from '../../data/points/point-data.ts';
import { gatherScenarioFacts } from '../../records/scenario/facts.ts';
import { assess, gapsOf } from '../../views/overview/assess.ts';
import { dated } from '../../views/overview/coverage-age.ts';
import { failoverWarnings, previewFailover } from '../../views/overview/previews.ts';
import { isRecoverable } from '../../views/overview/region-failure-impact.ts';
import { coverageOf } from '../../views/policy/coverage.ts';
import { auditOf } from '../../views/region/audit.ts';
import { describeCoverageOf, planRegion } from '../../views/region/plan.ts';
import { moveObstacleOf } from '../admission/move-obstacle.ts';
import type { Gap } from './verdict.ts';

const DAY = 86_400;
const { spec } = aScenario();
const policy = {
  namespace: 'dr',
  name: 'all',
  status: {},
  spec: drPolicySpec.parse({
    source: spec.source,
    recovery: spec.recovery,
    tiers: [{ name: 'all', objectives: spec.objectives }],
  }),
};
const onVolume = inStoreOf(spec, { filesystem: { path: '/points' } });
const observed = (reason: string) => [{ reason, message: 'seen', since: ago(60) }];
const withVolume = (changes: Partial<VolumeStatus> = {}): DRScenarioStatus => ({
  volumes: [
    {
      claim: 'PersistentVolumeClaim/shop/db',
      strategy: 'Mover',
      reason: '',
      restored: { region: 'north', at: ago(3 * DAY) },
      ...changes,
    },
  ],
});
const withPoint = (changes: Partial<DRScenarioStatus['recoveryPoint']> = {}): DRScenarioStatus => {
  const recoveryPoint = { ...point, verifiedAt: ago(30), ...changes };
  return { recoveryPoint, recoveryPoints: [recoveryPoint] };
};

/** Asks every reader about a scenario whose phase and conditions are green. */
function read(
  status: DRScenarioStatus,
  north: RegionHealthStatus = { verdict: 'Healthy' },
  pvcs = ['shop/db'],
) {
  const scenario = aScenario({
    phase: 'Protected',
    acceptedSpec: spec,
    ...withPoint(),
    ...withVolume(),
    ...status,
  });
  const both = regions().map((one) => (one.name === 'north' ? { ...one, status: north } : one));
  const all = { now: NOW, regions: both, scenarios: [scenario], executions: [] };
  const facts = gatherScenarioFacts(scenario, all);
  const namespaces = [{ name: 'shop', labels: {}, isEmpty: false, isFenced: false }];
  const coverage = coverageOf(policy, namespaces, pvcs, [scenario], NOW, both);
  const request = { kind: 'Failover', namespace: 'dr', group: { region: 'west' } } as const;
  const [planned] = planRegion(request, all, [{ ...policy, status: { coverage } }]).scenarios;
  const preview = previewFailover(facts, 'latest');
  const isGreen = {
    status: assess(facts).urgency === 'Fine',
    console: isRecoverable(facts),
    audit: auditOf('west', all, NOW).scenarios[0]?.phase === 'Protected',
    preview: preview.loss?.kind === 'Duration' && failoverWarnings(facts, preview).length === 0,
    coverage: coverage.namespaces.protected === 1,
    region: ['Tested', 'Expected'].includes(planned?.outcome ?? '') && planned?.warnings.length === 0,
  };
  const green = Object.entries(isGreen).flatMap(([reader, is]) => (is ? reader : []));
  return { gaps: gapsOf(facts).map(({ kind }) => kind), green, coverage, state: assess(facts).state };
}

it('is green for every reader on current evidence', () => {
  expect(read({}).green).toEqual(['status', 'console', 'audit', 'preview', 'coverage', 'region']);
});

it.each<[string, DRScenarioStatus]>([
  ['a failed DR test', { conditions: aScenario({}, [['Proven', 'ProofFailed']]).status.conditions }],
  [
    'a record that would not switch',
    { conditions: aScenario({}, [['DNSReady', 'RecordsNotOwned']]).status.conditions },
  ],
  [
    'an unhealthy database',
    { observedProblems: [{ reason: 'HealthCheckFailed', message: 'seen', since: ago(5) }] },
  ],
])('is green for no reader with %s', (_, status) => {
  expect(read(status)).toMatchObject({ gaps: [], green: [] });
});

it("points on the operator's volume protect an application with a standby, but are no backup", () => {
  expect(read({ acceptedSpec: onVolume }).gaps).toEqual([]);
  expect(read({ acceptedSpec: onVolume, noStandby: true }).gaps).toEqual([
    'NoBucket',
    'RestoreNotVerified',
    'NoStandby',
  ]);
});

it.each<[string, Gap['kind'], DRScenarioStatus, RegionHealthStatus?]>([
  ['the point is older than the RPO', 'Expired', withPoint({ confirmedAt: ago(301) })],
  ['the point is dated in the future', 'Expired', withPoint({ confirmedAt: ago(-600) })],
  [
    'a replicator is no longer measured',
    'Expired',
    {
      replicators: [
        {
          name: 'db',
          method: 'Webhook',
          primary: 'west',
          message: '',
          state: 'Replicating',
          safeAsOf: ago(400),
          observedAt: ago(400),
        },
      ],
    },
  ],
  ['the key exists only in the cluster', 'KeyNotSaved', { unsavedKey: 'save it' }],
  [
    "the points are on a volume in the application's region",
    'NoBucket',
    { acceptedSpec: onVolume, observedProblems: observed('OperatorInSourceRegion') },
  ],
  ['the point lacks a Secret', 'UnmetNeeds', withPoint({ unmetNeeds: 'web needs token' })],
  ['the point is damaged', 'VolumeDataDamaged', withPoint({ damage: 'a pack is missing' })],
  ['a restore has not been captured', 'RestoreUnsettled', { unsettledRestore: { region: 'eu-west' } }],
  ['an unfinished failover has switched DNS', 'DNSDiverted', { dnsState: 'Diverted' }],
  ['only a point from before the PVC is left', 'PointIncomplete', withPoint({ claimsWithData: 0 })],
  ['nothing is known of its PVCs', 'PointIncomplete', { ...withPoint({ claims: 1 }), volumes: undefined }],
  ['a deletion is unconfirmed', 'DeletionUnconfirmed', { vanished: { point: 'p0' } }],
  ['a PVC has no copy', 'VolumeDataNotCopied', withVolume({ strategy: 'Exclude' })],
  ['data was carried forward', 'VolumeDataStale', withVolume({ copyError: 'timeout' })],
  ['a PVC is copied while in use', 'LiveCopyNotAllowed', withVolume({ consistency: 'None' })],
  ['checks have stopped', 'CheckOverdue', withVolume({ readBack: { nextAt: ago(2 * DAY) } })],
  [
    'the pre-filled volume is no longer read',
    'CheckOverdue',
    withVolume({ prefill: { state: 'Ready', seenAt: ago(DAY) } }),
  ],
  ['no check could ever run', 'CheckOverdue', withVolume({ repository: 'shop/db' })],
  ['the recovery region has failed', 'RecoveryRegionLost', {}, { verdict: 'Failed' }],
  [
    'the recovery region stays unreachable',
    'RecoveryRegionLost',
    {},
    { verdict: 'Unreachable', verdictSince: ago(301) },
  ],
  [
    'the recovery region is another cluster',
    'WrongCluster',
    {},
    { verdict: 'Unknown', otherClusterUid: 'x' },
  ],
  ['the store does not answer', 'StoreUnreachable', { observedProblems: observed('StoreUnreachable') }],
  [
    'the recovery region keeps rejecting the operator',
    'RecoveryRegionLost',
    {},
    { verdict: 'Unreachable', verdictSince: ago(21), rejected: true },
  ],
  ['only the operator knows the cause', 'NoUsablePoint', { phase: 'AtRisk' }],
])('is green for no reader if %s', (_, kind, status, north = { verdict: 'Healthy' }) => {
  expect(read(status, north)).toMatchObject({ gaps: [kind], green: [] });
});

it('is not protected while the source region is another cluster', () => {
  const scenario = aScenario({ acceptedSpec: spec, ...withPoint(), ...withVolume() });
  const both = regions().map((one) =>
    one.name === 'west' ? { ...one, status: { verdict: 'Unknown', otherClusterUid: 'x' } as const } : one,
  );
  const facts = gatherScenarioFacts(scenario, {
    now: NOW,
    regions: both,
    scenarios: [scenario],
    executions: [],
  });

  expect(assess(facts)).toMatchObject({
    state: 'Wrong cluster',
    why: expect.stringContaining('regionhealth west antipode.dev/cluster-uid=x'),
  });
});

it.each([
  ['RecoveryRefuses', ['PreflightFailed'], 0],
  ['RecoveryTooSmall', ['PreflightFailed'], 0],
  ['RTOTooShort', [], 1],
] as const)('counts the preflight finding %s as the gaps %j', (reason, gaps, count) => {
  const findings = [{ object: 'Service/shop/web', reason, message: 'denied', remedy: 'allow it' }];

  expect(read({ feasibility: { findings } })).toMatchObject({
    gaps,
    coverage: { namespaces: { protected: count } },
  });
});

it.each(['Exclude', 'Auto'] as const)(
  'shows damage beside a PVC without a copy, whose method is %s',
  (strategy) => {
    const acceptedSpec = {
      ...spec,
      replication: { ...spec.replication, volumes: { ...spec.replication.volumes, strategy } },
    };
    const volumes = [
      withVolume({ claim: 'PersistentVolumeClaim/shop/cache', strategy: 'Exclude' }),
      withVolume({ readBack: { problem: 'Damaged' } }),
    ].flatMap((status) => status.volumes ?? []);

    expect(read({ acceptedSpec, volumes }).state).toBe('Data damaged');
  },
);

it('counts nothing as protected without a valid time', () => {
  const namespaces = [{ name: 'shop', labels: {}, isEmpty: false, isFenced: false }];
  const scenarios = [aScenario({ acceptedSpec: spec, ...withPoint() })];
  const countAt = (now: number) =>
    coverageOf(policy, namespaces, [], scenarios, instant(now)).namespaces.protected;

  expect([NOW, Number.NaN].map(countAt)).toEqual([1, 0]);
});

it('accepts a deliberate exclusion, and a short outage of the recovery cluster', () => {
  const volumes = { ...spec.replication.volumes, strategy: 'Exclude' } as const;
  const acceptedSpec = { ...spec, replication: { ...spec.replication, volumes } };

  expect(read({ acceptedSpec, ...withVolume({ strategy: 'Exclude' }) }).green).toHaveLength(6);
  expect(read({}, { verdict: 'Unreachable', verdictSince: ago(60) }).gaps).toEqual([]);
});

it('names a PVC that is newer than the point in the coverage and in the preview of the region', () => {
  const { green, coverage } = read({}, undefined, ['shop/db', 'shop/new']);

  expect(green).toEqual(['status', 'console', 'audit', 'preview']);
  expect(coverage.entries.map(({ name }) => name)).toEqual(['shop', 'shop/new']);
});

it('shows no counts of a coverage that is no longer updated', () => {
  const policies = [{ ...policy, status: { coverage: dated(read({}).coverage, NOW) } }];
  const after = (time: number) => describeCoverageOf('west', policies, laterBy(NOW, minutes(time))).join();

  expect(after(2)).toContain('1 namespace protected');
  expect(after(4)).not.toContain('protected');
});

it('refuses a planned move whose stopped Pods could not start again', () => {
  const { status } = aScenario(withPoint({ unmetNeeds: 'web needs token' }), [
    ['Closable', 'MayFence', 'True'],
  ]);

  expect(moveObstacleOf(status, false)?.rule).toBe('PreflightFailed');
  expect(moveObstacleOf(status, true)).toBeUndefined();
});
