import { describe, expect, it } from 'vitest';
import {
  condition,
  context,
  custom,
  formatVerdict,
  live,
  NOT_OBSERVED,
  type ReadinessRow,
} from '../../../test/support/graph/readiness.ts';
import { anObject } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import { readinessSignalsOf } from './readiness/signals.ts';
import { readinessOf } from './readiness.ts';
import { compiledReadiness } from './user-rules/compile.ts';

const rows: readonly ReadinessRow[] = [
  ['custom, without conditions', custom({ observedGeneration: undefined }), 'ready'],
  [
    'custom, status of an older spec',
    custom({ observedGeneration: 1, conditions: [condition('Ready', 'True')] }),
    NOT_OBSERVED,
  ],
  ['custom, ready', custom({ conditions: [condition('Ready', 'True')] }), 'ready'],
  [
    'custom, not ready',
    custom({ conditions: [condition('Ready', 'False', { message: 'electing' })] }),
    'progressing: electing',
  ],
  [
    'custom, not known',
    custom({ conditions: [condition('Ready', 'Unknown')] }),
    'progressing: not ready yet',
  ],
  [
    'custom, ready by a condition of an older spec',
    custom({
      observedGeneration: undefined,
      conditions: [condition('Ready', 'True', { observedGeneration: 1 })],
    }),
    NOT_OBSERVED,
  ],
  [
    'custom, ready by a condition of this spec',
    custom({ conditions: [condition('Ready', 'True', { observedGeneration: 2 })] }),
    'ready',
  ],
  ['custom, available', custom({ conditions: [condition('Available', 'True')] }), 'ready'],
  [
    'custom, not available',
    custom({ conditions: [condition('Available', 'False', { reason: 'NoQuorum' })] }),
    'progressing: NoQuorum',
  ],
  [
    'custom, stalled',
    custom({ observedGeneration: 1, conditions: [condition('Stalled', 'True', { message: 'bad spec' })] }),
    'failed: bad spec',
  ],
  [
    'custom, reconciling',
    custom({ conditions: [condition('Reconciling', 'True'), condition('Ready', 'True')] }),
    'progressing: its controller is still reconciling it',
  ],
];

describe('readinessOf', () => {
  it.each(rows)('%s', (_, object, expected) => {
    expect(formatVerdict(readinessOf(object, context))).toBe(expected);
  });
});

