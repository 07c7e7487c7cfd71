/**
 * Attaches cloud disks: the attach-detach controller, the CSI attacher and the kubelets' reports of volumes in use.
 * As in Kubernetes, a volume is identified by its handle, so two PersistentVolumes of one disk share an attachment.
 */
import { createHash } from 'node:crypto';
import {
  hasEnded,
  isTerminating,
  type Node,
  namespaceOf,
  type PersistentVolume,
  type Pod,
  type VolumeAttachment,
} from '../objects.ts';
import {
  attachmentsOf,
  CSI_DRIVER,
  csiVolumesOf,
  type StorageSystem,
  uniqueNameOf,
} from '../storage-system.ts';
import type { Enqueue, Manager } from './manager.ts';

const ATTACHER = `external-attacher/${CSI_DRIVER.replaceAll('.', '-')}`;
const DRIVER = { kind: 'CSIDriver', metadata: { name: CSI_DRIVER } };
const MILLIS = { attach: 15_000, detach: 5_000, nodeStatus: 10_000 };

export function runAttachments(manager: Manager, storage: StorageSystem): void {
  runAttachDetach(manager);
  runAttacher(manager, storage);
  reportVolumesInUse(manager, storage);
}

const attachmentName = (uniqueName: string, node: string): string =>
  `csi-${createHash('sha256')
    .update(`${uniqueName.split('^')[1]}${CSI_DRIVER}${node}`)
    .digest('hex')}`;

function runAttachDetach(manager: Manager): void {
  const { api } = manager;
  const enqueue = manager.queue(() => {
    const wanted = new Set<string>();
    for (const pod of api.all('Pod')) {
      const { nodeName } = pod.spec;
      if (nodeName === undefined || hasEnded(pod)) continue;
      for (const volume of csiVolumesOf(api, pod)) {
        wanted.add(attachmentName(uniqueNameOf(volume), nodeName));
        requestAttachment(manager, pod, volume, nodeName);
      }
    }
    for (const attachment of api.all('VolumeAttachment')) {
      const [{ name }, { nodeName }] = [attachment.metadata, attachment.spec];
      const inUse = api.get('Node', '', nodeName)?.status.volumesInUse ?? [];
      if (!wanted.has(name) && !inUse.some((one) => attachmentName(one, nodeName) === name))
        api.remove(attachment);
    }
    for (const node of api.all('Node')) {
      const attached = attachmentsOf(api)
        .filter(({ attachment: one }) => one.spec.nodeName === node.metadata.name)
        .filter(({ attachment: one }) => one.status?.attached && !isTerminating(one))
        .map(({ uniqueName }) => ({ name: uniqueName, devicePath: '' }));
      manager.setStatus(node, { volumesAttached: attached.length > 0 ? attached : null });
    }
  });
  for (const kind of ['Pod', 'Node', 'PersistentVolumeClaim', 'VolumeAttachment'])
    manager.on(kind, () => enqueue(DRIVER));
}

function requestAttachment(manager: Manager, pod: Pod, volume: PersistentVolume, nodeName: string): void {
  const name = attachmentName(uniqueNameOf(volume), nodeName);
  const existing = manager.api.get('VolumeAttachment', '', name);
  const warn = (message: string): void => manager.warn(pod, 'FailedAttachVolume', message);
  if (existing !== undefined) {
    const error = existing.status?.attachError?.message;
    if (error !== undefined)
      warn(`AttachVolume.Attach failed for volume "${volume.metadata.name}" : ${error}`);
  } else if (attachmentsOf(manager.api).some(({ uniqueName }) => uniqueName === uniqueNameOf(volume)))
    warn(`Multi-Attach error for volume "${volume.metadata.name}": it is attached to another node`);
  else
    manager.create({
      kind: 'VolumeAttachment',
      metadata: { name },
      spec: { attacher: CSI_DRIVER, nodeName, source: { persistentVolumeName: volume.metadata.name } },
      status: { attached: false },
    });
}

function runAttacher(manager: Manager, storage: StorageSystem): void {
  const { api, scheduler } = manager;
  const deadlines = new Map<string, number>();
  const hasTaken = (attachment: VolumeAttachment, operation: 'attach' | 'detach'): boolean => {
    const key = `${operation} ${attachment.metadata.uid}`;
    const deadline = deadlines.get(key) ?? scheduler.now + MILLIS[operation];
    deadlines.set(key, deadline);
    if (deadline > scheduler.now) enqueue(attachment, deadline - scheduler.now);
    return deadline <= scheduler.now;
  };
  const enqueue: Enqueue = manager.control('VolumeAttachment', (attachment) => {
    const volume = api.get('PersistentVolume', '', attachment.spec.source.persistentVolumeName);
    const refuse = (message: string): void => manager.setStatus(attachment, { attachError: { message } });
    // Only the PersistentVolume has the handle, so removing its finalizer strands the attachment.
    if (volume === undefined) return refuse('the PersistentVolume was not found');
    if (isTerminating(attachment)) {
      if (hasTaken(attachment, 'detach')) manager.setFinalizer(attachment, ATTACHER, false);
      return;
    }
    if (attachment.status?.attached) return;
    if (isTerminating(volume))
      return refuse(`PersistentVolume "${volume.metadata.name}" is marked for deletion`);
    manager.setFinalizer(volume, ATTACHER, true);
    manager.setFinalizer(attachment, ATTACHER, true);
    if (!hasTaken(attachment, 'attach')) return;
    const { length } = api
      .all('VolumeAttachment')
      .filter(({ spec, status }) => spec.nodeName === attachment.spec.nodeName && status?.attached);
    if (length < storage.volumesPerNode) manager.setStatus(attachment, { attached: true, attachError: null });
    else refuse('rpc error: code = ResourceExhausted desc = the attachment limit of the node is reached');
  });
  const release = manager.control('PersistentVolume', (volume) => {
    const isNeeded = api
      .all('VolumeAttachment')
      .some(({ spec }) => spec.source.persistentVolumeName === volume.metadata.name);
    if (isTerminating(volume) && !isNeeded) manager.setFinalizer(volume, ATTACHER, false);
  });
  manager.on('VolumeAttachment', ({ object, isGone }) => {
    if (!isGone) return;
    release(api.get('PersistentVolume', '', object.spec.source.persistentVolumeName));
    for (const other of api.all('VolumeAttachment')) enqueue(other);
  });
}

/** A kubelet reports only with its periodic status, which delays both mounting and detaching. */
function reportVolumesInUse(manager: Manager, storage: StorageSystem): void {
  const { api, scheduler } = manager;
  const report = (node: Node | undefined): void =>
    enqueue(node, MILLIS.nodeStatus - (scheduler.now % MILLIS.nodeStatus));
  const enqueue: Enqueue = manager.queue((node) => {
    const users = storage.volumeUsers().filter(({ pod }) => pod.spec.nodeName === node.metadata.name);
    const names = new Set(users.flatMap(({ volumes }) => volumes.map(uniqueNameOf)));
    manager.setStatus(node, { volumesInUse: names.size > 0 ? [...names].toSorted() : null });
    // No event follows when the containers of a force-deleted Pod stop.
    if (users.some(({ pod }) => api.get('Pod', namespaceOf(pod), pod.metadata.name) !== pod))
      report(node as Node);
  });
  manager.on('Pod', ({ object }) => report(api.get('Node', '', object.spec.nodeName ?? '')));
  manager.on('PersistentVolumeClaim', () => api.all('Node').forEach(report));
}
