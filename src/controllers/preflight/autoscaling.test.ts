/** The periodic check, a Switchover and a Restore get the same region, and must agree about it. */
import { expect, test } from 'vitest';
import { depsOf, EMPTY_STORE, scenarioSpec, worldOf } from '../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { partialEngine } from '../../../test/support/services.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { Autoscaling } from '../../api/v1alpha1/region-health.ts';
import { millis, minutes } from '../../domain/base/time.ts';
import { pointToRestore } from '../../replication/points/point-to-restore.ts';
import { emptyCache } from '../dr-execution/cache.ts';
import { createPassReader } from '../dr-execution/running/pass-reader.ts';
import type { RestoreContext } from '../dr-execution/steps/in-region.ts';
import { checkMovePreflight } from '../dr-execution/steps/move-preflight.ts';
import { checkObjects } from '../dr-execution/steps/restore-preflight.ts';
import { checkFeasibility } from '../dr-scenario/feasibility/check.ts';

const signal = new AbortController().signal;
const scenario = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
const containers = [{ name: 'main', resources: { requests: { cpu: '1' } } }];
const application = [
  aWorkload('Deployment', 'shop/web', { containers }, { replicas: 4 }),
  anObject('Ingress', 'shop/web'),
];
const stored = {
  manifest: manifestOf({
    units: application.map(objectKey),
    objects: application.map((one) => ({
      key: objectKey(one),
      apiVersion: one.apiVersion,
      digest: '',
      resourceVersion: '',
      bytes: 0,
    })),
  }),
  digest: '',
  object: (key: string) => application.find((one) => objectKey(one) === key),
};
const smallNode = anObject('Node', 'small', {
  status: { allocatable: { cpu: '1', pods: '110' }, conditions: [{ type: 'Ready', status: 'True' }] },
});

/** Its ingress controller is installed, and runs if there is a node. */
function regionWith(name: string, nodes: readonly KubeObject[]) {
  const { cluster, put } = memoryCluster(name, {
    '': ['Node', 'Pod', 'Namespace', 'ConfigMap', 'PersistentVolumeClaim'],
    apps: ['Deployment'],
    'rbac.authorization.k8s.io': ['ClusterRole', 'ClusterRoleBinding'],
  });
  const resources = ['ingresses', 'ingresses/status'];
  put(
    ...nodes,
    { ...aWorkload('Deployment', 'edge/proxy'), status: { availableReplicas: nodes.length } },
    anObject('ClusterRole', 'edge', {
      rules: [{ apiGroups: ['networking.k8s.io'], resources, verbs: ['*'] }],
    }),
    anObject('ClusterRoleBinding', 'edge', {
      roleRef: { kind: 'ClusterRole', name: 'edge' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'edge', name: 'default' }],
    }),
  );
  return cluster;
}

function setup(nodes: readonly KubeObject[], autoscaling?: Autoscaling) {
  const [source, target] = [regionWith('eu-west', [smallNode]), regionWith('eu-north', nodes)];
  const objective = memoryCluster('objective', { 'antipode.dev': ['RegionHealth'] });
  const spec = { region: 'eu-north-1', clusterRef: { secretName: 'eu-north' }, autoscaling };
  objective.put(anObject('RegionHealth', 'eu-north', { apiVersion: 'antipode.dev/v1alpha1', spec }));
  const services = partialEngine({
    open: async () => stored,
    dryRun: async () => ({ done: 2, total: 2, accepted: 2, unchecked: new Map(), findings: [], added: [] }),
  });
  const deps = depsOf({
    objective: objective.cluster,
    clusters: {
      objective: objective.cluster,
      region: (name) => ({ kind: 'available', cluster: name === 'eu-west' ? source : target }),
    },
    points: () => services,
    restorer: () => services,
    store: () => ({ ...EMPTY_STORE, put: async () => undefined, remove: async () => undefined }),
  });
  const world = worldOf([]);
  const move = {
    epoch: 2,
    planned: true as const,
    from: { region: 'eu-west', namespaces: ['shop'] },
    to: { region: 'eu-north', namespaces: ['shop'] },
  };
  const contextOf = (plan: RestoreContext['world']['plan']): RestoreContext => ({
    step: { id: 'prepare', kind: 'Prepare', phase: 'Running' },
    world: { ...world, plan },
    readerFor: (cluster) => createPassReader(cluster, []),
    reader: createPassReader(target, []),
    cache: emptyCache(),
    deps,
    age: millis(0),
    record: () => undefined,
    engine: services,
    restorer: services,
    mover: services,
    identity: scenario,
    target,
    point: pointToRestore(stored, scenarioSpec.resources, []),
    options: scenarioSpec.replication,
    rules: [],
  });
  return { deps, restoring: contextOf(world.plan), moving: contextOf({ ...world.plan, move }) };
}

