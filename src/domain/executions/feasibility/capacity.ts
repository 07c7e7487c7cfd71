/**
 * Checks whether the pods of a recovery fit into the recovery cluster, by simulating their placement. Each pod goes to
 * the node that the fewest other workloads can use. The largest pods are placed first (first-fit decreasing, Johnson
 * 1973, which needs at most 11/9 of the optimal number of nodes when there are no constraints). If some pods do not
 * fit, a second attempt starts with the most constrained pods, since any order that succeeds is enough. A finding
 * reports which pods did not fit and why.
 */

import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { memoize } from '../../base/memoize.ts';
import { type Amounts, amountsAt, formatAmount, formatAmounts, plus, times } from '../../base/quantity.ts';
import {
  isSchedulableNode,
  type NodeTraits,
  nodeExclusion,
  nodeRequirements,
  taintsOf,
} from '../../objects/nodes.ts';
import { MOVER_NAMESPACE } from '../../objects/own-names.ts';
import { hasTerminated } from '../../objects/status.ts';
import type { Finding } from '../../records/scenario/feasibility-finding.ts';
import { type Demand, ownerAmong, podRequests } from './capacity-demand.ts';

/**
 * Returns the capacity of the nodes that are ready and not cordoned. The rules follow the scheduler, except that
 * inter-pod affinity and topology spread are not checked: "fits" means only that requests, labels and taints allow it.
 * @param pods all pods in the cluster
 * @param demands workloads whose existing pods (from an earlier recovery) must not be counted twice
 */
export function nodeCapacities(
  nodes: readonly KubeObject[],
  pods: readonly KubeObject[],
  demands: readonly Demand[],
): Nodes {
  const ownerOf = ownerAmong(demands);
  // Mover Pods end by themselves, and a move starts some of its own before the application.
  const staying = pods.filter(
    (pod) => pod.metadata.namespace !== MOVER_NAMESPACE && !hasTerminated(pod) && !ownerOf(pod),
  );
  const podsOn = Map.groupBy(staying, (pod) => textAt(pod, 'spec', 'nodeName'));
  return nodes.filter(isSchedulableNode).map((node) => ({
    name: node.metadata.name,
    labels: node.metadata.labels ?? {},
    taints: taintsOf(node),
    allocatable: amountsAt(node, 'status', 'allocatable'),
    requested: plus(...(podsOn.get(node.metadata.name) ?? []).map(({ spec }) => podRequests(spec))),
  }));
}

type Nodes = readonly NodeCapacity[];

export interface NodeCapacity extends NodeTraits {
  readonly allocatable: Amounts;
  /** The total requests of the pods already on the node. */
  readonly requested: Amounts;
}

/** Returns one finding for each workload with unschedulable pods, in the order of `demands`. */
export function capacityFindings(demands: readonly Demand[], nodes: Nodes): readonly Finding[] {
  const wanted = demands.filter(({ pods }) => pods === 'each-node' || pods > 0);
  if (wanted.length === 0) return [];
  const choices = bySize(choicesOf(wanted, nodes), nodes);
  const largestFirst = placeAll(choices, nodes);
  if (largestFirst.size === 0) return [];
  const byEligibleNodes = inOrder(choices, ({ allowed }) => allowed.length);
  const fewestNodesFirst = placeAll(byEligibleNodes, nodes);
  const findings = fewestNodesFirst.size < largestFirst.size ? fewestNodesFirst : largestFirst;
  return wanted.flatMap((demand) => findings.get(demand) ?? []);
}

/** Places one application after another on the same nodes. @returns the findings of each */
export function capacityInOrder(
  applications: readonly (readonly Demand[])[],
  nodes: Nodes,
): readonly (readonly Finding[])[] {
  const free = new Map(nodes.map((node) => [node.name, freeOn(node)]));
  // Scenarios may share a workload, which is placed once.
  const wanted = applications.flat().filter(({ pods }) => pods !== 0);
  const all = choicesOf(wanted, nodes);
  const byDemand = new Map(all.map((choice) => [choice.demand, choice]));
  const open = new Set(all.map(({ demand }) => demand.key));
  return applications.map((demands) => {
    const choices = demands.flatMap((demand) => (open.has(demand.key) && byDemand.get(demand)) || []);
    for (const { key } of demands) open.delete(key);
    return [...placeAll(bySize(choices, nodes), nodes, free).values()];
  });
}

