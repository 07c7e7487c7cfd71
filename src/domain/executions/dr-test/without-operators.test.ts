import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { at } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { type DrTestPointOptions, drTestPoint } from '../../../replication/points/dr-test-point.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { testScopeOf } from './test-scope.ts';
import { hasOnlyOperators } from './without-operators.ts';

const RBAC = 'rbac.authorization.k8s.io';
const custom = (kind: string, spec = {}) => anObject(kind, 'mq/main', { apiVersion: 'mq.example/v1', spec });
const pool = custom('Pool', { replicas: 2, storage: { size: '1Gi' }, nodeSelector: { pool: 'a' } });
const ownedByPool = {
  ownerReferences: [{ apiVersion: pool.apiVersion, kind: 'Pool', name: 'main', uid: '' }],
};
const permissions = (name: string, rule: object, binding = 'RoleBinding', role = 'Role') => [
  anObject(role, role === 'Role' ? `mq/${name}` : name, { apiVersion: `${RBAC}/v1`, rules: [rule] }),
  anObject(binding, binding === 'RoleBinding' ? `mq/${name}` : name, {
    apiVersion: `${RBAC}/v1`,
    roleRef: { apiGroup: RBAC, kind: role, name },
    subjects: [{ kind: 'ServiceAccount', namespace: 'mq', name }],
  }),
];
const READS_SECRET = { apiGroups: [''], resources: ['secrets'], resourceNames: ['node-tls'], verbs: ['get'] };
const WRITES_STATUS = { apiGroups: ['mq.example'], resources: ['pools/status'], verbs: ['patch'] };
const settings = (namespace: string) => ({
  server: `voters=0@node-0.nodes.mq.svc:9090\nkey=\${secrets:${namespace}/node-tls:key}\nprincipal=mq/host`,
  agent: `namespace=${namespace}\nsecretName=node-tls`,
  metrics: 'namespace=mq',
});
const member = (index: number, spec = {}) =>
  anObject('Pod', `mq/node-${index}`, {
    metadata: { labels: { app: 'node' } },
    spec: {
      serviceAccountName: 'node',
      terminationGracePeriodSeconds: 604_800,
      containers: [{ name: 'server', args: ['run'] }],
      volumes: [
        { name: 'data', persistentVolumeClaim: { claimName: `data-${index}` } },
        { name: 'config', configMap: { name: 'node' } },
      ],
      ...spec,
    },
  });
const groupOf = (pods: readonly (KubeObject | undefined)[], ready = pods.length): PodGroup => ({
  namespace: 'mq',
  labels: {},
  spec: {},
  count: pods.length,
  ready,
  mounts: pods.map((pod, index) => ({ claims: [`data-${index}`], ...(pod && { pod }) })),
});

interface Source {
  readonly pods?: readonly PodGroup[];
  /** The profiles of the databases that the capture has found in each Pod, separated by spaces. */
  readonly profile?: string;
  readonly others?: readonly KubeObject[];
  readonly transforms?: Parameters<typeof drTestPoint>[2];
  readonly options?: Partial<DrTestPointOptions>;
}

function testOf({
  pods = [groupOf([member(0), member(1)])],
  others = permissions('node', READS_SECRET),
  profile,
  options,
  transforms = [],
}: Source = {}) {
  const objects = [
    pool,
    anObject('Service', 'mq/nodes'),
    anObject('ConfigMap', 'mq/node', { data: settings('mq') }),
    ...[0, 1].map((index) => anObject('PersistentVolumeClaim', `mq/data-${index}`)),
    ...others,
  ];
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const entries = [...byKey].map(([key, object]) => ({
    key,
    apiVersion: 'v1',
    digest: '',
    resourceVersion: '1',
    bytes: 1,
    ...(object === pool && { pods: [...pods] }),
  }));
  const volumes = [0, 1].map((index) => ({
    claim: `PersistentVolumeClaim/mq/data-${index}`,
    strategy: 'Mover',
    databases: profile?.split(' ').map((name) => ({
      profile: name,
      pod: `node-${index}`,
      container: 'server',
      mounts: ['/a'],
      paths: ['/a/$(b)'],
    })),
    reason: '',
  })) as PointVolume[];
  const manifest = {
    ...manifestOf({ units: [...byKey.keys()], objects: entries }),
    ...(profile && { volumes }),
  };
  const guard = { image: 'tools', keepsNames: true } as const;
  return drTestPoint(
    { digest: '', manifest, object: (key) => byKey.get(key) },
    { id: '1', namespaces: ['mq'], customResources: [], guard, ...options },
    transforms,
  );
}

