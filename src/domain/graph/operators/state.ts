/** The facts about the state of well-known operators that their objects do not show, and the state that cannot move. */
import type { KubeObject, OwnerReference } from '../../../api/object.ts';

export const KAFKA_NODE_POOL = 'KafkaNodePool.kafka.strimzi.io';

interface StatusIdentity {
  /** The status fields that must match the volumes. */
  readonly fields: readonly string[];
  /** While it has this annotation, the operator does not act on the resource. */
  readonly pausedBy?: { readonly key: string; readonly value: string };
}

export const STATUS_IDENTITIES: ReadonlyMap<string, StatusIdentity> = new Map([
  [
    'Kafka.kafka.strimzi.io',
    { fields: ['clusterId'], pausedBy: { key: 'strimzi.io/pause-reconciliation', value: 'true' } },
  ],
  // The node IDs are part of the PVC names, and Strimzi expects roles in any status of a pool. It also takes the
  // cluster ID from here if its own report of the pause has overwritten the Kafka's status.
  [KAFKA_NODE_POOL, { fields: ['clusterId', 'nodeIds', 'roles'] }],
  // Its primary changes in normal operation, so it comes from the PVCs. See cloudnative-pg/restarts.ts.
  [
    'Cluster.postgresql.cnpg.io',
    { fields: [], pausedBy: { key: 'cnpg.io/reconciliationLoop', value: 'disabled' } },
  ],
]);

const ZALANDO_APPLICATIONS = ['spilo', 'spilo-logical-backup', 'db-connection-pooler'];
const ZALANDO_KINDS = ['CronJob', 'Deployment', 'Endpoints', 'PodDisruptionBudget', 'Service', 'StatefulSet'];

export type Owner = Pick<OwnerReference, 'apiVersion' | 'kind' | 'name'>;

/** Zalando's operator sets no owner references by default, and fails to create a cluster whose Service exists. */
export function ownerByLabel({ kind, metadata }: KubeObject): Owner | undefined {
  const { application = '', 'cluster-name': name } = metadata.labels ?? {};
  return name !== undefined && ZALANDO_APPLICATIONS.includes(application) && ZALANDO_KINDS.includes(kind)
    ? { apiVersion: 'acid.zalan.do/v1', kind: 'postgresql', name }
    : undefined;
}

/**
 * The kinds that describe the processes, nodes and disks of one specific cluster, by API group. They are invalid in
 * another cluster: a storage system would look for missing disks, and a database would wait for a leader that is gone.
 * `*` means every kind in the group.
 */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  // These name one Pod by its UID. A kubelet requests a new Pod's certificate itself.
  'certificates.k8s.io': ['PodCertificateRequest'],
  'lifecycle.k8s.io': ['Eviction', 'EvictionRequest'],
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
