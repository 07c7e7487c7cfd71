/** The kinds that a test region with CSI snapshot support serves, by API group. */
import { SNAPSHOT_GROUP } from '../../../src/replication/volumes/kinds.ts';

export const SERVED = {
  '': ['PersistentVolumeClaim', 'PersistentVolume', 'Namespace', 'Node', 'Event'],
  [SNAPSHOT_GROUP]: ['VolumeSnapshot', 'VolumeSnapshotContent', 'VolumeSnapshotClass'],
  'storage.k8s.io': ['StorageClass', 'CSIDriver', 'CSINode'],
} as const;