const podsIn = ({ manifest }: ReturnType<typeof testOf>) =>
  manifest.units.flatMap(({ id }) => (id.startsWith('Pod/') ? id : []));

test('a recorded Pod gets the constraints of its transformed resource', () => {
  const patch = [{ op: 'replace' as const, path: '/spec/nodeSelector/pool', value: '"b"' }];
  const point = testOf({
    pods: [groupOf([member(0, { nodeSelector: { pool: 'a' } })])],
    transforms: [{ name: 'pool', match: 'object.kind == "Pool"', patch }],
  });
  const spec = { nodeSelector: { pool: 'b' } };

  expect(point.object('Pod/drill-1-mq/node-0')).toMatchObject({ spec });
  expect(point.manifest.objects.flatMap(({ pods = [] }) => pods)).toMatchObject([{ spec }]);
});

test("a test starts an operator's recorded Pods after their inputs, isolated and without an owner", () => {
  const point = testOf();
  const [key = ''] = podsIn(point);

  expect(podsIn(point)).toEqual(['Pod/drill-1-mq/node-0', 'Pod/drill-1-mq/node-1']);
  expect(point.manifest.edges.flatMap(({ from, to }) => (from === key ? to : []))).toEqual([
    'ConfigMap/drill-1-mq/node',
    'PersistentVolumeClaim/drill-1-mq/data-0',
    `RoleBinding.${RBAC}/drill-1-mq/node`,
  ]);
  expect(point.object(key)).toMatchObject({
    metadata: { ownerReferences: [] },
    spec: {
      terminationGracePeriodSeconds: 1,
      initContainers: [{ name: 'antipode-isolation' }, { name: 'antipode-names' }],
    },
  });
  expect([...point.withoutOperator.resources]).toEqual([objectKey(pool)]);
  expect([point.apiClients.get(key), point.changedNames.size]).toEqual(['confined', 0]);
});

const operated = (index: number) =>
  member(index, {
    readinessGates: [{ conditionType: 'a' }],
    initContainers: [{ name: 'bootstrap' }],
    containers: [
      { name: 'server', command: ['manager'], args: ['run'], startupProbe: {} },
      { name: 'archiver' },
    ],
  });
const needsOperator: Source = {
  pods: [groupOf([operated(0), operated(1)])],
  others: permissions('node', WRITES_STATUS),
};

test("a Pod that needs its operator runs only its database, with its profile's script", () => {
  const databases = { profiles: [{ name: 'ledger', standalone: 'exec ledgerd $$' }] };
  const point = testOf({ ...needsOperator, profile: 'ledger', options: { databases } });
  const spec = at(point.object('Pod/drill-1-mq/node-1'), 'spec');

  expect([podsIn(point).length, [...point.withoutOperator.resources]]).toEqual([2, [objectKey(pool)]]);
  expect(at(spec, 'containers')).toEqual([
    {
      name: 'server',
      command: ['sh', '-ec', 'PATHS=$$1\nexec ledgerd $$$$', 'antipode', '/a/$$(b)'],
      volumeMounts: expect.any(Array),
    },
  ]);
  expect(spec).not.toHaveProperty('readinessGates');
  expect(spec).toMatchObject({
    automountServiceAccountToken: false,
    initContainers: [{ name: 'antipode-isolation' }, { name: 'antipode-names' }],
  });
});

test('it also starts if another profile, without that script, has found files in the container', () => {
  expect(podsIn(testOf({ ...needsOperator, profile: 'sqlite postgresql' }))).toHaveLength(2);
});

