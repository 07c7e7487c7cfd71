import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { provisioningNodeFor, storageClassFor } from './provisioning-target.ts';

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
