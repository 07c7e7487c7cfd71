import { describe, expect, it } from 'vitest';
import { graph, secret, using } from '../../../../test/support/graph/shop-objects.ts';
import { anObject, aWorkload, controlledBy } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';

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

  it('include a Secret owned by a workload', () => {
    const driver = aWorkload('Deployment', 'shop/driver');
    const made = anObject('Secret', 'shop/made', { metadata: controlledBy(driver) });

    expect(appliedIn([made, driver])).toEqual(['Deployment.apps/shop/driver', 'Secret/shop/made']);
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
