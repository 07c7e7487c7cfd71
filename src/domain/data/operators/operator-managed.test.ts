import { expect, test } from 'vitest';
import { anObject, aWorkload, controlledBy } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { seconds } from '../../base/time.ts';
import { hasNoRunningOperator, owningCustomResource } from './operator-managed.ts';

const custom = (kind: string) => anObject(kind, 'shop/guests', { apiVersion: 'tools.example/v1' });
const database = custom('Database');
const owned = (kind: string, owner: KubeObject) =>
  anObject(kind, 'shop/guests', { metadata: controlledBy(owner) });

function pointOf(...objects: readonly KubeObject[]) {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const listed = [...byKey.keys()].map((key) => ({
    key,
    apiVersion: '',
    digest: '',
    resourceVersion: '',
    bytes: 0,
  }));
  return { manifest: { objects: listed }, object: (key: string) => byKey.get(key) };
}

test.each<[string, KubeObject, string | undefined]>([
  [
    'the workload of a custom resource is left to its operator',
    owned('StatefulSet', database),
    objectKey(database),
  ],
  ['an object that holds state is restored', owned('Secret', database), undefined],
  [
    'an object owned by a built-in workload is restored',
    owned('Service', aWorkload('Deployment', 'shop/guests')),
    undefined,
  ],
  ['an object whose owner is not in the point is restored', owned('StatefulSet', custom('Cache')), undefined],
  [
    'a Secret created from a SealedSecret is left to its controller',
    owned('Secret', custom('SealedSecret')),
    objectKey(custom('SealedSecret')),
  ],
])('%s', (_, object, by) => {
  expect(owningCustomResource(object, pointOf(database, custom('SealedSecret')))).toBe(by);
});

test('a custom resource without a status has no operator after a timeout, if the point has objects created from it', () => {
  const whole = pointOf(database, owned('StatefulSet', database));

  expect(hasNoRunningOperator(database, seconds(5), whole)).toBe(false);
  expect(hasNoRunningOperator(database, seconds(30), whole)).toBe(true);
  expect(hasNoRunningOperator({ ...database, status: { phase: 'Creating' } }, seconds(30), whole)).toBe(
    false,
  );
  expect(hasNoRunningOperator(database, seconds(30), pointOf(database, owned('Secret', database)))).toBe(
    false,
  );
});

test('copies do not stand in for an operator that creates the Pods itself', () => {
  const service = { ...owned('Service', database), spec: { selector: { role: 'primary' } } };
  const server = {
    ...owned('Deployment', database),
    spec: {
      template: { metadata: { labels: { role: 'primary' } }, spec: { containers: [{ name: 'server' }] } },
    },
  };
  const standsInWith = (...others: KubeObject[]) =>
    hasNoRunningOperator(database, seconds(30), pointOf(database, service, ...others));

  expect([standsInWith(), standsInWith(owned('Deployment', database))]).toEqual([false, false]);
  expect([standsInWith(server), standsInWith(owned('StatefulSet', database))]).toEqual([true, true]);

  const [brokers, pool] = [{ ...service, spec: { selector: { role: 'broker' } } }, custom('Pool')];
  const named = { ...brokers, metadata: { ...brokers.metadata, name: 'brokers' } };
  const point = pointOf(database, service, server, named, pool);
  const pods = [{ namespace: 'shop', labels: { role: 'broker' }, spec: {}, count: 1, ready: 1 }];
  const objects = point.manifest.objects.map((one) => (one.key === objectKey(pool) ? { ...one, pods } : one));
  expect(hasNoRunningOperator(database, seconds(30), point)).toBe(true);
  expect(hasNoRunningOperator(database, seconds(30), { ...point, manifest: { objects } })).toBe(false);
});
