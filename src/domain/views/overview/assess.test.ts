import { expect, it } from 'vitest';
import { executed } from '../../../../test/support/fencing/executed.ts';
import { plannedMove } from '../../../../test/support/moves.ts';
import {
  ago,
  anExecution,
  aScenario,
  type ConditionShorthand,
  NOW,
  proven,
  regions,
} from '../../../../test/support/overview/fixtures.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type ExecutionObject, gatherScenarioFacts } from '../../records/scenario/facts.ts';
import { assess } from './assess.ts';
import type { Assessment } from './assessment.ts';

const DAY = 86_400;
const none = { recoveryPoint: undefined };
const moved = { activeRegion: 'north' };
const failed = { phase: 'Failed', message: 'db did not start' } as const;
const stuck = { id: 'dns/a', kind: 'DNS', phase: 'Failed' } as const;

const { plan } = executed(plannedMove, [], failed).status;
const acceptedSpec = aScenario().spec;
const rejected: ConditionShorthand = ['Accepted', 'InvalidSpec'];
const tooOld: ConditionShorthand = ['Protected', 'RecoveryPointTooOld'];
const notCopied: ConditionShorthand = ['Replicated', 'CaptureFailed'];
const proofFailed: ConditionShorthand = ['Proven', 'ProofFailed'];
const automatic = (reason: string): ConditionShorthand => ['AutomaticFailover', reason, 'True'];
const point = (sequence: number, more = {}) => ({
  name: `p${sequence}`,
  sequence,
  capturedAt: ago(DAY - sequence),
  objects: 1,
  bytes: 1,
  digest: 'sha256:0',
  ...more,
});
const history = (sequence: number, more = {}) =>
  point(sequence, { verifiedAt: ago(60), historyOnly: true, ...more });

interface Row {
  readonly when: string;
  /** Urgency and state. */
  readonly is: string;
  readonly and?: Partial<Assessment>;
  readonly spec?: Partial<DRScenarioSpec>;
  readonly status?: DRScenarioStatus;
  readonly conditions?: readonly ConditionShorthand[];
  /** The failed region. */
  readonly lost?: 'west' | 'north';
  readonly last?: ExecutionObject;
}

