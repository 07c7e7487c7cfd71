import { expect, test } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { needsNode, nodesOfRegion } from './nodes.ts';

const node = (region: string | undefined, zone: string | undefined, ready: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name: 'n',
    labels: {
      ...(region === undefined ? {} : { 'topology.kubernetes.io/region': region }),
      ...(zone === undefined ? {} : { 'topology.kubernetes.io/zone': zone }),
    },
  },
  status: {
    conditions: [
      { type: 'DiskPressure', status: 'True' },
      { type: 'Ready', status: ready },
    ],
  },
});

test('nodes are counted by the zones of their region, and only Ready=True is ready', () => {
  const result = nodesOfRegion(
    [
      node('west', 'a', 'True'),
      node('west', 'a', 'Unknown'),
      node('west', 'b', 'False'),
      node('east', 'c', 'True'),
      node(undefined, 'd', 'True'),
    ],
    'west',
  );
  expect(result.zones).toEqual(
    new Map([
      ['a', { ready: 1, total: 2 }],
      ['b', { ready: 0, total: 1 }],
    ]),
  );
  expect(result.regionsSeen).toEqual(['east', 'west']);
});

test.each([
  ['no node names a region', [undefined, undefined], 2],
  ['one of a few nodes names another region', [undefined, undefined, 'east'], 2],
  ['one of a few nodes names it', [undefined, undefined, 'west'], 3],
  ['as many nodes name another region', [undefined, 'east'], 0],
  ['most nodes name it', [undefined, 'west', 'west'], 2],
] as const)('when %s, of the nodes %o the expected ones count', (_, regions, counted) => {
  const { zones } = nodesOfRegion(
    regions.map((region) => node(region, 'a', 'True')),
    'west',
  );
  expect(zones.get('a')?.total ?? 0).toBe(counted);
});

test('detects ready nodes outside the region', () => {
  expect(nodesOfRegion([node('east', 'a', 'True'), node('west', 'a', 'False')], 'west').othersReady).toBe(
    true,
  );
  expect(nodesOfRegion([node('east', 'a', 'False'), node('west', 'a', 'True')], 'west').othersReady).toBe(
    false,
  );
});

test('a label with an empty value counts as none', () => {
  const result = nodesOfRegion([node('', 'a', 'True'), node('', '', 'True')], 'west');
  expect(result.zones).toEqual(
    new Map([
      ['a', { ready: 1, total: 1 }],
      ['west', { ready: 1, total: 1 }],
    ]),
  );
  expect(result.regionsSeen).toEqual([]);
});

test('nodes without a zone make up one zone named after the region', () => {
  expect(nodesOfRegion([node('west', undefined, 'True')], 'west').zones).toEqual(
    new Map([['west', { ready: 1, total: 1 }]]),
  );
});

test.each([
  ['an application Pod', true, 'shop', 'Pending', 'ReplicaSet'],
  ['a finished Pod', false, 'shop', 'Succeeded', 'Job'],
  ['a Pod of a DaemonSet', false, 'monitoring', 'Pending', 'DaemonSet'],
  ['a Pod of the platform', false, 'kube-system', 'Pending', 'ReplicaSet'],
])('%s shows that nodes were lost: %s', (_, expected, namespace, phase, kind) => {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'owner', uid: 'u' }];
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: 'p', ownerReferences },
    status: { phase },
  };

  expect(needsNode(pod)).toBe(expected);
});

test('a pending fence agent does not show that nodes were lost', () => {
  const labels = { 'app.kubernetes.io/component': 'fence-agent' };
  const metadata = { namespace: 'antipode-system', name: 'agent', labels };

  expect(needsNode({ apiVersion: 'v1', kind: 'Pod', metadata, status: { phase: 'Pending' } })).toBe(false);
});
