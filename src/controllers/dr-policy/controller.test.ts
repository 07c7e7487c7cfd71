import { describe, expect, it } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { reversedStatus } from '../../../test/support/moves.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { app } from '../../../test/support/overview/region.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import type { DRPolicyStatus } from '../../api/v1alpha1/dr-policy.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { fencePolicy } from '../../recovery/fencing/policy.ts';
import { drPolicyReconciler } from './controller.ts';

const key = { namespace: 'dr', name: 'cluster' };
const own = (kind: string, metadata: KubeObject['metadata'], parts: object) => ({
  apiVersion: API_VERSION,
  kind,
  metadata,
  ...parts,
});
const application = (name: string, labels = {}) => [
  anObject('Namespace', name, { metadata: { labels } }),
  aWorkload('Deployment', `${name}/web`),
];
const { spec: handwritten, status: protectedStatus } = app('shop');

function setup(...objects: KubeObject[]) {
  const objective = memoryCluster('objective', {
    'antipode.dev': ['DRPolicy', 'DRScenario', 'RegionHealth'],
  });
  const source = memoryCluster('west', {
    '': ['Namespace', 'Pod', 'PersistentVolumeClaim', 'Service', 'ConfigMap', 'Secret'],
    apps: ['Deployment', 'StatefulSet'],
    batch: ['CronJob'],
    'admissionregistration.k8s.io': ['ValidatingAdmissionPolicy'],
  });
  source.put(anObject('Namespace', 'kube-system'), ...objects);
  const { objectives, recovery } = handwritten;
  const target = memoryCluster(recovery.region, {});
  const spec = {
    source: { region: 'west' },
    recovery,
    tiers: [
      { name: 'gold', matchLabels: { tier: 'gold' }, objectives, priority: 9 },
      { name: 'rest', objectives },
    ],
  };
  let status: DRPolicyStatus | undefined;
  const reconcile = drPolicyReconciler({
    objective: objective.cluster,
    cachedObjective: objective.cluster,
    lifetime: new AbortController().signal,
    watched: { executions: () => [] },
    clusters: {
      region: (name) => ({ kind: 'available', cluster: (name === 'west' ? source : target).cluster }),
    },
    clock: manualClock(),
    metrics: {
      policy: (_key, published) => {
        status = published;
      },
    },
  });
  async function pass(annotations = {}, policy = key, template = {}) {
    objective.put(own('DRPolicy', { ...policy, annotations }, { spec: { ...spec, template }, status }));
    await reconcile(policy, new AbortController().signal);
    const scenarios = objective.all({ group: 'antipode.dev', kind: 'DRScenario' });
    return {
      names: scenarios.map(({ metadata }) => metadata.name),
      specs: scenarios.map((one) => one['spec']),
      reason: findCondition(status?.conditions, 'Ready')?.reason,
      retention: findCondition(status?.conditions, 'RetentionValid')?.reason,
    };
  }
  return { objective, source, target, pass, status: () => status };
}

it('joins the namespaces of an application in its best tier, and skips empty ones', async () => {
  const { pass } = setup(
    ...application('shop'),
    ...application('data', { 'antipode.dev/application': 'shop', tier: 'gold' }),
    anObject('Namespace', 'empty'),
  );

  expect((await pass()).specs).toMatchObject([{ priority: 9, resources: { namespaces: ['shop', 'data'] } }]);
});

it("skips a namespace that has only the operator's own objects, as in a single cluster", async () => {
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'DRScenario', name: 'shop', uid: '1' }];
  const graph = anObject('ConfigMap', 'dr/antipode-graph-shop', { metadata: { ownerReferences } });

  const { pass } = setup(...application('shop'), anObject('Namespace', 'dr'), graph);

  expect((await pass()).names).toEqual(['shop']);
});

