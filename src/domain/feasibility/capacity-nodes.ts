/**
 * Computes the free capacity of each node in the recovery cluster and whether a pod may be scheduled on it. The rules
 * follow the scheduler, except that inter-pod affinity and topology spread are not checked: "fits" means only that
 * requests, labels and taints allow it.
 */

import { arrayAt, at, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Labels, labelsAt, matches } from '../graph/objects/labels.ts';
import { conditionOf } from '../graph/readiness/verdict.ts';
import { MOVER_NAMESPACE } from '../mover/settings.ts';
import { hasTerminated } from '../pod-phase.ts';
import { type Amounts, amountsAt, plus } from '../quantity.ts';
import { type Demand, podAmounts } from './capacity-demand.ts';
import { ownerAmong } from './capacity-owner.ts';

export interface NodeCapacity {
  readonly name: string;
  readonly labels: Labels;
  /** The NoSchedule and NoExecute taints. */
  readonly taints: readonly unknown[];
  readonly allocatable: Amounts;
  /** The total requests of the pods already on the node. */
  readonly requested: Amounts;
}

/**
 * Returns the capacity of the nodes that are ready and not cordoned.
 * @param pods all pods in the cluster
 * @param demands workloads whose existing pods (from an earlier recovery) must not be counted twice
 */
export function nodeCapacities(
  nodes: readonly KubeObject[],
  pods: readonly KubeObject[],
  demands: readonly Demand[],
): readonly NodeCapacity[] {
  const requested = requestedByNode(pods, demands);
  return nodes.filter(isSchedulableNode).map((node) => ({
    name: node.metadata.name,
    labels: node.metadata.labels ?? {},
    taints: taintsOf(node),
    allocatable: amountsAt(node, 'status', 'allocatable'),
    requested: requested.get(node.metadata.name) ?? new Map(),
  }));
}

/** True if the node is ready and not cordoned. Its taints may still exclude some pods. */
export const isSchedulableNode = (node: KubeObject): boolean =>
  conditionOf(node, 'Ready')?.status === 'True' && at(node, 'spec', 'unschedulable') !== true;

/** Returns the taints that prevent scheduling. */
export const taintsOf = (node: KubeObject): readonly unknown[] =>
  arrayAt(node, 'spec', 'taints').filter(
    (taint) => textAt(taint, 'effect') === 'NoSchedule' || textAt(taint, 'effect') === 'NoExecute',
  );

function requestedByNode(
  pods: readonly KubeObject[],
  demands: readonly Demand[],
): ReadonlyMap<string, Amounts> {
  const ownerOf = ownerAmong(demands);
  const requested = new Map<string, Amounts>();
  for (const pod of pods) {
    const node = textAt(pod, 'spec', 'nodeName');
    if (node === undefined || hasTerminated(pod) || ownerOf(pod) !== undefined) continue;
    // Mover Pods end by themselves, and a move starts some of its own before the application.
    if (pod.metadata.namespace === MOVER_NAMESPACE) continue;
    const amounts = plus(podAmounts(fieldsAt(pod, 'spec'), 'requests'), new Map([['pods', 1]]));
    requested.set(node, plus(requested.get(node) ?? new Map(), amounts));
  }
  return requested;
}

/** Returns the constraint that excludes the workload from the node regardless of capacity, if any. */
export function nodeExclusion(
  { pod, pods }: Pick<Demand, 'pod' | 'pods'>,
  node: Pick<NodeCapacity, 'name' | 'labels' | 'taints'>,
): string | undefined {
  if (!matches({ matchLabels: labelsAt(pod, 'nodeSelector') }, node.labels)) return 'its nodeSelector';
  if (!affinityAllows(pod, node)) return 'its node affinity';
  const nodeName = textAt(pod, 'nodeName');
  if (nodeName !== undefined && nodeName !== node.name) return `its nodeName, ${nodeName}`;
  // The DaemonSet controller adds tolerations for the taints that the node controller sets.
  const tolerations = arrayAt(pod, 'tolerations');
  const taint = node.taints.find(
    (candidate) => !tolerations.some((toleration) => tolerates(toleration, candidate)),
  );
  if (taint === undefined) return undefined;
  const key = textAt(taint, 'key') ?? '';
  if (pods === 'each-node' && key.startsWith('node.kubernetes.io/')) return undefined;
  return `the taint ${key}:${textAt(taint, 'effect')}`;
}

/** Serialises the fields that {@link nodeExclusion} reads. Workloads with equal results are excluded from the same nodes. */
export function nodeRequirements({ pod, pods }: Demand): string {
  return JSON.stringify([
    pods === 'each-node',
    textAt(pod, 'nodeName'),
    labelsAt(pod, 'nodeSelector'),
    fieldsAt(pod, 'affinity', 'nodeAffinity'),
    arrayAt(pod, 'tolerations'),
  ]);
}

/** Terms are alternatives; an absent list allows all, an empty term nothing (k8s.io/component-helpers, nodeaffinity). */
function affinityAllows(pod: unknown, node: Pick<NodeCapacity, 'name' | 'labels'>): boolean {
  const required = fieldsAt(
    pod,
    'affinity',
    'nodeAffinity',
    'requiredDuringSchedulingIgnoredDuringExecution',
  );
  if (required === undefined) return true;
  return arrayAt(required, 'nodeSelectorTerms').some((term) => {
    const expressions = arrayAt(term, 'matchExpressions');
    const fields = arrayAt(term, 'matchFields');
    if (expressions.length + fields.length === 0) return false;
    return (
      expressions.every((expression) => satisfies(expression, node.labels)) &&
      fields.every((field) => satisfies(field, { 'metadata.name': node.name }))
    );
  });
}

function satisfies(expression: unknown, labels: Labels): boolean {
  const key = textAt(expression, 'key') ?? '';
  const operator = textAt(expression, 'operator') ?? '';
  const values = arrayAt(expression, 'values').filter((value) => typeof value === 'string');
  if (operator !== 'Gt' && operator !== 'Lt')
    return matches({ matchExpressions: [{ key, operator, values }] }, labels);
  const [actual, bound] = [Number(labels[key] ?? Number.NaN), Number(values[0] ?? Number.NaN)];
  return operator === 'Gt' ? actual > bound : actual < bound;
}

/** Mirrors Toleration.ToleratesTaint in k8s.io/api core/v1. */
function tolerates(toleration: unknown, taint: unknown): boolean {
  const effect = textAt(toleration, 'effect') ?? '';
  if (effect !== '' && effect !== textAt(taint, 'effect')) return false;
  const key = textAt(toleration, 'key') ?? '';
  if (key !== '' && key !== textAt(taint, 'key')) return false;
  const operator = textAt(toleration, 'operator') ?? 'Equal';
  if (operator === 'Exists') return true;
  // Without a key only Exists is allowed, and means every taint.
  return key !== '' && (textAt(toleration, 'value') ?? '') === (textAt(taint, 'value') ?? '');
}
