/**
 * Where the volume of a PVC must be created so that its workload can use it later. With WaitForFirstConsumer
 * the first mover Pod decides that, so it is scheduled as the workload's Pod would be. Pure.
 */

import { arrayAt, at, type Fields, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { uniqueBy } from '../../base/alike.ts';
import { memoize } from '../../base/memoize.ts';
import { sumOf } from '../../base/quantity.ts';
import { compareText } from '../../base/sorting.ts';
import { type Labels, labelsAt } from '../../objects/labels.ts';
import {
  HOST_LABEL,
  isReady,
  isSchedulableNode,
  nodeExclusion,
  PREFERRED,
  REQUIRED,
  taintsOf,
  ZONE_LABEL,
} from '../../objects/nodes.ts';

/** A volume belongs in the same domain of a topology key as that of another PVC, or in a different one. */
export interface Tie {
  /** The other PVC, as `namespace/name`. */
  readonly claim: string;
  readonly key: string;
  readonly isApart: boolean;
  /** `IfPossible` is required as long as a node remains. `Observed` is only how it was in the source. */
  readonly strength: 'Required' | 'IfPossible' | 'Preferred' | 'Observed';
}

/** What the Pods that use a PVC ask of its volume. `pod-ties.ts` derives it. */
export interface Workload {
  /** Alternative node constraints, the best known first. See {@link constraintsOn}. */
  readonly constraints: readonly Fields[];
  readonly ties: readonly Tie[];
  /** No Pod or template mounts the PVC. */
  readonly isUnused?: true;
  /** Labels that its next Pod will probably have, and no Pod for another volume. */
  readonly labels?: Labels | undefined;
}

export const distinct = <T>(values: readonly T[]): T[] => uniqueBy(values, (value) => JSON.stringify(value));

/** The fields of a Pod spec that restrict its nodes. */
export function nodeConstraints(podSpec: unknown): Fields {
  const nodeAffinity = fieldsAt(podSpec, 'affinity', 'nodeAffinity');
  return {
    nodeSelector: fieldsAt(podSpec, 'nodeSelector') ?? {},
    tolerations: arrayAt(podSpec, 'tolerations'),
    ...(nodeAffinity !== undefined && { affinity: { nodeAffinity } }),
  };
}

/** Node constraints that allow only the nodes that all these Pod specs allow. */
export function commonConstraints(specs: readonly Fields[]): Fields {
  const isTolerated = (toleration: unknown): boolean => {
    const [key, value, effect] = ['key', 'value', 'effect'].map((field) => textAt(toleration, field));
    const node = { name: '', labels: {}, taints: [{ key, value, effect: effect || 'NoSchedule' }] };
    return specs.every(
      (spec) => nodeExclusion({ pod: { tolerations: at(spec, 'tolerations') }, pods: 1 }, node) === undefined,
    );
  };
  const affinities = specs.map((spec) => fieldsAt(spec, 'affinity', 'nodeAffinity'));
  const selectors = specs.toReversed().flatMap((spec) => Object.entries(labelsAt(spec, 'nodeSelector')));
  const tolerations = specs
    .flatMap((spec) => arrayAt(spec, 'tolerations'))
    .filter((one) => isLasting(one) && isTolerated(one));
  return narrowedTo(
    { nodeSelector: Object.fromEntries(selectors), tolerations: distinct(tolerations) },
    affinities.map((one) => arrayAt(one, REQUIRED, 'nodeSelectorTerms')),
    affinities.flatMap((one) => arrayAt(one, PREFERRED)),
  );
}

/** Adds to a Pod's node affinity. A node must match one term of each list in `required`. */
function narrowedTo(
  pod: Fields,
  required: readonly (readonly unknown[])[],
  preferred: readonly unknown[] = [],
): Fields {
  const own = fieldsAt(pod, 'affinity', 'nodeAffinity');
  const lists = distinct([arrayAt(own, REQUIRED, 'nodeSelectorTerms'), ...required]).filter(
    (terms) => terms.length > 0,
  );
  const preferences = distinct([...arrayAt(own, PREFERRED), ...preferred]);
  const nodeAffinity = {
    ...(lists.length > 0 && { [REQUIRED]: { nodeSelectorTerms: lists.reduce(intersect) } }),
    ...(preferences.length > 0 && { [PREFERRED]: preferences }),
  };
  return Object.keys(nodeAffinity).length === 0 ? pod : { ...pod, affinity: { nodeAffinity } };
}

/** A recorded constraint that no node meets may be one that only the source region adds, so the template counts then. */
export const constraintsOn = ({ constraints }: Workload, nodes: readonly KubeObject[]): Fields =>
  constraints.find((pod) => nodesFor(pod, nodes).length > 0) ?? constraints.at(-1) ?? {};

function allows(pod: Fields, node: KubeObject, taints: readonly unknown[]): boolean {
  const { name, labels = {} } = node.metadata;
  return nodeExclusion({ pod, pods: 1 }, { name, labels, taints }) === undefined;
}

/** Taints that Kubernetes sets for a node's condition come and go, and say nothing about where a workload belongs. */
const isLasting = (taint: unknown): boolean =>
  textAt(taint, 'key')?.startsWith('node.kubernetes.io/') !== true;
const lastingTaints = (node: KubeObject): readonly unknown[] => taintsOf(node).filter(isLasting);

export const nodesFor = (pod: Fields, nodes: readonly KubeObject[]): readonly KubeObject[] =>
  nodes.filter((node) => allows(pod, node, lastingTaints(node)));

const termsOf = (volume: KubeObject): readonly unknown[] =>
  arrayAt(volume, 'spec', 'nodeAffinity', 'required', 'nodeSelectorTerms');

export function nodesReaching(volume: KubeObject, nodes: readonly KubeObject[]): readonly KubeObject[] {
  const nodeSelectorTerms = termsOf(volume);
  const pod = { affinity: { nodeAffinity: { [REQUIRED]: { nodeSelectorTerms } } } };
  return nodeSelectorTerms.length === 0 ? nodes : nodes.filter((node) => allows(pod, node, []));
}

export const isTiedToNodes = (volume: KubeObject): boolean => termsOf(volume).length > 0;

type Place = Readonly<Record<string, string>>;

/** A zone or region in which a volume is reached by all nodes that match the expressions in `classes`. */
interface Area {
  readonly place: Place;
  readonly classes: readonly unknown[];
}

/** Drivers have their own keys for the same zones, such as `topology.gke.io/zone`. */
const levelOf = (key: string): string | undefined => /(?:^|\/)(zone|region|location)$/.exec(key)?.[1];
const levelIn = (expression: unknown): string | undefined => levelOf(textAt(expression, 'key') ?? '');

/**
 * Whether an expression selects a class of nodes, such as those that support a disk type, and not single nodes.
 * Two nodes with one value show that. An idle cluster may not have two, so flags and compute types count too.
 */
function isNodeClass(expression: unknown, nodes: readonly KubeObject[]): boolean {
  const key = textAt(expression, 'key') ?? '';
  const isShared = (value: unknown): boolean =>
    value === 'true' || nodes.filter(({ metadata }) => metadata.labels?.[key] === value).length > 1;
  return key.endsWith('/compute-type') || arrayAt(expression, 'values').some(isShared);
}

const areasOf = (volume: KubeObject, nodes: readonly KubeObject[]): readonly Area[] =>
  termsOf(volume).flatMap((term) => {
    const expressions = arrayAt(term, 'matchExpressions');
    const levels = expressions.filter((one) => levelIn(one) !== undefined);
    const classes = expressions.filter((one) => levelIn(one) === undefined);
    if (levels.length === 0 || arrayAt(term, 'matchFields').length > 0) return [];
    if (!classes.every((one) => isNodeClass(one, nodes))) return [];
    return levels.reduce<readonly Place[]>(narrowed, [{}]).map((place) => ({ place, classes }));
  });

function narrowed(places: readonly Place[], expression: unknown): readonly Place[] {
  if (textAt(expression, 'operator') !== 'In') return [];
  return places.flatMap((place) =>
    arrayAt(expression, 'values').map((value) => ({ ...place, [levelIn(expression) ?? '']: String(value) })),
  );
}

/** The node that an autoscaler would add in an area, modelled on an existing one. */
function addedIn({ place }: Area, node: KubeObject): KubeObject {
  const labels = Object.entries(node.metadata.labels ?? {}).map(
    ([key, value]) => [key, place[levelOf(key) ?? ''] ?? value] as const,
  );
  return {
    ...node,
    metadata: { name: '', labels: { ...Object.fromEntries(labels), [HOST_LABEL]: '' } },
  };
}

/** Whether the Pod has nodes, but none of them reaches the volume, nor would one that an autoscaler adds. */
export function isMisplaced(
  volume: KubeObject,
  pod: Fields,
  nodes: readonly KubeObject[],
  isAutoscaled = false,
): boolean {
  if (nodesFor(pod, reachAmong(nodes)(volume)).length > 0) return false;
  const usable = nodesFor(pod, nodes);
  const canGrowIn = (area: Area): boolean => {
    const ofClass = narrowedTo(
      pod,
      area.classes.map((one) => [{ matchExpressions: [one] }]),
    );
    return usable.some((node) => allows(ofClass, addedIn(area, node), []));
  };
  return usable.length > 0 && (!isAutoscaled || !areasOf(volume, nodes).some(canGrowIn));
}

/** Each replica of a large StatefulSet asks this about every other one. */
const reachAmong = memoize((nodes: readonly KubeObject[]) =>
  memoize((volume: KubeObject) => nodesReaching(volume, nodes)),
);

/** Narrows a Pod's constraints to the nodes that reach a volume, unless none of those works. */
export const besideVolume = (pod: Fields, volume: KubeObject, nodes: readonly KubeObject[]): Fields =>
  nodesReaching(volume, nodesFor(pod, nodes)).some(isReady) ? narrowedTo(pod, [termsOf(volume)]) : pod;

const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
/** Nodes with such a taint run the cluster itself, so they are the last choice. */
const SYSTEM_TAINT = /^(node-role\.kubernetes\.io\/(control-plane|master)|CriticalAddonsOnly)$/;
const isSystemTaint = (taint: unknown): boolean => SYSTEM_TAINT.test(textAt(taint, 'key') ?? '');
const weightOf = (taints: readonly unknown[]): number =>
  taints.length + (taints.some(isSystemTaint) ? 100 : 0);

/**
 * The fewest tolerations that let a mover read a volume, if all its working nodes are tainted or cordoned.
 * @param volume undefined for a Pod that may run on any node
 * @param pod the constraints that the mover has already
 */
export function tolerationsFor(
  volume: KubeObject | undefined,
  nodes: readonly KubeObject[],
  pod: Fields = {},
): readonly Fields[] {
  const reaching = (volume === undefined ? nodes : nodesReaching(volume, nodes)).filter(
    (node) => allows(pod, node, []) && node.metadata.labels?.['kubernetes.io/os'] !== 'windows',
  );
  const ready = reaching.filter(isReady);
  const [easiest] = (ready.length > 0 ? ready : reaching)
    .map((node) => ({
      lasting: lastingTaints(node).filter((taint) => !allows(pod, node, [taint])),
      cordon: at(node, 'spec', 'unschedulable') === true ? [CORDON] : [],
    }))
    .toSorted((a, b) => weightOf(a.lasting) - weightOf(b.lasting) || a.cordon.length - b.cordon.length);
  const { lasting = [], cordon = [] } = easiest ?? {};
  return [...lasting, ...cordon].map((taint) => ({ key: textAt(taint, 'key'), operator: 'Exists' }));
}

/** Lets the mover of an unused PVC run on tainted nodes. Data is never put on a system node: an autoscaler may add another. */
export function onTaintedNodes(
  pod: Fields,
  volume: KubeObject | undefined,
  nodes: readonly KubeObject[],
): Fields {
  const added = tolerationsFor(volume, nodes.filter(isSchedulableNode), pod);
  return added.some(isSystemTaint)
    ? pod
    : { ...pod, tolerations: [...arrayAt(pod, 'tolerations'), ...added] };
}

/** The volume that a PVC will get, as far as scheduling is concerned. */
export const volumeOn = (node: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: '' },
  spec: {
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }],
      },
    },
  },
});

