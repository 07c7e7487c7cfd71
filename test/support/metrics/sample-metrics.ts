/** Sample metrics in which every metric has a value. Each call to `work` increments the counters. */
import { type Clock, instant, millis, minutes, seconds } from '../../../src/domain/base/time.ts';
import { createMetrics, type Metrics } from '../../../src/reporting/metrics/metrics.ts';

const SCENARIO = 'dr/shop';
const CONDITIONS = ['Accepted', 'Replicated', 'SourceIntact', 'Feasible', 'DNSReady', 'Closable'];
const UNFENCED = [
  'RegionClosing',
  'RegionSilent',
  'PersonDecides',
  'GateClosed',
  'NotFenced',
  'EarlierRegionNotFenced',
  'NodesUnconfirmed',
  'PodsIsolated',
  'StandbyNotFenced',
];

export interface SampleMetrics extends Metrics {
  /** Records every counted event once more. */
  work(): void;
}

export function sampleMetrics(clock: Clock): SampleMetrics {
  const metrics = createMetrics(clock);
  metrics.leading(true);
  showScenario(metrics, clock);
  metrics.region('eu-west', 'Failed');
  metrics.regionConditions('eu-west', [
    { type: 'CredentialsCurrent', status: 'False' },
    { type: 'Reachable', status: 'True' },
    { type: 'SelfFencing', status: 'False' },
  ]);
  metrics.zone('eu-west', 'eu-west-1a', 'Failed');
  metrics.region('eu-north', 'Healthy');
  metrics.zone('eu-north', 'eu-north-1a', 'Healthy');
  const counts = { protected: 9, ignored: 3, unprotected: 1 };
  metrics.policy('dr/cluster', {
    coverage: { namespaces: counts, pvcs: counts, entries: [] },
    conditions: [
      { type: 'Covered', status: 'False', reason: 'NotCovered', message: '', lastTransitionTime: '' },
    ],
  });
  const work = () => count(metrics);
  work();
  return { ...metrics, work };
}

function showScenario(metrics: Metrics, clock: Clock): void {
  const ago = (time: number) => instant(clock.now() - time);
  metrics.scenario(SCENARIO, {
    rpo: minutes(5),
    rto: minutes(10),
    currentAsOf: ago(seconds(40)),
    copies: { asOf: [ago(seconds(40))] },
    lastLoss: { kind: 'Duration', millis: seconds(41) },
    achievedRto: seconds(12),
    predictedRto: seconds(42),
    claims: { copied: 2, missing: 1 },
    volumes: {
      unprotected: [{ claim: 'shop/db', reason: 'RestoreNotVerified' }],
      transfers: [
        {
          claim: 'PersistentVolumeClaim/shop/db',
          operation: 'Prefill',
          region: 'eu-north',
          bytesDone: 300,
          bytesTotal: 1000,
          bytesPerSecond: 100,
          secondsRemaining: 7,
        },
      ],
    },
    replicators: [
      {
        name: 'orders',
        method: 'CloudNativePG',
        primary: 'eu-west',
        state: 'Replicating',
        safeAsOf: new Date(ago(seconds(2))).toISOString(),
        message: '',
      },
    ],
    lastCapture: { duration: millis(800), objects: 104, bytes: 250_000 },
  });
  const lastExecution = { kind: 'Failover', phase: 'Failed' };
  const conditions = (status: string) =>
    CONDITIONS.map((type) => ({
      type,
      status,
      ...(type === 'Replicated' && status === 'False' && { reason: 'DatabaseLocked' }),
    }));
  metrics.scenarioState(SCENARIO, {
    phase: 'AtRisk',
    regions: { active: 'eu-north', previous: 'eu-west' },
    gaps: [
      'SourceLost',
      'RecoveryRegionLost',
      'UnmetNeeds',
      'PointIncomplete',
      'RestoreUnsettled',
      'NoUsablePoint',
      'VolumeDataDamaged',
      'CheckOverdue',
      'WrongCluster',
      'StoreUnreachable',
      'PermissionMissing',
      'KeyNotSaved',
      'NoBucket',
      'HealthCheckFailed',
    ],
    lastExecution,
    conditions: conditions('False'),
  });
  metrics.scenarioState('dr/crm', { phase: 'Protected', lastExecution, conditions: conditions('True') });
  metrics.scenarioState('dr/new', { phase: 'Protecting', lastExecution, conditions: conditions('Unknown') });
  for (const reason of UNFENCED)
    metrics.scenarioState(`dr/${reason.toLowerCase()}`, {
      phase: 'FailedOver',
      lastExecution,
      conditions: [{ type: 'Fenced', status: 'False', reason }],
    });
  metrics.drTest(SCENARIO, { interval: minutes(60), provenAt: ago(minutes(50)), succeeded: false });
}

function count(metrics: Metrics): void {
  metrics.capture(SCENARIO, 'succeeded');
  metrics.executionStep(SCENARIO, 'Restore', 'succeeded', seconds(3));
  metrics.execution(SCENARIO, 'Failover', 'Failed');
  metrics.eventFailed();
  metrics.storeRequest('s3://points/', 'list');
  const request = { cluster: 'eu-west', verb: 'GET', millis: millis(20) };
  metrics.client.request({ ...request, code: 'OK' });
  metrics.client.request({ ...request, code: 'TimedOut' });
  metrics.client.watchRestart({ cluster: 'eu-west', kind: 'Pod', reason: 'TimedOut' });
  metrics.reconciles.depth('scenarios', 1);
  metrics.reconciles.added('scenarios');
  metrics.reconciles.retried('scenarios');
  metrics.reconciles.reconciled({
    queue: 'scenarios',
    result: 'succeeded',
    waited: millis(2),
    took: millis(20),
  });
}
