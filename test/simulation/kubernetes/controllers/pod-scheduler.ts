/** Assigns Pods to nodes, by capacity, node affinity, taints and the state of their PVCs. */

import type { ApiServer } from '../api-server.ts';
import {
  bytesOf,
  claimNamesOf,
  hasEnded,
  isReady,
  isTerminating,
  type Node,
  namespaceOf,
  type PersistentVolumeClaim,
  type Pod,
} from '../objects.ts';
import { isSelected, selects } from '../selectors.ts';
import {
  attachmentsOf,
  boundVolume,
  freeBytes,
  type StorageSystem,
  uniqueNameOf,
} from '../storage-system.ts';
import type { Manager } from './manager.ts';
import { bindsLate, SELECTED_NODE } from './volumes.ts';

export const OBSTACLES = {
  attachments: 'node(s) exceed max volume count',
  space: 'node(s) did not have enough free storage',
};

const needsNode = (pod: Pod): boolean =>
  pod.spec.nodeName === undefined && pod.spec.schedulingGates === undefined && !isTerminating(pod);
const occupiesNode = (pod: Pod): boolean => pod.spec.nodeName !== undefined && !hasEnded(pod);
const isCounted = (pod: Pod): boolean => namespaceOf(pod) !== 'kube-system';

/** @returns a function that retries the unscheduled Pods */
export function runPodScheduler(
  manager: Manager,
  limits: StorageSystem & { readonly podCapacity: number },
): () => void {
  const unscheduled = new Map<string, Pod>();
  const provisionedFor = new Set<string>();
  const placed = new Set<string>();
  const enqueue = manager.queue((object) => {
    const pod = object as Pod;
    if (!needsNode(pod)) return;
    const obstacle =
      isCounted(pod) && placed.size >= limits.podCapacity
        ? 'Too many pods'
        : schedule(manager, limits, pod, provisionedFor);
    if (obstacle === undefined) return;
    const message = `0/${manager.api.all('Node').length} nodes are available: ${obstacle}.`;
    if (pod.status.conditions?.[0]?.message === message) return;
    manager.setStatus(pod, {
      conditions: manager.conditions(pod.status.conditions, [
        { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message },
      ]),
    });
    manager.warn(pod, 'FailedScheduling', message);
  });
  const retry = (): void => {
    for (const pod of unscheduled.values()) enqueue(pod);
  };
  manager.on('Pod', ({ object: pod, isGone }) => {
    const { uid } = pod.metadata;
    if (!isGone && needsNode(pod)) unscheduled.set(uid, pod);
    else unscheduled.delete(uid);
    enqueue(unscheduled.get(uid));
    if (!isGone && occupiesNode(pod) && isCounted(pod)) placed.add(uid);
    else if (placed.delete(uid)) retry();
  });
  for (const kind of [
    'Node',
    'PersistentVolumeClaim',
    'StorageClass',
    'VolumeAttachment',
    'CSIStorageCapacity',
  ])
    manager.on(kind, retry);
  return retry;
}