/** A PVC, as `namespace/name`, that has a PersistentVolume in the region. */
export interface Placed {
  readonly claim: string;
  readonly workload: Workload;
  readonly volume: KubeObject;
  /** The application has it, so it stays where it is. */
  readonly isFixed?: boolean;
}

export interface Surroundings {
  /** The volumes to which the workload is tied. */
  readonly placed: readonly Placed[];
  readonly nodes: readonly KubeObject[];
  /** The working nodes on which a Pod can have the new volume created. */
  readonly open: readonly KubeObject[];
  readonly isAutoscaled: boolean;
}

/** The volumes that can stay where they are. Of two that conflict, the younger one gives way. */
function settled({ placed, nodes, isAutoscaled }: Surroundings): readonly Placed[] {
  const rank = ({ isFixed, volume: { metadata } }: Placed): string =>
    `${isFixed === true ? 0 : 1} ${metadata.creationTimestamp} ${metadata.name}`;
  const kept: Placed[] = [];
  for (const one of placed.toSorted((a, b) => compareText(rank(a), rank(b)))) {
    const pod = requiredOf(one.workload, kept, nodes);
    if (!isMisplaced(one.volume, pod, nodes, isAutoscaled)) kept.push(one);
  }
  return kept;
}

/** Whether a volume conflicts with an older one, and a new volume could be created where it would not. */
export function mustGiveWay(own: Placed, around: Surroundings): boolean {
  const { placed, nodes, open, isAutoscaled } = around;
  const pod = requiredOf(own.workload, placed, nodes);
  if (nodesFor(pod, reachAmong(nodes)(own.volume)).length > 0) return false;
  if (settled({ ...around, placed: [...placed, own] }).includes(own)) return false;
  const successor = requiredOf(own.workload, settled(around), nodes);
  return isMisplaced(own.volume, successor, nodes, isAutoscaled) && nodesFor(successor, open).length > 0;
}

