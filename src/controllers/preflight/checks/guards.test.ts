import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { NO_PROVISIONER } from '../../../domain/data/volumes/volume-binding.ts';
import { unfencedData, unprovisionablePvcs } from './guards.ts';

const root = { uid: 0, gid: 0, mode: 0o755 };
const restic = { repository: 'db', snapshot: '', key: '', root, bytes: 0, bytesUploaded: 0, fullReadAt: '' };
const volumes = [{ claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover', reason: '', restic } as const];
const aClass = (name: string, provisioner: string) =>
  anObject('StorageClass', name, { apiVersion: 'storage.k8s.io/v1', provisioner });

test.each([
  ['dynamic', 0],
  ['local', 1],
  ['missing', 1],
  ['', 1],
])('a PVC that returns to the class "%s" has %i findings', async (storageClassName, count) => {
  const home = memoryCluster('eu-west', { 'storage.k8s.io': ['StorageClass'] });
  home.put(aClass('dynamic', 'disk.example'), aClass('local', NO_PROVISIONER));
  const pvc = anObject('PersistentVolumeClaim', 'shop/db', { spec: { storageClassName } });
  const point = { manifest: { ...manifestOf(), volumes }, digest: '', object: () => pvc };

  expect(await unprovisionablePvcs(point, home.cluster, new AbortController().signal)).toHaveLength(count);
});

test('replicated data of a spared component stops a planned move', () => {
  const keys = ['kube-system/cache', 'kube-system/db', 'kube-system/ledger'].map(
    (name) => `PersistentVolumeClaim/${name}`,
  );
  const objects = keys.map((key) => ({
    key,
    apiVersion: 'v1',
    digest: '',
    resourceVersion: '',
    bytes: 0,
    ...(key !== keys[2] && { isSpared: true as const }),
  }));

  expect(unfencedData({ ...manifestOf({ objects }), volumesWithoutData: keys.slice(0, 1) })).toEqual([
    expect.stringContaining('kube-system/db'),
  ]);
});