it("gives each scenario only its own hooks, and reports a hook that is no scenario's", async () => {
  const { pass } = setup(...application('shop'), ...application('wiki'));
  const hookIn = (namespace: string) => ({
    name: namespace,
    when: 'BeforeCapture',
    namespace,
    podSelector: { app: 'web' },
    command: ['sync'],
  });

  const valid = await pass({}, key, { replication: { hooks: [hookIn('shop')] } });
  const mistyped = await pass({}, key, { replication: { hooks: [hookIn('shpo')] } });

  expect(valid).toMatchObject({
    reason: 'Generated',
    specs: [{ replication: { hooks: [hookIn('shop')] } }, {}],
  });
  expect(valid.specs[1]).not.toHaveProperty('replication.hooks');
  expect(mistyped.reason).toBe('ScenarioRejected');
});

it('leaves the scenario of a deleted namespace unchanged', async () => {
  const { pass, source } = setup(...application('shop', { tier: 'gold' }));
  const before = await pass();

  source.remove('Namespace/shop');

  expect(await pass()).toEqual(before);
});

it("takes neither a handwritten scenario's namespace nor its name", async () => {
  const { pass, objective } = setup(...application('shop'), ...application('wiki'));
  objective.put(own('DRScenario', { ...key, name: 'wiki' }, { spec: handwritten }));

  expect((await pass()).specs).toMatchObject([handwritten, { resources: { namespaces: ['wiki'] } }]);
});

it('gives way to a later handwritten scenario once that has a point', async () => {
  const { pass, objective } = setup(...application('shop'));
  await pass();
  objective.put(own('DRScenario', { ...key, name: 'mine' }, { spec: handwritten }));
  expect((await pass()).specs[0]).not.toHaveProperty('suspend');

  objective.setStatus('DRScenario.antipode.dev/dr/mine', protectedStatus);

  expect((await pass()).specs[0]).toHaveProperty('suspend', true);
});

it('generates nothing from a rebuilt cluster until the user accepts it', async () => {
  const { pass, source } = setup();
  await pass();

  source.put(anObject('Namespace', 'kube-system', { metadata: { uid: 'new' } }), ...application('shop'));

  await pass();
  expect(await pass()).toMatchObject({ names: [], reason: 'SourceRebuilt' });
  expect(await pass({ 'antipode.dev/source-cluster': 'new' })).toMatchObject({
    names: ['shop'],
    reason: 'Generated',
  });
});

it('generates nothing from a fenced namespace', async () => {
  const { placement } = reversedStatus('west', 'north');

  const { pass } = setup(
    ...application('shop'),
    ...application('wiki'),
    fencePolicy({ ...key, name: 'shop' }, placement, placement.left),
  );

  expect((await pass()).names).toEqual(['wiki']);
});

it.each([
  [10, 0, []],
  [10, 1, ['shop']],
  [400, 0, ['shop']],
])(
  'for a workload of %i seconds with %i ready Pods, generates %j',
  async (age, availableReplicas, expected) => {
    const metadata = { creationTimestamp: new Date(manualClock().now() - age * 1000).toISOString() };

    const { pass } = setup(
      anObject('Namespace', 'shop'),
      anObject('Deployment', 'shop/web', { metadata, status: { availableReplicas } }),
    );

    expect((await pass()).names).toEqual(expected);
  },
);

it.each([
  ['shop', ['shop']],
  ['handwritten', []],
])(
  'after the deleted scenario %s has moved and fenced an application, generates %j',
  async (name, expected) => {
    const placement = { ...reversedStatus('west', 'north').placement, closedAt: '2026-01-01T00:00:00Z' };
    const { pass, target } = setup(
      ...application('shop'),
      fencePolicy({ ...key, name }, placement, placement.left),
    );
    target.put(...application('shop'), fencePolicy({ ...key, name }, placement, placement.active));
    await pass();

    expect((await pass()).names).toEqual(expected);
  },
);

