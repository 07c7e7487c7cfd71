import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL } from '../../../api/ownership.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { objectDigest } from '../../../replication/objects/digest.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { confinedCluster } from '../../../system/kube/confined-cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { changesSince } from './divergence.ts';
import { findStrangers } from './strangers.ts';
import {
  removeDeletedLimits,
  removeDeletedObjects,
  revokedPermissions,
  staysRevoked,
} from './unfenced-leftovers.ts';

const { signal } = new AbortController();
const RBAC = 'rbac.authorization.k8s.io';
const KINDS = {
  '': ['Namespace'],
  [RBAC]: ['ClusterRole', 'ClusterRoleBinding'],
  'apiextensions.k8s.io': ['CustomResourceDefinition'],
  'storage.k8s.io': ['StorageClass'],
  'example.com': ['Tenant', 'ClusterIssuer'],
};
const include = Object.entries(KINDS).flatMap(([group, kinds]) =>
  kinds.map((kind) => `${kind}${group && `.${group}`}/*`),
);
const scenario = { namespace: 'dr', name: 'shop' };
const namespaces = ['shop'];
const [BEFORE, MOVED_AT, AFTER] = ['2030-01-01T00:00:00Z', '2030-01-02T00:00:00Z', '2030-01-03T00:00:00Z'];
const ours = { labels: { [SCENARIO_LABEL]: 'dr.shop' } };

function anObject(kind: string, name: string, metadata: object = ours): KubeObject {
  const [group] = Object.entries(KINDS).find(([, kinds]) => kinds.includes(kind)) ?? [];
  return {
    apiVersion: group ? `${group}/v1` : 'v1',
    kind,
    metadata: { name, creationTimestamp: BEFORE, ...metadata },
  };
}

const aBinding = (name: string, users: readonly string[], metadata: object = ours): KubeObject => ({
  ...anObject('ClusterRoleBinding', name, metadata),
  roleRef: { kind: 'ClusterRole', name: 'view' },
  subjects: users.map((user) => ({ kind: 'User', name: user })),
});

const pointOf = (objects: readonly KubeObject[], more: Partial<PointManifest> = {}) => ({
  digest: '',
  object: (key: string) => objects.find((object) => objectKey(object) === key),
  manifest: {
    ...manifestOf({ units: [] }),
    capturedAt: MOVED_AT,
    include,
    objects: objects.map((object) => ({
      key: objectKey(object),
      apiVersion: object.apiVersion,
      digest: objectDigest(object),
      resourceVersion: '',
      bytes: 0,
    })),
    ...more,
  },
});

function aRegion(...objects: readonly KubeObject[]) {
  const region = memoryCluster('eu-west', KINDS);
  region.put(...objects);
  return region;
}