/** @returns why the Pod is unschedulable */
function schedule(
  manager: Manager,
  storage: StorageSystem,
  pod: Pod,
  provisionedFor: Set<string>,
): string | undefined {
  const { api, dice } = manager;
  const namespace = namespaceOf(pod);
  const unbound: PersistentVolumeClaim[] = [];
  let nodes = api.all('Node').filter((node) => suits(node, pod));
  for (const name of claimNamesOf(pod)) {
    const claim = api.get('PersistentVolumeClaim', namespace, name);
    if (claim === undefined) return `persistentvolumeclaim "${name}" not found`;
    if (isTerminating(claim)) return `persistentvolumeclaim "${name}" is being deleted`;
    if (
      claim.spec.accessModes.includes('ReadWriteOncePod') &&
      api.all('Pod', namespace).some((other) => occupiesNode(other) && claimNamesOf(other).includes(name))
    )
      return 'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode';
    const volume = boundVolume(api, namespace, name);
    if (volume !== undefined)
      nodes = nodes.filter((node) => isSelected(node, volume.spec.nodeAffinity?.required));
    else if (bindsLate(api, claim)) unbound.push(claim);
    else return 'pod has unbound immediate PersistentVolumeClaims';
  }
  const promised = unbound.flatMap(({ metadata }) => metadata.annotations?.[SELECTED_NODE] ?? []);
  nodes = nodes.filter(({ metadata }) => promised.every((name) => name === metadata.name));
  if (nodes.length === 0) return "node(s) didn't match Pod's node affinity/selector";
  if (storage.storageType === 'cloud')
    nodes = nodes.filter(({ metadata }) =>
      hasAttachmentsFor(api, metadata.name, pod, storage.volumesPerNode),
    );
  if (nodes.length === 0) return OBSTACLES.attachments;
  // As in Kubernetes, each PVC is compared with the free space on its own.
  if (storage.storageType === 'local' && promised.length === 0)
    nodes = nodes.filter(({ metadata }) =>
      unbound.every(
        ({ spec }) => bytesOf(spec.resources.requests.storage) <= freeBytes(storage, metadata.name),
      ),
    );
  if (nodes.length === 0) return OBSTACLES.space;
  const selected = claimNamesOf(pod).map(
    (name) => api.get('PersistentVolumeClaim', namespace, name)?.metadata.annotations?.[SELECTED_NODE],
  );
  // Only the Pod for which a cloud disk was provisioned has a reason to get that node of the zone.
  const isFree = storage.storageType === 'cloud' && !provisionedFor.has(pod.metadata.uid);
  const nodeName = (
    nodes.find(({ metadata }) => !isFree && selected.includes(metadata.name)) ?? dice.pick(nodes)
  ).metadata.name;
  if (unbound.length > 0) provisionedFor.add(pod.metadata.uid);
  for (const claim of unbound)
    if (claim.metadata.annotations?.[SELECTED_NODE] === undefined)
      api.patch(claim, { metadata: { annotations: { [SELECTED_NODE]: nodeName } } }, 'kube-scheduler');
  if (unbound.length === 0)
    api.patchSubresource(pod, {
      spec: { nodeName },
      status: { conditions: manager.conditions([], [{ type: 'PodScheduled', status: 'True' }]) },
    });
  return undefined;
}

/** A volume counts from the scheduling of its Pod until it is detached. */
function hasAttachmentsFor(api: ApiServer, node: string, pod: Pod, limit: number): boolean {
  const volumesOf = (user: Pod): string[] =>
    claimNamesOf(user).flatMap((name) => {
      const volume = boundVolume(api, namespaceOf(user), name);
      if (volume === undefined) return `${namespaceOf(user)}/${name}`;
      return volume.spec.csi === undefined ? [] : uniqueNameOf(volume);
    });
  const used = new Set([
    ...api
      .all('Pod')
      .filter((other) => occupiesNode(other) && other.spec.nodeName === node)
      .flatMap(volumesOf),
    ...attachmentsOf(api).flatMap(({ attachment, uniqueName }) =>
      attachment.spec.nodeName === node ? uniqueName : [],
    ),
  ]);
  const added = volumesOf(pod).filter((name) => !used.has(name));
  return added.length === 0 || used.size + added.length <= limit;
}

function suits(node: Node, { spec }: Pod): boolean {
  const isTolerated = (node.spec.taints ?? []).every(
    (taint) =>
      taint.effect === 'PreferNoSchedule' ||
      spec.tolerations?.some(
        ({ key = taint.key, effect = taint.effect, operator, value }) =>
          key === taint.key && effect === taint.effect && (operator === 'Exists' || value === taint.value),
      ),
  );
  return (
    isTolerated &&
    isReady(node) &&
    !node.spec.unschedulable &&
    selects({ matchLabels: spec.nodeSelector ?? {} }, node.metadata.labels) &&
    isSelected(node, spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution)
  );
}
