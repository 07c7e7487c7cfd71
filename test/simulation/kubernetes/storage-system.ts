/** The storage behind a cluster's CSI driver. It survives a power loss and a restore of etcd. */
import type { Disk, Files } from '../data/disk.ts';
import { NotModelled } from '../kernel/scheduler.ts';
import type { ApiServer } from './api-server.ts';
import {
  claimNamesOf,
  namespaceOf,
  type PersistentVolume,
  type Pod,
  type VolumeAttachment,
} from './objects.ts';

export const CSI_DRIVER = 'disk.example.com';

/** README.md describes their habits. */
export const STORAGE_TYPES = ['instant', 'cloud', 'local'] as const;
export type StorageType = (typeof STORAGE_TYPES)[number];

export const TOPOLOGY_KEYS = {
  cloud: 'topology.kubernetes.io/zone',
  local: 'kubernetes.io/hostname',
} as const;
export const POOL_IS_FULL = 'rpc error: code = ResourceExhausted desc = not enough free space in the pool';

export interface Allocation {
  readonly node: string;
  readonly bytes: number;
}

/** A Pod that needs volumes on its node. The kubelet remembers them, because its containers can outlive its PVCs. */
export interface VolumeUser {
  readonly pod: Pod;
  readonly volumes: readonly PersistentVolume[];
}

export interface StorageSystem {
  readonly storageType: StorageType;
  /** The attachment limit of a node for cloud disks, or the GiB in its local pool. */
  readonly volumesPerNode: number;
  /** The space that local disks and snapshots occupy, by handle. */
  readonly allocations: Map<string, Allocation>;
  /** By volume handle, or by `server:path` for an NFS share. */
  readonly disks: Map<string, Disk>;
  /** By snapshot handle. */
  readonly snapshots: Map<string, Files>;
  readonly diskCapacity: number;
  volumeUsers(): VolumeUser[];
}

export function diskIdOf({ metadata, spec: { csi, nfs } }: PersistentVolume): string {
  if (nfs !== undefined) return `${nfs.server}:${nfs.path}`;
  if (csi === undefined) throw new NotModelled(`the volume source of PersistentVolume ${metadata.name}`);
  return csi.volumeHandle;
}

export function boundVolume(
  api: ApiServer,
  namespace: string,
  claimName: string,
): PersistentVolume | undefined {
  const claim = api.get('PersistentVolumeClaim', namespace, claimName);
  return claim?.status.phase === 'Bound'
    ? api.get('PersistentVolume', '', claim.spec.volumeName ?? '')
    : undefined;
}

export function diskOfClaim(
  api: ApiServer,
  { disks }: StorageSystem,
  namespace: string,
  claimName: string,
): Disk | undefined {
  const volume = boundVolume(api, namespace, claimName);
  return volume && disks.get(diskIdOf(volume));
}

export const csiVolumesOf = (api: ApiServer, pod: Pod): PersistentVolume[] =>
  claimNamesOf(pod)
    .flatMap((name) => boundVolume(api, namespaceOf(pod), name) ?? [])
    .filter(({ spec }) => spec.csi !== undefined);

/** The name of a volume in a Node's status. */
export const uniqueNameOf = (volume: PersistentVolume): string =>
  `kubernetes.io/csi/${CSI_DRIVER}^${diskIdOf(volume)}`;

export const attachmentsOf = (api: ApiServer): { attachment: VolumeAttachment; uniqueName: string }[] =>
  api.all('VolumeAttachment').flatMap((attachment) => {
    const volume = api.get('PersistentVolume', '', attachment.spec.source.persistentVolumeName);
    return volume === undefined ? [] : { attachment, uniqueName: uniqueNameOf(volume) };
  });

export const freeBytes = ({ allocations, volumesPerNode }: StorageSystem, node: string): number =>
  [...allocations.values()].reduce(
    (free, one) => (one.node === node ? free - one.bytes : free),
    volumesPerNode * 2 ** 30,
  );

/** @returns whether the pool had room */
export function allocate(storage: StorageSystem, handle: string, allocation: Allocation): boolean {
  if (freeBytes(storage, allocation.node) >= allocation.bytes) storage.allocations.set(handle, allocation);
  return storage.allocations.has(handle);
}