describe('while the source is down, and the target has no fence', () => {
  const restoredBy = (scenario: string, annotations = {}) => ({
    metadata: {
      labels: { 'antipode.dev/scenario': scenario },
      annotations: { 'antipode.dev/source-uid': 'u', ...annotations },
    },
  });
  const [namespace, pod] = [anObject('Namespace', 'shop'), anObject('Pod', 'shop/web-1')];
  const web = (...marks: Parameters<typeof restoredBy>) =>
    anObject('Deployment', 'shop/web', restoredBy(...marks));
  async function afterDeletion(objects: readonly KubeObject[], template = {}) {
    const { pass, objective, target } = setup();
    await pass();
    const spec = { region: 'west', clusterRef: { secretName: 'west' } };
    objective.put(own('RegionHealth', { name: 'west' }, { spec, status: { verdict: 'Failed' } }));
    target.put(...objects);
    return pass({}, key, template);
  }

  it.each([
    ['a workload', [namespace, web('dr.shop'), pod]],
    ['a namespace', [anObject('Namespace', 'shop', restoredBy('dr.shop')), pod]],
    ['both', [anObject('Namespace', 'shop', restoredBy('dr.shop')), web('dr.shop'), pod]],
  ])('recreates the deleted scenario that has restored %s', async (_, objects) => {
    expect(await afterDeletion(objects)).toMatchObject({
      names: ['shop'],
      specs: [{ resources: { namespaces: ['shop'] } }],
      reason: 'SourceUnavailable',
    });
  });

  it('gives it the name that its namespace has in the source', async () => {
    const transforms = [{ name: 'rename', namespaces: [{ from: 'shop', to: 'shop-dr' }] }];
    const objects = [
      anObject('Namespace', 'shop-dr', restoredBy('dr.shop')),
      anObject('Pod', 'shop-dr/web-1'),
    ];

    expect((await afterDeletion(objects, { replication: { transforms } })).specs).toMatchObject([
      { resources: { namespaces: ['shop'] } },
    ]);
  });

  const { placement } = reversedStatus(handwritten.recovery.region, 'west');

  it.each([
    ['a handwritten scenario', [namespace, web('dr.mine'), pod]],
    ['a warm standby', [namespace, web('dr.shop', { 'antipode.dev/standby': '{"changes":[]}' }), pod]],
    ['leftovers without Pods', [namespace, web('dr.shop')]],
    [
      'an application that has left',
      [namespace, web('dr.shop'), pod, fencePolicy({ ...key, name: 'shop' }, placement, placement.left)],
    ],
  ])('generates nothing from %s', async (_, objects) => {
    expect((await afterDeletion(objects)).names).toEqual([]);
  });
});

it.each(['dr', 'team'])(
  'a second policy in %s that selects the same namespace adds no scenario',
  async (namespace) => {
    const { pass } = setup(...application('shop'));

    await Promise.all([pass(), pass({}, { namespace, name: 'second' })]);

    expect(await pass()).toMatchObject({ names: ['shop'], reason: 'Generated' });
  },
);

it('reports a contradictory maxAge until it is corrected, and still protects', async () => {
  const { pass } = setup(...application('shop'));
  const withMaxAge = (maxAge: string) => pass({}, key, { replication: { retention: { daily: 30, maxAge } } });

  expect(await withMaxAge('1m')).toMatchObject({ names: ['shop'], retention: 'MaxAgeTooShort' });
  expect((await withMaxAge('720h')).retention).toBeUndefined();
});

it.each([
  ['Accepted', 'ScenarioRejected'],
  ['Feasible', 'Generated'],
])('reports a scenario whose condition %s is False', async (type, reason) => {
  const { pass, objective, status } = setup(...application('shop'));
  await pass();
  expect(findCondition(status()?.conditions, 'ScenariosHealthy')?.status).toBe('Unknown');
  const condition = {
    type,
    status: 'False',
    reason: 'Any',
    message: 'the cause',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  };

  objective.setStatus('DRScenario.antipode.dev/dr/shop', { ...protectedStatus, conditions: [condition] });

  expect((await pass()).reason).toBe(reason);
  expect(findCondition(status()?.conditions, 'ScenariosHealthy')).toMatchObject({
    status: 'False',
    message: expect.stringContaining('shop: the cause'),
  });
});

