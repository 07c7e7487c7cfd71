import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { arrayAt } from '../../../api/fields.ts';
import { HOST_LABEL as HOST, PREFERRED, REQUIRED, ZONE_LABEL as ZONE } from '../../objects/nodes.ts';
import { transformPods } from '../transforms/transform-pods.ts';
import { type Owner, workloadsOf } from './pod-ties.ts';
import { firstPodScheduling, mustGiveWay, nodesFor, volumeOn } from './scheduling.ts';

/** The first letter of a node's name is its zone. `b2` is dedicated to databases. */
const nodes = ['a1', 'a2', 'b1', 'b2'].map((name) =>
  anObject('Node', name, {
    metadata: { labels: { [HOST]: name, [ZONE]: name.charAt(0), ...(name === 'b2' && { pool: 'db' }) } },
    spec: { taints: name === 'b2' ? [{ key: 'pool', value: 'db', effect: 'NoSchedule' }] : [] },
  }),
);
const ANY = ['a1', 'a2', 'b1'];
const DEDICATED = { nodeSelector: { pool: 'db' }, tolerations: [{ key: 'pool', operator: 'Exists' }] };

/** An operator's resource. @param pods each as `node:claim,claim` */
function owner(name: string, pods: readonly string[], spec = {}) {
  const mounts = pods.map((pod) => {
    const [node = '', claims = ''] = pod.split(':');
    return { node, zone: node.charAt(0), claims: claims.split(',') };
  });
  const group = { namespace: 'source', labels: { app: name }, spec, count: 1, ready: 1 };
  return {
    object: anObject('Cluster', `shop/${name}`, { apiVersion: 'example.com/v1' }),
    pods: [{ ...group, ...(pods.length > 0 && { mounts }) }],
  };
}
const term = (app: string, topologyKey = HOST) => ({ topologyKey, labelSelector: { matchLabels: { app } } });
const near = (app: string, key = HOST) => ({ affinity: { podAffinity: { [REQUIRED]: [term(app, key)] } } });
const awayFrom = (app: string) => ({ affinity: { podAntiAffinity: { [REQUIRED]: [term(app)] } } });

/** @param volumes the node of each existing volume, oldest first */
function region(owners: readonly Owner[], volumes: Record<string, string> = {}) {
  const workloadOf = workloadsOf(owners, new Map([['shop/nfs', true]]));
  const all = Object.entries(volumes).map(([name, node], index) => ({
    claim: `shop/${name}`,
    workload: workloadOf(`shop/${name}`),
    volume: { ...volumeOn(node), metadata: { name: `pv-${index}` } },
  }));
  const around = (claim: string) => ({
    placed: all.filter((one) => one.claim !== claim),
    nodes,
    open: nodes,
    isAutoscaled: false,
  });
  const scheduling = (name: string) => firstPodScheduling(workloadOf(`shop/${name}`), around(`shop/${name}`));
  return {
    nodesFor: (name: string) => nodesFor(scheduling(name), nodes).map(({ metadata }) => metadata.name),
    preferred: (name: string) =>
      arrayAt(scheduling(name), 'affinity', 'nodeAffinity', PREFERRED).flatMap((one) =>
        arrayAt(one, 'preference', 'matchExpressions'),
      ),
    givingWay: () => all.filter((one) => mustGiveWay(one, around(one.claim))).map(({ claim }) => claim),
  };
}

const chain = [owner('p', ['a1:p,x']), owner('q', ['a1:x,y']), owner('r', ['a1:y,r'])];
const spread = { topologySpreadConstraints: [{ ...term('p', ZONE), whenUnsatisfiable: 'DoNotSchedule' }] };

test.for<[string, Owner[], Record<string, string>, string[]]>([
  ["an operator's Pod", [owner('p', ['a1:p'], DEDICATED)], {}, ['b2']],
  ['a selector that only the source has', [owner('p', ['a1:p'], { nodeSelector: { rack: '7' } })], {}, ANY],
  ['a chain of shared PVCs', chain, { r: 'a2' }, ['a2']],
  [
    'the constraints of a Pod further along the chain',
    [owner('p', ['a1:p,x']), owner('q', ['a1:x'], { nodeSelector: { [ZONE]: 'b' } })],
    {},
    ['b1'],
  ],
  [
    'a taint that only one of two Pods tolerates',
    [owner('p', ['a1:p,x'], { tolerations: DEDICATED.tolerations }), owner('q', ['a1:x'])],
    {},
    ANY,
  ],
  ['a ReadWriteMany PVC', [owner('p', ['a1:p,nfs']), owner('q', ['a1:q,nfs'])], { q: 'a2' }, ANY],
  ['a PVC that two nodes used', [owner('p', ['a1:p,x']), owner('q', ['a2:q,x'])], { q: 'a2' }, ANY],
  ["another Pod's affinity", [owner('p', ['a1:p']), owner('q', ['a1:q'], near('p'))], { q: 'b1' }, ['b1']],
  [
    'affinities to a Pod without PVCs',
    [owner('p', ['a1:p'], near('hub')), owner('hub', []), owner('q', ['a1:q'], near('hub'))],
    { q: 'a2' },
    ['a2'],
  ],
  [
    'the replica that it ran beside',
    [owner('p', ['a2:p'], near('q')), owner('q', ['a1:q0', 'a2:q1'])],
    { q0: 'a2', q1: 'b1' },
    ['b1'],
  ],
  [
    'an affinity by zone',
    [owner('p', ['b1:p'], near('q', ZONE)), owner('q', ['b2:q'])],
    { q: 'a1' },
    ['a1', 'a2'],
  ],
  [
    "another owner's anti-affinity",
    [owner('p', ['a1:p']), owner('q', ['a2:q'], awayFrom('p'))],
    { q: 'a1' },
    ['a2', 'b1'],
  ],
  ['a required spread', [owner('p', ['a1:p', 'b1:p1'], spread)], { p1: 'a1' }, ['b1']],
  [
    'a spread over more zones than exist',
    [owner('p', ['a1:p', 'b1:p1', 'c1:p2'], spread)],
    { p1: 'a1', p2: 'b1' },
    ANY,
  ],
])('the nodes for a volume, given %s', ([, owners, volumes, expected]) => {
  expect(region(owners, volumes).nodesFor('p')).toEqual(expected);
});