async function checkAll(nodes: readonly KubeObject[], autoscaling?: Autoscaling) {
  const { deps, restoring, moving } = setup(nodes, autoscaling);
  const request = { scenario, spec: scenarioSpec, generation: 1, point: 'point-1', autoscaling };
  const unknown = { fingerprint: undefined, provider: undefined, outage: undefined, store: {} };
  const checkDeps = { ...deps, storeAt: () => EMPTY_STORE };
  const { answer, platform } =
    (await checkFeasibility({ ...request, ...unknown }, undefined, checkDeps, signal)) ?? {};
  return {
    periodic: answer?.kind === 'rehearsed' ? answer.findings.map(({ reason }) => reason) : answer,
    unserved: platform?.kind === 'answered' ? platform.value.unserved.map(({ by }) => by) : platform,
    move: await checkMovePreflight(moving, signal),
    restore: await checkObjects(restoring, signal),
  };
}

const upTo = (cpu: number): Autoscaling => ({ limits: { cpu }, nodeStartTime: '3m' });

test.each([
  ['one small node', [smallNode]],
  ['no nodes, so that its controllers wait for one', []],
])('an autoscaled region with %s passes everywhere', async (_, nodes) => {
  expect(await checkAll(nodes, upTo(10))).toEqual({
    periodic: [],
    unserved: [],
    move: undefined,
    restore: expect.objectContaining({ kind: 'done', notes: [] }),
  });
});

test.each([
  ['has no autoscaler', undefined, 'Deployment.apps/shop/web'],
  ['cannot grow enough', upTo(2), 'grows only to 2'],
])('a small region that %s is infeasible, stops a move and warns a Restore', async (_, autoscaling, text) => {
  expect(await checkAll([smallNode], autoscaling)).toMatchObject({
    periodic: ['RecoveryTooSmall'],
    move: { kind: 'failed', message: expect.stringContaining(text) },
    restore: { kind: 'done', notes: [expect.stringContaining(text)] },
  });
});

test('a controller that does not run stops a move to a region without an autoscaler', async () => {
  expect(await checkAll([])).toMatchObject({
    unserved: ['Ingress.networking.k8s.io/shop/web'],
    move: { kind: 'failed', message: expect.stringContaining('Ingress.networking.k8s.io/shop/web') },
  });
});

test('a move starts a new dry run after a long comparison of its volumes', async () => {
  const { deps, moving } = setup([smallNode], upTo(10));
  const clock = manualClock();
  const resumedFrom: unknown[] = [];
  const services = partialEngine({
    compareVolumes: () => clock.advance(minutes(5)).then(() => undefined),
    dryRun: (...args) => {
      resumedFrom.push(args[3]);
      return moving.restorer.dryRun(...args);
    },
  });
  const context = { ...moving, deps: { ...deps, clock }, restorer: services, mover: services };

  expect(await checkMovePreflight(context, signal)).toBeUndefined();
  expect(resumedFrom).toEqual([undefined, undefined]);
});