describe('an object that the returning application no longer has', () => {
  async function returnWithout(object: KubeObject, more: Partial<PointManifest> = {}, departed = [object]) {
    const { cluster, objects } = aRegion(object);
    const back = { point: pointOf([], more), departed: pointOf(departed).manifest, namespaces };
    const notes = await removeDeletedObjects({ cluster, scenario }, back, signal);
    return { remains: objects.has(objectKey(object)), isNamed: notes.join().includes(objectKey(object)) };
  }

  test.each([
    ['a binding of users', aBinding('a', ['ann'])],
    ["a binding of the application's ServiceAccount", aBinding('a', ['system:serviceaccount:shop:web'])],
    ['a custom resource', anObject('Tenant', 'a')],
    ['a ClusterRole', anObject('ClusterRole', 'a')],
  ])('is deleted if it is %s, even if only its label shows that it was there', async (_, object) => {
    expect(await returnWithout(object)).toEqual({ remains: false, isNamed: false });
    expect(await returnWithout(object, {}, [])).toEqual({ remains: false, isNamed: false });
  });

  test.each([
    ["the cluster's own", aBinding('a', ['ann'], {})],
    ["another scenario's", aBinding('a', ['ann'], { labels: { [SCENARIO_LABEL]: 'dr.other' } })],
    ["a binding of another application's ServiceAccount", aBinding('a', ['system:serviceaccount:ci:deploy'])],
    ['held by a finalizer', anObject('Tenant', 'a', { ...ours, finalizers: ['example.com/cloud'] })],
    ...['Namespace', 'CustomResourceDefinition', 'StorageClass', 'ClusterIssuer'].map(
      (kind): [string, KubeObject] => [`a ${kind}`, anObject(kind, 'a')],
    ),
  ])('remains and is named if it is %s', async (_, object) => {
    expect(await returnWithout(object)).toEqual({ remains: true, isNamed: true });
  });

  test.each([
    ['a', 'ann', false],
    ['a', 'system:serviceaccount:shop:web', false],
    ['a', 'system:serviceaccount:ci:deploy', true],
    ['admin', 'ann', false],
    ['admin', 'system:serviceaccount:ci:deploy', true],
    ['view', 'system:serviceaccount:ci:deploy', false],
  ])('is a ClusterRole, and %s is bound to %s: it remains is %s', async (name, user, remains) => {
    const aggregating = (role: string, from: string) => ({
      ...anObject('ClusterRole', role, { labels: { part: role } }),
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: from } }] },
    });
    const role = anObject('ClusterRole', 'a', { labels: { ...ours.labels, part: 'a' } });
    const binding = { ...aBinding('b', [user], {}), roleRef: { kind: 'ClusterRole', name } };
    const { cluster, objects } = aRegion(
      role,
      aggregating('edit', 'a'),
      aggregating('admin', 'edit'),
      binding,
    );
    const back = { point: pointOf([]), departed: pointOf([role]).manifest, namespaces };

    const notes = await removeDeletedObjects({ cluster, scenario }, back, signal);

    expect([objects.has(objectKey(role)), notes.length > 0]).toEqual([remains, remains]);
  });

  const role = anObject('ClusterRole', 'a');
  const roleRef = { kind: 'ClusterRole', name: 'a' };

  test.each([
    ['system:serviceaccounts', {}, true],
    ['system:authenticated', {}, true],
    ['developers', {}, false],
    ['system:authenticated', ours, false],
  ])('is a ClusterRole of the group %s, bound with %j: it remains is %s', async (name, metadata, remains) => {
    const binding = { ...aBinding('b', [], metadata), roleRef, subjects: [{ kind: 'Group', name }] };
    const { cluster, objects } = aRegion(role, binding);
    const back = { point: pointOf([]), departed: pointOf([role]).manifest, namespaces };

    await removeDeletedObjects({ cluster, scenario }, back, signal);

    expect(objects.size).toBe(remains ? 2 : Number(metadata !== ours));
  });

  test('remains if it is a ClusterRole that is bound in a namespace which the team may not read', async () => {
    const binding = {
      ...aBinding('b', ['system:serviceaccount:ci:deploy'], { namespace: 'ci' }),
      kind: 'RoleBinding',
      roleRef,
    };
    const { cluster: all, objects } = aRegion(role, binding);
    const list: Cluster['list'] = async (type, options) => {
      const found = await all.list(type, options, signal);
      return { ...found, items: found.items.filter((one) => options.keep?.(one) !== false) };
    };
    const rules = [{ scenariosIn: ['dr'], namespaces, into: namespaces, hooks: false, patches: false }];
    const grant = { region: 'eu-west', namespace: 'dr', rules };
    const cluster = confinedCluster({ ...all, list }, grant, ['dr.shop']);
    const back = { point: pointOf([]), departed: pointOf([role]).manifest, namespaces };

    await removeDeletedObjects({ cluster, scenario }, back, signal);

    expect(objects.has(objectKey(role))).toBe(true);
  });

  test('remains if the scenario no longer includes it, or excludes it', async () => {
    const object = anObject('Tenant', 'a');
    const leftOut = [{ key: objectKey(object), reason: 'ExcludedByUser' }];

    expect(await returnWithout(object, { include: [] })).toEqual({ remains: true, isNamed: true });
    expect(await returnWithout(object, { leftOut })).toEqual({ remains: true, isNamed: false });
  });

  test('does not hold up the move if the cluster denies its deletion', async () => {
    const object = anObject('Tenant', 'a');
    const remove = () => Promise.reject(new KubeError('Forbidden', 'denied', { cluster: 'eu-west' }));
    const cluster = { ...aRegion(object).cluster, remove };

    expect(
      await removeDeletedObjects(
        { cluster, scenario },
        { point: pointOf([]), departed: undefined, namespaces },
        signal,
      ),
    ).toEqual([expect.stringContaining(objectKey(object))]);
  });
});

