import { expect, it } from 'vitest';
import {
  ago,
  anExecution,
  aScenario,
  NOW,
  proven,
  regions,
  type Told,
} from '../../../test/support/overview/fixtures.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { assess } from './assess.ts';
import type { Assessment } from './assessment.ts';
import { type ExecutionObject, survey } from './facts.ts';

const DAY = 86_400;
const none = { recoveryPoint: undefined };
const moved = { activeRegion: 'north' };
const failed = { phase: 'Failed', message: 'db did not start' } as const;
const stuck = { id: 'dns/a', kind: 'DNS', phase: 'Failed' } as const;

const tooOld: Told = ['Protected', 'RecoveryPointTooOld'];
const notCopied: Told = ['Replicated', 'CaptureFailed'];
const proofFailed: Told = ['Proven', 'ProofFailed'];
const automatic = (reason: string): Told => ['AutomaticFailover', reason, 'True'];

interface Row {
  readonly when: string;
  /** Urgency and state. */
  readonly is: string;
  readonly and?: Partial<Assessment>;
  readonly spec?: Partial<DRScenarioSpec>;
  readonly status?: DRScenarioStatus;
  readonly told?: readonly Told[];
  /** A region. */
  readonly lost?: 'west' | 'north';
  readonly last?: ExecutionObject;
}

const rows: readonly Row[] = [
  { when: 'all is well', is: 'Fine: Protected' },

  { when: 'it is suspended', spec: { suspend: true }, is: 'Look: Suspended' },
  {
    when: 'it is suspended and nothing of it was ever copied, its region is lost',
    spec: { suspend: true },
    status: none,
    lost: 'west',
    is: 'Look: Suspended',
  },
  {
    when: 'it is suspended and its region is lost',
    spec: { suspend: true },
    lost: 'west',
    is: 'Act: Down, waits for you',
  },

  // Its region is lost.
  {
    when: 'its region is lost and failover is by hand',
    lost: 'west',
    is: 'Act: Down, waits for you',
    and: { next: 'fail over to north within 7m25s to keep the RTO', remedy: 'Failover' },
  },
  {
    when: 'the RTO can no longer be kept',
    status: { rto: { predictedP95Millis: 560_000 } },
    lost: 'west',
    is: 'Act: Down, waits for you',
    and: { next: 'fail over to north now: the RTO can no longer be kept' },
  },
  {
    when: 'a rule holds its failover',
    told: [['AutomaticFailover', 'FailoverDenied']],
    lost: 'west',
    is: 'Act: Down, held by a rule',
    and: { why: 'words of FailoverDenied' },
  },
  {
    when: 'it fails over by itself',
    told: [automatic('Armed')],
    lost: 'west',
    is: 'Busy: Down, failover begins',
  },
  {
    when: 'its failover failed, though the condition says that it was started',
    told: [automatic('FailoverStarted')],
    lost: 'west',
    last: anExecution('Failover', { ...failed, startedAt: ago(50) }),
    is: 'Act: Down, its failover failed',
    and: { why: 'run: db did not start', remedy: 'Failover', execution: 'run' },
  },
  {
    when: 'a failover failed long before its region was lost',
    lost: 'west',
    last: anExecution('Failover', { ...failed, startedAt: ago(DAY) }),
    is: 'Act: Down, waits for you',
  },
  {
    when: 'it is down without a point',
    status: none,
    lost: 'west',
    is: 'Act: Down, nothing to recover from',
  },
  { when: 'it runs elsewhere, and that is lost', status: moved, lost: 'north', is: 'Act: Down again' },

  // It is failed over.
  {
    when: 'a failover waits for its turn',
    lost: 'west',
    last: anExecution('Failover', {}),
    is: 'Busy: Failover is next',
    and: { why: 'run: waits for its turn', execution: 'run' },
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
  { when: 'it runs elsewhere', status: moved, is: 'Moved: Failed over' },

  // It runs, and would not come back as agreed.
  { when: 'much has vanished', told: [['SourceIntact', 'MuchVanished']], is: 'Act: Waits for your answer' },
  { when: 'its spec is refused', told: [['Accepted', 'InvalidSpec']], is: 'Broken: Spec refused' },
  { when: 'its recovery region is lost', told: [tooOld], lost: 'north', is: 'Look: Runs, not protected' },
  { when: 'it is new', status: none, told: [['Protected', 'NoRecoveryPoint']], is: 'Busy: Being set up' },
  { when: 'it cannot be copied at all', status: none, told: [notCopied], is: 'Broken: No recovery point' },
  {
    when: 'its first copies failed, and the next one is held',
    status: { ...none, replication: { consecutiveFailures: 2 } },
    told: [['Replicated', 'ExecutionRunning', 'Unknown']],
    is: 'Broken: No recovery point',
  },
  {
    when: 'its point is too old, as copies fail',
    told: [tooOld, notCopied],
    is: 'Broken: RPO not held',
    and: { why: 'words of CaptureFailed' },
  },
  {
    when: 'a test runs while its copies fail',
    told: [tooOld],
    last: anExecution('Test', { phase: 'Running' }),
    is: 'Broken: RPO not held',
  },
  { when: 'it is too slow', told: [['Feasible', 'RTOTooShort']], is: 'Broken: Would not recover as agreed' },
  { when: 'a name is stuck', told: [['DNSReady', 'RecordsNotServed']], is: 'Broken: Names would not move' },
  {
    when: 'its last test failed',
    told: [proofFailed],
    is: 'Broken: Last test failed',
    and: { why: 'words of ProofFailed', remedy: 'Test' },
  },
  {
    when: 'its last test failed and another one runs',
    told: [proofFailed],
    last: anExecution('Test', { phase: 'Running' }),
    is: 'Busy: Being tested',
  },
  {
    when: 'objects are put back',
    last: anExecution('Restore', { phase: 'Running' }),
    is: 'Busy: Being restored',
  },
  { when: 'a test has ended', last: anExecution('Test', { phase: 'Succeeded' }), is: 'Fine: Protected' },

  // Worth a look.
  {
    when: 'data is left out',
    told: [['VolumeDataProtected', 'VolumeDataNotCopied']],
    is: 'Look: Data left out',
  },
  {
    when: 'it was never tested',
    status: { proven: undefined },
    is: 'Look: Never tested',
    and: { remedy: 'Test' },
  },
  {
    when: 'its last proof is old',
    status: { proven: { ...proven, at: ago(31 * DAY) } },
    is: 'Look: Test overdue',
    and: { why: 'last proven 31d ago', remedy: 'Test' },
  },
  {
    when: 'tests were to be more often than they succeed',
    told: [['Proven', 'ProofTooOld']],
    is: 'Look: Test overdue',
  },
];

it.each(rows)('when $when: $is', ({ spec, status, told, lost, last, is, and = {} }) => {
  const executions = last === undefined ? [] : [last];
  const scenario = aScenario(status, told);
  const found = assess(
    survey(
      { ...scenario, spec: { ...scenario.spec, ...spec } },
      { now: NOW, regions: regions(lost), executions, scenarios: [] },
    ),
  );

  expect(`${found.urgency}: ${found.state}`).toBe(is);
  expect(found).toMatchObject(and);
});
