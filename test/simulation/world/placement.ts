/** Whether a region's nodes could run an application, if its volumes were in the right places. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import {
  awaitsNeighbours,
  neighbourObstacle,
  nodeObstacle,
  type Resident,
  resourceObstacle,
} from '../kubernetes/controllers/node-filters.ts';
import { isActive } from '../kubernetes/controllers/owned-objects.ts';
import { claimNamesOf, type Node, namespaceOf, type Pod } from '../kubernetes/objects.ts';
import { podAmount } from '../kubernetes/quantities.ts';
import type { Application } from '../sequence.ts';
import { MOVER_NAMESPACE } from './installation.ts';

export const podsOf = ({ api }: ModelCluster, application: Application): Pod[] =>
  api.all('Pod', application).filter((pod) => pod.metadata.labels?.['app'] !== undefined && isActive(pod));

/**
 * Tries every assignment of the Pods to nodes. Those that share a PVC need the same node.
 * @param reaches whether a node reaches a volume for a PVC. Default: volumes can be created anywhere
 */
export function hasPlacement(
  { api }: ModelCluster,
  pods: readonly Pod[],
  reaches = (_node: Node, _claim: string): boolean => true,
): boolean {
  const nodes = api.all('Node');
  const fits = ([pod, ...rest]: readonly Pod[], placed: readonly Resident[]): boolean =>
    pod === undefined ||
    nodes.some((node) => {
      const isApart = (other: Resident): boolean =>
        other.node !== node &&
        pods.includes(other.pod) &&
        claimNamesOf(other.pod).some((claim) => claimNamesOf(pod).includes(claim));
      const obstacle =
        nodeObstacle(pod, node) ??
        resourceObstacle(pod, node, placed) ??
        neighbourObstacle({ pod, node }, placed, nodes);
      return (
        obstacle === undefined &&
        claimNamesOf(pod).every((claim) => reaches(node, claim)) &&
        !placed.some(isApart) &&
        fits(rest, [...placed, { pod, node }])
      );
    });
  const ignored = [MOVER_NAMESPACE, ...pods.map(namespaceOf)];
  const residents = api.all('Pod').flatMap((pod) => {
    const node = nodes.find(({ metadata }) => metadata.name === pod.spec.nodeName);
    return node !== undefined && isActive(pod) && !ignored.includes(namespaceOf(pod)) ? { pod, node } : [];
  });
  return fits(
    pods.toSorted((a, b) => Number(awaitsNeighbours(a)) - Number(awaitsNeighbours(b))),
    residents,
  );
}

const MOVER_RESOURCES = { requests: { cpu: '100m' } };

/** A Pod without requests fits on a full node, but the mover that must first prepare its volumes there does not. */
export function withRoomForMover(pod: Pod): Pod {
  if (podAmount(pod.spec, 'requests', 'cpu') > 0 || claimNamesOf(pod).length === 0) return pod;
  const containers = pod.spec.containers.slice(0, 1).map((one) => ({ ...one, resources: MOVER_RESOURCES }));
  return { ...pod, spec: { ...pod.spec, containers } };
}

/** What users have done to nodes, constraints and sizes. */
export class PlacementChanges {
  /** The Pods of an application before and after each change of its constraints. A point may have either. */
  readonly podVersions: (readonly Pod[])[] = [];
  /** From then on, pre-filled volumes should be usable. Antipode moves none for a cordon or a full node. */
  settledAt = 0;
  /** Unlike faults, the changes outlast a disaster. These reverse them when the run ends. */
  readonly reversals: (() => void)[] = [];
}
