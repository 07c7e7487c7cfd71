/** Formats the errors of graph building as messages for users. */
import type { GraphResult, ObjectEdge } from './types.ts';

/** Describes a cycle and the origin of each edge in it, so that the user can decide which one to remove. */
export function describeCycle({ path, because }: Extract<GraphResult, { kind: 'cycle' }>): string {
  const steps = because.map(describeEdge).join('; ');
  return `dependencies form a cycle: ${path.join(' -> ')}; ${steps}`;
}

/** Describes an explicit edge that does not resolve to exactly one selected object, and lists any candidates. */
export function describeUnknownEdge({
  key,
  edge,
  candidates = [],
}: Extract<GraphResult, { kind: 'unknown-edge' }>): string {
  const problem =
    candidates.length === 0
      ? 'which is not part of the selection'
      : `which is ambiguous: specify ${candidates.join(' or ')}`;
  return `spec.dependencies.edges (${edge.before} before ${edge.after}) names ${key}, ${problem}`;
}

const describeEdge = ({ from, to, rule, field }: ObjectEdge): string =>
  `${from} needs ${to} (${rule}: ${field})`;
