/** Installs the objects that the lab's CSI driver needs: the snapshot CRDs, the CSIDriver and its classes. */

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabCluster } from '../lab/types.ts';
import { untilEstablished } from './definitions.ts';

export const CSI_DRIVER = 'csi.lab.antipode.dev';
/** Binds PVCs immediately. */
export const STORAGE_CLASS = 'csi-lab';
/** Binds a PVC when a Pod that uses it is scheduled. */
export const STORAGE_CLASS_WFFC = 'csi-lab-wffc';
/** Retains snapshots when their objects are deleted. Labelled for use by Velero. */
export const SNAPSHOT_CLASS = 'csi-lab';
/** Deletes snapshots with their object. */
export const GROUP_SNAPSHOT_CLASS = 'csi-lab';
/** The node label by which the driver reports a volume's location, if topology is enabled. */
export const TOPOLOGY_LABEL = 'topology.kubernetes.io/region';

const CRDS = join(import.meta.dirname, '..', 'lab', 'csi-driver', 'crds');
const APPLY = ['apply', '--server-side', '--force-conflicts', '-f', '-'];

/** Idempotent. @throws LabCommandError */
export async function installCsiObjects(cluster: LabCluster, topology: boolean): Promise<void> {
  const files = (await readdir(CRDS)).toSorted();
  const crds = await Promise.all(files.map((file) => readFile(join(CRDS, file), 'utf8')));
  await cluster.kubectl(APPLY, { input: crds.join('\n---\n') });
  // Files are named `<group>_<plural>.yaml`.
  const names = files.map((file) => file.replace(/^(.*)_(.*)\.yaml$/, '$2.$1'));
  await untilEstablished(cluster, names);
  const nodes = topology ? await nodeNames(cluster) : [];
  const items = [...CLASSES, ...nodes.map(csiNode)];
  await cluster.kubectl(APPLY, { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });
}

const CLASSES: readonly object[] = [
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: CSI_DRIVER },
    // The lab does not attach or mount volumes, so nothing may wait for that.
    spec: { attachRequired: false, podInfoOnMount: false, volumeLifecycleModes: ['Persistent'] },
  },
  storageClass(STORAGE_CLASS, 'Immediate'),
  storageClass(STORAGE_CLASS_WFFC, 'WaitForFirstConsumer'),
  {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshotClass',
    metadata: { name: SNAPSHOT_CLASS, labels: { 'velero.io/csi-volumesnapshot-class': 'true' } },
    driver: CSI_DRIVER,
    deletionPolicy: 'Retain',
  },
  {
    apiVersion: 'groupsnapshot.storage.k8s.io/v1',
    kind: 'VolumeGroupSnapshotClass',
    metadata: { name: GROUP_SNAPSHOT_CLASS },
    driver: CSI_DRIVER,
    deletionPolicy: 'Delete',
  },
];

function storageClass(name: string, volumeBindingMode: string): object {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner: CSI_DRIVER,
    reclaimPolicy: 'Delete',
    allowVolumeExpansion: true,
    volumeBindingMode,
  };
}

/** A kubelet creates this object when the driver registers. The lab has no kubelets. */
function csiNode(name: string): object {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSINode',
    metadata: { name },
    spec: { drivers: [{ name: CSI_DRIVER, nodeID: name, topologyKeys: [TOPOLOGY_LABEL] }] },
  };
}

async function nodeNames(cluster: LabCluster): Promise<readonly string[]> {
  const names = await cluster.kubectl(['get', 'nodes', '-o', 'jsonpath={.items[*].metadata.name}']);
  return names.split(' ').filter((name) => name !== '');
}
