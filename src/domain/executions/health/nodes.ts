/** Counts a cluster's nodes by zone for one region. */
import type { KubeObject } from '../../../api/object.ts';
import { isReady, ZONE_LABEL } from '../../objects/nodes.ts';
import { isFenceAgent } from '../../objects/own-names.ts';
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
  const named = nodes.flatMap((node) => labelOf(node, REGION_LABEL) ?? []);
  const ofUnnamed = named.length * 2 < nodes.length ? region : undefined;
  const belongs = (node: KubeObject): boolean => (labelOf(node, REGION_LABEL) ?? ofUnnamed) === region;
  const zones = Map.groupBy(nodes.filter(belongs), (node) => labelOf(node, ZONE_LABEL) ?? region);
  const count = (all: readonly KubeObject[]) => ({ ready: all.filter(isReady).length, total: all.length });
  return {
    zones: new Map([...zones].map(([zone, all]) => [zone, count(all)])),
    regionsSeen: [...new Set(named)].toSorted(),
    othersReady: nodes.some((node) => !belongs(node) && isReady(node)),
  };
}

/** An empty label value is treated as absent. */
const labelOf = ({ metadata }: KubeObject, label: string) => metadata.labels?.[label] || undefined;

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
  !isFenceAgent(pod) &&
  pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet') !== true;
