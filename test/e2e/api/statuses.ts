/** A status of each kind with every field set: what the API server gives back must equal it. */
import type { Condition } from '../../../src/api/v1alpha1/common.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { type DRScenarioStatus, drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import type { RegionHealthStatus } from '../../../src/api/v1alpha1/region-health.ts';
import { dnsOf, scenario } from './manifests.ts';

/** Nothing of it optional. */
type Whole<T> = T extends readonly (infer Item)[]
  ? Whole<Item>[]
  : T extends object
    ? { [Key in keyof T]-?: Whole<Exclude<T[Key], undefined>> }
    : T;

const time = '2026-01-02T03:04:05Z';

function condition(type: string): Whole<Condition> {
  return {
    type,
    status: 'True',
    observedGeneration: 1,
    lastTransitionTime: time,
    reason: 'Tested',
    message: 'Set by a test.',
  };
}

const store: Whole<StoreSpec> = {
  filesystem: { path: '/var/lib/antipode/points' },
  s3: {
    bucket: 'points',
    prefix: 'dr/antipode',
    region: 'us-east-1',
    endpoint: 'https://s3.example.com',
    forcePathStyle: true,
    credentialsSecret: 'bucket',
    caSecret: 'bucket-ca',
    encryption: { algorithm: 'aws:kms', kmsKeyId: 'key' },
  },
};

const point: Whole<PointStatus> = {
  name: 'shop-20260102-030405',
  sequence: 7,
  capturedAt: time,
  verifiedAt: time,
  confirmedAt: time,
  provenAt: time,
  objects: 57,
  bytes: 5_000_000_000,
  digest: `sha256:${'0'.repeat(64)}`,
  claimsWithData: 2,
  claims: 3,
  dataRegion: 'eu-north',
  foreign: true,
  store,
};

/** The accepted spec is compared as it is; its own optional fields are the business of other tests. */
export const scenarioStatus: Whole<Omit<DRScenarioStatus, 'acceptedSpec'>> &
  Pick<DRScenarioStatus, 'acceptedSpec'> = {
  observedGeneration: 1,
  phase: 'Protected',
  activeRegion: 'eu-west',
  acceptedGeneration: 1,
  acceptedSpec: drScenarioSpec.parse(scenario(dnsOf(['192.0.2.1'], ['192.0.2.2'])).spec),
  recoveryPoint: point,
  recoveryPoints: [point],
  missingPoints: [point],
  vanished: { point: point.name, message: 'much', isTold: true, accepted: 3 },
  proven: { at: time, execution: 'audit', recoveryPoint: point.name },
  replication: {
    lastStartedAt: time,
    lastFinishedAt: time,
    lastDurationMillis: 1234,
    lastCaptureMillis: 1234,
    lastResult: 'Succeeded',
    lastMessage: '57 objects.',
    consecutiveFailures: 0,
    nextAt: time,
    nextReason: 'the RPO of 5m holds with time for one retry',
  },
  standby: {
    region: 'eu-north',
    point: 'shop-20260102-030405',
    at: time,
    objects: 57,
    applied: 55,
    heldBack: 1,
    heldBackWhy: [{ reason: 'it would run', objects: 1 }],
    drifted: 1,
    pruned: 1,
    differences: [{ object: 'Deployment.apps/shop/web', message: 'denied by a webhook' }],
  },
  data: '2/3',
  graph: {
    observedGeneration: 2,
    objects: 57,
    units: 20,
    edges: 31,
    leftOut: 12,
    longestPath: ['StatefulSet.apps/shop/db'],
    warnings: ['a doubtful dependency was not followed'],
  },
  volumes: [
    {
      claim: 'PersistentVolumeClaim/shop/data-db-0',
      strategy: 'SnapshotHandle',
      reason: 'eu-north reads snapshots of csi.example.com by their handle',
      hasData: true,
      instant: time,
    },
  ],
  rto: { achievedMillis: 12_000, predictedP50Millis: 9000, predictedP95Millis: 21_000, basis: 'mixed' },
  feasibility: {
    accepted: 40,
    notRehearsed: 17,
    findings: [
      {
        object: 'Deployment.apps/shop/web',
        reason: 'RecoveryTooSmall',
        message: '1 of 3 pods finds no room.',
        remedy: 'Add nodes.',
      },
    ],
    notes: [
      {
        object: 'db.example.com',
        message: 'Deployment.apps/shop/web names it, and it is outside of what is protected',
        remedy: 'See that it can be reached from eu-north.',
      },
    ],
  },
  rpo: { achievedMillis: 41_000 },
  lastExecution: { name: 'shop-1', kind: 'Failover', phase: 'Succeeded' },
  conditions: [condition('Accepted'), condition('Protected')],
};

