import { describe, expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { workloadsOf } from './pod-ties.ts';
import {
  isCloneInProgress,
  provisioningFailure,
  provisioningNodeFor,
  selectNodes,
  storageClassFor,
} from './provisioning.ts';
import { SELECTED_NODE } from './pvc-data-state.ts';

const DRIVER = 'csi.example.com';
const ZONE = 'topology.kubernetes.io/zone';
const aClass = (name: string, parts: object = {}) =>
  anObject('StorageClass', name, {
    provisioner: DRIVER,
    volumeBindingMode: 'WaitForFirstConsumer',
    ...parts,
  });
const aNode = (name: string, spec: object = {}, zone = 'a', ready = 'True') =>
  anObject('Node', name, {
    metadata: { labels: { [ZONE]: zone } },
    spec,
    status: { conditions: [{ type: 'Ready', status: ready }] },
  });
const withDrivers = (name: string, ...drivers: readonly string[]) =>
  anObject('CSINode', name, {
    apiVersion: 'storage.k8s.io/v1',
    spec: { drivers: drivers.map((driver) => ({ name: driver })) },
  });
const pvcWith = (spec: object) => anObject('PersistentVolumeClaim', 'shop/db', { spec });
const isDefault = (creationTimestamp: string) => ({
  metadata: { creationTimestamp, annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
});

test('uses the StorageClass that the PVC names, or the newest default', () => {
  const [fast, old, young] = [
    aClass('fast'),
    aClass('old', isDefault('2025-01-01T00:00:00Z')),
    aClass('young', isDefault('2026-01-01T00:00:00Z')),
  ];
  const all = [fast, old, young];
  expect(storageClassFor(pvcWith({ storageClassName: 'fast' }), all, 'eu-north')).toEqual({
    kind: 'class',
    object: fast,
  });
  expect(storageClassFor(pvcWith({}), all, 'eu-north')).toEqual({ kind: 'class', object: young });
  const annotations = { 'volume.beta.kubernetes.io/storage-class': 'fast' };
  const annotated = anObject('PersistentVolumeClaim', 'shop/db', { metadata: { annotations }, spec: {} });
  expect(storageClassFor(annotated, all, 'eu-north')).toEqual({ kind: 'class', object: fast });
});

test.each([
  ['is not restored yet', { storageClassName: 'fast' }, 'eu-north has no StorageClass fast yet'],
  ['defaults but has no default', {}, 'eu-north has no default StorageClass'],
  ['is empty', { storageClassName: '' }, 'the PVC requests no StorageClass'],
])('reports a StorageClass that %s', (_, spec, message) => {
  expect(storageClassFor(pvcWith(spec), [aClass('slow')], 'eu-north')).toEqual({
    kind: 'missing',
    message: expect.stringContaining(message),
  });
});

test('picks a node that is ready, schedulable and runs the driver, and prefers an untainted one', () => {
  const nodes = [
    aNode('control-plane', {
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
    }),
    aNode('leaving', { taints: [{ key: 'maintenance', effect: 'NoExecute' }] }),
    aNode('cordoned', { unschedulable: true }),
    aNode('down', {}, 'a', 'Unknown'),
    aNode('without-driver'),
    aNode('good', { taints: [{ key: 'busy', effect: 'PreferNoSchedule' }] }),
  ];
  const csiNodes = nodes.map(({ metadata: { name } }) =>
    withDrivers(name, ...(name === 'without-driver' ? ['another'] : ['another', DRIVER])),
  );
  expect(provisioningNodeFor(aClass('lazy'), nodes, csiNodes, 'eu-north')).toEqual({
    kind: 'node',
    name: 'good',
  });
  expect(provisioningNodeFor(aClass('lazy'), nodes.slice(0, -1), csiNodes, 'eu-north')).toEqual({
    kind: 'node',
    name: 'control-plane',
  });
  expect(provisioningNodeFor(aClass('lazy'), nodes.slice(2, -1), csiNodes, 'eu-north')).toEqual({
    kind: 'missing',
    message: expect.stringContaining(
      `eu-north has no ready, schedulable node that runs the CSI driver ${DRIVER}`,
    ),
  });
});

test('picks a node that matches all expressions of any allowedTopologies term', () => {
  const nodes = [aNode('a', {}, 'a'), aNode('b', {}, 'b')];
  const csiNodes = nodes.map(({ metadata: { name } }) => withDrivers(name, DRIVER));
  const term = (...values: readonly string[]) => ({ key: ZONE, values });
  const allowing = (...terms: readonly (readonly object[])[]) =>
    aClass('lazy', { allowedTopologies: terms.map((matchLabelExpressions) => ({ matchLabelExpressions })) });
  const nodeOf = (storageClass: ReturnType<typeof allowing>) =>
    provisioningNodeFor(storageClass, nodes, csiNodes, 'eu-north');
  expect(nodeOf(allowing([term('c')], [term('b', 'c')]))).toEqual({ kind: 'node', name: 'b' });
  expect(nodeOf(allowing([term('a'), { key: 'rack', values: ['1'] }]))).toMatchObject({ kind: 'missing' });
});

const warning = (message: string, reason = 'ProvisioningFailed') =>
  anObject('Event', 'antipode-system/why', { reason, message });
const failed = (why: string) => `failed to provision volume with StorageClass "fast": ${why}`;

test.each([
  'rpc error: code = NotFound desc = snapshot snap-1 does not exist',
  'rpc error: code = InvalidArgument desc = the key of the snapshot is not known here',
  'rpc error: code = AlreadyExists desc = a volume of this name already exists with another size',
  'rpc error: code = ResourceExhausted desc = no room in the pool',
])('provisioning has failed after: %s', (why) => {
  expect(provisioningFailure([warning(failed(why))])).toBe(failed(why));
});

test.each([
  'rpc error: code = DeadlineExceeded desc = context deadline exceeded',
  'rpc error: code = Aborted desc = an operation with the given Volume ID pvc-1 already exists',
  'rpc error: code = Internal desc = An operation for volume pvc-1 already exists',
  'rpc error: code = Internal desc = cloning of snap-1 is already in progress',
  'rpc error: code = Unavailable desc = error reading from server: EOF',
  'error getting handle for DataSource Type VolumeSnapshot by Name db: snapshot db is not Ready',
  'error getting handle for DataSource Type VolumeSnapshot by Name db: snapshot db not bound',
])('provisioning may still succeed after: %s', (why) => {
  expect(provisioningFailure([warning(failed(why))])).toBeUndefined();
});

test('the latest Event from the provisioner decides, and other Warnings are ignored', () => {
  const [refused, retryable] = [
    warning(failed('no such snapshot')),
    warning(failed('context deadline exceeded')),
  ];
  const policy = warning('it has no owner label', 'PolicyViolation');
  expect(provisioningFailure([retryable, refused, policy])).toBe(failed('no such snapshot'));
  expect(provisioningFailure([refused, retryable])).toBeUndefined();
  expect(provisioningFailure([policy])).toBeUndefined();
  expect(provisioningFailure([])).toBeUndefined();
});

test.each([
  ['Pending', 'Instant', {}, false],
  ['Pending', 'Instant', { Provisioning: '' }, true],
  ['Pending', 'Instant', { ProvisioningFailed: 'code = Aborted desc = clone is pending' }, true],
  ['Pending', 'Instant', { Provisioning: '', ProvisioningFailed: 'code = ResourceExhausted' }, false],
  ['Pending', 'Instant', { Provisioning: '', ProvisioningFailed: 'snapshot x is not Ready' }, false],
  ['Bound', 'Instant', { Provisioning: '', FailedAttachVolume: 'code = Aborted' }, false],
  ['Bound', 'BlockCopy', { FailedAttachVolume: 'code = Aborted' }, true],
  ['Bound', 'BlockCopy', { FailedAttachVolume: 'code = Aborted', SuccessfulAttachVolume: '' }, false],
] as const)('a %s %s clone with the Events %o is in progress: %s', (phase, clone, messages, expected) => {
  const pvc = anObject('PersistentVolumeClaim', 'antipode-data/clone', { status: { phase } });
  const events = Object.entries(messages).map(([reason, message]) =>
    anObject('Event', 'antipode-data/e', { apiVersion: 'v1', reason, message }),
  );

  expect(isCloneInProgress(pvc, events, clone)).toBe(expected);
});

describe('selected nodes', () => {
  const NAMES = ['a1', 'a2', 'b1'];
  const nodes = NAMES.map((name) => ({
    ...anObject('Node', name, {
      metadata: { labels: { [ZONE]: name.charAt(0), 'kubernetes.io/hostname': name } },
    }),
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  }));
  const storageClass = { ...anObject('StorageClass', 'disks'), provisioner: 'disks' };

  /** @param claims the PVCs of the StatefulSet `db`, each with the node that it has already */
  function chosen(claims: Record<string, string | undefined>, podSpec: object = {}, withDriver = NAMES) {
    const db = {
      ...anObject('StatefulSet.apps', 'shop/db'),
      spec: {
        template: { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'db' }], ...podSpec } },
        volumeClaimTemplates: [{ metadata: { name: 'data' } }, { metadata: { name: 'log' } }],
      },
    };
    const workloadOf = workloadsOf(
      [{ object: db }],
      new Map(Object.keys(claims).map((name) => [`shop/${name}`, false])),
    );
    const pending = Object.entries(claims).map(([name, node]) => ({
      pvc: anObject('PersistentVolumeClaim', `shop/${name}`, {
        metadata: { annotations: node === undefined ? {} : { [SELECTED_NODE]: node } },
      }),
      storageClass,
      workload: workloadOf(`shop/${name}`),
    }));
    const csiNodes = withDriver.map((name) => ({
      ...anObject('CSINode', name),
      spec: { drivers: [{ name: 'disks' }] },
    }));
    return selectNodes(pending, nodes, csiNodes).map(({ node }) => node);
  }

  const onePer = (topologyKey: string) => ({
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey, labelSelector: { matchLabels: { app: 'db' } } },
        ],
      },
    },
  });
  const replicas = { 'data-db-0': undefined, 'data-db-1': undefined, 'data-db-2': undefined };

  test('the PVCs of one Pod share a node, also with one that an earlier call selected', () => {
    expect(chosen({ 'data-db-0': undefined, 'log-db-0': undefined })).toEqual(['a1', 'a1']);
    expect(chosen({ 'data-db-0': undefined, 'log-db-0': 'b1' })).toEqual(['b1']);
  });

  test('replicas are spread as their workload requires, over zones first', () => {
    expect(chosen(replicas, onePer('kubernetes.io/hostname'))).toEqual(['a1', 'b1', 'a2']);
    expect(chosen(replicas, onePer(ZONE))).toEqual(['a1', 'b1', undefined]);
  });

  test('a node must suit the workload and run the driver', () => {
    const pvc = { 'data-db-0': undefined };
    expect(chosen(pvc, { nodeSelector: { [ZONE]: 'b' } })).toEqual(['b1']);
    expect(chosen(pvc, {}, ['a2'])).toEqual(['a2']);
    expect(chosen(pvc, { nodeSelector: { [ZONE]: 'b' } }, ['a2'])).toEqual([undefined]);
  });
});
