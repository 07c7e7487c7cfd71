import { expect, it } from 'vitest';
import { ADDED, aBinding, COMPONENTS, SEALER, writtenBy } from '../../../test/support/cluster-level.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { app } from '../../../test/support/overview/region.ts';
import { at } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import type { DRPolicyStatus } from '../../api/v1alpha1/dr-policy.ts';
import { GRAPH_KEY, graphConfigMapName } from '../../api/v1alpha1/graph-config-map.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { minutes } from '../../domain/base/time.ts';
import { recordOf } from '../../domain/graph/render/record.ts';
import { pack } from '../../domain/graph/render/record-codec.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { confinedCluster } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { drPolicyReconciler } from './controller.ts';

const { signal } = new AbortController();
const shop = app('shop');
const KINDS = {
  '': ['ConfigMap', 'Secret', 'ServiceAccount', 'PersistentVolumeClaim'],
  apps: ['Deployment', 'DaemonSet'],
  'rbac.authorization.k8s.io': ['ClusterRole', 'ClusterRoleBinding'],
  'net.example': ['AddressPool', 'GlobalPolicy'],
  'teams.example': ['Tenant', 'Database'],
};
const keysOf = (objects: readonly KubeObject[]) => objects.map((object) => objectKey(object)).toSorted();

function setup(objects: readonly KubeObject[], client = (cluster: Cluster) => cluster) {
  const objective = memoryCluster('objective', { 'antipode.dev': ['DRPolicy', 'DRScenario'] });
  const [source, target, clock] = [
    memoryCluster('west', KINDS),
    memoryCluster('north', KINDS),
    manualClock(),
  ];
  source.put(anObject('Namespace', 'kube-system'), ...COMPONENTS, ...objects);
  let status: DRPolicyStatus | undefined;
  const reconcile = drPolicyReconciler({
    objective: objective.cluster,
    cachedObjective: objective.cluster,
    lifetime: signal,
    watched: { executions: () => [] },
    clusters: {
      region: (name) => ({
        kind: 'available',
        cluster: name === 'west' ? client(source.cluster) : target.cluster,
      }),
    },
    clock,
    metrics: {
      policy: (_key, published) => {
        status = published;
      },
    },
  });
  async function pass(settings = {}) {
    const { recovery, objectives } = shop.spec;
    const spec = { source: { region: 'west' }, recovery, tiers: [{ name: 'all', objectives }], ...settings };
    objective.put(anObject('DRPolicy', 'dr/cluster', { apiVersion: API_VERSION, spec, status }));
    await reconcile({ namespace: 'dr', name: 'cluster' }, signal);
    const { entries = [], counts } = status?.coverage?.objects ?? {};
    return {
      counts,
      states: Object.fromEntries(status?.coverage?.entries.map(({ name, state }) => [name, state]) ?? []),
      gaps: entries.filter(({ state }) => state === 'Unprotected').map(({ name }) => name),
      reason: findCondition(status?.conditions, 'Covered')?.reason,
      selections: objective
        .all({ group: 'antipode.dev', kind: 'DRScenario' })
        .map((one) => at(one, 'spec', 'resources')),
    };
  }
  return { objective, target, clock, pass };
}

it("lists what users added as gaps, but not the cluster's components", async () => {
  expect(await setup([]).pass()).toMatchObject({ reason: 'Covered', gaps: [] });
  expect(await setup([...ADDED, ...SEALER]).pass()).toMatchObject({
    reason: 'NotCovered',
    gaps: keysOf([...ADDED, ...SEALER]),
    selections: [],
  });
});

it('accounts for objects that are in a point, in the recovery region, ignored, or part of an ignored add-on', async () => {
  const addOn = [
    anObject('Namespace', 'ci'),
    aBinding('ci', 'ci', 'ci/runner'),
    anObject('ClusterRole', 'ci'),
  ];
  const { pass, target, objective } = setup([...ADDED, ...SEALER, ...addOn]);
  target.put(...SEALER);
  const objects = [
    { key: 'Tenant.teams.example/acme', apiVersion: '', digest: '', resourceVersion: '', bytes: 0 },
  ];
  const data = { [GRAPH_KEY]: at(await pack(recordOf(manifestOf({ objects }))), 'text') };
  objective.put(
    anObject('DRScenario', 'dr/shop', { apiVersion: API_VERSION, spec: shop.spec, status: shop.status }),
    anObject('ConfigMap', `dr/${graphConfigMapName('shop')}`, { data }),
  );

  const result = await pass({
    namespaces: { ignore: ['ci'] },
    objects: { ignore: ['GlobalPolicy/*', 'clusterrolebinding/on-call'] },
  });

  expect(result).toMatchObject({ reason: 'Covered', counts: { protected: 1, present: 3, unprotected: 0 } });
});

it('does not take another key or permission of the same name for the original', async () => {
  const own = (value: string) => [
    aBinding('on-call', 'edit', value),
    anObject('Secret', 'kube-system/ca', { data: { key: btoa(value) } }),
  ];
  const { pass, target } = setup(own('west'));
  target.put(...own('north'));

  expect((await pass()).gaps).toEqual(keysOf(own('west')));
  expect((await pass({ objects: { ignore: keysOf(own('west')) } })).gaps).toEqual([]);
});

it('selects only the named objects, which are gaps until a point has them', async () => {
  const { selections, gaps } = await setup(ADDED).pass({ objects: { include: ['Tenant/*'] } });

  expect(selections).toEqual([
    { namespaces: ['kube-system'], includeKinds: ['Namespace'], include: ['Tenant/*'] },
  ]);
  expect(gaps).toEqual(keysOf(ADDED));
});

