import { describe, expect, it } from 'vitest';
import { ADDED, aBinding, COMPONENTS, SEALER } from '../../../test/support/cluster-level.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { namespacesIn } from '../points/dr-test-point.ts';
import type { SourceReader } from '../source/reader.ts';
import { archiveReader } from '../velero/backup/assemble.ts';
import { collectFrom, dependencyDetailsOf } from './collect.ts';
import { forbiddenReadWarnings } from './reader-warnings.ts';

const labels = { app: 'web' };
const web = anObject('Deployment', 'shop/web', {
  ...aWorkload('Deployment', 'shop/web'),
  metadata: { namespace: 'shop', name: 'web', labels },
});
const selecting = { spec: { selector: labels } };
const target = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const ofWeb = [
  anObject('HorizontalPodAutoscaler', 'shop/web', { spec: { scaleTargetRef: target } }),
  anObject('Ingress', 'shop/front', { spec: { defaultBackend: { service: { name: 'web' } } } }),
  anObject('NetworkPolicy', 'shop/deny', { spec: { podSelector: {} } }),
  anObject('PodDisruptionBudget', 'shop/web', { spec: { selector: { matchLabels: labels } } }),
  anObject('Service', 'shop/web', selecting),
  anObject('VerticalPodAutoscaler', 'shop/web', {
    apiVersion: 'autoscaling.k8s.io/v1',
    spec: { targetRef: target },
  }),
];
const route = anObject('HTTPRoute', 'shop/pay', {
  apiVersion: 'gateway.networking.k8s.io/v1',
  spec: { rules: [{ backendRefs: [{ name: 'checkout', namespace: 'pay' }] }] },
});
const checkout = anObject('Service', 'pay/checkout', { spec: { selector: { app: 'checkout' } } });
const idle = anObject('ConfigMap', 'shop/idle');
const shop = anObject('Namespace', 'shop');
const pay = anObject('Namespace', 'pay');

async function collected(
  objects: readonly KubeObject[],
  resources: Partial<DRScenarioSpec['resources']> = {},
  denied: readonly string[] = [],
  { grant, engine }: Pick<SourceReader, 'grant'> & { readonly engine?: string } = {},
) {
  const spec = drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'], ...resources },
    replication: { engine },
  });
  const source = { objects: new Map(objects.map((object) => [objectKey(object), object])), types: [] };
  const reader = archiveReader({ ...source, hidden: new Set() });
  const allowed = async <T>(type: ResourceType, read: () => Promise<T>): Promise<T> => {
    if (denied.includes(type.kind)) throw new KubeError('Forbidden', 'no right', { cluster: 'eu-west' });
    return read();
  };
  const limited: SourceReader = {
    ...reader,
    grant,
    get: (type, key, signal) => allowed(type, () => reader.get(type, key, signal)),
    list: (type, namespace, signal) => allowed(type, () => reader.list(type, namespace, signal)),
  };
  const collection = await collectFrom(spec, limited, new AbortController().signal);
  return { ...collection, keys: [...collection.included.keys()] };
}

const keysOf = (...objects: readonly KubeObject[]) => objects.map((object) => objectKey(object)).toSorted();