const minutesAgo = (age: number): string => new Date(manualClock().now() - age * 60_000).toISOString();
const created = (name: string, age: number, labels = {}) => [
  anObject('Namespace', name, { metadata: { labels, creationTimestamp: minutesAgo(age) } }),
  aWorkload('Deployment', `${name}/web`),
];

describe('ten minutes after a failover', () => {
  const { region } = handwritten.recovery;
  async function failedOver(staying: readonly string[] = []) {
    const world = setup(...['shop', ...staying].flatMap((name) => application(name)));
    await world.pass();
    const placement = { ...reversedStatus('west', region).placement, startedAt: minutesAgo(10) };
    const runIn = (activeRegion: string) =>
      world.objective.setStatus('DRScenario.antipode.dev/dr/shop', {
        activeRegion,
        placement,
      });
    runIn(region);
    world.target.put(...created('shop', 9), ...created('local', 11), ...created('new', 5));
    return { ...world, runIn };
  }

  it('protects new namespaces in both regions, and leaves older ones to the recovery region', async () => {
    const { pass, source, objective, status } = await failedOver();
    source.put(...application('wiki'));

    expect(await pass()).toMatchObject({ names: ['shop', 'wiki', 'new'], reason: 'Generated' });
    expect(
      objective
        .all({ group: 'antipode.dev', kind: 'DRScenario' })
        .map(({ metadata }) => metadata.labels?.['antipode.dev/starts-in-recovery']),
    ).toEqual([undefined, undefined, 'true']);
    expect(status()?.recoveryCoverage?.entries.map(({ name }) => name)).toEqual(['shop', 'new']);
  });

  it('does not follow a minority that has left a healthy region', async () => {
    const { pass } = await failedOver(['wiki']);

    expect((await pass()).names).toEqual(['shop', 'wiki']);
  });

  it('takes neither a namespace that both regions have, nor a restored one', async () => {
    const { pass, source, target } = await failedOver();
    source.put(...application('new'));
    target.put(...created('restored', 5, { 'antipode.dev/scenario': 'dr.lost' }));

    expect(await pass()).toMatchObject({ names: ['shop'], reason: 'SourceLeft' });
  });

  it('names the retired scenario that keeps a new namespace from getting its own', async () => {
    const { pass, objective, source, status } = await failedOver(['new']);
    source.remove('Namespace/new');
    objective.setStatus('DRScenario.antipode.dev/dr/new', {
      ownership: { state: 'NamespaceDeleted', message: 'deleted', since: minutesAgo(99) },
    });
    expect((await pass()).reason).toBe('SourceLeft');
    expect(status()?.recoveryCoverage?.entries).toContainEqual(
      expect.objectContaining({ name: 'new', state: 'Unprotected' }),
    );

    objective.remove('DRScenario.antipode.dev/dr/new');

    expect(await pass()).toMatchObject({ names: ['shop', 'new'], reason: 'Generated' });
  });

  it('leaves a namespace to a policy of the recovery region', async () => {
    const { pass, objective } = await failedOver();
    const spec = {
      source: { region },
      recovery: { region: 'west' },
      tiers: [{ name: 'all', objectives: handwritten.objectives }],
    };
    objective.put(own('DRPolicy', { ...key, name: 'north' }, { spec }));

    expect(await pass()).toMatchObject({ names: ['shop'], reason: 'Generated' });
  });

  it('suspends the scenario of a new namespace that is then ignored', async () => {
    const { pass, target } = await failedOver();
    await pass();

    target.put(...created('new', 5, { 'antipode.dev/ignore': 'true' }));

    expect((await pass()).specs[1]).toHaveProperty('suspend', true);
  });

  it('still takes a namespace from just before the failback, but no later one', async () => {
    const { pass, target, runIn } = await failedOver();
    await pass();

    runIn('west');
    target.put(...created('late', 1), ...created('after', -1));

    expect((await pass()).names).toEqual(['shop', 'new', 'late']);
  });
});
