import { expect, it } from 'vitest';
import { aBinding } from '../../../../test/support/cluster-level.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { app } from '../../../../test/support/overview/region.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { instant, minutes, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { judgePlatform } from '../../../domain/data/platform/findings.ts';
import { readinessSignalsOf } from '../../../domain/graph/readiness/signals.ts';
import { pluralOf } from '../../../domain/objects/kind-names.ts';
import { dueMembers, groupMembers, groupSteps } from '../../../domain/views/region/group.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { checkPlatform } from './platform.ts';
import { readPlatform } from './platform-survey.ts';
import { publishedPlatform } from './view.ts';

type Objects = readonly KubeObject[];
const BROKERS = {
  apiGroups: ['mq.example'],
  resources: ['brokers', 'brokers/status'],
  verbs: ['watch', 'patch'],
};
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };

const operator = (namespace: string, rule = BROKERS, availableReplicas = 1): Objects => [
  { ...aWorkload('Deployment', `${namespace}/manager`), status: { availableReplicas } },
  anObject('ClusterRole', namespace, { rules: [rule] }),
  anObject('ClusterRoleBinding', namespace, {
    roleRef: { kind: 'ClusterRole', name: namespace },
    subjects: [{ kind: 'ServiceAccount', namespace, name: 'default' }],
  }),
];
const broker = (namespace: string, manager = 'manager') =>
  anObject('Broker', `${namespace}/main`, {
    apiVersion: 'mq.example/v1',
    metadata: { managedFields: [{ manager, subresource: 'status' }] },
    status: READY,
  });
const running = (image: string, args: readonly string[], [workload, ...rest]: Objects): Objects => [
  {
    ...workload,
    ...aWorkload('Deployment', `${workload?.metadata.namespace}/manager`, { containers: [{ image, args }] }),
  },
  ...rest,
];
const crd = anObject('CustomResourceDefinition', 'brokers.mq.example');
const restored = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { [SCENARIO_LABEL]: 'dr.mq' } },
});

function clusterOf(objects: Objects) {
  const kinds: Record<string, string[]> = {};
  for (const { apiVersion, kind } of objects)
    kinds[groupOf(apiVersion)] = [...new Set([...(kinds[groupOf(apiVersion)] ?? []), kind])];
  const { cluster, put } = memoryCluster('region', kinds);
  put(...objects);
  const discover = async (signal: AbortSignal) =>
    (await cluster.discover(signal)).map((type) => ({
      ...type,
      resource: pluralOf(type.kind.toLowerCase()),
    }));
  return { ...cluster, discover };
}

/** Checks a scenario for each namespace, and judges that of `shop` among them. */
async function region(
  points: Record<string, Objects>,
  inRecovery: Objects = [],
  unprotected: Objects = [],
  further: readonly string[] = [],
) {
  const clusters = {
    source: clusterOf([...Object.values(points).flat(), ...unprotected]),
    recovery: clusterOf(inRecovery),
  };
  const results = await Promise.all(
    Object.entries(points).map(async ([name, objects]) => {
      const point = {
        manifest: {
          objects: objects.map((one) => ({ key: objectKey(one), shown: [...readinessSignalsOf(one)] })),
        },
        object: (key: string) => objects.find((one) => objectKey(one) === key),
      };
      const request = {
        scenario: { namespace: 'dr', name, uid: '1' },
        spec: { ...app(name).spec, resources: { namespaces: [name, ...further] } },
        store: {},
        generation: 1,
        point: 'p',
        fingerprint: undefined,
        provider: undefined,
        outage: undefined,
      };
      const { status, unserved, leftBehind } = await checkPlatform({
        ...clusters,
        request,
        stored: point,
        restored: point,
        clock: manualClock(),
        signal: new AbortController().signal,
      });
      return {
        name,
        unserved,
        leftBehind,
        scenario: app(name, [], {}, { platform: status, feasibility: { accepted: 1, findings: [] } }),
      };
    }),
  );
  const scenarios = results.map(({ scenario }) => scenario);
  const of = (name: string) => results.find((one) => one.name === name);
  const { findings, notes } = judgePlatform(of('shop')?.unserved ?? [], 'eu-north', (name) =>
    scenarios.filter((one) => one.name === name),
  );
  return {
    notes: [...notes, ...results.flatMap(({ leftBehind = [] }) => leftBehind)].map(({ object }) => object),
    reasons: findings.map(({ reason }) => reason),
    status: (name: string) => of(name)?.scenario.status.platform,
    members: (kind: 'Failover' | 'Test') =>
      groupMembers({ kind, namespace: 'dr', group: { region: app('shop').spec.source.region } }, scenarios),
  };
}