const rows: readonly Row[] = [
  { when: 'everything is healthy', is: 'Fine: Protected' },

  {
    when: 'its standby is not fenced yet',
    status: { fencingState: 'StandbyPending' },
    is: 'Look: Split-brain risk',
  },
  {
    when: 'a DNS cutover on request waits',
    last: anExecution('Failover', {
      phase: 'Running',
      plan: plan && { ...plan, namesOnRequest: true },
      steps: [{ ...stuck, phase: 'Pending' }],
    }),
    is: 'Act: DNS cutover required',
    and: { next: 'check the application, then run: kubectl dr switch-dns run -n dr' },
  },
  { when: 'it is suspended', spec: { suspend: true }, is: 'Look: Suspended' },
  {
    when: 'it is suspended, has no recovery point, and its region is down',
    spec: { suspend: true },
    status: none,
    lost: 'west',
    is: 'Look: Suspended',
  },
  {
    when: 'it is suspended and its region is down',
    spec: { suspend: true },
    lost: 'west',
    is: 'Act: Down, failover required',
  },

  // A rejected edit leaves the accepted spec in effect.
  {
    when: 'a rejected edit names another source region',
    spec: { source: { region: 'south' } },
    status: { acceptedSpec, activeRegion: 'west' },
    conditions: [rejected],
    is: 'Broken: Invalid spec',
  },
  {
    when: 'a rejected edit names another source region, and the real one is down',
    spec: { source: { region: 'south' } },
    status: { acceptedSpec, activeRegion: 'west' },
    conditions: [rejected],
    lost: 'west',
    is: 'Act: Down, failover required',
  },
  {
    when: 'a rejected edit would suspend it',
    spec: { suspend: true },
    status: { acceptedSpec },
    conditions: [rejected],
    is: 'Broken: Invalid spec',
  },
  {
    when: 'a rejected edit would protect it again after a failover',
    spec: { source: { region: 'north' }, recovery: { region: 'south' } },
    status: { acceptedSpec, ...moved },
    conditions: [rejected],
    is: 'Moved: Failed over, not protected',
    and: { next: expect.stringContaining('words of InvalidSpec') },
  },

  // The active region is down.
  {
    when: 'its region is down and failover is manual',
    lost: 'west',
    is: 'Act: Down, failover required',
    and: { next: 'fail over to north within 7m25s to meet the RTO', remedy: 'Failover' },
  },
  {
    when: 'the RTO can no longer be met',
    status: { rto: { predictedP95Millis: 560_000 } },
    lost: 'west',
    is: 'Act: Down, failover required',
    and: { next: 'fail over to north now: the RTO can no longer be met' },
  },
  {
    when: 'a safety rule blocks its failover',
    conditions: [['AutomaticFailover', 'FailoverDenied']],
    lost: 'west',
    is: 'Act: Down, automatic failover blocked',
    and: { why: 'words of FailoverDenied' },
  },
  {
    when: 'it fails over automatically',
    conditions: [automatic('Armed')],
    lost: 'west',
    is: 'Busy: Down, failover starting',
  },
  {
    when: 'its failover failed, though the condition reports FailoverStarted',
    conditions: [automatic('FailoverStarted')],
    lost: 'west',
    last: anExecution('Failover', { ...failed, startedAt: ago(50) }),
    is: 'Act: Down, failover failed',
    and: { why: 'run: db did not start', remedy: 'Failover', execution: 'run' },
  },
  {
    when: 'a failover failed long before the outage',
    lost: 'west',
    last: anExecution('Failover', { ...failed, startedAt: ago(DAY) }),
    is: 'Act: Down, failover required',
  },
  {
    when: 'its failover to a point from its history failed',
    status: { ...none, recoveryPoints: [history(1)] },
    lost: 'west',
    last: anExecution('Failover', { ...failed, startedAt: ago(50) }),
    is: 'Act: Down, no recovery point',
    and: {
      why: expect.stringContaining(failed.message),
      next: expect.stringContaining('--point p1'),
      execution: 'run',
    },
  },
  {
    when: 'its captures fail while its recovery region is down',
    conditions: [tooOld, notCopied],
    lost: 'north',
    is: 'Look: Running, not protected',
    and: { why: expect.stringContaining('words of CaptureFailed') },
  },
  {
    when: 'it is down without a point',
    status: none,
    lost: 'west',
    is: 'Act: Down, no recovery point',
  },
  ...(
    [
      ['only history is listed', [history(1), history(2)], /since \S+: .* --point p2$/],
      [
        'its only point since a move is unreadable',
        [history(1), point(2, { damage: 'gone' })],
        /--point p1$/,
      ],
      ['its newest history is damaged', [history(1), history(2, { damage: 'gone' })], /--point p1$/],
      ['its history has its data elsewhere', [history(1, { dataRegion: 'south' })], /name an unverified/],
      ['an unverified point is newer than its history', [history(1), point(2)], /name an unverified/],
    ] as const
  ).map(([when, points, next]) => ({
    when: `it is down and ${when}`,
    status: { ...none, recoveryPoints: [...points] },
    lost: 'west' as const,
    is: 'Act: Down, no recovery point',
    and: { next: expect.stringMatching(next) },
  })),
  {
    when: 'it has failed over and the new region is down',
    status: moved,
    lost: 'north',
    is: 'Act: Down after failover',
  },

  // A failover is in progress or complete.
  {
    when: 'a failover is queued',
    lost: 'west',
    last: anExecution('Failover', {}),
    is: 'Busy: Failover pending',
    and: { why: 'run: queued', execution: 'run' },
  },
  {
    when: 'a failover runs',
    lost: 'west',
    last: anExecution('Failover', { phase: 'Running', progress: '3/9' }),
    is: 'Busy: Failing over',
    and: { why: 'run: 3/9 steps' },
  },
  {
    when: 'a step of its failover failed',
    last: anExecution('Failover', { phase: 'Running', steps: [stuck] }),
    is: 'Act: Failing over, with failed steps',
  },
  { when: 'it has failed over', status: moved, is: 'Moved: Failed over, not protected' },

  // The application runs, but a recovery would miss its objectives.
  {
    when: 'a mass deletion was detected',
    conditions: [['SourceIntact', 'MuchVanished']],
    is: 'Act: Confirmation required',
  },
  {
    when: 'recovery points are missing',
    status: { missingPoints: [{ name: 'p1' }] },
    is: 'Act: Confirmation required',
    and: { next: expect.stringContaining('delete recoverypoint p1') },
  },
  {
    when: 'recovery points are missing and none is current',
    status: { missingPoints: [{ name: 'p1' }] },
    conditions: [tooOld],
    is: 'Broken: RPO exceeded',
  },
  { when: 'its spec is invalid', conditions: [['Accepted', 'InvalidSpec']], is: 'Broken: Invalid spec' },
  {
    when: 'its recovery region is down',
    conditions: [tooOld],
    lost: 'north',
    is: 'Look: Running, not protected',
  },
  {
    when: 'it is new',
    status: none,
    conditions: [['Protected', 'NoRecoveryPoint']],
    is: 'Busy: Initializing',
  },
  {
    when: 'no capture has succeeded',
    status: none,
    conditions: [notCopied],
    is: 'Broken: No recovery point',
  },
  {
    when: 'its first captures failed, and the next one is held',
    status: { ...none, replication: { consecutiveFailures: 2 } },
    conditions: [['Replicated', 'ExecutionRunning', 'Unknown']],
    is: 'Broken: No recovery point',
  },
  {
    when: 'its point is too old, because captures fail',
    conditions: [tooOld, notCopied],
    is: 'Broken: RPO exceeded',
    and: { why: 'words of CaptureFailed' },
  },
  {
    when: 'its point is too old, because captures are slow',
    status: {
      feasibility: {
        findings: [{ object: 'rpo', reason: 'RPOTooShort', message: 'slow', remedy: 'allow 2m or more' }],
      },
    },
    conditions: [tooOld, ['Replicated', 'CaptureSucceeded', 'True']],
    is: 'Broken: RPO exceeded',
    and: { next: expect.stringContaining('allow 2m or more') },
  },
  {
    when: 'a test runs while its captures fail',
    conditions: [tooOld],
    last: anExecution('Test', { phase: 'Running' }),
    is: 'Broken: RPO exceeded',
  },
  {
    when: 'it may have moved without the operator',
    conditions: [['Protected', 'ActiveRegionUnconfirmed', 'Unknown']],
    is: 'Look: Protection unconfirmed',
  },
  {
    when: 'it is too slow',
    conditions: [['Feasible', 'RTOTooShort']],
    is: 'Broken: Preflight checks failed',
  },
  {
    when: 'a DNS record is not served',
    conditions: [['DNSReady', 'RecordsNotServed']],
    is: 'Broken: DNS not ready',
  },
  {
    when: 'its last test failed',
    conditions: [proofFailed],
    is: 'Broken: Last test failed',
    and: { why: 'words of ProofFailed', remedy: 'Test' },
  },
  {
    when: 'its last test failed and another one runs',
    conditions: [proofFailed],
    last: anExecution('Test', { phase: 'Running' }),
    is: 'Busy: Being tested',
  },
  {
    when: 'a Restore is running',
    last: anExecution('Restore', { phase: 'Running' }),
    is: 'Busy: Being restored',
  },
  { when: 'a test has ended', last: anExecution('Test', { phase: 'Succeeded' }), is: 'Fine: Protected' },

  // Warnings.
  {
    when: 'no method can replicate a PVC',
    status: {
      volumes: [{ claim: 'PersistentVolumeClaim/shop/data', strategy: 'Exclude', reason: 'no snapshots' }],
    },
    conditions: [['VolumeDataProtected', 'VolumeDataNotCopied']],
    is: 'Look: Volume data not replicated',
    and: { next: expect.stringContaining('configure a replication method') },
  },
  {
    when: 'the user has excluded volume data',
    conditions: [['VolumeDataProtected', 'VolumeDataNotCopied']],
    is: 'Look: Volume data not replicated',
    and: { next: expect.stringContaining('stop excluding') },
  },
  {
    when: 'it was never tested',
    status: { proven: undefined },
    is: 'Look: Never tested',
    and: { remedy: 'Test' },
  },
  {
    when: 'it was never tested, and a capture fails within the RPO',
    status: { proven: undefined },
    conditions: [notCopied],
    is: 'Look: Captures fail',
    and: { cause: 'CaptureFailed' },
  },
  {
    when: 'its last DR test is old',
    status: { proven: { ...proven, at: ago(31 * DAY) } },
    is: 'Look: Test overdue',
    and: { why: 'the last successful DR test was 31d ago', remedy: 'Test' },
  },
  {
    when: 'DR tests succeed less often than scheduled',
    conditions: [['Proven', 'TestTooOld']],
    is: 'Look: Test overdue',
  },
];

