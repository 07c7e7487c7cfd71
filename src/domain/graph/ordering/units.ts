/**
 * Groups objects into units: a workload with the objects that only it needs or that serve only it. Users follow
 * progress by unit, and a restore waits for readiness between units but not within one. An object that is shared,
 * is active in its own right, or must be waited for at the user's request forms its own unit.
 */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, refKey } from '../../../api/object.ts';
import { compareText } from '../../base/sorting.ts';
import { bindingsOfWorkload, type Inventory } from '../../objects/inventory.ts';
import { isCustom, kindOf } from '../../objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { ATTACHING_RULES } from '../infer/admission.ts';
import { backendsOf, WEBHOOK_KINDS } from '../infer/extension.ts';
import { readinessSignalsOf } from '../readiness/signals.ts';
import { hasReadiness } from '../readiness.ts';
import { NAMESPACE_RULE, type ObjectEdge } from '../types.ts';
import { isByUserRule } from '../user-rules/apply.ts';
import { EXPLICIT_RULE } from './explicit-edges.ts';
import { cyclesAmong, type Needs, needsBetween } from './topology.ts';

/** Maps each object key to its unit ID, which is the key of the unit's main object. */
export type Grouping = ReadonlyMap<string, string>;

/**
 * Assigns every object to a unit. The units may form a cycle although their objects do not: see {@link splitCyclicUnits}.
 * @param order all keys, each after its dependencies
 * @param edges acyclic edges between objects
 * @param infer whether to use Service selectors, which are not edges
 * @param withRule keys of the objects that the user's readiness rules match
 */
export function groupObjects(
  inventory: Inventory,
  order: readonly string[],
  edges: readonly ObjectEdge[],
  infer: boolean,
  withRule: ReadonlySet<string>,
): Grouping {
  const unitOf = new Map<string, string>();
  for (const [key, object] of inventory.objects) {
    if (withRule.has(key) || needsOwnUnit(object)) unitOf.set(key, key);
  }
  const { dependants, served, apart } = neighboursOf(edges, withRule);
  const unitsOf = (keys: readonly string[] = []) => keys.map((key) => unitOf.get(key));
  const assign = (key: string, unit: string) => {
    // If the user wants one object to be ready before another, they must be in different units.
    const isApart = unitsOf(apart.get(key)).includes(unit);
    unitOf.set(key, isApart ? key : unit);
  };
  // Services are assigned first, because the unit of an Ingress follows from theirs.
  const rank = (key: string): number => (key.startsWith('Service/') ? 0 : 1);
  for (const key of infer ? order.toSorted((a, b) => rank(a) - rank(b)) : []) {
    const unit = withRule.has(key) ? undefined : commonUnit(unitsOf(servedBy(key, inventory, served)));
    if (unit !== undefined) assign(key, unit);
  }
  for (const key of order.toReversed()) {
    if (!unitOf.has(key)) assign(key, commonUnit(unitsOf(dependants.get(key))) ?? key);
  }
  return unitOf;
}

/**
 * Whether an object forms its own unit: a workload, a Namespace, a CRD, a custom resource, or anything else
 * that belongs to the cluster rather than to an application. Cluster-scoped RBAC objects count as part of an
 * application.
 */
function needsOwnUnit(object: KubeObject): boolean {
  const group = groupOf(object.apiVersion);
  const isClusterWide = object.metadata.namespace === undefined && group !== 'rbac.authorization.k8s.io';
  return WORKLOAD_KINDS.includes(kindOf(object)) || isCustom(group) || isClusterWide;
}

/** The keys of the objects that an object serves, if it is of such a kind. */
function servedBy(key: string, inventory: Inventory, served: Needs): readonly string[] {
  const object = inventory.objects.get(key);
  if (object === undefined) return [];
  if (kindOf(object) === 'Service') return inventory.workloadsBehind(key);
  if (WEBHOOK_KINDS.includes(kindOf(object))) return selfRegisteringBackends(object, inventory);
  // An Ingress that waits for a load balancer must not hold up the dependants of its backend.
  return readinessSignalsOf(object).length > 0 ? [] : (served.get(key) ?? []);
}

function neighboursOf(edges: readonly ObjectEdge[], withRule: ReadonlySet<string>) {
  /** The objects that depend on each object. */
  const dependants = new Map<string, string[]>();
  const served = new Map<string, string[]>();
  /** The objects that must be in a different unit, because the user wants one to be ready before the other. */
  const apart = new Map<string, string[]>();
  for (const edge of edges) {
    const { from, to, rule } = edge;
    dependants.getOrInsert(to, []).push(from);
    if (ATTACHING_RULES.has(rule)) served.getOrInsert(from, []).push(to);
    if (rule !== EXPLICIT_RULE && !isByUserRule(edge) && !withRule.has(to)) continue;
    apart.getOrInsert(from, []).push(to);
    apart.getOrInsert(to, []).push(from);
  }
  return { dependants, served, apart };
}

/**
 * Returns the unit that all entries share. Returns undefined if there is none, or if they differ or are
 * unassigned.
 */
function commonUnit(units: readonly (string | undefined)[]): string | undefined {
  const [first] = units;
  return units.every((unit) => unit === first) ? first : undefined;
}

