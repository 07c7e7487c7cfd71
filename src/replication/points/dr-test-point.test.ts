import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { transforms } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { drTestPoint } from './dr-test-point.ts';

const container = { name: 'web', env: [{ name: 'DB', value: 'db.data-dr:5432' }] };
const service = { apiVersion: 'v1', kind: 'Service', name: 'db', uid: '1' };
const database = { apiVersion: 'tools.example/v1', kind: 'Database', name: 'db', uid: '2' };
const objects: readonly KubeObject[] = [
  anObject('Namespace', 'shop'),
  anObject('Namespace', 'data'),
  anObject('StorageClass', 'fast'),
  anObject('Service', 'data/db', { spec: { type: 'LoadBalancer' } }),
  anObject('ConfigMap', 'shop/settings', { data: { db: 'db.data.svc' } }),
  anObject('Ingress', 'shop/web'),
  anObject('Database', 'data/db', { apiVersion: database.apiVersion }),
  {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'data', name: 'db', ownerReferences: [service, database] },
  },
  anObject('Deployment', 'shop/web', { spec: { template: { spec: { containers: [container] } } } }),
];
const byKey = new Map(objects.map((object) => [objectKey(object), object]));
const keys = [...byKey.keys()];
const point = {
  digest: 'sha256:p',
  manifest: manifestOf({
    units: keys,
    objects: keys.map((key) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '1', bytes: 1 })),
  }),
  object: (key: string) => byKey.get(key),
};

const drill = drTestPoint(
  point,
  { id: 'x1', namespaces: ['data', 'shop'], customResources: [] },
  transforms.parse([{ name: 'there', namespaces: [{ from: 'data', to: 'data-dr' }] }]),
);

test('a DR test restores into its own namespaces and omits cluster-scoped objects', () => {
  expect(drill.manifest.objects.map(({ key }) => key)).toEqual([
    'Service/drill-x1-data/db',
    'ConfigMap/drill-x1-shop/settings',
    'Secret/drill-x1-data/db',
    'Deployment.apps/drill-x1-shop/web',
  ]);
  expect([...drill.omitted.keys()]).toEqual([
    'Namespace/shop',
    'Namespace/data',
    'StorageClass.storage.k8s.io/fast',
    'Ingress.networking.k8s.io/shop/web',
    'Database.tools.example/data/db',
  ]);
});

test('an object keeps only the owners that the test restores', () => {
  expect(drill.object('Secret/drill-x1-data/db')?.metadata.ownerReferences).toEqual([service]);
});

test('addresses are redirected to the test namespaces, from both source and recovery region names', () => {
  expect(drill.object('ConfigMap/drill-x1-shop/settings')?.['data']).toEqual({ db: 'db.drill-x1-data.svc' });
  expect(JSON.stringify(drill.object('Deployment.apps/drill-x1-shop/web'))).toContain(
    'db.drill-x1-data:5432',
  );
  expect(drill.object('Service/drill-x1-data/db')).toMatchObject({ spec: { type: 'ClusterIP' } });
});

test('a PVC on storage shared by both regions gets an empty volume', () => {
  const claim = anObject('PersistentVolumeClaim', 'shop/files');
  const key = objectKey(claim);
  const volume = { name: 'pv-1', spec: { nfs: { server: 'files', path: '/' } } };
  const shared = { claim: key, strategy: 'Shared', reason: 'both reach it', volume } as const;
  const { manifest } = drTestPoint(
    {
      digest: '',
      manifest: manifestOf({ units: [key], volumes: [shared] }),
      object: () => claim,
    },
    { id: 'x1', namespaces: ['shop'], customResources: [] },
    [],
  );
  expect(manifest.volumes).toEqual([
    {
      claim: 'PersistentVolumeClaim/drill-x1-shop/files',
      strategy: 'Exclude',
      onPurpose: true,
      reason: 'both reach it',
    },
  ]);
});

test.for([
  [
    'a Role with the rules of a confined ClusterRole',
    { resources: ['configmaps'], verbs: ['create'] },
    'confined',
  ],
  ['no Role for a ClusterRole that can create Pods', { resources: ['pods'], verbs: ['create'] }, 'wide'],
  ['no Role for a ClusterRole with URLs', { nonResourceURLs: ['/metrics'], verbs: ['get'] }, 'wide'],
] as const)('a RoleBinding gets %s', ([, rule, access]) => {
  const [apiVersion, rules] = ['rbac.authorization.k8s.io/v1', [{ apiGroups: [''], ...rule }]];
  const all = new Map(
    [
      anObject('ClusterRole', 'member', { apiVersion, rules }),
      anObject('RoleBinding', 'shop/db', {
        apiVersion,
        roleRef: { kind: 'ClusterRole', name: 'member' },
        subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'db' }],
      }),
      anObject('StatefulSet', 'shop/db', { spec: { template: { spec: { serviceAccountName: 'db' } } } }),
    ].map((object) => [objectKey(object), object]),
  );
  const entries = [...all.keys()].map((key) => ({
    key,
    apiVersion,
    digest: '',
    resourceVersion: '1',
    bytes: 1,
  }));

  const tested = drTestPoint(
    {
      digest: '',
      manifest: manifestOf({ units: [...all.keys()], objects: entries }),
      object: (key) => all.get(key),
    },
    { id: 'x1', namespaces: ['shop'], customResources: [] },
    [],
  );

  expect([...tested.apiClients.values()]).toEqual([access]);
  expect(tested.manifest.units[0]?.objects.map((key) => tested.object(key))).toMatchObject(
    access === 'wide'
      ? [{ roleRef: { kind: 'ClusterRole', name: 'member' } }]
      : [
          { kind: 'Role', metadata: { namespace: 'drill-x1-shop', name: 'antipode:db' }, rules },
          { roleRef: { kind: 'Role', name: 'antipode:db' } },
        ],
  );
});

test('only withoutIsolation starts a Pod that would not wait for its isolation', () => {
  const spec = { containers: [container], nodeSelector: { 'kubernetes.io/os': 'windows' } };
  const web = anObject('Deployment', 'shop/web', { spec: { template: { spec } } });
  const windows = { ...point, object: (key: string) => (key === objectKey(web) ? web : byKey.get(key)) };
  const options = { id: 'x1', namespaces: ['data', 'shop'], customResources: [] };
  const isOmitted = (of: typeof point, withoutIsolation = false) =>
    drTestPoint(of, { ...options, withoutIsolation }, []).omitted.has(objectKey(web));

  expect([isOmitted(windows), isOmitted(windows, true), isOmitted(point)]).toEqual([true, false, false]);
});
