/** Tests the habits of cloud disks and of node-local pools. */
import { expect, test } from 'vitest';
import { dice } from '../kernel/random.ts';
import { Scheduler } from '../kernel/scheduler.ts';
import { ModelCluster } from './cluster.ts';
import { claim, fromSnapshot, mounting, pod, snapshot } from './contract/manifests.ts';
import { mergePatch } from './json.ts';
import type { StorageType } from './storage-system.ts';

const podOn = (node: string, name: string, claimName: string) =>
  pod(name, { ...mounting(claimName), nodeSelector: { 'kubernetes.io/hostname': `west-${node}` } });

/** The Pod `first` is created with the PVC `data` on node `a-1`. */
function given(storageType: StorageType, volumesPerNode = 25) {
  const scheduler = new Scheduler();
  const cluster = new ModelCluster({
    name: 'west',
    scheduler,
    dice: dice('test'),
    hasAntipodeCrds: false,
    hasSnapshots: true,
    bindingMode: 'WaitForFirstConsumer',
    address: '192.0.2.1',
    program: () => undefined,
    storageType,
    volumesPerNode,
  });
  const { api } = cluster;
  const pass = (seconds: number) => scheduler.run(() => scheduler.pause(seconds * 1000));
  const create = (...objects: readonly object[]): void => {
    for (const object of objects)
      api.create(mergePatch({ kind: '', metadata: { namespace: 'default' } }, object));
  };
  scheduler.after(1000, () => create(claim('data'), podOn('a-1', 'first', 'data')));
  return {
    cluster,
    api,
    pass,
    create,
    remove: (kind: string, name: string) => api.remove({ kind, metadata: { namespace: 'default', name } }),
    runningAfter: async (seconds: number) => {
      await pass(seconds);
      return cluster.runningPods().flatMap(({ metadata }) => metadata.labels?.['app'] ?? []);
    },
  };
}

test('a cloud disk attaches slowly, to one node at a time, and only in its zone', async () => {
  const { api, create, remove, runningAfter } = given('cloud');
  expect(await runningAfter(15)).toEqual([]);
  create(podOn('a-2', 'neighbour', 'data'), podOn('b-1', 'distant', 'data'));
  expect(await runningAfter(60)).toEqual(['first']);

  remove('Pod', 'first');

  expect(await runningAfter(20)).toEqual([]);
  expect(await runningAfter(20)).toEqual(['neighbour']);
  expect(
    api.all('Node').flatMap(({ metadata, status }) => (status.volumesInUse ? metadata.name : [])),
  ).toEqual(['west-a-2']);
});

test('a disk keeps its attachment slot, and exists, until it is detached', async () => {
  const { api, cluster, create, pass, remove, runningAfter } = given('cloud', 1);
  await pass(30);
  create(claim('more'), podOn('a-1', 'second', 'more'));
  expect(await runningAfter(60)).toEqual(['first']);

  remove('Pod', 'first');
  remove('PersistentVolumeClaim', 'data');
  await pass(5);

  expect(api.all('PersistentVolume').map(({ status }) => status.phase)).toEqual(['Released']);
  expect(await runningAfter(40)).toEqual(['second']);
  expect([cluster.disks.size, api.all('PersistentVolume').length]).toEqual([1, 1]);
});

test('a cloud snapshot is slow, and restores in any zone', async () => {
  const { create, pass, runningAfter } = given('cloud');
  await pass(30);

  create(snapshot('copy', 'data'), claim('clone', fromSnapshot('copy')), podOn('b-1', 'reader', 'clone'));

  expect(await runningAfter(100)).toEqual(['first']);
  expect(await runningAfter(20)).toEqual(['first', 'reader']);
});

test('a local snapshot restores only on its node', async () => {
  const { create, pass, runningAfter } = given('local');
  await pass(30);

  create(snapshot('copy', 'data'));
  for (const node of ['a-1', 'b-1']) create(claim(node, fromSnapshot('copy')), podOn(node, node, node));

  expect(await runningAfter(60)).toEqual(['first', 'a-1']);
});

test('snapshots fill a local pool, and what waits for space continues when they are deleted', async () => {
  const { api, create, pass, remove, runningAfter } = given('local', 2);
  await pass(30);
  create(snapshot('one', 'data'));
  await pass(5);
  create(snapshot('two', 'data'));
  await pass(5);
  expect(api.get('VolumeSnapshot', 'default', 'two')?.status?.readyToUse).toBe(false);

  remove('VolumeSnapshot', 'one');
  await pass(5);
  create(claim('more'), podOn('a-1', 'second', 'more'));
  expect(await runningAfter(60)).toEqual(['first']);
  expect(api.get('CSIStorageCapacity', 'kube-system', 'csisc-west-a-1')?.['capacity']).toBe('0Mi');

  remove('VolumeSnapshot', 'two');
  expect(await runningAfter(10)).toEqual(['first', 'second']);
});