test('such a test does not show that a failover works without the operator', () => {
  const ownerReferences = ownedByPool.ownerReferences.map((one) => ({ ...one, controller: true }));
  const service = anObject('Service', 'mq/rw', { metadata: { ownerReferences } });
  const others = [...permissions('node', WRITES_STATUS), service];
  const point = testOf({ ...needsOperator, others, profile: 'postgresql' });

  expect(podsIn(point)).toHaveLength(2);
  expect(testScopeOf(point.original, (key) => point.omitted.has(key)).withoutOperator).toBeUndefined();
});

test("a file that names a granted Secret gets the test's namespace for it, and keeps its host names", () => {
  expect(at(testOf().object('ConfigMap/drill-1-mq/node'), 'data')).toEqual(settings('drill-1-mq'));
});

test.each<[string, Source]>([
  ['the point is from an earlier release', { pods: [groupOf([undefined, undefined])] }],
  ['one was not ready', { pods: [groupOf([member(0), member(1)], 1)] }],
  ['they were stopped', { pods: [{ ...groupOf([member(0)], 0), count: 0 }] }],
  ['one cannot be isolated', { pods: [groupOf([member(0), member(1, { hostNetwork: true })])] }],
  [
    'one has a readiness gate',
    { pods: [groupOf([member(0, { readinessGates: [{ conditionType: 'a' }] })])] },
  ],
  ['they need their operator, and their profile cannot run them', { ...needsOperator, profile: 'mysql' }],
  ['they write to their resource', { others: permissions('node', WRITES_STATUS) }],
  [
    'they need a ClusterRoleBinding',
    { others: permissions('node', READS_SECRET, 'ClusterRoleBinding', 'ClusterRole') },
  ],
  ['their operator will create them', { options: { customResources: ['Pool.mq.example'] } }],
])('no Pod is started or counted if %s', (_, source) => {
  const point = testOf(source);
  expect([podsIn(point), point.withoutOperator.resources.size]).toEqual([[], 0]);
});

test.each([
  ['with', { volumeClaimTemplates: [{ metadata: { name: 'data' } }] }, 1],
  ['without', {}, 0],
])('only a StatefulSet with volumes stands for a resource with data: %s', (_, spec, count) => {
  const set = aWorkload('StatefulSet', 'mq/server', { containers: [{ name: 'server' }] }, spec);
  const { withoutOperator } = testOf({
    pods: [],
    others: [{ ...set, metadata: { ...set.metadata, ...ownedByPool } }],
  });
  expect([
    withoutOperator.resources.size,
    withoutOperator.workloads.has('StatefulSet.apps/drill-1-mq/server'),
  ]).toEqual([count, count === 1]);
});

test.each<[string, object, Source['options'], boolean]>([
  ['is omitted', {}, {}, true],
  [
    'runs if it may reach the API server',
    {},
    { allowEgress: [{ service: 'default/kubernetes', port: 443 }] },
    false,
  ],
  ['runs if it has data', { volumes: [{ name: 'a', persistentVolumeClaim: { claimName: 'a' } }] }, {}, false],
])('an operator %s', (_, spec, options, isOmitted) => {
  const operator = aWorkload('Deployment', 'mq/operator', {
    serviceAccountName: 'operator',
    containers: [{ name: 'a' }],
    ...spec,
  });
  const { omitted } = testOf({
    others: [operator, ...permissions('operator', WRITES_STATUS)],
    options: options ?? {},
  });
  expect(omitted.has(objectKey(operator))).toBe(isOmitted);
});

test.each([
  [[], ['Cluster.db.example/shop/db'], true],
  [[], [], false],
  [
    [aWorkload('Deployment', 'shop/web', { containers: [{ name: 'web' }] })],
    ['Cluster.db.example/shop/db'],
    false,
  ],
])(
  'a test has nothing to run only if it omits a resource, and no workload exists: %#',
  (others, omitted, isIdle) => {
    const objects = [
      { apiVersion: 'db.example/v1', kind: 'Cluster', metadata: { namespace: 'shop', name: 'db' } },
      ...others,
    ];
    const point = {
      manifest: { objects: objects.map((one) => ({ key: objectKey(one) })) },
      object: (key: string) => objects.find((one) => objectKey(one) === key),
    } as unknown as Parameters<typeof hasOnlyOperators>[0];

    expect(hasOnlyOperators(point, new Map(omitted.map((key) => [key, 'omitted'])))).toBe(isIdle);
  },
);
