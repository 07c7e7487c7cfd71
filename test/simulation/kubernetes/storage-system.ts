/** The storage behind a cluster's CSI driver. It survives a power loss and a restore of etcd. */
import type { Disk, Files } from '../data/disk.ts';
import { NotModelled } from '../kernel/scheduler.ts';
import type { ApiServer } from './api-server.ts';
import type { PersistentVolume } from './objects.ts';

export const CSI_DRIVER = 'disk.example.com';

export interface StorageSystem {
  /** By volume handle, or by `server:path` for an NFS share. */
  readonly disks: Map<string, Disk>;
  /** By snapshot handle. */
  readonly snapshots: Map<string, Files>;
  readonly diskCapacity: number;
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