it('gives kube-system a scenario if it is named and users have added to it', async () => {
  const settings = { namespaces: { include: ['*', 'kube-system'] } };

  expect((await setup(SEALER).pass(settings)).selections).toEqual([{ namespaces: ['kube-system'] }]);
  expect((await setup([]).pass(settings)).selections).toEqual([]);
});

it("protects a namespace that has only a custom resource, but not a plugin's", async () => {
  const { pass } = setup([
    anObject('Namespace', 'cloud'),
    writtenBy('helm', anObject('Database', 'cloud/orders', { apiVersion: 'teams.example/v1' })),
    anObject('Namespace', 'lb'),
    aWorkload('Deployment', 'lb/controller', {
      containers: [{ image: 'quay.io/metallb/controller:v0.14.9' }],
    }),
    anObject('Namespace', 'cni'),
    aWorkload('DaemonSet', 'cni/agent', { volumes: [{ hostPath: { path: '/opt/cni/bin' } }] }),
  ]);

  expect((await pass()).selections).toEqual([{ namespaces: ['cloud'] }]);
});

const labelled = (labels: Record<string, string>, object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels },
});
const GKE = { 'addonmanager.kubernetes.io/mode': 'Reconcile' };
const RELEASE = labelled({ 'helm.sh/chart': 'antipode-0.4.0' }, anObject('ServiceAccount', 'ops/region'));
const web = writtenBy('helm', aWorkload('Deployment', 'ops/web'));
const aPvc = (where: string) =>
  anObject('PersistentVolumeClaim', where, { spec: { volumeName: 'pv' }, status: { phase: 'Bound' } });

it.each<[string, KubeObject[], string]>([
  ["Antipode's release", [RELEASE, anObject('Secret', 'ops/token')], 'Ignored'],
  ["an application beside Antipode's release", [RELEASE, web], 'Unprotected'],
  ["a workload with the distribution's label", [labelled(GKE, web)], 'Ignored'],
  ["a workload with the distribution's field manager", [writtenBy('eks', web)], 'Ignored'],
  [
    "the distribution's label",
    [labelled(GKE, anObject('Namespace', 'ops')), anObject('Secret', 'ops/rules')],
    'Ignored',
  ],
  ["that label, and a user's workload", [labelled(GKE, anObject('Namespace', 'ops')), web], 'Unprotected'],
])('copies no namespace with %s', async (_, objects, state) => {
  const { pass } = setup([anObject('Namespace', 'ops'), ...objects]);
  await pass();

  expect(await pass()).toMatchObject({ selections: [], states: { ops: state } });
});

it('protects an application with a label that was copied from an example', async () => {
  const { pass } = setup([
    anObject('Namespace', 'ops'),
    labelled({ 'kubernetes.io/cluster-service': 'true' }, web),
  ]);

  expect((await pass()).selections).toEqual([{ namespaces: ['ops'] }]);
});

it("ignores data in the cluster's and Antipode's namespaces only on the user's word", async () => {
  const pvcs = ['kube-system/registry', 'ops/data', 'antipode-system/files'];
  const { pass } = setup([
    labelled(GKE, anObject('Namespace', 'ops')),
    anObject('Namespace', 'antipode-system'),
    aWorkload('Deployment', 'antipode-system/shop'),
    ...pvcs.map(aPvc),
  ]);
  const all = (state: string) => Object.fromEntries(pvcs.map((pvc) => [pvc, state]));

  expect(await pass()).toMatchObject({ reason: 'NotCovered', states: all('Unprotected') });
  expect((await pass({ namespaces: { ignore: ['kube-system', 'ops', 'antipode-*'] } })).states).toMatchObject(
    { 'kube-system/registry': 'Ignored', 'ops/data': 'Ignored', 'antipode-system': 'Ignored' },
  );
});

it('reports a presumed component until the recovery region has it', async () => {
  const mailer = writtenBy('helm', aWorkload('Deployment', 'kube-system/mailer', { hostNetwork: true }));
  const prepared = setup([mailer]);
  prepared.target.put(mailer);

  expect((await setup([mailer]).pass()).gaps).toEqual(keysOf([mailer]));
  expect((await prepared.pass()).gaps).toEqual([]);
});

it('shows a tenant nothing outside its namespaces', async () => {
  const rules = [{ scenariosIn: ['dr'], namespaces: ['shop'], into: [], hooks: false, patches: false }];
  const { pass } = setup([...ADDED, ...SEALER], (cluster) =>
    confinedCluster(cluster, { region: 'west', namespace: 'dr', rules }, []),
  );

  expect((await pass()).counts).toEqual({ protected: 0, present: 0, ignored: 0, unprotected: 0 });
});

it.each([
  {
    code: 'Forbidden',
    details: { status: 403 },
    expected: { reason: 'NotCovered', gaps: ['Tenant.teams.example/*'] },
  },
  { code: 'Unavailable', details: {}, expected: { reason: 'ObjectsUnread', counts: undefined } },
] as const)('stops reporting coverage once a list is $code', async ({ code, details, expected }) => {
  let fails = false;
  const { pass, clock } = setup([], (cluster) => ({
    ...cluster,
    list: async (type, ...rest) => {
      if (fails && type.kind === 'Tenant') throw new KubeError(code, 'no', { cluster: 'west', ...details });
      return cluster.list(type, ...rest);
    },
  }));
  expect((await pass()).reason).toBe('Covered');

  fails = true;
  await clock.advance(minutes(15));

  expect(await pass()).toMatchObject(expected);
});