it.each<[string, Objects, Objects, string[]]>([
  ['nothing', [], [], ['ControllerMissing']],
  ['the CRD of a controller outside the cluster', [crd], [], []],
  ['a CRD that a recovery created', [restored(crd)], [], ['ControllerMissing']],
  ['only the CRD of an operator', [crd], operator('mq'), ['ControllerMissing']],
  ['the operator under another name', operator('other'), operator('mq'), []],
  ['the operator without a Pod', [crd, ...operator('mq', BROKERS, 0)], operator('mq'), ['ControllerMissing']],
  [
    'only a client of the kind',
    operator('ui', { ...BROKERS, resources: ['brokers'] }),
    operator('mq'),
    ['ControllerMissing'],
  ],
])('judges a recovery cluster with %s', async (_, there, unprotected, expected) => {
  expect((await region({ shop: [broker('shop')] }, there, unprotected)).reasons).toEqual(expected);
});

it('recovers an operator first into an empty cluster, and goes on if that fails', async () => {
  const { reasons, members, status } = await region({ shop: [broker('shop')], mq: operator('mq') });
  const order = members('Failover');
  const steps = groupSteps('Failover', order);
  const dueIf = (phase: 'Running' | 'Failed') => [
    ...dueMembers(
      steps.map((step, index) => ({ ...step, phase: index === 1 ? phase : 'Running' })),
      new Map(order.map((one) => [one.key, one])),
      { kind: 'Failover', group: { region: app('shop').spec.source.region } },
      instant(0),
    ),
  ];

  expect(reasons).toEqual([]);
  expect(status('mq')).toMatchObject({ addOn: 'Portable', shared: ['Deployment/mq/manager'] });
  expect([dueIf('Running'), dueIf('Failed')]).toEqual([['dr/mq'], ['dr/shop']]);
  expect(steps[2]?.needs).toEqual(['prepare']);
  expect(members('Test')).toMatchObject([{ key: 'dr/shop' }]);
});

it('starts an operator together with the application whose RoleBinding it needs', async () => {
  const granted = anObject('RoleBinding', 'shop/mq', {
    roleRef: { kind: 'ClusterRole', name: 'mq' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'mq', name: 'default' }],
  });
  const mq = operator('mq').filter(({ kind }) => kind !== 'ClusterRoleBinding');

  const { reasons, members } = await region({ shop: [broker('shop'), granted], mq });

  expect(reasons).toEqual([]);
  expect(members('Failover').map(({ cycle, after }) => [cycle.toSorted(), after])).toEqual([
    [['dr/mq', 'dr/shop'], []],
    [['dr/mq', 'dr/shop'], []],
  ]);
});

it.each<[string, Objects, string[]]>([
  ['its own operator', operator('other'), ['dr/shop']],
  [
    'a dashboard that may change every kind',
    operator('ui', { ...BROKERS, resources: ['*'] }),
    ['dr/mq', 'dr/shop'],
  ],
  ['another program with its permissions', running('portal', [], operator('ui')), ['dr/mq', 'dr/shop']],
  ['another program under its name', running('portal', [], operator('mq')), ['dr/mq', 'dr/shop']],
  ['the copy from an earlier failover', operator('mq').map(restored), ['dr/mq', 'dr/shop']],
])('waits for nothing in a cluster with %s', async (_, there, keys) => {
  const { members } = await region({ shop: [broker('shop')], mq: operator('mq') }, there);

  expect(members('Failover')).toMatchObject(keys.map((key) => ({ key, after: [] })));
});

it.each<[Objects, string[] | undefined]>([
  [[], undefined],
  [[broker('unprotected')], ['Deployment/shop/manager']],
])("spares an application's operator only if others use it (%#)", async (others, shared) => {
  const shop = [
    ...operator('shop'),
    broker('shop'),
    aWorkload('Deployment', 'shop/web', { serviceAccountName: 'web' }),
  ];
  const { status } = await region({ shop }, operator('other'), others);

  expect([status('shop')?.shared, status('shop')?.addOn]).toEqual([shared, undefined]);
});