/** A workload and its eligible nodes, ordered so that the nodes the fewest other workloads can use come first. */
interface Choice {
  readonly demand: Demand;
  readonly allowed: Nodes;
}

/** Thousands of workloads share a few sets of constraints, so each set is compared with every node only once. */
function choicesOf(demands: readonly Demand[], nodes: Nodes): readonly Choice[] {
  const byRequirements = Map.groupBy(demands, nodeRequirements);
  const users = new Map<NodeCapacity, number>();
  const allowedBy = new Map<string, NodeCapacity[]>();
  for (const [requirements, group] of byRequirements) {
    const [first] = group;
    const allowed = nodes.filter((node) => first !== undefined && nodeExclusion(first, node) === undefined);
    allowedBy.set(requirements, allowed);
    for (const node of allowed) users.set(node, (users.get(node) ?? 0) + group.length);
  }
  for (const allowed of allowedBy.values()) allowed.sort((a, b) => (users.get(a) ?? 0) - (users.get(b) ?? 0));
  return demands.map((demand) => ({ demand, allowed: allowedBy.get(nodeRequirements(demand)) ?? [] }));
}

/** Returns a finding for each demand that could not be placed. */
function placeAll(
  choices: readonly Choice[],
  nodes: Nodes,
  free = new Map(nodes.map((node) => [node.name, freeOn(node)])),
): ReadonlyMap<Demand, Finding> {
  const findings = new Map<Demand, Finding>();
  for (const choice of choices) {
    const finding = (choice.demand.pods === 'each-node' ? placeOnEach : place)(choice, nodes, free);
    if (finding !== undefined) findings.set(choice.demand, finding);
  }
  return findings;
}

type Free = Map<string, number>;
/** By node name. */
type FreeByNode = ReadonlyMap<string, Free>;

function freeOn({ allocatable, requested }: NodeCapacity): Free {
  return new Map(
    [...allocatable].map(([resource, value]) => [resource, value - (requested.get(resource) ?? 0)]),
  );
}

/** Sorts by the largest share of any cluster resource that one pod requests, largest first. */
function bySize(choices: readonly Choice[], nodes: Nodes): readonly Choice[] {
  const total = plus(...nodes.map(({ allocatable }) => allocatable));
  const share = ({ requests }: Demand): number =>
    Math.max(...[...requests].map(([resource, value]) => value / Math.max(1, total.get(resource) ?? 0)));
  return inOrder(choices, ({ demand }) => -share(demand));
}

/**
 * Puts DaemonSets first, because other pods only get what they leave, as is mostly true with the scheduler. CronJobs
 * come last. `sortKey` orders the workloads within each group.
 */
function inOrder(choices: readonly Choice[], sortKey: (choice: Choice) => number): readonly Choice[] {
  const rank = ({ demand }: Choice): number =>
    demand.pods === 'each-node' ? -1 : Number(demand.isOccasional);
  const keyOf = memoize(sortKey);
  return choices.toSorted((a, b) => rank(a) - rank(b) || keyOf(a) - keyOf(b));
}

/**
 * Returns how many more of the workload's pods fit on the node. It allocates nothing, because it is called for every
 * workload on many full nodes.
 */
function roomFor({ requests, needsOwnNode }: Demand, free: ReadonlyMap<string, number> | undefined): number {
  let room = needsOwnNode ? 1 : Infinity;
  for (const [resource, value] of requests) {
    if (value > 0) room = Math.min(room, Math.floor((free?.get(resource) ?? 0) / value));
    if (room <= 0) return 0;
  }
  return room;
}

function take({ requests }: Demand, count: number, free: Free | undefined): void {
  for (const [resource, value] of times(requests, count))
    free?.set(resource, (free.get(resource) ?? 0) - value);
}

