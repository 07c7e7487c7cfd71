import { expect, test } from 'vitest';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { instant, toRfc3339 } from '../../base/time.ts';
import { reversedSpec } from '../../records/scenario/reverse-replication.ts';
import type { ScenarioFacts } from './admission-facts.ts';
import { admit } from './admit.ts';

const now = instant(1_800_000_000_000);
const acceptedSpec = drScenarioSpec.parse({
  source: { region: 'west' },
  recovery: { region: 'north' },
  objectives: { rpo: '1m', rto: '5m' },
  resources: { namespaces: ['shop'] },
});
const points = [
  { name: 'point', digest: 'sha256:0', capturedAt: toRfc3339(now), verifiedAt: toRfc3339(now) },
];
const inPrimary: ScenarioFacts = { acceptedSpec, activeRegion: 'west', points };
const inRecovery: ScenarioFacts = {
  acceptedSpec: reversedSpec(acceptedSpec, []),
  activeRegion: 'north',
  isReversed: true,
  points,
};
const READ_ONLY = { rule: 'CannotFence', message: 'read only' } as const;
const region = (verdict: Verdict) => ({ verdict, since: now, message: 'as told' });

test.for<[string, string, object, ScenarioFacts, Verdict?]>([
  ['a Switchover from the primary region', 'admitted', { kind: 'Switchover' }, inPrimary],
  ['a Failback from the recovery region', 'admitted', { kind: 'Failback' }, inRecovery],
  [
    'a Failover to the primary region from a failed region',
    'admitted',
    { kind: 'Failover' },
    inRecovery,
    'Failed',
  ],
  [
    'a Failover to the primary region with spec.from',
    'admitted',
    { kind: 'Failover', from: 'north' },
    inRecovery,
  ],
  [
    'a Failover that does not need fencing',
    'admitted',
    { kind: 'Failover' },
    { ...inPrimary, moveObstacle: READ_ONLY },
  ],
  [
    'a Switchover whose final capture would time out',
    'CaptureTooSlow',
    { kind: 'Switchover' },
    { ...inPrimary, lastCaptureMillis: 301_000 },
  ],
  [
    'a Switchover after a slow copy by the mover',
    'admitted',
    { kind: 'Switchover' },
    {
      ...inPrimary,
      lastCaptureMillis: 301_000,
      volumes: [{ claim: 'db', strategy: 'Mover', reason: '', repository: 'db' }],
    },
  ],
  [
    'a Failover after a slow capture',
    'admitted',
    { kind: 'Failover' },
    { ...inPrimary, lastCaptureMillis: 301_000 },
  ],
  ['a Failover that is sent twice', 'AlreadyFailedOver', { kind: 'Failover' }, inRecovery],
  ['a Switchover that is sent twice', 'AlreadyFailedOver', { kind: 'Switchover' }, inRecovery],
  ['a Failback that is sent twice', 'RunsElsewhere', { kind: 'Failback' }, inPrimary],
  [
    'a move from a region that is not active',
    'RunsElsewhere',
    { kind: 'Failover', from: 'west' },
    inRecovery,
  ],
  ['a move that GitOps recreates', 'AlreadyRun', { kind: 'Failover' }, { ...inPrimary, hasRun: true }],
  [
    'a Failback before replication is reversed',
    'LastMoveUnsettled',
    { kind: 'Failback' },
    { ...inPrimary, activeRegion: 'north' },
  ],
  [
    'a Switchover to a region that still serves',
    'LastMoveUnsettled',
    { kind: 'Switchover' },
    { ...inPrimary, moveObstacle: { rule: 'LastMoveUnsettled', message: 'silent' } },
  ],
  [
    'a Switchover from a read-only region',
    'CannotFence',
    { kind: 'Switchover' },
    { ...inPrimary, moveObstacle: READ_ONLY },
  ],
  [
    'a Switchover after an unconfirmed deletion',
    'MuchVanished',
    { kind: 'Switchover' },
    { ...inPrimary, vanished: 'all' },
  ],
  ['a Switchover from a failed region', 'CannotFence', { kind: 'Switchover' }, inPrimary, 'Failed'],
  [
    'a Switchover that would lose the data of a PVC',
    'VolumeDataMissing',
    { kind: 'Switchover' },
    { ...inPrimary, atRisk: ['shop/db'] },
  ],
])('%s: %s', ([, expected, request, scenario, verdict = 'Healthy']) => {
  const spec = drExecutionSpec.parse({ scenario: 'shop', ...request });
  const answer = admit({
    spec,
    scenario,
    automatic: false,
    running: [],
    source: region(verdict),
    recovery: region('Healthy'),
    now,
  });
  expect(answer.kind === 'refused' ? answer.rule : answer.kind).toBe(expected);
});

test.for([
  ['Failover', 'recovery', 'WrongCluster'],
  ['Failover', 'source', 'admitted'],
  ['Switchover', 'recovery', 'WrongCluster'],
  ['Switchover', 'source', 'WrongCluster'],
  ['Test', 'recovery', 'WrongCluster'],
  ['Test', 'source', 'admitted'],
  ['Restore', 'recovery', 'admitted'],
  ['Restore', 'source', 'WrongCluster'],
] as const)(
  'a %s whose %s region is another cluster, even without preflight checks: %s',
  ([kind, role, expected]) => {
    const answer = admit({
      spec: { scenario: 'shop', kind, recoveryPoint: 'latest', reason: '', skipPreflight: true },
      scenario: inPrimary,
      automatic: false,
      running: [],
      source: region('Healthy'),
      recovery: region('Healthy'),
      [role]: { ...region('Unknown'), otherCluster: 'other' },
      now,
    });
    expect(answer.kind === 'refused' ? answer.rule : answer.kind).toBe(expected);
  },
);