const labelled = {
  template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web' }] } },
};

it.each<[string, Objects, Objects, string[] | undefined]>([
  [
    "shares the operator's ServiceAccount",
    [...operator('shop'), aWorkload('Deployment', 'shop/web')],
    [],
    ['Deployment/shop/manager'],
  ],
  [
    'serves users',
    [
      ...operator('shop').slice(1),
      anObject('Deployment', 'shop/web', { spec: labelled }),
      anObject('Service', 'shop/web', { spec: { selector: { app: 'web' } } }),
      anObject('Ingress', 'shop/web', { spec: { defaultBackend: { service: { name: 'web' } } } }),
    ],
    [],
    undefined,
  ],
  [
    'has a load balancer',
    [
      ...operator('shop'),
      anObject('Service', 'shop/web', { spec: { type: 'LoadBalancer', selector: { app: 'manager' } } }),
    ],
    [],
    undefined,
  ],
  [
    'runs beside an operator',
    [
      ...operator('shop'),
      aWorkload('Deployment', 'shop/billing', { serviceAccountName: 'billing' }),
      anObject('ClusterRole', 'billing', { rules: [{ ...BROKERS, apiGroups: ['billing.example'] }] }),
      aBinding('billing', 'billing', 'shop/billing'),
    ],
    [{ ...anObject('Broker', 'shop/own'), apiVersion: 'billing.example/v1' }],
    ['Deployment/shop/manager'],
  ],
  [
    'submits resources to another operator',
    operator('shop'),
    [...operator('mq', { ...BROKERS, resources: ['*', '*/status'] }), { ...broker('jobs'), kind: 'Topic' }],
    undefined,
  ],
])("fences an application with a controller's permissions that %s", async (_, shop, others, shared) => {
  const { status } = await region({ shop }, [], [broker('jobs'), ...others]);

  expect(status('shop')?.shared).toEqual(shared);
});

it.each<[string, Objects, boolean]>([
  ['exists only in its own namespace', [broker('billing')], false],
  [
    'no controller has acted on',
    [anObject('Broker', 'customer/main', { apiVersion: 'mq.example/v1' })],
    false,
  ],
  [
    'another workload has written',
    [broker('customer', 'rival'), ...running('rival', [], operator('mq'))],
    false,
  ],
  ['either of two may have written', [broker('customer', 'okhttp'), ...operator('mq')], false],
  ['only it can have written', [broker('customer', 'okhttp')], true],
  ['it has written', [broker('customer', 'billing'), ...operator('mq')], true],
])('decides whether to spare the controller of a resource that %s', async (_, others, isSpared) => {
  const { status } = await region({ billing: running('billing', [], operator('billing')) }, [], others);

  expect(status('billing')?.shared).toEqual(isSpared ? ['Deployment/billing/manager'] : undefined);
});

it('counts an add-on as provided if a part is scaled to zero in both regions', async () => {
  const rules = (replicas: number) =>
    aWorkload('Deployment', 'mq/rules', { serviceAccountName: 'rules' }, { replicas });
  const addOnWith = async (replicas: number) =>
    (
      await region(
        { mq: [...operator('mq'), rules(replicas)] },
        [...operator('mq'), rules(0)],
        [broker('shop')],
      )
    ).status('mq')?.addOn;

  expect([await addOnWith(0), await addOnWith(1)]).toEqual(['Provided', undefined]);
});

const ROUTES = { ...BROKERS, apiGroups: ['networking.k8s.io'], resources: ['ingresses', 'ingresses/status'] };
const aProxy = (namespace: string, image: string, ...args: string[]) =>
  running(image, args, operator(namespace, ROUTES));
const aClass = (name: string, controller = `k8s.io/${name}`) =>
  anObject('IngressClass', name, { spec: { controller } });

