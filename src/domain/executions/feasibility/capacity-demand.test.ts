import { expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import { capacityFindings, capacityInOrder, nodeCapacities } from './capacity.ts';
import { demandsOf, type Recorded } from './capacity-demand.ts';

const container = (name: string, cpu?: string) => ({ name, resources: cpu ? { requests: { cpu } } : {} });
const group = (spec: PodGroup['spec'], rest: Partial<PodGroup> = {}): PodGroup => ({
  namespace: 'shop',
  labels: {},
  spec,
  count: 2,
  ready: 2,
  ...rest,
});
const demands = (object: KubeObject, entry: Recorded, admitted?: unknown) =>
  demandsOf([object], new Map([[objectKey(object), entry]]), new Map([[objectKey(object), admitted]]));
const web = (cpu?: string, pod = {}) =>
  aWorkload('Deployment', 'shop/web', { containers: [container('app', cpu)], ...pod }, { replicas: 5 });
const injected = group({ containers: [container('app', '100m'), container('proxy', '50m')] });

test.each([
  ['a recorded sidecar and default', web(), [injected], undefined, 150],
  ["the template's newer request", web('300m'), [injected], undefined, 350],
  ["the target's own default", web(), [injected], { containers: [container('app', '1')] }, 1050],
  ['no record that a transform has outdated', web('10m'), [{ ...injected, isOutdated: true }], undefined, 10],
  [
    'the overhead of a RuntimeClass that the target lacks yet',
    web('100m', { runtimeClassName: 'vm' }),
    [group({ runtimeClassName: 'vm', overhead: { cpu: '250m' } })],
    {},
    350,
  ],
])("a workload's Pods need %s", (_, workload, pods, admitted, cpu) => {
  const [demand] = demands(workload, { pods }, admitted);

  expect([demand?.requests.get('cpu'), demand?.pods]).toEqual([cpu, 5]);
});

test('a workload that has long been short of Pods needs as many as it had', () => {
  expect(demands(web(), { pods: [injected], stood: { message: 'quota', available: 2 } })[0]?.pods).toBe(2);
});

const database = anObject('Database', 'shop/db', { apiVersion: 'db.example/v1' });
const node = anObject('Node', 'n1', {
  status: { allocatable: { pods: '110', cpu: '4' }, conditions: [{ type: 'Ready', status: 'True' }] },
});
const member = (cpu: string, spec = {}) =>
  group({ containers: [container('db', cpu)], ...spec }, { labels: { cluster: 'db', hash: 'west' } });

test("each kind of an operator's Pods needs room", () => {
  const all = demands(database, { pods: [member('1500m'), member('1')] });
  const nodes = nodeCapacities([node], [], all);

  expect(capacityFindings(all, nodes)).toMatchObject([{ message: expect.stringContaining('1 of 2 pods') }]);
  expect(capacityInOrder([all, all], nodes).map(({ length }) => length)).toEqual([1, 0]);
});

test("an operator's Pods that run in the target already are counted once", () => {
  const all = demands(database, { pods: [member('2')] });
  const running = anObject('Pod', 'shop/db-0', {
    metadata: { labels: { cluster: 'db', hash: 'north' } },
    spec: { nodeName: 'n1', containers: [container('db', '2')] },
  });

  expect(capacityFindings(all, nodeCapacities([node], [running], all))).toEqual([]);
});

test.each([
  [{ pool: 'databases' }, 1],
  [{ 'kubernetes.io/hostname': 'west-1' }, 0],
])("the node selector %j of an operator's Pod gives %i findings", (nodeSelector, count) => {
  const all = demands(database, { pods: [member('1', { nodeSelector })] });

  expect(capacityFindings(all, nodeCapacities([node], [], all))).toHaveLength(count);
});