export const regionStatus: Whole<RegionHealthStatus> = {
  observedGeneration: 1,
  verdict: 'Degraded',
  verdictSince: time,
  failingSince: time,
  lastServedAt: time,
  withheld: 'its probe shop-a has never passed',
  provenProbes: [{ name: 'shop-b', asked: '0123456789abcdef' }],
  message: 'One zone is failed.',
  zonesFailed: 1,
  zonesTotal: 3,
  zonesHealthy: '2/3',
  clusterUid: '7a1d2c3e-0000-4000-8000-000000000001',
  objective: true,
  zones: [
    {
      name: 'eu-west-1a',
      state: 'Failed',
      since: time,
      nodesReady: 0,
      nodesTotal: 3,
      probesPassed: 0,
      probesTotal: 1,
      latencyMillis: 12,
      message: 'No node is ready.',
    },
  ],
  view: {
    sequence: 7,
    cluster: 'c1',
    region: 'eu-west-1',
    verdict: 'Failed',
    loss: { zones: ['a'], seconds: 61 },
    cutOff: false,
    withheld: 'why',
    message: 'why',
  },
  quorum: {
    required: 2,
    available: 1,
    views: [{ name: 'this cluster', standing: 'Counts', verdict: 'Failed', message: 'why' }],
  },
  observations: [
    {
      observer: 'antipode-0',
      sequence: 9_000_000_000,
      verdict: 'Degraded',
      controlPlaneReachable: true,
      message: 'One zone is failed.',
    },
  ],
  conditions: [condition('Reachable')],
};

export const executionStatus: Whole<DRExecutionStatus> = {
  observedGeneration: 1,
  phase: 'Succeeded',
  message: 'All is well.',
  startedAt: time,
  finishedAt: time,
  retries: 1,
  plan: {
    scenarioUid: '00000000-0000-0000-0000-000000000000',
    sourceRegion: 'eu-west',
    recoveryRegion: 'eu-north',
    recoveryPoint: point.name,
    pointDigest: point.digest,
    pointCapturedAt: time,
    pointConfirmedAt: time,
    pointUnproven: 'It was not compared with the source.',
    store,
    verdictAt: time,
    lostAt: time,
    objectives: { rpo: '5m', rto: '10m' },
    sourceVerdict: 'Failed',
    stepTimeout: '5m',
    namesOnRequest: true,
    dnsTimeout: '2m',
    readiness: [{ name: 'db', match: 'true', ready: 'object.status.ok', failed: 'object.status.broken' }],
    exclude: ['ConfigMap/shop/prices'],
    excludeKinds: ['Certificate.cert-manager.io'],
    moved: [{ from: 'shop', to: 'shop-dr' }],
    transforms: [
      {
        name: 'north',
        match: "object.kind == 'Ingress'",
        storageClasses: [{ from: 'fast', to: 'premium' }],
        ingressClasses: [{ from: 'alb', to: 'nginx' }],
        images: [{ from: 'registry.west.example', to: 'registry.north.example' }],
        nodeLabels: [{ key: 'topology.kubernetes.io/zone', from: 'eu-west-1a', to: 'eu-north-1a' }],
        namespaces: [{ from: 'shop', to: 'shop-dr' }],
        patch: [{ op: 'add', path: '/spec/tls', value: '[]' }],
      },
    ],
    hooks: [
      {
        name: 'reindex',
        when: 'AfterRestore',
        namespace: 'shop',
        podSelector: { app: 'db' },
        container: 'db',
        command: ['reindex'],
        timeout: '30s',
        onFailure: 'Continue',
      },
    ],
    drill: {
      id: '0a1b2c3d',
      namespaces: ['shop'],
      lastProven: point.name,
      checks: [
        {
          name: 'an order can be placed',
          http: {
            service: 'shop/web',
            scheme: 'http',
            method: 'POST',
            path: '/orders',
            headers: [{ name: 'X-Test', value: 'yes' }],
            body: '{}',
            expect: { status: 201, bodyMatches: '"id":' },
          },
          exec: { namespace: 'shop', podSelector: { app: 'db' }, container: 'db', command: ['true'] },
          job: { fromCronJob: 'shop/order-check' },
          timeout: '30s',
        },
      ],
      customResources: ['Cluster.postgresql.cnpg.io'],
      withoutIsolation: true,
    },
  },
  steps: [
    {
      id: 'restore/StatefulSet.apps/shop/db',
      kind: 'Restore',
      phase: 'Succeeded',
      needs: ['prepare'],
      aside: true,
      objects: 4,
      attempts: 1,
      startedAt: time,
      appliedAt: time,
      finishedAt: time,
      message: 'Ready.',
      waived: 'not needed on the day',
      notes: ['Service/shop/db: its node port is 31000 and no longer 30080'],
    },
  ],
  progress: '4/4',
  report: {
    serving: 'shop.example.com is served from eu-north.',
    achievedRpoMillis: 41_000,
    achievedRtoMillis: 12_000,
    lost: '41s',
    took: '12s',
    objectsRestored: 57,
    warnings: ['The TTL served is longer than asked for.'],
    claims: [
      {
        claim: 'PersistentVolumeClaim/shop/data',
        state: 'HasData',
        message: `it has its data as of ${time}`,
        lost: '41s',
      },
    ],
    criticalPath: [{ id: 'restore/StatefulSet.apps/shop/db', took: '8s' }],
    network: [
      {
        from: 'the operator',
        to: 'the API server of eu-north',
        latency: '24ms',
        bandwidth: '85 MiB/s',
        measuredAt: time,
      },
    ],
  },
  evidence: {
    state: 'Written',
    json: 'antipode/reports/dr.shop/fire-00000000.json',
    html: 'antipode/reports/dr.shop/fire-00000000.html',
    keyId: `sha256:${'0'.repeat(64)}`,
    writtenAt: time,
    message: 'Written.',
  },
  conditions: [condition('Succeeded')],
};