it.each(rows)('when $when: $is', ({ spec, status, conditions, lost, last, is, and = {} }) => {
  const executions = last === undefined ? [] : [last];
  const scenario = aScenario(status, conditions);
  const assessment = assess(
    gatherScenarioFacts(
      { ...scenario, spec: { ...scenario.spec, ...spec } },
      { now: NOW, regions: regions(lost), executions, scenarios: [] },
    ),
  );

  expect(`${assessment.urgency}: ${assessment.state}`).toBe(is);
  expect(assessment).toMatchObject(and);
});

it('does not call a scenario protected while it is being deleted', () => {
  const facts = { now: NOW, regions: regions(), executions: [], scenarios: [] };

  const { state } = assess(gatherScenarioFacts({ ...aScenario(), isBeingDeleted: true }, facts));

  expect(state).toBe('Protection unconfirmed');
});

it.each([
  [60, 'Preflight checks failed', undefined],
  [600, 'Running, not protected', 'north'],
])('with a recovery region that has been unreachable for %i s, the state is %s', (seconds, state, outage) => {
  const north = { name: 'north', status: { verdict: 'Unreachable', verdictSince: ago(seconds) } } as const;
  const facts = { now: NOW, regions: [...regions().slice(0, 1), north], executions: [], scenarios: [] };

  const assessment = assess(gatherScenarioFacts(aScenario({}, [['Feasible', 'RPOTooShort']]), facts));

  expect([assessment.state, assessment.outage]).toEqual([state, outage]);
});
