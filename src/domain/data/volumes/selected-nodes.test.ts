import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { workloadsOf } from './pod-ties.ts';
import { SELECTED_NODE } from './pvc-data-state.ts';
import { selectNodes } from './selected-nodes.ts';

const ZONE = 'topology.kubernetes.io/zone';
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
