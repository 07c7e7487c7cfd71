import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { arrayAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { workloadsOf } from './pod-ties.ts';
import {
  constraintsOn,
  firstPodScheduling,
  isMisplaced,
  onTaintedNodes,
  tolerationsFor,
  type Workload,
} from './scheduling.ts';

const HOST = 'kubernetes.io/hostname';
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const nodes = ['a', 'b'].map((name) => anObject('Node', name, { metadata: { labels: { [HOST]: name } } }));
const on = (operator: string, node: string) => ({
  matchExpressions: [{ key: HOST, operator, values: [node] }],
});
const volumeOn = (node: string) =>
  anObject('PersistentVolume', node, {
    spec: { nodeAffinity: { required: { nodeSelectorTerms: [on('In', node)] } } },
  });
const CLAIMS = ['data-db-0', 'data-db-1', 'log-db-0', 'log-db-1'];

function workloadWith(spec: object) {
  const template = { metadata: { labels: { app: 'db' } }, spec: { containers: [], ...spec } };
  const volumeClaimTemplates = ['data', 'log'].map((name) => ({ metadata: { name } }));
  const set = anObject('StatefulSet', 'shop/db', {
    apiVersion: 'apps/v1',
    spec: { template, volumeClaimTemplates },
  });
  return workloadsOf(
    [{ object: set }],
    new Map(CLAIMS.map((name) => [`shop/${name}`, false])),
  )('shop/data-db-1');
}
const podWith = (spec: object) => constraintsOn(workloadWith(spec), []);
function beside(
  workload: Workload,
  volumes: Record<string, KubeObject>,
  all: readonly KubeObject[] = nodes,
  isAutoscaled = false,
) {
  const placed = Object.entries(volumes).map(([name, volume]) => ({
    claim: `shop/${name}`,
    workload,
    volume,
  }));
  return firstPodScheduling(workload, { placed, nodes: all, open: all, isAutoscaled });
}
const termsOf = (scheduling: object) =>
  arrayAt(scheduling, 'affinity', 'nodeAffinity', REQUIRED, 'nodeSelectorTerms');
const apart = {
  affinity: {
    podAntiAffinity: { [REQUIRED]: [{ topologyKey: HOST, labelSelector: { matchLabels: { app: 'db' } } }] },
  },
};

test('a volume is created beside the other volumes of its Pod', () => {
  expect(
    termsOf(beside(workloadWith({}), { 'log-db-1': volumeOn('b'), 'data-db-0': volumeOn('a') })),
  ).toEqual([on('In', 'b')]);
});

test('replicas that must not share a node get volumes on different nodes', () => {
  expect(termsOf(beside(workloadWith(apart), { 'data-db-0': volumeOn('a') }))).toEqual([on('NotIn', 'a')]);
});

test('a volume is misplaced if its workload can run elsewhere only', () => {
  const pod = podWith({ nodeSelector: { [HOST]: 'b' } });

  expect(isMisplaced(volumeOn('a'), pod, nodes)).toBe(true);
  expect(isMisplaced(volumeOn('b'), pod, nodes)).toBe(false);
  expect(isMisplaced(volumeOn('a'), podWith({ nodeSelector: { [HOST]: 'none' } }), nodes)).toBe(false);
});

const CORDON = 'node.kubernetes.io/unschedulable';
const aNode = (name: string, keys: readonly string[], ready = 'True') =>
  anObject('Node', name, {
    metadata: { labels: { [HOST]: name } },
    spec: {
      unschedulable: keys.includes(CORDON),
      taints: keys.map((key) => ({ key, effect: 'NoSchedule' })),
    },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  });
const anywhere = anObject('PersistentVolume', 'nfs');

test.for([
  [
    'its only node is cordoned and tainted',
    volumeOn('a'),
    [aNode('a', ['gpu', CORDON]), aNode('b', [])],
    ['gpu', CORDON],
  ],
  ['another node is free', anywhere, [aNode('a', [CORDON]), aNode('b', [])], []],
  ['the free node is down', anywhere, [aNode('a', [], 'Unknown'), aNode('b', ['gpu'])], ['gpu']],
  ['the other node is dedicated', anywhere, [aNode('a', ['gpu']), aNode('b', [CORDON])], [CORDON]],
] as const)('a mover tolerates no more than it must to read a volume if %s', ([, volume, all, keys]) => {
  expect(tolerationsFor(volume, all)).toEqual(keys.map((key) => ({ key, operator: 'Exists' })));
});

const [ZONE, DISK_ZONE] = ['topology.kubernetes.io/zone', 'topology.ebs.csi.aws.com/zone'];
const inZoneA = [anObject('Node', 'a', { metadata: { labels: { [HOST]: 'a', [ZONE]: 'a', pool: 'db' } } })];
const zoneB = { matchExpressions: [{ key: DISK_ZONE, operator: 'In', values: ['b'] }] };
const diskInZoneB = anObject('PersistentVolume', 'disk', {
  spec: { nodeAffinity: { required: { nodeSelectorTerms: [zoneB] } } },
});

test.for([
  ['a disk in a zone that can get a node', diskInZoneB, { pool: 'db' }, true, false],
  ['a disk in an empty zone without an autoscaler', diskInZoneB, {}, false, true],
  ['a disk in a zone that the workload excludes', diskInZoneB, { [ZONE]: 'a' }, true, true],
  ['a disk whose workload needs an existing node', diskInZoneB, { [HOST]: 'a' }, true, true],
  ['a local volume of a removed node', volumeOn('b'), {}, true, true],
] as const)('whether %s is misplaced', ([, volume, nodeSelector, isAutoscaled, expected]) => {
  expect(isMisplaced(volume, podWith({ nodeSelector }), inZoneA, isAutoscaled)).toBe(expected);
});

test('a volume in a zone without nodes still attracts its siblings and repels other replicas', () => {
  const term = { topologyKey: ZONE, labelSelector: { matchLabels: { app: 'db' } } };
  const workload = workloadWith({ affinity: { podAntiAffinity: { [REQUIRED]: [term] } } });
  const placed = (name: string) => termsOf(beside(workload, { [name]: diskInZoneB }, inZoneA, true));

  expect(placed('log-db-1')).toEqual([zoneB]);
  expect(placed('data-db-0')).toEqual([
    { matchExpressions: [{ key: ZONE, operator: 'NotIn', values: ['b'] }] },
  ]);
});

test('a zonal disk excludes no host name, and its zone only if another has a node', () => {
  const nodeIn = (zone: string) =>
    anObject('Node', zone, { metadata: { labels: { [HOST]: zone, [ZONE]: zone, [DISK_ZONE]: zone } } });
  const among = (...zones: string[]) =>
    beside(workloadWith(apart), { 'data-db-0': diskInZoneB }, zones.map(nodeIn));

  expect(termsOf(among('b'))).toEqual([]);
  expect(JSON.stringify(among('b'))).not.toContain(HOST);
  expect(termsOf(among('a', 'b'))).toEqual([
    { matchExpressions: [{ key: ZONE, operator: 'NotIn', values: ['b'] }] },
  ]);
});

test.for([
  ['team', [{ key: 'team', operator: 'Exists' }]],
  ['CriticalAddonsOnly', []],
] as const)('the mover of an unused PVC where every node has the taint %s', ([key, tolerations]) => {
  const node = anObject('Node', 'a', {
    spec: { taints: [{ key, effect: 'NoSchedule' }] },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });

  expect(onTaintedNodes({ tolerations: [] }, undefined, [node])).toEqual({ tolerations });
});

test.each([
  ['a flag', 'disk-type.gke.io/pd-ssd', 'true', ['true'], false],
  ['a compute type', 'eks.amazonaws.com/compute-type', 'auto', ['auto'], false],
  ['a value that nodes share', 'example.com/pool', 'fast', ['fast', 'fast'], false],
  ['a value of one node', 'example.com/node', 'n0', ['n0', 'n1'], true],
  ['a flag that no node has', 'disk-type.gke.io/pd-ssd', 'true', ['false'], true],
])('a disk with %s beside a zone that has no node', (_, key, value, ofNodes, expected) => {
  const zone = 'topology.kubernetes.io/zone';
  const all = ofNodes.map((one, index) =>
    anObject('Node', `n${index}`, { metadata: { labels: { [zone]: 'a', [key]: one } } }),
  );
  const matchExpressions = [
    { key: zone, operator: 'In', values: ['b'] },
    { key, operator: 'In', values: [value] },
  ];
  const disk = anObject('PersistentVolume', 'disk', {
    spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } },
  });

  expect(isMisplaced(disk, {}, all, true)).toBe(expected);
});