/** Scheduling fields for the Pod that creates a volume. */
export function firstPodScheduling(workload: Workload, around: Surroundings): Fields {
  const [kept, { nodes, open }] = [settled(around), around];
  const domains = domainsOf(workload, kept, nodes);
  const required = requiredOf(workload, kept, nodes);
  const wanted = narrowedTo(required, termsFor(domains.filter(({ strength }) => strength === 'IfPossible')));
  const wishes = Map.groupBy(
    domains.filter(({ strength }) => strength !== 'Required'),
    ({ key, isApart, value }) => JSON.stringify([key, isApart, value]),
  );
  // A domain is avoided more for each volume that it has.
  const preferred = [...wishes.values()].map((same) => ({
    weight: Math.min(
      100,
      sumOf(same, ({ strength }) => (strength === 'Observed' ? 1 : 20)),
    ),
    preference: termsFor(same)[0]?.[0],
  }));
  return narrowedTo(nodesFor(wanted, open).length > 0 ? wanted : required, [], preferred);
}

/** The two volumes are used on one node. */
export const isSibling = ({ key, isApart, strength }: Tie): boolean =>
  key === HOST_LABEL && !isApart && strength === 'Required';

function requiredOf(workload: Workload, placed: readonly Placed[], nodes: readonly KubeObject[]): Fields {
  const siblings = new Set(workload.ties.filter(isSibling).map(({ claim }) => claim));
  return narrowedTo(constraintsOn(workload, nodes), [
    ...placed.filter(({ claim }) => siblings.has(claim)).map(({ volume }) => termsOf(volume)),
    ...termsFor(domainsOf(workload, placed, nodes).filter(({ strength }) => strength === 'Required')),
  ]);
}