describe('a collection', () => {
  it.each<{ what: string; resources: Partial<DRScenarioSpec['resources']> }>([
    { what: 'labels', resources: { labelSelector: { matchLabels: labels } } },
    { what: 'kinds', resources: { includeKinds: ['Deployment'] } },
  ])(
    'selected by $what includes the objects that serve its workloads, and lists unselected objects',
    async ({ resources }) => {
      const found = await collected([web, ...ofWeb, idle, shop], resources);

      expect(found.keys).toEqual(keysOf(web, ...ofWeb, shop));
      expect([...found.chosen]).toEqual(keysOf(web));
      // Kinds that are not selected are not even listed.
      expect(found.notChosen).toEqual(resources.includeKinds === undefined ? keysOf(idle) : []);
    },
  );

  it('never includes an object that the user excludes, even if it is a dependency', async () => {
    const found = await collected([web, ...ofWeb, shop], {
      labelSelector: { matchLabels: labels },
      exclude: ['Ingress/shop/front'],
      excludeKinds: ['HorizontalPodAutoscaler'],
    });

    expect(found.keys).not.toContain('Ingress.networking.k8s.io/shop/front');
    expect(found.keys).not.toContain('HorizontalPodAutoscaler.autoscaling/shop/web');
    expect(found.keys).toContain('Service/shop/web');
  });

  it('includes the backend of a Service in another namespace, and the grant that allows the reference', async () => {
    const behind = aWorkload('Deployment', 'pay/checkout', { serviceAccountName: 'checkout' });
    const account = anObject('ServiceAccount', 'pay/checkout');
    const binding = anObject('RoleBinding', 'pay/checkout', {
      roleRef: { kind: 'Role', name: 'checkout' },
      subjects: [{ kind: 'ServiceAccount', name: 'checkout' }],
    });
    const role = anObject('Role', 'pay/checkout');
    const grant = anObject('ReferenceGrant', 'pay/from-shop', {
      apiVersion: 'gateway.networking.k8s.io/v1beta1',
      spec: {
        from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'shop' }],
        to: [{ group: '', kind: 'Service' }],
      },
    });
    const others = [aWorkload('Deployment', 'pay/other'), anObject('ConfigMap', 'pay/other')];
    const needed = [route, checkout, behind, account, binding, role, grant, shop, pay];

    const found = await collected([...needed, ...others]);

    expect(found.keys).toEqual(keysOf(...needed));
    expect(dependencyDetailsOf(found).servicesWithoutBackend).toEqual([]);
  });

  it.each([
    { namespaces: ['pay'], kept: [], missing: ['pay'] },
    { namespaces: ['shop', 'pay'], kept: [route, shop], missing: ['pay'] },
    { namespaces: ['shop'], kept: [route, shop], missing: [] },
  ])('of $namespaces has nothing from a terminating namespace', async ({ namespaces, kept, missing }) => {
    const terminating = { ...pay, metadata: { name: 'pay', deletionTimestamp: '2026-01-01T00:00:00Z' } };
    const backend = aWorkload('Deployment', 'pay/checkout');

    const found = await collected([route, shop, terminating, checkout, backend], { namespaces });

    expect(found.keys).toEqual(keysOf(...kept));
    expect(found.missingNamespaces).toEqual(missing);
  });

  it('skips forbidden dependencies and names the missing permission', async () => {
    const issuer = anObject('ClusterIssuer', 'authority', { apiVersion: 'cert-manager.io/v1' });
    const annotations = { 'cert-manager.io/cluster-issuer': 'authority' };
    const front = anObject('Ingress', 'shop/front', {
      metadata: { name: 'front', namespace: 'shop', annotations },
    });

    const found = await collected([front, shop, issuer], {}, ['ClusterIssuer', 'ClusterRole']);

    expect(found.keys).toEqual(keysOf(front, shop));
    expect(found.leftOut).toEqual([{ key: objectKey(issuer), reason: 'NotReadable' }]);
    expect(dependencyDetailsOf(found).dangling).toEqual([]);
    expect(forbiddenReadWarnings(found.forbidden, 'eu-west')).toEqual([
      `${objectKey(issuer)}, referenced by ${objectKey(front)}, cannot be read and is not in the recovery point: grant the operator's user in eu-west permission to get clusterissuers.cert-manager.io`,
    ]);
  });

  it('fails if reading a selected kind is forbidden', async () => {
    await expect(collected([web, shop], {}, ['Deployment'])).rejects.toThrow(
      'permission to list deployments',
    );
  });

  it('reports Services that are replicated without a backend', async () => {
    const found = await collected([route, checkout, shop, pay]);

    expect(found.keys).toContain('Service/pay/checkout');
    expect(dependencyDetailsOf(found).servicesWithoutBackend).toEqual(['Service/pay/checkout']);
  });
});

