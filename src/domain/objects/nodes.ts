/** Whether a node is ready, and whether a Pod may be scheduled on it. Pure. */
import { arrayAt, at, fieldsAt, textAt, textsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Labels, labelsAt, matches } from './labels.ts';
import { conditionOf } from './status.ts';

export const HOST_LABEL = 'kubernetes.io/hostname';
export const ZONE_LABEL = 'topology.kubernetes.io/zone';
export const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
export const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

export const isReady = (node: KubeObject): boolean => conditionOf(node, 'Ready')?.status === 'True';

export interface NodeTraits {
  readonly name: string;
  readonly labels: Labels;
  /** The NoSchedule and NoExecute taints. */
  readonly taints: readonly unknown[];
}

interface Placeable {
  readonly pod: unknown;
  readonly pods: number | 'each-node';
}

/** True if the node is ready and not cordoned. Its taints may still exclude some pods. */
export const isSchedulableNode = (node: KubeObject): boolean =>
  isReady(node) && at(node, 'spec', 'unschedulable') !== true;

/** Returns the taints that prevent scheduling. */
export const taintsOf = (node: KubeObject): readonly unknown[] =>
  arrayAt(node, 'spec', 'taints').filter(
    (taint) => textAt(taint, 'effect') === 'NoSchedule' || textAt(taint, 'effect') === 'NoExecute',
  );

/** Returns the constraint that excludes the workload from the node regardless of capacity, if any. */
export function nodeExclusion({ pod, pods }: Placeable, node: NodeTraits): string | undefined {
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
export function nodeRequirements({ pod, pods }: Placeable): string {
  return JSON.stringify([
    pods === 'each-node',
    textAt(pod, 'nodeName'),
    labelsAt(pod, 'nodeSelector'),
    fieldsAt(pod, 'affinity', 'nodeAffinity'),
    arrayAt(pod, 'tolerations'),
  ]);
}

/** Terms are alternatives; an absent list allows all, an empty term nothing (k8s.io/component-helpers, nodeaffinity). */
function affinityAllows(pod: unknown, node: NodeTraits): boolean {
  const required = fieldsAt(pod, 'affinity', 'nodeAffinity', REQUIRED);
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
  const values = textsAt(expression, 'values');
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
