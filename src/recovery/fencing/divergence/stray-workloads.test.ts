import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { numberAt } from '../../../api/fields.ts';
import { stopStrayWorkloads, unstoppableStrays } from './stray-workloads.ts';

test.each([
  [{ scale: { specReplicasPath: '.spec.replicas' } }, 0, 'was stopped'],
  [{}, 2, 'will start'],
])('a custom resource that only the fenced region has, with %o', async (subresources, replicas, note) => {
  const { cluster, put, objects } = memoryCluster('eu-west', {
    '': ['PodTemplate', 'ReplicationController'],
    apps: ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
    batch: ['CronJob', 'Job'],
    'apiextensions.k8s.io': ['CustomResourceDefinition'],
    'a.dev': ['Cache'],
  });
  const cache = anObject('Cache', 'shop/new', {
    apiVersion: 'a.dev/v1',
    metadata: { uid: 'new' },
    spec: { replicas: 2 },
  });
  const crd = anObject('CustomResourceDefinition', 'caches.a.dev', {
    spec: { versions: [{ name: 'v1', subresources }] },
  });
  put(crd, cache, anObject('StatefulSet', 'shop/new', { metadata: controlledBy(cache) }));

  const place = { cluster, scenario: { namespace: 'dr', name: 'shop' } };
  const [side, manifest] = [{ region: 'eu-west', namespaces: ['shop'] }, manifestOf()];
  const { signal } = new AbortController();
  const blocking = (removed: string[]) => unstoppableStrays(place, side, { manifest, removed }, signal);

  expect(await blocking([])).toHaveLength(replicas === 0 ? 0 : 1);
  expect(await blocking(['Cache.a.dev/shop/new'])).toEqual([]);
  const notes = await stopStrayWorkloads(place, side, manifest, signal);

  expect(numberAt(objects.get('Cache.a.dev/shop/new'), 'spec', 'replicas')).toBe(replicas);
  expect(notes).toEqual([expect.stringContaining(note)]);
});
