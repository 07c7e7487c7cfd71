import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { SERVED } from '../../../test/support/volumes/served.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { seconds, tick } from '../../domain/base/time.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { OpenPoint } from '../engine.ts';
import { SNAPSHOT } from '../volumes/kinds.ts';
import { sessions } from './sessions.ts';

const signal = new AbortController().signal;
const configMaps: ResourceType = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  namespaced: true,
  verbs: [],
};
const configMap = (name: string) => anObject('ConfigMap', `shop/${name}`);

function pointOf(...objects: readonly KubeObject[]): OpenPoint {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const listed = [...byKey].map(([key, { apiVersion }]) => ({
    key,
    apiVersion,
    digest: key,
    resourceVersion: '1',
    bytes: 1,
  }));
  const manifest = manifestOf({ units: [...byKey.keys()], objects: listed });
  return { manifest, digest: 'sha256:m', object: (key) => byKey.get(key) };
}

function counting(present: readonly KubeObject[]) {
  const state = { lists: 0, gets: 0, now: 0 };
  const cluster = partialCluster('eu-north', {
    typeFor: async () => configMaps,
    list: async () => {
      state.lists += 1;
      return { items: present, resourceVersion: '1' };
    },
    get: async (_type, { name }) => {
      state.gets += 1;
      return present.find(({ metadata }) => metadata.name === name);
    },
  });
  return { cluster, state, known: sessions({ tick: () => tick(state.now) }) };
}

const many = ['a', 'b', 'c', 'd', 'e'].map(configMap);

test('one list covers many objects of a kind and namespace, for any number of callers', async () => {
  const { cluster, state, known } = counting([configMap('a')]);
  const point = pointOf(...many);
  const absent = await Promise.all(
    many.map((object) =>
      known(point, cluster).target.presence.isAbsent(objectKey(object), configMaps, object, signal),
    ),
  );
  expect(absent).toEqual([false, true, true, true, true]);
  expect(state.lists).toBe(1);
});

test('an object written since the list is not treated as absent', async () => {
  const { cluster, known } = counting([]);
  const { presence } = known(pointOf(...many), cluster).target;
  const b = configMap('b');
  expect(await presence.isAbsent('ConfigMap/shop/b', configMaps, b, signal)).toBe(true);
  presence.invalidate('ConfigMap/shop/b');
  expect(await presence.isAbsent('ConfigMap/shop/b', configMaps, b, signal)).toBe(false);
});

test('cached target state expires, and is never shared between points', async () => {
  const { cluster, state, known } = counting([]);
  const [point, other] = [pointOf(...many), pointOf(...many)];
  const { target } = known(point, cluster);
  expect(known(point, cluster).target).toBe(target);
  expect(known(other, cluster).target).not.toBe(target);
  state.now = seconds(30);
  expect(known(point, cluster).target).not.toBe(target);
});

test('an owner is looked up once, and gets its new uid after it is recreated', async () => {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'parent', uid: 'source' };
  const child = anObject('ConfigMap', 'shop/child', { metadata: { ownerReferences: [owner] } });
  const parent = anObject('ConfigMap', 'shop/parent', { metadata: { uid: 'first' } });
  const { cluster, state, known } = counting([parent]);
  const { owners } = known(pointOf(child), cluster).target;
  const found = await Promise.all([owners.of(child, signal), owners.of(child, signal)]);
  expect(found.flat().map(({ uid }) => uid)).toEqual(['first', 'first']);
  expect(state.gets).toBe(1);
  owners.learn({ ...parent, metadata: { ...parent.metadata, uid: 'second' } });
  expect((await owners.of(child, signal))[0]?.uid).toBe('second');
});

test('an object that precedes its owner is tracked for later adoption', () => {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'parent', uid: 'source' };
  const child = anObject('ConfigMap', 'shop/child', { metadata: { ownerReferences: [owner] } });
  const parent = configMap('parent');
  const { cluster, known } = counting([]);
  const cycle = known(pointOf(child, parent), cluster).target.owners;
  expect(cycle.ownedBefore('ConfigMap/shop/parent')).toEqual(['ConfigMap/shop/child']);
  expect(cycle.isStillToCome(child, owner)).toBe(true);
  const usual = known(pointOf(parent, child), cluster).target.owners;
  expect(usual.ownedBefore('ConfigMap/shop/parent')).toEqual([]);
});

test('PVC data sources are looked up once for all units of a point, and again after a failure', async () => {
  const region = memoryCluster('eu-north', SERVED);
  const known = sessions({ tick: () => tick(0) });
  const volume = {
    strategy: 'SnapshotHandle' as const,
    reason: 'read by their handle',
    snapshot: { driver: 'csi.example.com', handle: 'snap-1', name: 'shop/db' },
  };
  const keys = ['a', 'b', 'c'].map((name) => `PersistentVolumeClaim/shop/${name}`);
  const manifest = { ...manifestOf(), volumes: keys.map((claim) => ({ ...volume, claim })) };
  const point = { ...pointOf(), manifest };
  const creator = { owner: manifest.scenario, store: 'file:///points' };
  let isUnreachable = true;
  const cluster: Cluster = {
    ...region.cluster,
    discover: async (stop) => {
      if (isUnreachable) throw new KubeError('Unreachable', 'no answer', { cluster: 'eu-north' });
      return region.cluster.discover(stop);
    },
  };
  const provide = (key: string) => known(point, cluster).claims(creator).provide(key, signal);

  await expect(provide(keys[0] ?? '')).rejects.toThrow('no answer');
  isUnreachable = false;
  await Promise.all(keys.map(provide));

  expect(region.all(SNAPSHOT)).toHaveLength(3);
  expect(region.calls.filter((call) => call.startsWith('list'))).toHaveLength(3);
});
