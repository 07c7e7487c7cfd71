import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { seconds } from '../../../domain/time.ts';
import { releaseDevice } from './staged-device.ts';
import type { Staging } from './staging.ts';

const filled = {
  staged: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'db' } },
  volume: {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'db' },
    spec: { csi: { driver: 'disks', volumeHandle: '7' } },
  },
};

test.for([
  ['a file system whose device a node holds', { fileSystem: 'ext4' }, '7', 'True', ['waiting', 'waiting']],
  ['a file system that no node reports', { fileSystem: 'ext4' }, '8', 'True', ['pending', 'released']],
  ['a file system on a lost node', { fileSystem: 'ext4' }, '7', 'Unknown', ['pending', 'released']],
  ['a raw device, whose mode stays', {}, '7', 'True', ['released', 'released']],
] as const)('the hand-over of %s', async ([, blocks, handle, ready, expected]) => {
  const [memory, clock] = [memoryCluster('eu-north', { '': ['Node'] }), manualClock()];
  memory.put({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'a' },
    status: {
      volumesInUse: [`kubernetes.io/csi/disks^${handle}`],
      conditions: [{ type: 'Ready', status: ready }],
    },
  });
  const staging = {
    region: memory.cluster,
    mover: { clock },
    maker: { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 's3://points' },
    restic: { repository: 'dr.shop/shop.db', blocks },
  } as unknown as Staging;
  let state = 'pending';
  const release = releaseDevice(filled, staging, new AbortController().signal).then((held) => {
    state = held?.kind ?? 'released';
  });

  await clock.advance(seconds(1));
  const early = state;
  await clock.advance(seconds(5));
  await release;

  expect([early, state]).toEqual(expected);
});