test('the layout of the source is preferred, unless it had only one node', () => {
  const replicas = region([owner('p', ['a1:p', 'a2:p1'])], { p1: 'b1' });
  const zones = region([owner('p', ['a1:p']), owner('q', ['a2:q', 'b1:q1'])], { q: 'b1', q1: 'a1' });
  const single = region([owner('p', ['a1:p', 'a1:p1']), owner('q', ['a1:q'])], { p1: 'b1', q: 'b1' });

  expect(replicas.preferred('p')).toEqual([{ key: HOST, operator: 'NotIn', values: ['b1'] }]);
  expect(zones.preferred('p')).toEqual([{ key: ZONE, operator: 'In', values: ['b'] }]);
  expect([single.preferred('p'), single.nodesFor('p')]).toEqual([[], ANY]);
});

test('of volumes that conflict, the younger ones are replaced, if there is a better node', () => {
  const scattered = region(chain, { x: 'a1', p: 'a2', y: 'a1', r: 'b1' });
  const pairs = [owner('p', ['a1:d0,l0', 'a2:d1,l1'], awayFrom('p'))];
  const crowded = region(pairs, { d0: 'a1', d1: 'a1', l0: 'a1', l1: 'a1' });
  const four = [owner('p', ['a:0', 'b:1', 'c:2', 'd:3'], awayFrom('p'))];

  expect([scattered.givingWay(), scattered.nodesFor('p')]).toEqual([['shop/p', 'shop/r'], ['a1']]);
  expect([crowded.givingWay(), crowded.nodesFor('d1')]).toEqual([
    ['shop/d1', 'shop/l1'],
    ['a2', 'b1'],
  ]);
  expect(region(four, { 0: 'a1', 1: 'a2', 2: 'b1', 3: 'a1' }).givingWay()).toEqual([]);
});

test('a template that is newer than the recorded Pods wins', () => {
  const template = { spec: { containers: [], nodeSelector: { [ZONE]: 'b' } } };
  const object = anObject('Deployment', 'shop/p', { apiVersion: 'apps/v1', spec: { template } });

  expect(
    region([{ ...owner('p', ['a1:p'], { nodeSelector: { [ZONE]: 'a' } }), object }]).nodesFor('p'),
  ).toEqual(['b1']);
});

test("a transform of an operator's resource changes the constraints of its recorded Pods", () => {
  const { object, pods } = owner('p', ['a1:p'], DEDICATED);
  const after = (affinity: object) => {
    const changed = transformPods(
      pods,
      { ...object, spec: { affinity: DEDICATED } },
      { ...object, spec: { affinity } },
    );
    return region([{ object, pods: changed }]).nodesFor('p');
  };

  expect(after(DEDICATED)).toEqual(['b2']);
  expect(after({})).toEqual(ANY);
  expect(after({ nodeSelector: { [ZONE]: 'a' } })).toEqual(['a1', 'a2']);
});

const withLabels = (labels: Record<string, string>, { object, pods }: ReturnType<typeof owner>): Owner => ({
  object,
  pods: pods.map((group) => ({ ...group, labels })),
});

test.for<[string, Owner, object | undefined]>([
  [
    'a Pod of a ReplicaSet',
    withLabels({ app: 'p', 'pod-template-hash': 'a' }, owner('p', ['a1:p-1'])),
    { app: 'p' },
  ],
  [
    'a replica of a StatefulSet',
    withLabels({ app: 'p', 'controller-revision-hash': 'a' }, owner('p', ['a1:p-0', 'a2:p-1'])),
    { app: 'p', 'apps.kubernetes.io/pod-index': '1' },
  ],
  ["an operator's Pods that look alike", owner('p', ['a1:p-0', 'a2:p-1']), undefined],
  ['a Pod without labels', withLabels({}, owner('p', ['a1:p-1'])), undefined],
])('the labels that single out the next Pod of a PVC: %s', ([, one, labels]) => {
  expect(workloadsOf([one], new Map())('shop/p-1').labels).toEqual(labels);
});
