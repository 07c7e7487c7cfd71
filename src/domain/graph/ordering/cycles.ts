/** Resolves the cycles of a graph, first among its certain edges and then among the likely ones. */
import { CRDS_FIRST_RULE } from '../infer/access.ts';
import { STATE_RULE } from '../infer/state-first.ts';
import { OWNER_RULE, structureRules } from '../infer/structure.ts';
import { type Cycle, describeEdge, type ObjectEdge } from '../types.ts';
import { isByUserRule } from '../user-rules/apply.ts';
import { EXPLICIT_RULE } from './explicit-edges.ts';
import {
  cycleIn,
  cyclesAmong,
  isCycle,
  needsBetween,
  needsOf,
  pathBetween,
  stronglyConnectedComponents,
} from './topology.ts';
import type { Grouping } from './units.ts';

export interface Acyclic {
  readonly kept: readonly ObjectEdge[];
  /** One warning for each piece of evidence that was ignored, with the cycle that it would create. */
  readonly warnings: readonly string[];
}

/** Nobody reads more cycles than this, and finding each path takes time proportional to the size of the cycle. */
const MAX_CYCLE_WARNINGS = 50;

/**
 * Drops every likely edge that lies on a cycle, together with the other edges inferred from the same text. The
 * result does not depend on the order of the edges, and is acyclic if the certain edges are. If two services refer to
 * each other, neither is known to come first, so both start.
 * @param keys all nodes
 * @param certain the certain edges, which must be acyclic
 * @param unitOf if given, cycles are detected between units instead of objects
 */
export function withoutCycles(
  keys: readonly string[],
  certain: readonly ObjectEdge[],
  likely: readonly ObjectEdge[],
  unitOf?: Grouping,
): Acyclic {
  if (likely.length === 0) return { kept: [], warnings: [] };
  const nodeOf = (key: string) => unitOf?.get(key) ?? key;
  const needs = needsBetween([...certain, ...likely], nodeOf);
  const parts = stronglyConnectedComponents([...new Set(keys.map(nodeOf))], needs);
  const cycleOf = new Map(parts.flatMap((part) => part.map((node) => [node, part] as const)));
  const closesCycle = ({ from, to }: ObjectEdge) => {
    const [start, end] = [nodeOf(from), nodeOf(to)];
    return start !== end && cycleOf.get(start) === cycleOf.get(end);
  };
  const dropped = Map.groupBy(likely.filter(closesCycle), evidenceOf);
  const kept = likely.filter((edge) => !dropped.has(evidenceOf(edge)));
  const warnings = [...dropped.values()].slice(0, MAX_CYCLE_WARNINGS).flatMap(([edge]) => {
    if (edge === undefined) return [];
    const inCycle = (node: string) => cycleOf.get(node) === cycleOf.get(nodeOf(edge.from));
    return describe(edge, pathBetween(nodeOf(edge.to), nodeOf(edge.from), needs, inCycle));
  });
  const unreported = dropped.size - MAX_CYCLE_WARNINGS;
  if (unreported > 0) warnings.push(`and ${unreported} more likely dependencies are ignored`);
  return { kept, warnings };
}

/**
 * A text that names a Service is one piece of evidence for the Service and its workloads. Other edges count
 * separately.
 */
function evidenceOf({ from, to, rule, field, matched }: ObjectEdge): string {
  return [from, rule, field, matched ?? to].join(' ');
}

function describe({ from, to, rule, field, matched }: ObjectEdge, path: readonly string[]): string {
  const text = matched === undefined ? '' : ` "${matched}"`;
  return `${from} likely needs ${to} (${rule}: ${field}${text}), but this dependency is ignored because it would create a cycle: ${[path.at(-1), ...path].join(' -> ')}`;
}

export type CertainOrder =
  | {
      readonly kind: 'ordered';
      /** Every key comes after its dependencies. */
      readonly order: readonly string[];
      /** The edges that remain after cycles were resolved. */
      readonly edges: readonly ObjectEdge[];
      /** One warning for each edge that the user overrode. */
      readonly warnings: readonly string[];
    }
  | Cycle;

/**
 * Edges of these rules are dropped without a warning, in this order, when they lie on a cycle. A CRD that
 * needs an operator cannot precede it. Operator state does
 * not have to precede the custom resource: a token needs its ServiceAccount, which the operator creates. Ownership
 * yields because it is common and valid for a Pod to mount a ConfigMap that it owns, and the owner reference can
 * be written later, once the owner has a UID.
 */