it.each<[string, Objects, boolean]>([
  [
    'another ID',
    [
      ...aProxy('ingress-nginx', 'nginx', '--controller-class=k8s.io/internal', '--ingress-class=nginx'),
      aClass('internal'),
    ],
    false,
  ],
  [
    'another class, under the same name',
    [...aProxy('edge', 'nginx', '--ingress-class', 'internal'), aClass('nginx')],
    false,
  ],
  ['another program, beside a leftover class', [...aProxy('other', 'traefik'), aClass('nginx')], false],
  ['that ID, but no IngressClass yet', aProxy('other', 'fork', '--controller-class=k8s.io/nginx'), true],
  ['the same program and class', [...aProxy('other', 'mirror.example/nginx:2'), aClass('nginx')], true],
])('judges an ingress controller with %s', async (_, there, isEquivalent) => {
  const edge = aProxy('edge', 'nginx');
  const shop = [anObject('Ingress', 'shop/web', { spec: { ingressClassName: 'nginx' } }), aClass('nginx')];

  expect((await region({ shop, edge }, there)).status('edge')).toMatchObject({
    addOn: isEquivalent ? 'Provided' : 'Portable',
    shared: ['Deployment/edge/manager'],
  });
  expect((await region({ shop }, there, edge)).reasons).toEqual(isEquivalent ? [] : ['ControllerMissing']);
});

it('stops leaving out or sparing an add-on after an edit, also without a new check', () => {
  const { spec } = app('mq');
  const shared = ['Deployment/mq/manager'];
  const after = (edit: Partial<typeof spec>) =>
    publishedPlatform(
      undefined,
      { acceptedSpec: spec, platform: { addOn: 'Provided', shared } },
      { accepted: { ...spec, ...edit }, acceptedGeneration: 2 },
    );

  expect(after({ priority: 7 })).toEqual({ addOn: 'Provided', shared });
  expect(after({ recovery: { region: 'elsewhere' } })).toEqual({ shared });
  expect(after({ dependencies: { ...spec.dependencies, infer: false } })).toEqual({});
});

it('waits five minutes for an add-on that cannot start', async () => {
  const order = (await region({ shop: [broker('shop')], mq: operator('mq') })).members('Failover');
  const steps = groupSteps('Failover', order).map((step, index) =>
    index === 2 ? { ...step, phase: 'Running' as const, startedAt: toRfc3339(instant(0)) } : step,
  );
  const dueAfter = (waited: number) => [
    ...dueMembers(
      steps,
      new Map(order.map((one) => [one.key, one])),
      { kind: 'Failover', group: { region: 'eu-west' } },
      instant(minutes(waited)),
    ),
  ];

  expect([dueAfter(4), dueAfter(5)]).toEqual([[], ['dr/shop']]);
});

it('gives a region that was too slow for a survey as much time to rest', async () => {
  const reading = { clock: manualClock(), signal: new AbortController().signal };
  const healthy = clusterOf(operator('mq'));
  const cluster = { ...healthy };
  cluster.discover = async () => {
    cluster.discover = healthy.discover.bind(healthy);
    await reading.clock.advance(seconds(20));
    throw new KubeError('Unreachable', 'too slow', { cluster: 'region' });
  };

  await expect(readPlatform(cluster, reading)).rejects.toThrow('too slow');
  await expect(readPlatform(cluster, reading)).rejects.toThrow('too slow');
  await reading.clock.advance(seconds(20));
  expect((await readPlatform(cluster, reading)).controllers).toHaveLength(1);
});

it("does not fail other scenarios with one caller's abort, and lists once for all", async () => {
  const [clock, first, answered] = [manualClock(), new AbortController(), Promise.withResolvers<void>()];
  const healthy = clusterOf(operator('mq'));
  let surveys = 0;
  const cluster = { ...healthy };
  cluster.discover = async (signal) => {
    surveys += 1;
    await answered.promise;
    signal.throwIfAborted();
    return healthy.discover(signal);
  };
  const cancelled = readPlatform(cluster, { clock, signal: first.signal });
  await clock.advance(seconds(5));

  first.abort(new Error('cancelled'));
  answered.resolve();

  await expect(cancelled).rejects.toThrow('cancelled');
  const { controllers } = await readPlatform(cluster, { clock, signal: new AbortController().signal });
  expect([controllers.length, surveys]).toEqual([1, 1]);
});

it('does not take another ingress controller for that of a class', async () => {
  const proxy = (name: string) =>
    operator(name, {
      ...BROKERS,
      apiGroups: ['networking.k8s.io'],
      resources: ['ingresses', 'ingresses/status'],
    });
  const classOf = (name: string) =>
    anObject('IngressClass', name, { spec: { controller: `k8s.io/${name}` } });
  const shop = [anObject('Ingress', 'shop/web', { spec: { ingressClassName: 'nginx' } }), classOf('nginx')];
  const withOnly = async (name: string) =>
    (await region({ shop }, [...proxy(name), classOf(name)], proxy('nginx'))).reasons;

  expect([await withOnly('traefik'), await withOnly('nginx')]).toEqual([['ControllerMissing'], []]);
});

