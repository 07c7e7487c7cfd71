/**
 * Lists the kinds that describe the processes, nodes and disks of one specific cluster. They are invalid in
 * another cluster: a storage system would look for missing disks, and a database would wait for a leader that is
 * gone.
 */

/** The cluster-specific kinds by API group. `*` means every kind in the group. */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  'longhorn.io': [
    'BackingImageDataSource',
    'BackingImageManager',
    'Engine',
    'EngineImage',
    'InstanceManager',
    'Node',
    'Orphan',
    'Replica',
    'ShareManager',
    'Snapshot',
    'Volume',
    'VolumeAttachment',
  ],
  // The database of LINSTOR.
  'internal.linstor.linbit.com': ['*'],
  'piraeus.io': ['LinstorSatellite'],
  'openebs.io': ['BlockDevice', 'BlockDeviceClaim', 'DiskPool', 'JivaVolume'],
  'cstor.openebs.io': [
    'CStorPoolInstance',
    'CStorVolume',
    'CStorVolumeAttachment',
    'CStorVolumeConfig',
    'CStorVolumeReplica',
  ],
  'local.openebs.io': ['DeviceNode', 'DeviceVolume', 'LVMNode', 'LVMSnapshot', 'LVMVolume'],
  'zfs.openebs.io': ['ZFSNode', 'ZFSSnapshot', 'ZFSVolume'],
  'core.libopenstorage.org': ['StorageNode'],
  'topolvm.io': ['LogicalVolume'],
  'topolvm.cybozu.com': ['LogicalVolume'],
  // KubeVirt would repeat these operations. A repeated VirtualMachineRestore would replace the restored disks.
  'kubevirt.io': ['VirtualMachineInstanceMigration'],
  'clone.kubevirt.io': ['*'],
  'export.kubevirt.io': ['*'],
  'snapshot.kubevirt.io': ['*'],
  // Leases of the coordination library of Akka and Pekko.
  'akka.io': ['Lease'],
  'pekko.apache.org': ['Lease'],
};

export const isClusterSpecificKind = (group: string, kind: string): boolean =>
  KINDS[group]?.some((listed) => listed === '*' || listed === kind) ?? false;