const YIELDING_RULES: readonly string[] = [CRDS_FIRST_RULE, STATE_RULE, OWNER_RULE];

/** These rules cannot be overridden, because no object can be created without its namespace or CRD. */
const FIXED_RULES: ReadonlySet<string> = new Set(
  structureRules.map(({ name }) => name).filter((name) => name !== OWNER_RULE),
);

/** Each override scans all edges. A spec that needs more overrides than this is almost certainly a mistake. */
const MAX_OVERRIDES = 128;

/**
 * Orders objects by their certain edges and resolves the cycles that can be resolved: ownership yields to a real
 * dependency, and an inferred edge yields to one that the user specified. Any other cycle is reported. Likely
 * edges are handled afterwards, in {@link withoutCycles}.
 * @param all the certain edges, sorted
 */
export function orderByCertainEdges(keys: readonly string[], all: readonly ObjectEdge[]): CertainOrder {
  const warnings: string[] = [];
  for (let edges = all; ;) {
    const needs = needsOf(edges);
    const parts = stronglyConnectedComponents(keys, needs);
    const cycles = parts.filter((part) => isCycle(part, needs));
    const [first] = cycles;
    if (first === undefined) return { kind: 'ordered', order: parts.flat(), edges, warnings };
    const cycleOf = new Map(cycles.flatMap((part) => part.map((key) => [key, part] as const)));
    const isInside = ({ from, to }: ObjectEdge) => cycleOf.has(from) && cycleOf.get(from) === cycleOf.get(to);
    const yielding = YIELDING_RULES.find((rule) =>
      edges.some((edge) => edge.rule === rule && isInside(edge)),
    );
    if (yielding !== undefined) {
      edges = edges.filter((edge) => edge.rule !== yielding || !isInside(edge));
      continue;
    }
    const overridden = overriddenIn(edges.filter(isInside));
    if (overridden?.kind === 'cycle') return overridden;
    if (overridden === undefined || warnings.length >= MAX_OVERRIDES) return cycleAmong(first, edges);
    const { field, from, to } = overridden.by;
    const why = `this dependency is ignored because ${field} specifies that ${from} comes after ${to}`;
    warnings.push(...overridden.edges.map((edge) => `${describeEdge(edge)}, but ${why}`));
    edges = edges.filter((edge) => !overridden.edges.includes(edge));
  }
}

const isUserEdge = (edge: ObjectEdge): boolean => edge.rule === EXPLICIT_RULE || isByUserRule(edge);

/** `by` is the user's edge that takes precedence. */
type Overridden = {
  readonly kind: 'overridden';
  readonly edges: readonly ObjectEdge[];
  readonly by: ObjectEdge;
};

/**
 * Finds the edges of a cycle that the user overrides. They are the last step on the path back, which points to the
 * object that the user wants to come later. If the user's edges and the fixed ones form a cycle, returns that
 * cycle.
 * @param inside the edges that lie on cycles
 */
function overriddenIn(inside: readonly ObjectEdge[]): Overridden | Cycle | undefined {
  const fixed = inside.filter((edge) => isUserEdge(edge) || FIXED_RULES.has(edge.rule));
  const [contradiction] = cyclesAmong(
    [...new Set(fixed.flatMap(({ from, to }) => [from, to]))],
    needsOf(fixed),
  );
  if (contradiction !== undefined) return cycleAmong(contradiction, fixed);
  const by = inside.find(isUserEdge);
  if (by === undefined) return undefined;
  const path = pathBetween(by.to, by.from, needsOf(inside), () => true);
  const edges = edgesAlong(path, inside).findLast((step) => !step.some((edge) => fixed.includes(edge)));
  return edges && { kind: 'overridden', edges, by };
}

function cycleAmong(part: readonly string[], edges: readonly ObjectEdge[]): Cycle {
  const path = cycleIn(part, needsOf(edges));
  const because = edgesAlong(path, edges).flatMap((step) => step.slice(0, 1));
  return { kind: 'cycle', path, because };
}

/** Returns the edges of each step of a path. */
const edgesAlong = (path: readonly string[], edges: readonly ObjectEdge[]): readonly ObjectEdge[][] =>
  path.slice(1).map((to, index) => edges.filter((edge) => edge.from === path[index] && edge.to === to));
