/** Schema-valid sample objects for a cluster with several scenarios, in normal operation and during an outage. */
import type { z } from 'zod';
import type { KubeObject } from '../../src/api/object.ts';
import type { Condition } from '../../src/api/v1alpha1/common.ts';
import { drScenarioSpec, drScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { regionHealthSpec, regionHealthStatus } from '../../src/api/v1alpha1/region-health.ts';
import { failedTest, passedTest, runningFailover } from './sample-executions.ts';
import { graphOf, graphStatusOf, shopGraph } from './sample-graph.ts';
import { ago, HOSTILE_TEXT, object } from './sample-object.ts';

const condition = (
  type: string,
  status: Condition['status'],
  reason: string,
  message = 'as it should be',
): Condition => ({ type, status, reason, message, lastTransitionTime: ago(9000) });

export function region(name: string, status: z.input<typeof regionHealthStatus> = {}): KubeObject {
  const isLost = status.verdict === 'Failed';
  const zones = ['a', 'b', 'c'].map((letter) => ({
    name: `${name}-1${letter}`,
    state: isLost ? ('Failed' as const) : ('Healthy' as const),
    since: ago(9000),
    ...(isLost ? {} : { nodesReady: 16, nodesTotal: 16, latencyMillis: 12 }),
    probesPassed: isLost ? 0 : 1,
    probesTotal: 1,
    message: isLost ? 'its probe does not answer' : 'all is well',
  }));
  return object(
    'RegionHealth',
    name,
    regionHealthSpec.parse({ region: name, clusterRef: { secretName: name } }),
    regionHealthStatus.parse({
      verdict: 'Healthy',
      zonesHealthy: isLost ? '0/3' : '3/3',
      zones,
      conditions: [],
      ...status,
    }),
  );
}

export const lostRegion = (name: string): KubeObject =>
  region(name, {
    verdict: 'Failed',
    verdictSince: ago(40),
    failingSince: ago(60),
    message: '3 of 3 zones failed; the control plane does not answer',
  });

const point = (age: number, i: number) => ({
  name: `dr-shop-${i}`,
  sequence: 100 - i * (i > 2 ? 10 : 1),
  capturedAt: ago(age),
  ...(i === 1 ? {} : { verifiedAt: ago(age - 2) }),
  ...(i > 2 ? { provenAt: ago(age - 60) } : {}),
  objects: 53,
  bytes: 41_000_000,
  digest: 'sha256:00',
  claims: 2,
  claimsWithData: 2,
});
const points = [74, 130, 190, 3700, 90_000].map(point);

interface Parts {
  readonly spec?: Partial<z.input<typeof drScenarioSpec>>;
  readonly status?: Partial<z.input<typeof drScenarioStatus>>;
  readonly conditions?: readonly Condition[];
}

export function scenario(name: string, { spec = {}, status = {}, conditions = [] }: Parts = {}): KubeObject {
  const types = new Set(conditions.map(({ type }) => type));
  const usual = [
    condition('Accepted', 'True', 'SpecAccepted'),
    condition('Protected', 'True', 'RecoveryPointVerified'),
    condition('Replicated', 'True', 'CaptureSucceeded'),
    condition('Feasible', 'True', 'Feasible'),
    condition('VolumeDataProtected', 'True', 'VolumeDataCopied'),
    condition('AutomaticFailover', 'False', 'ManualMode', 'failover.mode is Manual'),
  ];
  return object(
    'DRScenario',
    name,
    drScenarioSpec.parse({
      source: { region: 'eu-west' },
      recovery: { region: 'eu-north' },
      objectives: { rpo: '5m', rto: '10m' },
      resources: { namespaces: [name] },
      ...spec,
    }),
    drScenarioStatus.parse({
      phase: 'Protected',
      activeRegion: 'eu-west',
      recoveryPoint: points[0],
      recoveryPoints: points,
      data: '2/2',
      replication: { nextAt: ago(-50), nextReason: 'so that the RPO holds even if one capture fails' },
      volumes: ['data-db-0', 'data-db-1'].map((claim) => ({
        claim: `PersistentVolumeClaim/${name}/${claim}`,
        strategy: 'SnapshotHandle',
        reason: 'both regions have the driver',
        instant: ago(8),
        consistency: 'Crash',
        restored: { region: 'eu-north', at: ago(600) },
      })),
      rto: { predictedP50Millis: 41_000, predictedP95Millis: 74_000, basis: 'measured' },
      proven: { at: ago(86_400), execution: `${name}-test-1`, recoveryPoint: 'dr-shop-4' },
      conditions: [...usual.filter(({ type }) => !types.has(type)), ...conditions],
      ...status,
    }),
  );
}

const excluded = {
  claim: 'PersistentVolumeClaim/media/thumbnails',
  strategy: 'Exclude' as const,
  reason: 'replication.volumes excludes it',
};

export const scenarios: readonly KubeObject[] = [
  scenario('shop', {
    spec: { verification: { checks: [{ name: 'order can be placed', http: { service: 'shop/web' } }] } },
    status: { graph: graphStatusOf(shopGraph) },
  }),
  scenario('billing', {
    status: { lastExecution: { name: 'billing-auto-1', kind: 'Failover', phase: 'Running' } },
    conditions: [condition('AutomaticFailover', 'True', 'Armed', 'a failure of eu-west starts a failover')],
  }),
  scenario('media', {
    status: { volumes: [excluded], data: '0/1' },
    conditions: [
      condition('VolumeDataProtected', 'False', 'VolumeDataNotCopied', `thumbnails: ${HOSTILE_TEXT}`),
    ],
  }),
  scenario('search', {
    status: { recoveryPoint: point(900, 0), phase: 'AtRisk' },
    conditions: [
      condition(
        'Protected',
        'False',
        'RecoveryPointTooOld',
        'the newest recovery point is older than the RPO',
      ),
      condition('Replicated', 'False', 'CaptureFailed', 'the bucket backups refuses writes: AccessDenied'),
    ],
  }),
  scenario('loyalty', {
    status: {
      recoveryPoint: undefined,
      recoveryPoints: [],
      rto: undefined,
      proven: undefined,
      volumes: [],
    },
  }),
  scenario('chat', {
    spec: { source: { region: 'eu-north' }, recovery: { region: 'eu-west' } },
    status: { activeRegion: 'eu-north' },
  }),
];

export const quiet = {
  regionhealths: [region('eu-west'), region('eu-north')],
  drscenarios: scenarios,
  drexecutions: [passedTest, failedTest],
  recoverypoints: [],
  configmaps: [graphOf('shop', shopGraph)],
};
export const lost = {
  ...quiet,
  regionhealths: [lostRegion('eu-west'), region('eu-north')],
  drexecutions: [passedTest, runningFailover],
};
