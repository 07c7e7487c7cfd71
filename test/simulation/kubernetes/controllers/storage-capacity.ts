/** Publishes the free space in each node's pool. Like the CSI provisioner's figures, these trail the pool. */
import { freeBytes, type StorageSystem, TOPOLOGY_KEYS } from '../storage-system.ts';
import type { Manager } from './manager.ts';

const REFRESH_MILLIS = 2_000;

export function runStorageCapacity(manager: Manager, storage: StorageSystem): void {
  const { api } = manager;
  const enqueue = manager.queue(({ metadata: { name } }) => {
    const metadata = { namespace: 'kube-system', name: `csisc-${name}` };
    const capacity = `${Math.floor(freeBytes(storage, name) / 2 ** 20)}Mi`;
    const existing = api.get('CSIStorageCapacity', metadata.namespace, metadata.name);
    if (existing !== undefined) manager.patch(existing, { capacity });
    else
      manager.create({
        kind: 'CSIStorageCapacity',
        metadata,
        storageClassName: 'disk',
        nodeTopology: { matchLabels: { [TOPOLOGY_KEYS.local]: name } },
        capacity,
      });
  });
  for (const kind of ['Node', 'PersistentVolume', 'VolumeSnapshotContent'])
    manager.on(kind, () => {
      for (const node of api.all('Node')) enqueue(node, REFRESH_MILLIS);
    });
}