/**
 * Recognises a webhook backend that writes its certificate into its own configuration, as CloudNativePG does. It exits
 * if that is missing, so the configuration cannot wait until the backend is ready.
 * @returns the keys of those backends. None if the webhook would reject built-in kinds while they start.
 */
function selfRegisteringBackends(configuration: KubeObject, inventory: Inventory): readonly string[] {
  const isHarmless = (webhook: unknown): boolean =>
    textAt(webhook, 'failurePolicy') === 'Ignore' ||
    arrayAt(webhook, 'rules')
      .flatMap((rule) => arrayAt(rule, 'apiGroups'))
      .every((group) => group !== '*' && isCustom(String(group)));
  if (!arrayAt(configuration, 'webhooks').every(isHarmless)) return [];
  const { objects } = inventory;
  const mayWrite = (workload: KubeObject | undefined): boolean =>
    workload !== undefined &&
    bindingsOfWorkload(workload, inventory)
      .map((binding) => textAt(objects.get(refKey(binding)), 'roleRef', 'name'))
      .flatMap((role) => arrayAt(objects.get(`ClusterRole.rbac.authorization.k8s.io/${role}`), 'rules'))
      .some(
        (rule) =>
          arrayAt(rule, 'resources').includes(`${configuration.kind.toLowerCase()}s`) &&
          ['update', 'patch', '*'].some((verb) => arrayAt(rule, 'verbs').includes(verb)),
      );
  return backendsOf(configuration)
    .flatMap(({ to }) => inventory.workloadsBehind(refKey(to)))
    .filter((key) => mayWrite(objects.get(key)));
}

// Splits units that form a cycle although their objects do not. For example, the queue needs web's Service, and
// web's ConfigMap waits for the queue. Grouping must never make a valid order impossible.

/**
 * In every cycle of units, splits the smaller half of the multi-object units into one unit per object, and repeats
 * until no cycle is left. Halving keeps the number of passes logarithmic.
 * @param edges between objects; they must be acyclic, which guarantees termination
 */
export function splitCyclicUnits(grouping: Grouping, edges: readonly ObjectEdge[]): Grouping {
  const unitOf = new Map(grouping);
  for (;;) {
    const members = membersOf(unitOf);
    const needs = needsBetween(edges, (key) => unitOf.get(key));
    const cycles = cyclesAmong([...members.keys()].toSorted(compareText), needs);
    if (cycles.length === 0) return unitOf;
    for (const unit of cycles.flatMap((cycle) => smallerHalf(cycle, members))) {
      for (const key of members.get(unit) ?? []) unitOf.set(key, key);
    }
  }
}

function smallerHalf(
  cycle: readonly string[],
  members: ReadonlyMap<string, readonly string[]>,
): readonly string[] {
  const size = (unit: string) => members.get(unit)?.length ?? 0;
  const bySize = cycle
    .filter((unit) => size(unit) > 1)
    .toSorted((a, b) => size(a) - size(b) || compareText(a, b));
  return bySize.slice(0, Math.max(1, Math.floor(bySize.length / 2)));
}

/** Returns the object keys of each unit, in the order of the grouping. */
export const membersOf = (unitOf: Grouping): ReadonlyMap<string, readonly string[]> =>
  Map.groupBy(unitOf.keys(), (key) => unitOf.get(key) ?? key);

// Batches standalone objects into shared units. An object is standalone if nothing refers to it and it refers only
// to its namespace. Ten Helm releases leave a hundred such Secrets, and a unit for each would add a step to every
// execution. The batches depend only on their namespace, and nothing waits for them.

/**
 * Limits the size of a batch. While one object is being rejected, the others are checked again with it, and if it
 * finally fails the whole unit counts as not recovered.
 */
const MAX_BATCH_SIZE = 200;

/**
 * Returns the grouping with the standalone objects batched by namespace. Each batch is named after its first
 * object.
 * @param keys all keys, in apply order
 * @param edges all edges that were kept, including the likely ones
 * @param withRule keys of the objects that the user's readiness rules match, which remain separate units
 */
export function batchStandaloneObjects(
  { objects }: Inventory,
  keys: readonly string[],
  grouping: Grouping,
  edges: readonly ObjectEdge[],
  withRule: ReadonlySet<string>,
): Grouping {
  const members = membersOf(grouping);
  const attached = new Set(
    edges.flatMap(({ from, to, rule }) => (rule === NAMESPACE_RULE ? [to] : [from, to])),
  );
  const isStandalone = (key: string): boolean => {
    const object = objects.get(key);
    const isAlone = grouping.get(key) === key && members.get(key)?.length === 1;
    return object !== undefined && isAlone && !attached.has(key) && !withRule.has(key) && isPassive(object);
  };
  const namespaceOf = (key: string) => objects.get(key)?.metadata.namespace;
  const batched = new Map(grouping);
  for (const standalone of Map.groupBy(keys.filter(isStandalone), namespaceOf).values()) {
    for (const [index, key] of standalone.entries())
      batched.set(key, standalone[index - (index % MAX_BATCH_SIZE)] ?? key);
  }
  return batched;
}

/** Whether an object neither needs a unit of its own (as a workload does) nor has to become ready. */
export const isPassive = (object: KubeObject): boolean => !needsOwnUnit(object) && !hasReadiness(object);
