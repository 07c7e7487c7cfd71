import { describe, expect, it } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import { graph, secret, using } from '../../../../test/support/graph/shop-objects.ts';
import { anObject, aWorkload, controlledBy } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { objectKey } from '../../../api/object.ts';
import { buildGraph } from '../ordering/order.ts';
import { omissionChecker } from '../selection/omitted-objects.ts';

const database = anObject('Database', 'shop/db', { apiVersion: 'tools.example/v1' });
const DATABASE = 'Database.tools.example/shop/db';
const byDatabase = { metadata: controlledBy(database) };
const password = anObject('Secret', 'shop/password', byDatabase);
const owned = (workload: KubeObject, owner = database): KubeObject => ({
  ...workload,
  metadata: { ...workload.metadata, ...controlledBy(owner) },
});

const appliedIn = (objects: readonly KubeObject[], infer = true) =>
  graph(objects, [], infer).units.flatMap((unit) => unit.objects);

describe('state that is applied before its custom resource', () => {
  const set = owned(
    aWorkload('StatefulSet', 'shop/db', {
      containers: [{ env: [{ valueFrom: { secretKeyRef: { name: 'own' } } }] }],
    }),
  );
  const claiming: KubeObject = {
    ...set,
    spec: { ...(set['spec'] as object), volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  };
  const backup = anObject('Backup', 'shop/nightly', { apiVersion: 'tools.example/v1', ...byDatabase });
  const rows: readonly { what: string; state: KubeObject; otherObjects?: readonly KubeObject[] }[] = [
    { what: 'a Secret that it owns', state: password },
    { what: 'a ConfigMap that it owns', state: anObject('ConfigMap', 'shop/settings', byDatabase) },
    { what: 'a PVC that it owns', state: anObject('PersistentVolumeClaim', 'shop/data', byDatabase) },
    {
      what: 'a PVC that its StatefulSet adopts',
      state: anObject('PersistentVolumeClaim', 'shop/data-db-0'),
      otherObjects: [claiming],
    },
    {
      what: 'a Secret without an owner that its StatefulSet uses',
      state: secret('own'),
      otherObjects: [owned(aWorkload('StatefulSet', 'shop/db', using('own')))],
    },
    {
      what: 'a Secret of a resource that its operator creates',
      state: anObject('Secret', 'shop/key', { metadata: controlledBy(backup) }),
      otherObjects: [backup],
    },
  ];

  it.each(rows)('includes $what', ({ state, otherObjects = [] }) => {
    const applied = appliedIn([database, state, ...otherObjects]);

    expect(applied[0]).toMatch(new RegExp(`^${state.kind}/shop/${state.metadata.name}$`));
    expect(applied[1]).toBe(DATABASE);
  });

  it('does not make its other users wait for the custom resource', () => {
    const api = aWorkload('Deployment', 'shop/api', using('password'));

    const { units, edges } = graph([database, password, api]);

    expect(units.map(({ id }) => id)).toEqual(['Secret/shop/password', 'Deployment.apps/shop/api', DATABASE]);
    expect(edges.map(({ from, to }) => `${from} waits for ${to}`)).toEqual(
      [
        `${DATABASE} waits for Secret/shop/password`,
        'Deployment.apps/shop/api waits for Secret/shop/password',
      ].toSorted(),
    );
  });

  it('comes first even without inference, like owners', () => {
    expect(appliedIn([database, password], false)).toEqual(['Secret/shop/password', DATABASE]);
  });
});

describe('objects that still come after their owner', () => {
  it('include every other child of a custom resource', () => {
    const service = anObject('Service', 'shop/db', byDatabase);

    expect(appliedIn([service, database])).toEqual([DATABASE, 'Service/shop/db']);
  });

  it('include the Secret of a SealedSecret, whose controller rejects one that it does not own yet', () => {
    const sealed = anObject('SealedSecret', 'shop/pw', { apiVersion: 'bitnami.com/v1alpha1' });
    const opened = anObject('Secret', 'shop/pw', { metadata: controlledBy(sealed) });

    expect(appliedIn([opened, sealed])).toEqual(['SealedSecret.bitnami.com/shop/pw', 'Secret/shop/pw']);
  });

  it('include a token whose ServiceAccount the operator creates', () => {
    const account = anObject('ServiceAccount', 'shop/db', byDatabase);
    const token = anObject('Secret', 'shop/token', {
      type: 'kubernetes.io/service-account-token',
      metadata: { ...controlledBy(database), annotations: { 'kubernetes.io/service-account.name': 'db' } },
    });

    expect(appliedIn([token, account, database])).toEqual([
      DATABASE,
      'ServiceAccount/shop/db',
      'Secret/shop/token',
    ]);
  });
});

it('objects that control each other in a cycle are not treated as operator state', () => {
  const one = anObject('ConfigMap', 'shop/one', {
    metadata: controlledBy(anObject('ConfigMap', 'shop/two')),
  });
  const two = anObject('ConfigMap', 'shop/two', { metadata: controlledBy(one) });

  expect(appliedIn([one, two])).toHaveLength(2);
});

const PVC = 'PersistentVolumeClaim';
const custom = (kind: string, group: string, more: object = {}) =>
  anObject(kind, 'shop/db', { apiVersion: `${group}/v1`, ...more });
const labelled = (kind: string, labels: Record<string, string>) =>
  anObject(kind, 'shop/x', { metadata: { labels } });
const ownedBy = ({ apiVersion, kind, metadata: { name } }: KubeObject) => ({
  metadata: { ownerReferences: [{ apiVersion, kind, name, uid: 'owner', controller: false }] },
});
const awaitedBy = (first: KubeObject, ...others: readonly KubeObject[]) =>
  references([first, ...others], { infer: true }).edges.flatMap(({ from, to }) =>
    from === objectKey(first) ? to : [],
  );

describe('state without a controlling owner', () => {
  const kafka = custom('Kafka', 'kafka.strimzi.io');
  const inKafka = { 'strimzi.io/cluster': 'db' };
  const pool = anObject('KafkaNodePool', 'shop/brokers', {
    apiVersion: kafka.apiVersion,
    metadata: { labels: inKafka },
  });
  const elastic = custom('Elasticsearch', 'elasticsearch.k8s.elastic.co');
  const zalando = custom('postgresql', 'acid.zalan.do');
  const spilo = { application: 'spilo', 'cluster-name': 'db' };
  const release = {
    'app.kubernetes.io/instance': 'db',
    'app.kubernetes.io/managed-by': 'Helm',
    'helm.sh/chart': 'db-1',
  };
  const percona = custom('PerconaXtraDBCluster', 'pxc.percona.com', { metadata: { labels: release } });

  it.each<[string, KubeObject, KubeObject]>([
    ["Strimzi's CA", kafka, anObject('Secret', 'shop/ca', ownedBy(kafka))],
    ["Strimzi's PVC", kafka, labelled(PVC, inKafka)],
    ["Strimzi's node pool", kafka, pool],
    ["ECK's PVC", elastic, anObject(PVC, 'shop/x', ownedBy(elastic))],
    ["ECK's password", elastic, labelled('Secret', { 'eck.k8s.elastic.co/owner-name': 'db' })],
    ["Zalando's password", zalando, labelled('Secret', spilo)],
    [
      "Percona's labelled password",
      percona,
      labelled('Secret', { ...release, 'app.kubernetes.io/managed-by': 'percona' }),
    ],
    ["Percona's password with the default name", percona, secret('db-secrets')],
    ['a Secret that the spec names', { ...database, spec: { secrets: { users: 'x' } } }, secret('x')],
    [
      "cert-manager's key",
      custom('Certificate', 'cert-manager.io'),
      anObject('Secret', 'shop/x', {
        metadata: { annotations: { 'cert-manager.io/certificate-name': 'db' } },
      }),
    ],
  ])('%s comes before the resource', (_, resource, state) => {
    expect(awaitedBy(resource, state)).toEqual([objectKey(state)]);
    expect(awaitedBy(state, resource)).toEqual([]);
  });

  it.each<[string, KubeObject, KubeObject]>([
    ['another cluster', kafka, labelled(PVC, { 'strimzi.io/cluster': 'other' })],
    ['another namespace', kafka, anObject(PVC, 'blog/x', { metadata: { labels: inKafka } })],
    ['the same chart', percona, labelled(PVC, release)],
    [
      'a monitored application',
      custom('ServiceMonitor', 'monitoring.coreos.com'),
      labelled(PVC, { app: 'db' }),
    ],
    [
      'a deployer',
      custom('Kustomization', 'kustomize.toolkit.fluxcd.io'),
      labelled(PVC, { 'kustomize.toolkit.fluxcd.io/name': 'db' }),
    ],
  ])('a PVC of %s is not waited for', (_, resource, pvc) => {
    expect(awaitedBy(resource, pvc)).toEqual([]);
  });

  it.each([
    ['without an owner', {}, ['RoleBinding.rbac.authorization.k8s.io/shop/member']],
    ['that it owns', ownedBy(zalando), ['ClusterRole.rbac.authorization.k8s.io/member']],
  ])("a resource waits for the role behind its Pods' binding %s", (_, owner, awaited) => {
    const apiVersion = 'rbac.authorization.k8s.io/v1';
    const set = aWorkload('StatefulSet', 'shop/db', { serviceAccountName: 'member' });
    const objects = [
      { ...set, metadata: { ...set.metadata, labels: spilo } },
      anObject('ClusterRole', 'member', { apiVersion }),
      anObject('RoleBinding', 'shop/member', {
        apiVersion,
        roleRef: { kind: 'ClusterRole', name: 'member' },
        subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'member' }],
        ...owner,
      }),
    ];

    expect(awaitedBy(zalando, ...objects)).toEqual(awaited);
  });

  it('is found through an owner that only a label ties to the resource', () => {
    const shard = anObject('Shard', 'shop/a', {
      apiVersion: database.apiVersion,
      metadata: { labels: { cluster: 'db' } },
    });

    expect(awaitedBy(database, shard, anObject(PVC, 'shop/x', ownedBy(shard)))).toEqual([`${PVC}/shop/x`]);
  });

  it('is found through a Pod that is not replicated', () => {
    const spec = { containers: [{}], volumes: [{ persistentVolumeClaim: { claimName: 'x' } }] };
    const pod = anObject('Pod', 'shop/db-0', { ...byDatabase, spec });

    expect(buildGraph([database, anObject(PVC, 'shop/x')], [], true, [], undefined, [pod])).toMatchObject({
      graph: { units: [{ objects: [`${PVC}/shop/x`, DATABASE] }] },
    });
  });

  it('does not include the objects that the operator must create itself', () => {
    const podSet = custom('StrimziPodSet', 'core.strimzi.io', ownedBy(pool));

    expect(omissionChecker(new Map())(podSet)).toBe('GeneratedByController');
    expect(awaitedBy(labelled('Service', spilo), zalando)).toEqual([objectKey(zalando)]);
  });
});

it('applies a Secret before the workload that owns it, even if no Pod mounts it', () => {
  const operator = aWorkload('Deployment', 'shop/operator');
  const ca = anObject('Secret', 'shop/ca', { metadata: controlledBy(operator) });

  expect(appliedIn([operator, ca])).toEqual([objectKey(ca), objectKey(operator)]);
});

it.each([true, false])(
  'applies a PVC before the StatefulSet that owns it, without a cycle (infer: %s)',
  (infer) => {
    const set = aWorkload(
      'StatefulSet',
      'shop/db',
      {},
      { volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    );
    const pvc = anObject('PersistentVolumeClaim', 'shop/data-db-0', { metadata: controlledBy(set) });

    // In a unit of its own, a PVC that binds on first use would never become ready.
    expect(graph([set, pvc], [], infer)).toMatchObject({
      units: [{ objects: [objectKey(pvc), objectKey(set)] }],
      edges: [],
    });
    expect(appliedIn([owned(set), pvc, database], infer)).toEqual([objectKey(pvc), DATABASE, objectKey(set)]);
  },
);