/** A tie, with the value of its key at the other volume. */
type Domain = Tie & { readonly value: string };

function domainsOf(
  { ties }: Workload,
  placed: readonly Placed[],
  nodes: readonly KubeObject[],
): readonly Domain[] {
  const volumes = new Map(placed.map(({ claim, volume }) => [claim, volume]));
  return ties.flatMap((tie) => {
    const volume = volumes.get(tie.claim);
    if (volume === undefined || isSibling(tie) || !isTiedToNodes(volume)) return [];
    // A zonal disk occupies no host, and Karpenter adds no node for a Pod whose affinity names one.
    const areas = areasOf(volume, nodes);
    const isZonal = tie.key === HOST_LABEL && areas.length > 0;
    const key = isZonal ? ZONE_LABEL : tie.key;
    const ofNodes = reachAmong(nodes)(volume).map(({ metadata }) => metadata.labels?.[key]);
    const [value, ...others] = new Set(
      ofNodes.length > 0 ? ofNodes : areas.map(({ place }) => place[levelOf(key) ?? '']),
    );
    const strength = isZonal && tie.strength === 'Required' ? 'IfPossible' : tie.strength;
    return value === undefined || others.length > 0 ? [] : [{ ...tie, key, strength, value }];
  });
}

const termsFor = (domains: readonly Domain[]): readonly (readonly unknown[])[] =>
  [...Map.groupBy(domains, ({ key, isApart }) => `${isApart ? 'NotIn' : 'In'} ${key}`)].map(
    ([group, same]) => {
      const [operator, key] = group.split(' ');
      return [{ matchExpressions: [{ key, operator, values: distinct(same.map(({ value }) => value)) }] }];
    },
  );

/** Node selector terms are alternatives, so each of one list is combined with each of the other. */
const intersect = (left: readonly unknown[], right: readonly unknown[]): readonly unknown[] =>
  left.flatMap((a) =>
    right.map((b) => ({
      matchExpressions: [...arrayAt(a, 'matchExpressions'), ...arrayAt(b, 'matchExpressions')],
      matchFields: [...arrayAt(a, 'matchFields'), ...arrayAt(b, 'matchFields')],
    })),
  );
