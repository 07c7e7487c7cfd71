/** Counts a cluster's nodes by zone for one region. */
import type { KubeObject } from '../../../api/object.ts';
import { isReady, ZONE_LABEL } from '../../objects/nodes.ts';
import { hasTerminated } from '../../objects/status.ts';

const REGION_LABEL = 'topology.kubernetes.io/region';
export interface NodeCount {
  readonly ready: number;
  readonly total: number;
}

export interface RegionNodes {
  readonly zones: ReadonlyMap<string, NodeCount>;
  /** The sorted region labels of the cluster's nodes, reported if the expected region is not among them. */
  readonly regionsSeen: readonly string[];
  /** True if a node outside the region is ready, in which case the cluster has not lost all its nodes. */
  readonly othersReady: boolean;
}

/**
 * Nodes belong to a region by the label topology.kubernetes.io/region. If most nodes lack that label, unlabelled nodes
 * belong too, so that one labelled edge or virtual node does not exclude all the others. Nodes without a zone label
 * form one zone named after the region. Only the Ready condition counts: cordoning is maintenance, not failure.
 */
export function nodesOfRegion(nodes: readonly KubeObject[], region: string): RegionNodes {
  const regions = nodes.map((node) => labelOf(node, REGION_LABEL));
  const named = regions.filter((name) => name !== undefined);
  const unnamedBelong = named.length * 2 < nodes.length;
  const zones = new Map<string, { ready: number; total: number }>();
  let othersReady = false;
  for (const [index, node] of nodes.entries()) {
    const ready = isReady(node);
    const name = regions[index];
    if (name === undefined ? !unnamedBelong : name !== region) {
      othersReady ||= ready;
      continue;
    }
    const zone = labelOf(node, ZONE_LABEL) ?? region;
    const count = zones.get(zone) ?? { ready: 0, total: 0 };
    zones.set(zone, { ready: count.ready + (ready ? 1 : 0), total: count.total + 1 });
  }
  return { zones, regionsSeen: [...new Set(named)].toSorted(), othersReady };
}

/** An empty label value is treated as absent. */
function labelOf(node: KubeObject, label: string): string | undefined {
  const value = node.metadata.labels?.[label];
  return value === '' ? undefined : value;
}

/** Managed clusters leave the Pods of their own add-ons pending while they have no nodes. */
const SYSTEM_NAMESPACE = /^(kube|gke|gmp|openshift)-|^antipode-data$/;

/** Marks the Pod with which Antipode asks an autoscaler for a node. */
export const NODE_REQUEST_LABEL = 'antipode.dev/node-request';

/**
 * Distinguishes a cluster that is scaled to zero from one that has lost its nodes.
 * Whether a Pod needs a node. If such a Pod exists in a cluster without nodes, the nodes were lost.
 */
export const needsNode = (pod: KubeObject): boolean =>
  !SYSTEM_NAMESPACE.test(pod.metadata.namespace ?? '') &&
  !hasTerminated(pod) &&
  pod.metadata.labels?.[NODE_REQUEST_LABEL] === undefined &&
  pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet') !== true;
