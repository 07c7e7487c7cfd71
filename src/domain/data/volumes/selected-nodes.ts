/**
 * Chooses the nodes on which volumes are created before their Pods may exist, in place of the scheduler. It follows the
 * workload's node constraints and spread, but knows nothing about free capacity. Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import { isSchedulableNode, ZONE_LABEL } from '../../objects/nodes.ts';
import { nodesProvisioning } from './provisioning-target.ts';
import { SELECTED_NODE } from './pvc-data-state.ts';
import { firstPodScheduling, nodesFor, type Placed, volumeOn, type Workload } from './scheduling.ts';

export interface PendingPvc {
  readonly pvc: KubeObject;
  /** Has `volumeBindingMode: WaitForFirstConsumer`. */
  readonly storageClass: KubeObject;
  readonly workload: Workload;
}

export interface NodeChoice {
  readonly pvc: KubeObject;
  /** Undefined if no node qualifies. */
  readonly node: string | undefined;
}

/** @returns a choice for each PVC that has no node yet */
export function selectNodes(
  pending: readonly PendingPvc[],
  nodes: readonly KubeObject[],
  csiNodes: readonly KubeObject[],
): readonly NodeChoice[] {
  const zoneOf = new Map(nodes.map(({ metadata }) => [metadata.name, metadata.labels?.[ZONE_LABEL]]));
  const selected = new Map<string, Placed & { readonly node: string }>();
  const pvcsPerNode = new Map<string, number>();
  const record = ({ pvc: { metadata }, workload }: PendingPvc, node: string | undefined): void => {
    if (node === undefined) return;
    const claim = `${metadata.namespace}/${metadata.name}`;
    selected.set(claim, { claim, workload, node, volume: volumeOn(node), isFixed: true });
    pvcsPerNode.set(node, (pvcsPerNode.get(node) ?? 0) + 1);
  };
  for (const one of pending) record(one, one.pvc.metadata.annotations?.[SELECTED_NODE]);
  const open = pending.filter(({ pvc }) => pvc.metadata.annotations?.[SELECTED_NODE] === undefined);
  return open.map((one) => {
    const { pvc, storageClass, workload } = one;
    const among = (ties: Workload['ties']) =>
      [...new Set(ties.map(({ claim }) => claim))].flatMap((claim) => selected.get(claim) ?? []);
    const replicas = among(workload.ties.filter(({ isApart }) => isApart));
    const usable = nodesProvisioning(storageClass, nodes, csiNodes).filter(isSchedulableNode);
    const replicasBeside = (name: string) =>
      replicas.filter(({ node }) => zoneOf.get(node) === zoneOf.get(name)).length;
    const pvcsOn = (name: string) => pvcsPerNode.get(name) ?? 0;
    const around = { placed: among(workload.ties), nodes, open: usable, isAutoscaled: false };
    const [node] = nodesFor(firstPodScheduling(workload, around), usable)
      .map(({ metadata }) => metadata.name)
      .toSorted((a, b) => replicasBeside(a) - replicasBeside(b) || pvcsOn(a) - pvcsOn(b));
    record(one, node);
    return { pvc, node };
  });
}
