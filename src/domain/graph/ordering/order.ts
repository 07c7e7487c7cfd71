/**
 * Builds the dependency graph that a restore follows. It combines inferred and user-specified edges, groups
 * objects into units and orders them deterministically. Cycles are detected between objects, so grouping never
 * causes one.
 */
import type { KubeObject } from '../../../api/object.ts';
import { alike } from '../../base/alike.ts';
import { compareEdges, compareText } from '../../base/sorting.ts';
import { buildInventory, type Inventory } from '../../objects/inventory.ts';
import { definedKinds } from '../../objects/kind-names.ts';
import { applyRank, kindOf } from '../../objects/kinds.ts';
import { edgesIn } from '../references.ts';
import type { Graph, GraphResult, LeftOut, ObjectEdge, UnitEdge } from '../types.ts';
import { applyRules } from '../user-rules/apply.ts';
import { NO_RULES, type UserRules } from '../user-rules/compile.ts';
import { dryRunReadinessRules, keysWithReadinessRule } from '../user-rules/readiness.ts';
import { orderByCertainEdges, withoutCycles } from './cycles.ts';
import { type ExplicitEdge, explicitEdges } from './explicit-edges.ts';
import { longestChain, type Needs, needsBetween, needsOf, stronglyConnectedComponents } from './topology.ts';
import { batchStandaloneObjects, type Grouping, groupObjects, membersOf, splitCyclicUnits } from './units.ts';

/**
 * @param infer if false, only namespaces, CRDs, owners and `explicit` edges count
 * @param leftOut live objects that are not among `objects`; explicit edges may name them
 * @param rules the user's rules. Their edges are certain and so override likely ones. Objects that match a
 *   readiness rule become separate units, and those rules are also dry-run here, where the objects are available.
 * @param live the source's objects, whose Pods show which state an operator uses
 * @returns sorted units and edges, each unit after its dependencies, or the first problem that prevents an order
 */
export function buildGraph(
  objects: readonly KubeObject[],
  explicit: readonly ExplicitEdge[],
  infer: boolean,
  leftOut: readonly LeftOut[],
  rules: UserRules = NO_RULES,
  live: readonly KubeObject[] = [],
): GraphResult {
  const inventory = buildInventory(objects);
  const specified = explicitEdges(explicit, inventory.objects.keys(), leftOut, definedKinds(objects));
  if (specified.kind !== 'edges') return specified;
  const userRuleResult = applyRules(rules.needs, objects);
  const findings = [...userRuleResult.findings, ...dryRunReadinessRules(rules.readiness, objects)];
  const refused = findings.filter(({ severity }) => severity === 'refused');
  if (refused.length > 0) return { kind: 'refused-rules', messages: refused.map(({ message }) => message) };
  const inferred = edgesIn(inventory, infer, live);
  const all = [...inferred, ...userRuleResult.edges, ...specified.edges];
  const result = graphOfEdges(inventory, all, infer, rules.readiness);
  if (result.kind !== 'graph') return result;
  return { ...result, warnings: [...findings.map(({ message }) => message), ...result.warnings] };
}

/**
 * Like {@link buildGraph}, for edges that are already known.
 * @param all edges between indexed objects, in any order; likely edges yield to all others
 * @param readiness the user's readiness rules
 */
export function graphOfEdges(
  inventory: Inventory,
  all: readonly ObjectEdge[],
  infer: boolean,
  readiness: UserRules['readiness'] = [],
): GraphResult {
  const sorted = all.toSorted(compareEdges);
  const keys = inApplyOrder(inventory);
  const { certain: required = [], likely = [] } = Object.groupBy(sorted, ({ certainty }) => certainty);
  const certain = orderByCertainEdges(keys, required);
  if (certain.kind === 'cycle') return certain;
  const amongObjects = withoutCycles(keys, certain.edges, likely);
  const withRule = keysWithReadinessRule(readiness, inventory.objects);
  const units = splitCyclicUnits(
    groupObjects(inventory, certain.order, certain.edges, infer, withRule),
    certain.edges,
  );
  const amongUnits = withoutCycles(keys, certain.edges, amongObjects.kept, units);
  const followed = [...certain.edges, ...amongObjects.kept];
  const grouping = batchStandaloneObjects(inventory, keys, units, followed, withRule);
  const edges = [...certain.edges, ...amongUnits.kept].toSorted(compareEdges);
  const warnings = [...certain.warnings, ...amongObjects.warnings, ...amongUnits.warnings].toSorted(
    compareText,
  );
  return { kind: 'graph', graph: graphOf(keys, grouping, edges), warnings };
}

/** Returns all keys, sorted by the apply rank of their kind and then by key. */
function inApplyOrder(inventory: Inventory): readonly string[] {
  return [...inventory.objects]
    .map(([key, object]) => ({ key, rank: applyRank(kindOf(object)) }))
    .toSorted((a, b) => a.rank - b.rank || compareText(a.key, b.key))
    .map(({ key }) => key);
}

function graphOf(keys: readonly string[], grouping: Grouping, edges: readonly ObjectEdge[]): Graph {
  const rank = new Map(keys.map((key, index) => [key, index]));
  const byRank = (a: string, b: string) => (rank.get(a) ?? 0) - (rank.get(b) ?? 0);
  const members = membersOf(grouping);
  const unitNeeds = needsBetween(edges, (key) => grouping.get(key));
  const needs = sortedNeeds(unitNeeds, byRank);
  const isInside = ({ from, to }: ObjectEdge) => grouping.get(from) === grouping.get(to);
  const inside = sortedNeeds(needsOf(edges.filter(isInside)), byRank);
  const order = stronglyConnectedComponents([...members.keys()].toSorted(byRank), needs).flat();
  const units = order.map((id) => ({
    id,
    objects: stronglyConnectedComponents((members.get(id) ?? []).toSorted(byRank), inside).flat(),
  }));
  return { units, edges: unitEdges(grouping, edges), longestPath: longestChain(order, needs) };
}

function sortedNeeds(needs: Needs, compare: (a: string, b: string) => number): Needs {
  return new Map([...needs].map(([node, list]) => [node, list.toSorted(compare)]));
}

function unitEdges(grouping: Grouping, edges: readonly ObjectEdge[]): readonly UnitEdge[] {
  const unitOf = (key: string): string => grouping.get(key) ?? key;
  return alike(edges, ({ from, to }) => [unitOf(from), unitOf(to)])
    .map((because) => ({ from: unitOf(because[0].from), to: unitOf(because[0].to), because }))
    .filter(({ from, to }) => from !== to)
    .toSorted((a, b) => compareText(a.from, b.from) || compareText(a.to, b.to));
}
