/**
 * Checks what a dry run cannot: whether the recovery cluster's nodes and quotas have capacity for the recovered
 * workloads. Resources that Antipode may not read are reported as unchecked, never assumed to be sufficient.
 */
import type { KubeObject } from '../../api/object.ts';
import type { Autoscaling } from '../../api/v1alpha1/region-health.ts';
import { objectsIn } from '../../domain/data/platform/needs.ts';
import { capacityFindings, nodeCapacities } from '../../domain/executions/feasibility/capacity.ts';
import {
  autoscaledCapacity,
  type NodeCheck,
} from '../../domain/executions/feasibility/capacity-autoscaling.ts';
import { type Demand, demandsOf } from '../../domain/executions/feasibility/capacity-demand.ts';
import { quotaFindings } from '../../domain/executions/feasibility/capacity-quota.ts';
import type { DryRunProgress } from '../../replication/apply-outcome.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import { normalize } from '../../replication/objects/normalize.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { ifPermitted } from '../../system/kube/requests.ts';

export interface RecoveryCapacity extends NodeCheck {
  /** The checks that were skipped, with the reason. */
  readonly unchecked: readonly string[];
  /** The cluster is scaled to zero and declares no autoscaling, so the workloads were not compared with nodes. */
  readonly hasNoNodes: boolean;
}

/** @throws KubeError if the cluster cannot be queried */
export async function checkRecoveryCapacity(
  point: OpenPoint,
  { added, pods: admitted, quotas: restored }: DryRunProgress,
  cluster: Cluster,
  signal: AbortSignal,
  autoscaling?: Autoscaling,
): Promise<RecoveryCapacity> {
  const demands = demandsOfPoint(point, admitted);
  const [nodes, pods, quotas] = await Promise.all([
    listIfAllowed('Node', demands.length > 0, cluster, signal),
    // The Pods of all teams use up the nodes. Only the sum of their requests is reported.
    listIfAllowed('Pod', demands.length > 0, sharedClient(cluster), signal),
    listIfAllowed('ResourceQuota', added.length + demands.length > 0, cluster, signal),
  ]);
  const newKeys = new Set(added.map(({ key }) => key));
  // Without the Pod list, count only new workloads: the Pods of existing ones may already be running.
  const counted = pods.denial === undefined ? demands : demands.filter(({ key }) => newKeys.has(key));
  const hasNoNodes =
    autoscaling === undefined && demands.length > 0 && nodes.denial === undefined && nodes.items.length === 0;
  const canCheckNodes = (nodes.denial ?? pods.denial) === undefined && !hasNoNodes;
  const capacities = canCheckNodes ? nodeCapacities(nodes.items, pods.items, demands) : [];
  const placed = canCheckNodes ? demands : [];
  const onNodes =
    autoscaling === undefined
      ? { findings: capacityFindings(placed, capacities) }
      : autoscaledCapacity(placed, capacities, cluster.name, autoscaling);
  const created = added.flatMap(({ key, resource }) => {
    const object = point.object(key);
    return object === undefined ? [] : [{ object, resource }];
  });
  return {
    ...onNodes,
    findings: [
      ...onNodes.findings,
      ...(quotas.denial === undefined
        ? quotaFindings(quotas.items, created, counted, pods.items, restored)
        : []),
    ],
    hasNoNodes,
    unchecked: [nodes, pods, quotas].flatMap(({ denial }) => denial ?? []),
  };
}

/** A bare Pod is restored without the node that it was scheduled to. */
export const demandsOfPoint = (point: OpenPoint, admitted?: DryRunProgress['pods']): readonly Demand[] =>
  demandsOf(
    objectsIn(point).map((object) => (object.kind === 'Pod' ? normalize(object) : object)),
    new Map(point.manifest.objects.map((entry) => [entry.key, entry])),
    admitted,
  );

function listIfAllowed(kind: string, isNeeded: boolean, cluster: Cluster, signal: AbortSignal) {
  const list = async (): Promise<{ readonly items: readonly KubeObject[]; readonly denial?: string }> => {
    const type = isNeeded ? await cluster.typeFor({ apiVersion: 'v1', kind }, signal) : undefined;
    return type === undefined ? { items: [] } : cluster.list(type, {}, signal);
  };
  return ifPermitted(list, (denial) => ({ items: [], denial }));
}
