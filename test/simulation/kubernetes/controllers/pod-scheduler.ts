/** Assigns Pods to nodes, by capacity, node affinity, taints and the state of their PVCs. */
import {
  claimNamesOf,
  hasEnded,
  isReady,
  isTerminating,
  type Node,
  type NodeSelector,
  namespaceOf,
  type PersistentVolumeClaim,
  type Pod,
} from '../objects.ts';
import { meets, selects } from '../selectors.ts';
import { boundVolume } from '../storage-system.ts';
import type { Manager } from './manager.ts';
import { bindsLate, SELECTED_NODE } from './volumes.ts';

const needsNode = (pod: Pod): boolean =>
  pod.spec.nodeName === undefined && pod.spec.schedulingGates === undefined && !isTerminating(pod);
const occupiesNode = (pod: Pod): boolean => pod.spec.nodeName !== undefined && !hasEnded(pod);
const isCounted = (pod: Pod): boolean => namespaceOf(pod) !== 'kube-system';

/** @returns a function that retries the unscheduled Pods */
export function runPodScheduler(manager: Manager, limits: { readonly podCapacity: number }): () => void {
  const unscheduled = new Map<string, Pod>();
  const placed = new Set<string>();
  const enqueue = manager.queue((object) => {
    const pod = object as Pod;
    if (!needsNode(pod)) return;
    const obstacle =
      isCounted(pod) && placed.size >= limits.podCapacity ? 'Too many pods' : schedule(manager, pod);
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
  for (const kind of ['Node', 'PersistentVolumeClaim', 'StorageClass']) manager.on(kind, retry);
  return retry;
}

/** @returns why the Pod is unschedulable */
function schedule(manager: Manager, pod: Pod): string | undefined {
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
  if (nodes.length === 0) return "node(s) didn't match Pod's node affinity/selector";
  const selected = claimNamesOf(pod).map(
    (name) => api.get('PersistentVolumeClaim', namespace, name)?.metadata.annotations?.[SELECTED_NODE],
  );
  const nodeName = (nodes.find(({ metadata }) => selected.includes(metadata.name)) ?? dice.pick(nodes))
    .metadata.name;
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

const isSelected = ({ metadata }: Node, selector: NodeSelector | undefined): boolean =>
  selector?.nodeSelectorTerms.some(
    (term) =>
      selects(term, metadata.labels) &&
      (term.matchFields ?? []).every((field) => meets(field, metadata.name)),
  ) ?? true;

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
