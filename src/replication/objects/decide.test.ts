import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import type { KubeObject } from '../../api/object.ts';
import { bounded, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { prepare } from '../restore/prepare.ts';
import { type Decision, decide, type Known } from './decide.ts';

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

test('what is not there is created', () => {
  expect(decide(make('ConfigMap', 'web'), undefined, shop)).toEqual({ kind: 'create' });
});

test('what we put there is updated', () => {
  const existing = ours(make('ConfigMap', 'web'));
  expect(decide(make('ConfigMap', 'web'), existing, shop)).toEqual({ kind: 'update', existing });
});

test('what somebody else, or another scenario, put there is foreign, also when it is equal', () => {
  const captured = make('ConfigMap', 'web', { data: { a: '1' } });
  expect(decide(captured, captured, shop)).toEqual({ kind: 'foreign', whose: { kind: 'user' } });
  expect(decide(captured, ours(captured, 'dr.other'), shop)).toEqual({
    kind: 'foreign',
    whose: { kind: 'scenario', name: 'dr.other' },
  });
});

test('what is being deleted is waited for, whoever put it there', () => {
  const going = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  expect(decide(make('Secret', 'a'), make('Secret', 'a', {}, going), shop).kind).toBe('being-deleted');
  const namespace = clusterWide(make('Namespace', 'shop', {}, going));
  expect(decide(namespace, ours(namespace), shop).kind).toBe('being-deleted');
});

test('an existing namespace of somebody else is used as it is', () => {
  const captured = clusterWide(make('Namespace', 'shop', {}, { labels: { team: 'shop' } }));
  const existing = clusterWide(make('Namespace', 'shop', {}, { labels: { quota: 'small' } }));
  expect(decide(captured, existing, shop)).toEqual({ kind: 'accept', existing });
});

test('a quota that was prepared is used as it is, and a policy when it is equal', () => {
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

test('what every cluster makes by itself is never foreign', () => {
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
const madeBy = (managers: readonly string[], kind = 'Secret', rest: object = {}): KubeObject =>
  make(kind, 'web', rest, { managedFields: managers.map((manager) => ({ manager, operation: 'Update' })) });
const database: KubeObject = {
  apiVersion: 'tools.example/v1',
  kind: 'Database',
  metadata: { name: 'guests', namespace: 'shop' },
};
const bundle: KubeObject = { apiVersion: 'trust.example/v1', kind: 'Bundle', metadata: { name: 'ca' } };
const mesh = madeBy(['mesh'], 'ConfigMap');

interface Row {
  readonly existing: KubeObject;
  readonly known?: Known;
  readonly decided: Decision['kind'];
}

describe('an object of somebody else in a namespace', () => {
  test.each<[string, Row]>([
    [
      'is accepted when a controller made it out of what was restored',
      { existing: madeBy(['database-operator']), known: { owners: [ours(database)] }, decided: 'accept' },
    ],
    [
      'is accepted when what was restored is further up the line',
      { existing: madeBy(['issuer']), known: { owners: [database, ours(database)] }, decided: 'accept' },
    ],
    [
      'is foreign when it belongs to a resource that was not restored, of whatever name',
      { existing: madeBy(['database-operator']), known: { owners: [database] }, decided: 'foreign' },
    ],
    [
      'is accepted without an owner when it names what was restored, and the same controller made both',
      {
        existing: madeBy(['issuer']),
        known: { named: [ours(database)], makers: ['issuer'] },
        decided: 'accept',
      },
    ],
    [
      'is accepted by what it names alone when the point does not tell makers',
      { existing: madeBy(['issuer']), known: { named: [ours(database)] }, decided: 'accept' },
    ],
    [
      'is foreign when it names what was restored, and a user made it',
      { existing: madeBy(['kubectl-create']), known: { named: [ours(database)] }, decided: 'foreign' },
    ],
    [
      "is foreign when it names what was restored, and the one of the source was a user's",
      {
        existing: madeBy(['issuer']),
        known: { named: [ours(database)], makers: ['helm'] },
        decided: 'foreign',
      },
    ],
    [
      'is accepted when its maker made one of that name elsewhere too',
      { existing: mesh, known: { namesakes: [mesh], makers: ['mesh'] }, decided: 'accept' },
    ],
    [
      'is accepted also when that is by something that all the cluster shares',
      { existing: mesh, known: { owners: [bundle], namesakes: [mesh] }, decided: 'accept' },
    ],
    [
      'is accepted when it is an account that says nothing, and others have one too',
      {
        existing: make('ServiceAccount', 'web'),
        known: { namesakes: [make('ServiceAccount', 'web')] },
        decided: 'accept',
      },
    ],
    [
      "is foreign when it is such an account, and the one of the source was a user's",
      {
        existing: make('ServiceAccount', 'web'),
        known: { namesakes: [make('ServiceAccount', 'web')], makers: ['helm'] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when others have one of that name by another maker',
      { existing: mesh, known: { namesakes: [madeBy(['other'], 'ConfigMap')] }, decided: 'foreign' },
    ],
    [
      'is foreign when a user made it and those elsewhere',
      {
        existing: madeBy(['argocd-controller'], 'ConfigMap'),
        known: { namesakes: [madeBy(['argocd-controller'], 'ConfigMap')] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when a controller has merely written into what a user made, there and elsewhere',
      {
        existing: madeBy(['helm', 'mesh'], 'ConfigMap'),
        known: { namesakes: [madeBy(['helm', 'mesh'], 'ConfigMap')] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when it is a claim, though one controller makes those of all',
      {
        existing: madeBy(['kube-controller-manager'], 'PersistentVolumeClaim'),
        known: { namesakes: [madeBy(['kube-controller-manager'], 'PersistentVolumeClaim')] },
        decided: 'foreign',
      },
    ],
    [
      'is accepted in a namespace that only waits for the application, when its maker made the one of the source too',
      { existing: mesh, known: { isPrepared: true, makers: ['mesh'] }, decided: 'accept' },
    ],
    [
      'is foreign in such a namespace when it is not known who made the one of the source',
      { existing: mesh, known: { isPrepared: true }, decided: 'foreign' },
    ],
    [
      'is foreign in such a namespace when a user made it',
      {
        existing: madeBy(['kubectl-create'], 'ConfigMap'),
        known: { isPrepared: true, makers: ['kubectl-create'] },
        decided: 'foreign',
      },
    ],
    [
      'is foreign when it belongs to a resource there, though its maker made one of that name elsewhere',
      { existing: mesh, known: { named: [database], namesakes: [mesh] }, decided: 'foreign' },
    ],
  ])('%s', (_, { existing, known, decided }) => {
    expect(
      decide({ ...existing, metadata: { name: 'web', namespace: 'shop' } }, existing, shop, known).kind,
    ).toBe(decided);
  });

  test('says that a password was made anew, and nothing of a certificate or of equal data', () => {
    const there = (type: string) => madeBy(['operator'], 'Secret', { type, data: { key: 'bmV3' } });
    const known = { owners: [ours(database)] };
    const noteOf = (type: string, key: string) => {
      const decided = decide(make('Secret', 'web', { type, data: { key } }), there(type), shop, known);
      return decided.kind === 'accept' ? decided.note : decided.kind;
    };
    expect(noteOf('Opaque', 'b2xk')).toContain('data of the source may need');
    expect(noteOf('Opaque', 'bmV3')).toBeUndefined();
    expect(noteOf('kubernetes.io/tls', 'b2xk')).toBeUndefined();
  });

  test('is told with its maker', () => {
    const whose = (existing: KubeObject, known: Known = {}) => {
      const decided = decide(existing, existing, shop, known);
      return decided.kind === 'foreign' ? decided.whose : undefined;
    };
    expect(whose(madeBy(['helm']))).toEqual({ kind: 'user' });
    expect(whose(madeBy(['operator']))).toEqual({ kind: 'controller', name: 'operator' });
    expect(whose(madeBy(['operator']), { owners: [database] })).toEqual({
      kind: 'controller',
      name: 'Database guests',
    });
  });
});

test('a written object says whose it is and which point it came from, and who owns it there', () => {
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
      annotations: { 'antipode.dev/recovery-point': 'dr-shop-1' },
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

test('the label of a scenario is valid, and another one for another scenario, however long the names', () => {
  const long = { namespace: 'n'.repeat(63), name: 's'.repeat(253) };
  const label = scenarioLabel(long);
  expect(label.length).toBeLessThanOrEqual(63);
  expect(label).toMatch(/^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/);
  expect(scenarioLabel({ ...long, name: `${'s'.repeat(252)}t` })).not.toBe(label);
  expect(bounded('a.b', 63)).toBe('a.b');
});