describe('a collection and kube-system', () => {
  const system = anObject('Namespace', 'kube-system');
  const reader = aBinding(
    'kube-system/web-auth',
    'extension-apiserver-authentication-reader',
    'shop/default',
  );
  const election = [
    aBinding('kube-system/web-leader', 'web-leader', 'shop/default'),
    anObject('Role', 'kube-system/web-leader'),
  ];
  const cluster = [system, ...COMPONENTS, ...SEALER, ...ADDED, web, shop];

  it('includes the permissions of its workloads there, and nothing else of that namespace', async () => {
    const supplied = anObject('Role', 'kube-system/extension-apiserver-authentication-reader');
    const shared = {
      ...reader,
      subjects: [
        { kind: 'ServiceAccount', namespace: 'shop', name: 'default' },
        { kind: 'ServiceAccount', name: 'sealer' },
      ],
    };

    const { keys } = await collected([...cluster, shared, supplied, ...election]);

    expect(keys).toEqual(keysOf(web, shop, reader, ...election));
    const objects = keys.map((key) => ({ key, apiVersion: '', digest: '', resourceVersion: '', bytes: 0 }));
    expect(namespacesIn({ objects })).toEqual(['shop']);
  });

  const rules = [{ scenariosIn: ['team'], namespaces: ['shop'], into: [], hooks: false, patches: false }];
  it.each([{ grant: { region: 'eu-west', namespace: 'team', rules } }, { engine: 'velero' }])(
    'reports only its own binding if it cannot copy that: %j',
    async (limits) => {
      const { keys, denied } = await collected(
        [...cluster, reader, aBinding('kube-system/pay', 'pay', 'pay/default')],
        { include: 'grant' in limits ? ['Tenant/*'] : [] },
        [],
        limits,
      );

      expect(keys).toEqual(keysOf(web, shop));
      expect(denied.map(({ object }) => object)).toEqual(keysOf(reader));
    },
  );

  it('selects what users added, but no component of the cluster, even with wildcards', async () => {
    const include = ['ClusterRole/*', 'ClusterRoleBinding/*', 'AddressPool/*', 'GlobalPolicy/*', 'Tenant/a*'];

    const { keys, leftOut } = await collected(cluster, { namespaces: ['kube-system'], include });

    expect(keys).toEqual(keysOf(system, ...SEALER, ...ADDED));
    expect(leftOut).toEqual(keysOf(...COMPONENTS).map((key) => ({ key, reason: 'ClusterOwned' })));
  });

  it.each([
    [{}, 1],
    [{ exclude: ['Deployment/kube-system/mailer'] }, 0],
    [{ includeKinds: ['Namespace'] }, 0],
  ])('warns if it selects a workload that only looks like a component: %j', async (resources, count) => {
    const mailer = aWorkload('Deployment', 'kube-system/mailer', { hostNetwork: true });

    const found = await collected([...cluster, mailer], { namespaces: ['kube-system'], ...resources });

    expect(found.keys).not.toContain(objectKey(mailer));
    expect(found.selectionWarnings).toEqual(Array(count).fill(expect.stringContaining(objectKey(mailer))));
  });

  it('records the cluster-scoped entries that it could list, with the full names of their kinds', async () => {
    const include = ['clusterrolebindings/staff-*', 'Unserved/*', 'Secret/shop/key'];

    expect((await collected(cluster, { include })).include).toEqual([
      'ClusterRoleBinding.rbac.authorization.k8s.io/staff-*',
    ]);
  });

  it('selects single objects with their dependencies, and warns about a name that matches nothing', async () => {
    const include = ['Deployment/kube-system/sealer', 'Secret/kube-system/key*', 'Tenant/typo'];

    const found = await collected(cluster, {
      namespaces: ['kube-system'],
      includeKinds: ['Namespace'],
      include,
    });

    expect(found.keys).toEqual(keysOf(system, ...SEALER));
    expect(found.selectionWarnings).toEqual([expect.stringContaining('Tenant/typo')]);
  });
});

it.each([
  { managers: ['helm'], label: 'app', isCopied: true },
  { managers: ['kubectl'], label: 'addonmanager.kubernetes.io/mode', isCopied: false },
  { managers: ['platform-operator', 'kubectl'], label: 'app', isCopied: false },
  { managers: ['kubectl-edit'], label: 'app', isCopied: false },
])(
  'copies permissions with a reserved name only if a user created them: $managers, $label',
  async ({ managers, label, isCopied }) => {
    const managedFields = managers.map((manager) => ({ manager }));
    const permissions = [
      aBinding('system:adapter', 'system:adapter', 'shop/default'),
      anObject('ClusterRole', 'system:adapter'),
      anObject('ClusterRole', 'system:named'),
      anObject('ClusterRole', 'system:unused'),
    ].map((one) => ({ ...one, metadata: { ...one.metadata, labels: { [label]: 'a' }, managedFields } }));

    const { keys } = await collected([shop, web, ...permissions], { include: ['ClusterRole/system:named'] });

    expect(keys).toEqual(keysOf(shop, web, ...(isCopied ? permissions.slice(0, 3) : [])));
  },
);