describe('permissions that were revoked in the fenced region', () => {
  const [deleted, reduced, extended] = [
    aBinding('a', ['ann']),
    aBinding('b', ['ann', 'bob']),
    aBinding('c', ['ann']),
  ];
  const back = {
    departed: pointOf([deleted, reduced, extended]).manifest,
    point: pointOf([deleted, reduced, aBinding('c', ['ann', 'bob']), aBinding('new', ['ann'])]),
  };

  test('are told apart from those that were granted in the active region', async () => {
    const { cluster } = aRegion(anObject('Namespace', 'kube-system'), aBinding('b', ['ann']), extended);

    expect(await revokedPermissions(cluster, back, signal)).toEqual([objectKey(deleted), objectKey(reduced)]);
  });

  test("stay revoked in a failover, unless the application's ServiceAccounts have them", () => {
    const bound = (name: string, namespace: string) => ({
      ...anObject('ClusterRoleBinding', name),
      roleRef: { kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace }],
    });
    const own = [anObject('ClusterRole', 'own'), bound('own', 'shop')];
    const others = [anObject('ClusterRole', 'unbound'), anObject('ClusterRole', 'ci'), bound('ci', 'ci')];
    const point = pointOf([...own, ...others]);

    expect([...own, ...others].filter((one) => staysRevoked(objectKey(one), { point, namespaces }))).toEqual(
      others,
    );
  });

  test('are not assumed for a rebuilt cluster', async () => {
    const { cluster } = aRegion(anObject('Namespace', 'kube-system', { creationTimestamp: AFTER }));

    expect(await revokedPermissions(cluster, back, signal)).toEqual([]);
  });

  test('are unreplicated changes', async () => {
    const live = [aBinding('b', ['ann']), extended];
    const place = { cluster: aRegion(...live).cluster, namespaces };

    expect(
      await changesSince(pointOf([deleted, reduced, extended]), pointOf(live).manifest, place, signal),
    ).toMatchObject([
      { key: objectKey(reduced), change: 'Changed' },
      { key: objectKey(deleted), change: 'Deleted' },
    ]);
  });
});

test("strangers are the recovery cluster's own objects and the leftovers of earlier moves", async () => {
  const own = [
    anObject('Namespace', 'shop', {}),
    aBinding('restored', ['ann']),
    aBinding('identical', ['ann'], {}),
    aBinding('added-since', ['ann'], { creationTimestamp: AFTER }),
  ];
  const others = [
    aBinding('developers', ['dev'], {}),
    aBinding('wider', ['ann', 'dev'], {}),
    aBinding('revoked', ['ann']),
  ];
  const restored = pointOf(['restored', 'identical', 'wider'].map((name) => aBinding(name, ['ann'])));
  const arrival = {
    scenario,
    active: { region: 'eu-north', namespaces },
    arrivedAt: MOVED_AT,
    policy: 'Identical' as const,
  };
  const strangers = (point: typeof restored | undefined) =>
    findStrangers(
      aRegion(...own, ...others).cluster,
      pointOf([...own, ...others]).manifest,
      { ...arrival, restored: point },
      signal,
    );

  expect(await strangers(restored)).toEqual(others.map((object) => objectKey(object)));
  // After `kubectl dr open`, the label is the only evidence.
  expect(await strangers(undefined)).not.toContain(objectKey(aBinding('restored', [])));
});

test.each([
  [{}, ['own', 'kept']],
  [{ excludeKinds: ['ResourceQuota'] }, ['own', 'kept', 'deleted']],
])('a restored quota goes once the source has deleted it (%o)', async (selection, left) => {
  const restored = { ...ours, annotations: { [RECOVERY_POINT_ANNOTATION]: 'earlier' } };
  const quota = (name: string, metadata: object) =>
    anObject('ResourceQuota', name, { namespace: 'shop', ...metadata });
  const { cluster, put, objects } = memoryCluster('eu-north', { '': ['ResourceQuota', 'LimitRange'] });
  put(quota('own', ours), quota('kept', restored), quota('deleted', restored));
  const back = { point: pointOf([quota('kept', {})]), namespaces };

  await removeDeletedLimits({ cluster, scenario }, back, { namespaces, ...selection }, signal);

  expect([...objects.values()].map(({ metadata }) => metadata.name)).toEqual(left);
});
