import { expect, test } from 'vitest';
import { dice } from '../kernel/random.ts';
import { Scheduler } from '../kernel/scheduler.ts';
import { ModelCluster } from '../kubernetes/cluster.ts';
import { claim, mounting, pod, snapshot } from '../kubernetes/contract/manifests.ts';
import { mergePatch } from '../kubernetes/json.ts';
import { APPLICATION_IMAGE } from '../world/applications.ts';
import { Stopwatch } from './stopwatch.ts';
import { checkHandOver, checkStarvation } from './storage.ts';

const user = (image: string, node: string, claimName: string, readOnly = false) =>
  pod(image === 'mover' ? image : 'web', {
    ...mounting(claimName),
    containers: [{ name: 'main', image, volumeMounts: [{ name: 'data', mountPath: '/data', readOnly }] }],
    nodeSelector: { 'kubernetes.io/hostname': `west-${node}` },
  });

test.for([
  ['holds the disk on another node', 'cloud', 'a-2', 'data', true, ['production-starved']],
  ['holds the last attachment', 'cloud', 'a-1', 'more', true, ['production-starved']],
  ['fills the pool', 'local', 'a-1', 'more', true, ['production-starved']],
  ['can write to the disk', 'cloud', 'a-1', 'data', false, ['volume-not-free']],
  ['reads the disk on the same node', 'cloud', 'a-1', 'data', true, []],
] as const)('judges a copy that %s', async ([, storageType, node, claimName, isReadOnly, expected]) => {
  const scheduler = new Scheduler();
  const region = new ModelCluster({
    name: 'west',
    scheduler,
    dice: dice('test'),
    hasAntipodeCrds: false,
    hasSnapshots: true,
    bindingMode: 'WaitForFirstConsumer',
    address: '192.0.2.1',
    program: () => undefined,
    storageType,
    volumesPerNode: storageType === 'cloud' ? 1 : 2,
  });
  const [violated, stopwatch] = [new Set<string>(), new Stopwatch(scheduler)];
  const world = { judge: (check: string, problem: unknown) => void (problem && violated.add(check)) };
  region.api.create({ kind: 'Namespace', metadata: { name: 'shop' } });
  const rounds = [
    [claim('data'), claim('more')],
    [user('mover', 'a-1', 'data', isReadOnly), snapshot('copy', 'data')],
    [user(APPLICATION_IMAGE, node, claimName)],
    [],
  ];

  for (const objects of rounds) {
    for (const object of objects) region.api.create(mergePatch(object, { metadata: { namespace: 'shop' } }));
    await scheduler.run(() => scheduler.pause(60_000));
    stopwatch.nextRound();
    checkStarvation(world, region, stopwatch);
    checkHandOver(world, region);
  }

  expect([...violated]).toEqual(expected);
});