it('depends on a registry in the source, and reports that no DNS record moves it', async () => {
  const hub = [anObject('Ingress', 'hub/web', { spec: { rules: [{ host: 'registry.example' }] } })];
  const { reasons, members } = await region({ shop: [aWorkload('Deployment', 'shop/web')], hub });

  expect(reasons).toEqual(['DependsOnSourceRegion']);
  expect(members('Failover')[1]?.dependencies).toMatchObject([{ key: 'dr/hub', isPlatform: false }]);
  expect(groupSteps('Failover', members('Failover')).at(-1)?.needs).toContainEqual(
    expect.stringContaining('dr/hub'),
  );
});

it.each<[string, KubeObject, KubeObject]>([
  [
    'provisioner',
    anObject('StorageClass', 'fast', { provisioner: 'disk.example' }),
    anObject('CSIDriver', 'disk.example', { apiVersion: 'storage.k8s.io/v1' }),
  ],
  [
    "issuer's key",
    anObject('ClusterIssuer', 'ca', {
      apiVersion: 'cert-manager.io/v1',
      spec: { ca: { secretName: 'ca' } },
      status: READY,
    }),
    anObject('Secret', 'cert-manager/ca'),
  ],
])('reports a missing %s', async (_, object, fix) => {
  const there = [anObject('CustomResourceDefinition', 'clusterissuers.cert-manager.io')];

  expect((await region({ shop: [object] }, there)).reasons).toEqual(['ControllerMissing']);
  expect((await region({ shop: [object] }, [...there, fix])).reasons).toEqual([]);
});

it("names a provided add-on's key until the recovery region has the same", async () => {
  const key = (value: string) => anObject('Secret', 'mq/signing', { data: { key: btoa(value) } });
  const mq = [...operator('mq'), key('a'), anObject('Secret', 'mq/v1', { type: 'helm.sh/release.v1' })];
  const notesWith = async (...there: Objects) =>
    (await region({ mq }, [...operator('mq'), ...there], [broker('shop')])).notes;

  expect(await notesWith()).toEqual(['Secret/mq/signing']);
  expect(await notesWith(key('b'))).toEqual(['Secret/mq/signing']);
  expect(await notesWith(key('a'))).toEqual([]);
});

const node = (providerID: string) => anObject('Node', 'a', { spec: { providerID } });
const [BARE, CLOUD] = [node('kind://a'), node('aws:///a')];
const balancer = anObject('Service', 'shop/web', {
  spec: { type: 'LoadBalancer' },
  status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
});

it.each<[string, KubeObject, Objects, number[]]>([
  ['a cloud', CLOUD, [CLOUD], [0, 0]],
  ['an assigned address', CLOUD, [BARE, balancer], [0, 0]],
  ['a controller', CLOUD, [BARE, ...operator('lb', { ...BROKERS, resources: ['services/status'] })], [0, 0]],
  ['no sign, like the source', BARE, [BARE], [1, 0]],
  ['no sign, unlike the source', CLOUD, [BARE], [1, 1]],
])('judges a LoadBalancer in a region with %s', async (_, inSource, there, expected) => {
  const { reasons, notes, status } = await region({ shop: [balancer] }, there, [inSource]);

  expect(reasons).toEqual([]);
  expect([notes.length, status('shop')?.needs?.length ?? 0]).toEqual(expected);
});

it.each([
  [[broker('unprotected')], ['Deployment/mq/manager', 'Deployment/certs/manager']],
  [[], undefined],
])('spares a controller that only a spared controller uses (%#)', async (others, shared) => {
  const rule = { ...BROKERS, apiGroups: ['certs.example'], resources: ['certs', 'certs/status'] };
  const cert = { ...broker('mq'), apiVersion: 'certs.example/v1', kind: 'Cert' };
  const shop = [...operator('mq'), cert, ...operator('certs', rule), broker('shop')];

  const { status } = await region({ shop }, [], others, ['mq', 'certs']);

  expect(status('shop')?.shared).toEqual(shared);
});