function place({ demand, allowed }: Choice, nodes: Nodes, free: FreeByNode): Finding | undefined {
  const wanted = demand.pods === 'each-node' ? 0 : demand.pods;
  let left = wanted;
  for (const node of allowed) {
    const count = Math.min(left, roomFor(demand, free.get(node.name)));
    // CronJob pods must fit, but do not take capacity from long-running workloads.
    if (!demand.isOccasional) take(demand, count, free.get(node.name));
    left -= count;
    if (left === 0) return tooFewDomains(demand, wanted, allowed);
  }
  return explain(demand, { wanted, left }, nodes, allowed, free);
}

/** An anti-affinity does not apply on a node that lacks its label. */
function tooFewDomains({ key, apartBy }: Demand, wanted: number, allowed: Nodes): Finding | undefined {
  for (const label of apartBy) {
    const values = new Set(allowed.map(({ labels }) => labels[label]));
    if (values.size < wanted && !values.has(undefined))
      return {
        object: key,
        reason: 'RecoveryTooSmall',
        message: `each of its ${wanted} pods needs another ${label}, and the eligible nodes have ${values.size}`,
        remedy: 'add such nodes to the recovery region, or relax the anti-affinity',
      };
  }
  return undefined;
}

function placeOnEach({ demand, allowed }: Choice, nodes: Nodes, free: FreeByNode): Finding | undefined {
  const full = allowed.filter((node) => roomFor(demand, free.get(node.name)) === 0);
  for (const node of allowed) if (!full.includes(node)) take(demand, 1, free.get(node.name));
  // A DaemonSet that matches no node is not a problem: it may be meant for special nodes that this cluster lacks.
  if (full.length === 0) return undefined;
  return explain(demand, { wanted: allowed.length, left: full.length }, nodes, full, free);
}

function explain(
  demand: Demand,
  { wanted, left }: { readonly wanted: number; readonly left: number },
  nodes: Nodes,
  allowed: Nodes,
  free: FreeByNode,
): Finding {
  const requests = new Map([...demand.requests].filter(([resource]) => resource !== 'pods'));
  const what = `${left} of ${wanted} pods (each requesting ${formatAmounts(requests)})`;
  const finding = (why: string, remedy: string): Finding => {
    return { object: demand.key, reason: 'RecoveryTooSmall', message: `${what} ${why}`, remedy };
  };
  if (nodes.length === 0) return finding('cannot be scheduled: no node is ready', 'add nodes');
  if (allowed.length === 0)
    return finding(
      `match none of the ${nodes.length} nodes: ${exclusions(demand, nodes)}`,
      "label or add matching nodes in the recovery region, or change the pods' scheduling constraints",
    );
  if (!allowed.some(({ allocatable }) => roomFor(demand, allocatable) > 0))
    return finding(
      `are too large for any node: ${describeLargest(demand, allowed)}`,
      'add larger nodes to the recovery region, or lower the requests',
    );
  const alone = demand.needsOwnNode ? ', and no two of them may share a node' : '';
  return finding(
    `do not fit on the ${allowed.length} eligible nodes: ${describeMostFree(demand, allowed, free)}${alone}`,
    'add nodes to the recovery region, or free up capacity there',
  );
}

function exclusions(demand: Demand, nodes: Nodes): string {
  const byCause = Map.groupBy(nodes, (node) => nodeExclusion(demand, node) ?? '');
  return [...byCause].map(([why, { length }]) => `${why} excludes ${length}`).join(', ');
}

/** Reports the largest allocatable amount of each resource that no node has enough of. */
function describeLargest({ requests }: Demand, nodes: Nodes): string {
  const short = [...requests].flatMap(([resource, value]) => {
    const best = Math.max(0, ...nodes.map(({ allocatable }) => allocatable.get(resource) ?? 0));
    return best < value ? [`the largest has ${formatAmount(resource, best)} ${resource}`] : [];
  });
  return short.length > 0 ? short.join(', ') : 'no single node has enough of every resource';
}

function describeMostFree({ requests }: Demand, nodes: Nodes, free: FreeByNode): string {
  const parts = [...requests].map(([resource]) => {
    const best = Math.max(0, ...nodes.map(({ name }) => free.get(name)?.get(resource) ?? 0));
    return `${formatAmount(resource, best)} ${resource}`;
  });
  return `after placing the other workloads, no node has more than ${parts.join(', ')} free`;
}
