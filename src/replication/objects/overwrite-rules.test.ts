import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import type { Fields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { boundedName, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { Adoption } from '../../domain/graph/gitops/adoption.ts';
import { prepare } from '../restore/prepare.ts';
import { type Decision, decide, type OwnershipContext } from './overwrite-rules.ts';

const shop = { namespace: 'dr', name: 'shop', uid: 'u1' };

function make(kind: string, name: string, rest: object = {}, metadata: object = {}): KubeObject {
  const apiVersion = kind.startsWith('Cluster') ? 'rbac.authorization.k8s.io/v1' : 'v1';
  return { apiVersion, kind, metadata: { name, namespace: 'shop', ...metadata }, ...rest };
}
const clusterWide = (object: KubeObject): KubeObject => {
  const { namespace: _, ...metadata } = object.metadata;
  return { ...object, metadata };
};
const ours = (object: KubeObject, label = scenarioLabel(shop)): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { [SCENARIO_LABEL]: label } },
});

test('a missing object is created', () => {
  expect(decide(make('ConfigMap', 'web'), undefined, shop)).toEqual({ kind: 'create' });
});

test('an object that Antipode owns is updated', () => {
  const existing = ours(make('ConfigMap', 'web'));
  expect(decide(make('ConfigMap', 'web'), existing, shop)).toEqual({ kind: 'update', existing });
});

test('a Service of another owner or scenario is foreign, even if it is identical', () => {
  const captured = make('Service', 'web', { spec: { ports: [{ port: 80 }] } });
  expect(decide(captured, captured, shop)).toEqual({ kind: 'foreign', owner: { kind: 'user' } });
  expect(decide(captured, ours(captured, 'dr.other'), shop)).toEqual({
    kind: 'foreign',
    owner: { kind: 'scenario', name: 'dr.other' },
  });
});

test('a terminating object is waited for, whoever owns it', () => {
  const going = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  expect(decide(make('Secret', 'a'), make('Secret', 'a', {}, going), shop).kind).toBe('being-deleted');
  const namespace = clusterWide(make('Namespace', 'shop', {}, going));
  expect(decide(namespace, ours(namespace), shop).kind).toBe('being-deleted');
});

test('an existing namespace of another owner is used unchanged', () => {
  const captured = clusterWide(make('Namespace', 'shop', {}, { labels: { team: 'shop' } }));
  const existing = clusterWide(make('Namespace', 'shop', {}, { labels: { quota: 'small' } }));
  expect(decide(captured, existing, shop)).toEqual({ kind: 'accept', existing });
});

test('an existing quota is used unchanged, and so is an identical NetworkPolicy', () => {
  const quota = (cpu: string) => make('ResourceQuota', 'small', { spec: { hard: { cpu } } });
  const policy = (app: string) => ({
    ...make('NetworkPolicy', 'web', { spec: { podSelector: { app } } }),
    apiVersion: 'networking.k8s.io/v1',
  });
  expect(decide(quota('4'), quota('2'), shop)).toMatchObject({
    kind: 'accept',
    note: expect.stringContaining('spec.hard.cpu'),
  });
  expect(decide(policy('web'), policy('web'), shop).kind).toBe('accept');
  expect(decide(policy('web'), policy('all'), shop).kind).toBe('foreign');
});

test('objects that every cluster creates automatically are never foreign', () => {
  const account = make('ServiceAccount', 'default', { imagePullSecrets: [{ name: 'registry' }] });
  expect(decide(account, make('ServiceAccount', 'default'), shop).kind).toBe('complement');
  expect(
    decide(make('ConfigMap', 'kube-root-ca.crt'), make('ConfigMap', 'kube-root-ca.crt'), shop).kind,
  ).toBe('accept');
  const view = clusterWide(
    make('ClusterRole', 'view', {}, { labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } }),
  );
  expect(decide(view, { ...view, rules: [] }, shop).kind).toBe('accept');
});

/** Written by these managers, and owned. */
const managedBy = (managers: readonly string[], kind = 'Secret', rest: object = {}): KubeObject =>
  make(kind, 'web', rest, { managedFields: managers.map((manager) => ({ manager, operation: 'Update' })) });
const database: KubeObject = {
  apiVersion: 'tools.example/v1',
  kind: 'Database',
  metadata: { name: 'guests', namespace: 'shop' },
};
const bundle: KubeObject = { apiVersion: 'trust.example/v1', kind: 'Bundle', metadata: { name: 'ca' } };
const mesh = managedBy(['mesh'], 'ConfigMap');