describe('a custom resource that showed readiness signals in the source', () => {
  const of = (apiVersion: string, kind: string, status: object | undefined, generation = 1) =>
    anObject(kind, 'shop/x', {
      apiVersion,
      metadata: { generation },
      ...(status === undefined ? {} : { status }),
    });
  const conditions = (...all: readonly object[]) => ({ conditions: all });
  const cluster = (status?: object) => of('postgresql.cnpg.io/v1', 'Cluster', status);
  const gateway = (...all: readonly object[]) =>
    of('gateway.networking.k8s.io/v1', 'Gateway', conditions(...all));
  const application = (health?: string) =>
    of('argoproj.io/v1alpha1', 'Application', health === undefined ? {} : { health: { status: health } });
  const queue = (replicas: string, available: string) =>
    of('rabbitmq.com/v1beta1', 'RabbitmqCluster', {
      observedGeneration: 1,
      ...conditions(
        condition('AllReplicasReady', replicas, { reason: 'NotReady' }),
        condition('ClusterAvailable', available, { reason: 'NoEndpointsAvailable' }),
        condition('ReconcileSuccess', 'True'),
      ),
    });
  const search = (health: string) =>
    of('elasticsearch.k8s.elastic.co/v1', 'Elasticsearch', { phase: 'Ready', health });
  const HEALTHY = { phase: 'Cluster in healthy state', ...conditions(condition('Ready', 'True')) };
  const awaiting = (name: string) =>
    `progressing: waiting for its controller to report ${name}, as it did in the source`;

  const restored: readonly (readonly [string, KubeObject, KubeObject, string])[] = [
    ['a new database, without any status', cluster(HEALTHY), cluster(), awaiting('status.phase')],
    [
      'a database that is being set up',
      cluster({ phase: 'Cluster in healthy state' }),
      cluster({ phase: 'Setting up primary' }),
      'progressing: status.phase is "Setting up primary"',
    ],
    ['a database that is ready', cluster(HEALTHY), cluster(HEALTHY), 'ready'],
    ['a database that never was ready', cluster({ phase: 'Setting up primary' }), cluster(), 'ready'],
    ['a database that showed nothing', cluster(), cluster(), 'ready'],
    [
      'a gateway that is not programmed yet',
      gateway(condition('Programmed', 'True')),
      gateway(condition('Programmed', 'Unknown', { message: 'Waiting for controller' })),
      'progressing: Waiting for controller',
    ],
    [
      'a gateway that was never programmed',
      gateway(condition('Programmed', 'Unknown')),
      gateway(condition('Programmed', 'Unknown')),
      'ready',
    ],
    [
      'an application that has degraded',
      application('Healthy'),
      application('Degraded'),
      'progressing: status.health.status is "Degraded"',
    ],
    ['an application that was degraded', application('Degraded'), application('Degraded'), 'ready'],
    [
      'a sealed secret whose condition is of an older spec',
      of('bitnami.com/v1alpha1', 'SealedSecret', conditions(condition('Synced', 'True'))),
      of(
        'bitnami.com/v1alpha1',
        'SealedSecret',
        conditions(condition('Synced', 'True', { observedGeneration: 2 })),
        5,
      ),
      NOT_OBSERVED,
    ],
    [
      'a queue with all of its zero pods ready',
      queue('True', 'True'),
      queue('True', 'False'),
      'progressing: NoEndpointsAvailable',
    ],
    ['a queue that is being set up', queue('True', 'True'), queue('False', 'False'), 'progressing: NotReady'],
    ['a queue that lacked a replica', queue('False', 'True'), queue('False', 'True'), 'ready'],
    ['a queue that is ready', queue('True', 'True'), queue('True', 'True'), 'ready'],
    [
      'a search engine that cannot serve all its data yet',
      search('green'),
      search('red'),
      'progressing: status.health is "red"',
    ],
    ['a search engine with fewer copies than it had', search('green'), search('yellow'), 'ready'],
    [
      'a document database that has started',
      of('mongodbcommunity.mongodb.com/v1', 'MongoDBCommunity', { phase: 'Running' }),
      of('mongodbcommunity.mongodb.com/v1', 'MongoDBCommunity', { phase: 'Pending' }),
      'progressing: status.phase is "Pending"',
    ],
    [
      'a storage cluster that has started',
      of('ceph.rook.io/v1', 'CephCluster', { phase: 'Ready' }),
      of('ceph.rook.io/v1', 'CephCluster', { phase: 'Progressing' }),
      'progressing: status.phase is "Progressing"',
    ],
    [
      'a resource whose controller reports observedGeneration',
      of('x.example/v1', 'Thing', { observedGeneration: 1 }),
      of('x.example/v1', 'Thing', undefined),
      NOT_OBSERVED,
    ],
  ];

  it.each(restored)('%s', (_, source, here, expected) => {
    const readiness = readinessOf(here, { ...context, shown: () => readinessSignalsOf(source) });

    expect(formatVerdict(readiness)).toBe(expected);
  });

  it('waits only for the signals that the same object showed', () => {
    const shown = (key: string) => (key === 'Cluster.postgresql.cnpg.io/shop/x' ? ['Ready'] : []);

    expect(readinessOf(cluster(), { ...context, shown }).kind).toBe('progressing');
    expect(readinessOf(application(), { ...context, shown }).kind).toBe('ready');
  });

  it("is ready when the user's rule passes, regardless of its signals", () => {
    const rules = compiledReadiness([
      { name: 'mine', match: "object.kind == 'Cluster'", ready: "object.metadata.name == 'x'" },
    ]);

    expect(readinessOf(cluster(), { ...context, rules, shown: () => ['Ready'] })).toEqual({ kind: 'ready' });
  });

  it.each([
    ['WellFormed', conditions(condition('WellFormed', 'True')), conditions(condition('WellFormed', 'False'))],
    [
      'status.currentState',
      { currentState: 'Initialized' },
      { currentState: 'Provisioning MinIO Statefulset' },
    ],
    ['status.status', { status: 'Completed' }, { status: 'InProgress' }],
    ['status.state', { state: 'ClusterRunning' }, { state: 'ClusterReconciling' }],
    ['status.cluster.status', { cluster: { status: 'ONLINE' } }, { cluster: { status: 'ONLINE_PARTIAL' } }],
    [
      'status.PostgresClusterStatus',
      { PostgresClusterStatus: 'Running' },
      { PostgresClusterStatus: 'Creating' },
    ],
    [
      'status.jobManagerDeploymentStatus',
      { jobManagerDeploymentStatus: 'READY' },
      { jobManagerDeploymentStatus: 'DEPLOYED_NOT_READY' },
    ],
    ['status.updateStatus', { updateStatus: 'operational' }, { updateStatus: 'expanding' }],
  ])('%s, as earlier releases recorded it, keeps its name and meaning', (name, good, bad) => {
    const thing = (status?: object) => of('x.example/v1', 'ThingCluster', status);
    const stateOf = (status?: object) => readinessOf(thing(status), { ...context, shown: () => [name] }).kind;

    expect([good, bad, undefined].map(stateOf)).toEqual(['ready', 'progressing', 'progressing']);
    expect(readinessSignalsOf(thing(good))).toEqual([name]);
  });
});

it.each([{}, { observedGeneration: 0 }])('the status %j shows what a slow operator waits for', (observed) => {
  const status = {
    ...observed,
    conditions: [{ type: 'AllReplicasReady', status: 'False', message: '0/3 Pods ready' }],
  };
  const shown = () => ['status.observedGeneration', 'AllReplicasReady'];

  expect(readinessOf({ ...custom({}), status }, { ...context, shown })).toEqual({
    kind: 'progressing',
    message: '0/3 Pods ready',
  });
});

describe('readiness signals', () => {
  it('are those that currently hold, and built-in kinds have none', () => {
    expect(
      readinessSignalsOf(custom({ conditions: [condition('Ready', 'True'), condition('Synced', 'False')] })),
    ).toEqual(['status.observedGeneration', 'Ready']);
    expect(
      readinessSignalsOf(live('Deployment', {}, { conditions: [condition('Available', 'True')] })),
    ).toEqual([]);
  });
});