interface Row {
  readonly existing: KubeObject;
  readonly known?: OwnershipContext;
  readonly decided: Decision['kind'];
}

describe('a namespaced object that Antipode does not own', () => {
  test.each<[string, Row]>([
    [
      'is accepted when a controller created it from a restored object',
      { existing: managedBy(['database-operator']), known: { owners: [ours(database)] }, decided: 'accept' },
    ],
    [
      'is accepted when a restored object is further up its owner chain',
      { existing: managedBy(['issuer']), known: { owners: [database, ours(database)] }, decided: 'accept' },
    ],
    [
      'is foreign when its owner was not restored, whatever its name',
      { existing: managedBy(['database-operator']), known: { owners: [database] }, decided: 'foreign' },
    ],
    [
      'is accepted without an owner when it names a restored object and the same controller created both copies',
      {
        existing: managedBy(['issuer']),
        known: { named: [ours(database)], managers: ['issuer'] },
        decided: 'accept',
      },
    ],
    [
      'is accepted by the named object alone when the point records no field managers',
      { existing: managedBy(['issuer']), known: { named: [ours(database)] }, decided: 'accept' },
    ],
    [
      'is foreign when it names a restored object but a user created it',
      { existing: managedBy(['kubectl-create']), known: { named: [ours(database)] }, decided: 'foreign' },
    ],
    [
      'is foreign when it names a restored object but a user created the source copy',
      {
        existing: managedBy(['issuer']),
        known: { named: [ours(database)], managers: ['helm'] },
        decided: 'foreign',
      },
    ],
    [
      'is accepted when its controller created the same name in other namespaces',
      { existing: mesh, known: { sameNameObjects: [mesh], managers: ['mesh'] }, decided: 'accept' },
    ],
    [
      'is also accepted when it has a cluster-scoped owner',
      { existing: mesh, known: { owners: [bundle], sameNameObjects: [mesh] }, decided: 'accept' },
    ],
    [
      'is accepted when it is a bare ServiceAccount that other namespaces also have',
      {
        existing: make('ServiceAccount', 'web'),
        known: { sameNameObjects: [make('ServiceAccount', 'web')] },
        decided: 'accept',
      },
    ],
    [
      'is foreign when it is a bare ServiceAccount but a user created the source copy',
      {
        existing: make('ServiceAccount', 'web'),
        known: { sameNameObjects: [make('ServiceAccount', 'web')], managers: ['helm'] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when another controller created the same name in other namespaces',
      { existing: mesh, known: { sameNameObjects: [managedBy(['other'], 'ConfigMap')] }, decided: 'foreign' },
    ],
    [
      'is foreign when a user created it and the copies in other namespaces',
      {
        existing: managedBy(['argocd-controller'], 'ConfigMap'),
        known: { sameNameObjects: [managedBy(['argocd-controller'], 'ConfigMap')] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when a controller only modified user-created objects, here and in other namespaces',
      {
        existing: managedBy(['helm', 'mesh'], 'ConfigMap'),
        known: { sameNameObjects: [managedBy(['helm', 'mesh'], 'ConfigMap')] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when it is a PVC, even though one controller creates all of them',
      {
        existing: managedBy(['kube-controller-manager'], 'PersistentVolumeClaim'),
        known: { sameNameObjects: [managedBy(['kube-controller-manager'], 'PersistentVolumeClaim')] },
        decided: 'foreign',
      },
    ],
    [
      'is accepted in an unused namespace when its controller also created the source copy',
      { existing: mesh, known: { isPrepared: true, managers: ['mesh'] }, decided: 'accept' },
    ],
    [
      'is accepted in an unused namespace when both copies are bare ServiceAccounts',
      { existing: make('ServiceAccount', 'web'), known: { isPrepared: true }, decided: 'accept' },
    ],
    [
      'is foreign when it is a bare ServiceAccount in a namespace that another application uses',
      { existing: make('ServiceAccount', 'web'), known: { isPrepared: false }, decided: 'foreign' },
    ],
    [
      'is foreign in an unused namespace when the creator of the source copy is unknown',
      { existing: mesh, known: { isPrepared: true }, decided: 'foreign' },
    ],
    [
      'is foreign in an unused namespace when a user created it',
      {
        existing: managedBy(['kubectl-create'], 'ConfigMap'),
        known: { isPrepared: true, managers: ['kubectl-create'] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when it belongs to a resource in the target, even if its controller created the same name elsewhere',
      { existing: mesh, known: { named: [database], sameNameObjects: [mesh] }, decided: 'foreign' },
    ],
  ])('%s', (_, { existing, known, decided }) => {
    expect(
      decide({ ...existing, metadata: { name: 'web', namespace: 'shop' } }, existing, shop, known).kind,
    ).toBe(decided);
  });

  test('gets a note for a regenerated password, but not for a certificate or identical data', () => {
    const there = (type: string) => managedBy(['operator'], 'Secret', { type, data: { key: 'bmV3' } });
    const known = { owners: [ours(database)] };
    const noteOf = (type: string, key: string) => {
      const decided = decide(make('Secret', 'web', { type, data: { key } }), there(type), shop, known);
      return decided.kind === 'accept' ? decided.note : decided.kind;
    };
    expect(noteOf('Opaque', 'b2xk')).toContain('restored data may still need');
    expect(noteOf('Opaque', 'bmV3')).toBeUndefined();
    expect(noteOf('kubernetes.io/tls', 'b2xk')).toBeUndefined();
  });

  test('is reported with its owner', () => {
    const ownerOf = (existing: KubeObject, known: OwnershipContext = {}) => {
      const decided = decide(existing, existing, shop, known);
      return decided.kind === 'foreign' ? decided.owner : undefined;
    };
    expect(ownerOf(managedBy(['helm']))).toEqual({ kind: 'user' });
    expect(ownerOf(managedBy(['operator']))).toEqual({ kind: 'controller', name: 'operator' });
    expect(ownerOf(managedBy(['operator']), { owners: [database] })).toEqual({
      kind: 'controller',
      name: 'Database guests',
    });
  });
});

test('a written object records its scenario, its recovery point and its owners in the target', () => {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'root', uid: 'source-uid', controller: true };
  const lost = { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'other-uid' };
  const captured = make(
    'Secret',
    'db',
    { data: { p: 'eA==' } },
    { ownerReferences: [owner, lost], uid: 'x' },
  );
  const owners = [
    { owner, uid: 'target-uid' },
    { owner: lost, uid: undefined },
  ];
  const { object, lostOwners } = prepare(captured, owners, shop, manifestOf({ name: 'dr-shop-1' }));
  expect(object).toEqual({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: 'db',
      namespace: 'shop',
      labels: { 'antipode.dev/scenario': 'dr.shop' },
      annotations: { 'antipode.dev/recovery-point': 'dr-shop-1', 'antipode.dev/source-uid': 'x' },
      ownerReferences: [{ ...owner, uid: 'target-uid' }],
    },
    data: { p: 'eA==' },
  });
  expect(lostOwners).toEqual([lost]);
});

test('no uid of the source is ever written', () => {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'root', uid: 'source-uid' };
  const captured = make('Secret', 'db', {}, { ownerReferences: [owner] });
  const { object } = prepare(captured, [], shop, manifestOf({ name: 'dr-shop-1' }));
  expect(JSON.stringify(object)).not.toContain('uid');
});

test('scenario labels are valid and distinct, however long the names', () => {
  const long = { namespace: 'n'.repeat(63), name: 's'.repeat(253) };
  const label = scenarioLabel(long);
  expect(label.length).toBeLessThanOrEqual(63);
  expect(label).toMatch(/^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/);
  expect(scenarioLabel({ ...long, name: `${'s'.repeat(252)}t` })).not.toBe(label);
  expect(boundedName('a.b', 63)).toBe('a.b');
});

describe('adoption rules', () => {
  const objectOf = (kind: string, value: string, metadata: Fields = {}): KubeObject => ({
    apiVersion: kind === 'Deployment' ? 'apps/v1' : 'v1',
    kind,
    metadata: { namespace: 'shop', name: 'a', ...metadata },
    spec: { value },
  });
  const flux = (name: string) => ({ labels: { 'kustomize.toolkit.fluxcd.io/name': name } });
  const ofScenario = (annotations: Fields = {}) => ({
    labels: { 'antipode.dev/scenario': 'dr.other' },
    annotations,
  });
  const SAME_SOURCE = { 'antipode.dev/source-uid': 'uid-1' };
  const OWNED = {
    ownerReferences: [{ apiVersion: 'a.io/v1', kind: 'A', name: 'a', uid: '1', controller: true }],
  };
  const WHOLE = { fenced: { namespaces: ['shop'] } };
  const SHARED = {
    fenced: { namespaces: ['shop'], members: [] },
    selector: { matchLabels: { app: 'shop' } },
  };
  const PVC = 'PersistentVolumeClaim';

  test.each<[string, KubeObject, Partial<Adoption>, OwnershipContext, string]>([
    ['an identical Secret', objectOf('Secret', 'new'), {}, {}, 'accept'],
    ['a different Secret of the same deployer', objectOf('Secret', 'old', flux('shop')), {}, {}, 'foreign'],
    ['an identical Deployment beside other Pods', objectOf('Deployment', 'new'), {}, {}, 'foreign'],
    [
      'an identical Deployment in an unused namespace',
      objectOf('Deployment', 'new'),
      {},
      { isPrepared: true },
      'adopt',
    ],
    ['a tracked Deployment', objectOf('Deployment', 'old', flux('shop')), { policy: 'Tracked' }, {}, 'adopt'],
    [
      "another deployer's Deployment",
      objectOf('Deployment', 'old', flux('staging')),
      { policy: 'Tracked' },
      {},
      'foreign',
    ],
    [
      'a dependency in another namespace, with All',
      objectOf('Deployment', 'old'),
      { policy: 'All', namespaces: ['other'] },
      {},
      'foreign',
    ],
    ['any Deployment, with All', objectOf('Deployment', 'old'), { policy: 'All' }, {}, 'adopt'],
    [
      "a controller's Deployment, with All",
      objectOf('Deployment', 'old', OWNED),
      { policy: 'All' },
      {},
      'foreign',
    ],
    [
      "another scenario's Deployment, with All",
      objectOf('Deployment', 'old', ofScenario()),
      { policy: 'All' },
      {},
      'foreign',
    ],
    ['anything in a wholly fenced namespace', objectOf('Secret', 'old'), WHOLE, {}, 'adopt'],
    [
      'a selected object in a shared fenced namespace',
      objectOf('Secret', 'old', { labels: { app: 'shop' } }),
      SHARED,
      {},
      'adopt',
    ],
    ['another object in a shared fenced namespace', objectOf('Secret', 'old'), SHARED, {}, 'foreign'],
    [
      "another scenario's copy of the same object",
      objectOf('Secret', 'old', ofScenario(SAME_SOURCE)),
      {},
      {},
      'accept',
    ],
    [
      "another scenario's standby of the same object",
      objectOf('Secret', 'old', ofScenario({ ...SAME_SOURCE, 'antipode.dev/standby': '{}' })),
      {},
      {},
      'adopt',
    ],
    ["another scenario's different Secret", objectOf('Secret', 'old', ofScenario()), {}, {}, 'foreign'],
    [
      'an identical PVC',
      objectOf(PVC, 'new', flux('shop')),
      { replacesPvcs: true },
      { isPrepared: true },
      'foreign',
    ],
    [
      'a tracked PVC',
      objectOf(PVC, 'new', flux('shop')),
      { policy: 'Tracked', replacesPvcs: true },
      {},
      'adopt',
    ],
    [
      'a tracked PVC without a fence',
      objectOf(PVC, 'new', flux('shop')),
      { policy: 'Tracked' },
      {},
      'foreign',
    ],
    [
      "an adopted StatefulSet's PVC",
      objectOf(PVC, 'new'),
      { policy: 'Tracked', replacesPvcs: true },
      { hasOwnCreator: true },
      'adopt',
    ],
    [
      'a leftover PVC of something else',
      objectOf(PVC, 'new'),
      { policy: 'Tracked', replacesPvcs: true },
      {},
      'foreign',
    ],
    [
      "another scenario's PVC",
      objectOf(PVC, 'new', ofScenario(SAME_SOURCE)),
      { policy: 'All', replacesPvcs: true },
      {},
      'foreign',
    ],
  ])('%s', (_, existing, changes, context, expected) => {
    const captured = objectOf(existing.kind, 'new', { uid: 'uid-1', ...flux('shop') });
    const adoption: Adoption = { policy: 'Identical', namespaces: ['shop'], replacesPvcs: false, ...changes };
    expect(
      decide(captured, existing, { namespace: 'dr', name: 'shop', uid: '1', adoption }, context).kind,
    ).toBe(expected);
  });
});
