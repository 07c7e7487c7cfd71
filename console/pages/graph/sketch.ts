/**
 * Decides the content of a graph diagram: a box for each unit or collapsed namespace, and the edges between them.
 * layout.ts computes the positions. Pure.
 */
import { indexBy } from '../../../src/domain/base/alike.ts';
import {
  type Needs,
  needsBetween,
  stronglyConnectedComponents,
} from '../../../src/domain/graph/ordering/topology.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { count, partsOf } from '../../parts/names.ts';

export interface Box {
  readonly title: string;
  /** The unit's kind, or the number of units in a collapsed namespace. */
  readonly about: string;
  readonly units: readonly string[];
  /** The collapsed namespace. Undefined if the box is a single unit. */
  readonly folded: string | undefined;
  readonly isOnLongestPath: boolean;
}

/** Boxes with the same dependencies and dependents. They are drawn together and share their edges. */
export interface Group {
  readonly id: string;
  readonly boxes: readonly Box[];
}

/** An edge between groups. `from` starts first. */
export interface Line {
  readonly from: string;
  readonly to: string;
  readonly isOnLongestPath: boolean;
}

export interface Sketch {
  readonly groups: readonly Group[];
  readonly lines: readonly Line[];
}

/** Fewer boxes than this are easy to read separately. */
const MIN_GROUP_SIZE = 4;

/** The namespace of a unit. A Namespace belongs to itself, and a cluster-scoped unit has an empty namespace. */
export function namespaceOf(unit: string): string {
  const { kind, namespace, name } = partsOf(unit);
  return kind === 'Namespace' && namespace === '' ? name : namespace;
}

export const namespaceText = (namespace: string): string => (namespace === '' ? 'cluster-wide' : namespace);

export interface ToDraw {
  readonly record: Pick<GraphRecord, 'units' | 'edges' | 'longestPath'>;
  /** The expanded namespaces; all others are collapsed. Undefined if nothing is collapsed. */
  readonly open: ReadonlySet<string> | undefined;
}

/** Transitive edges are omitted. */
export function sketchOf({ record, open }: ToDraw): Sketch {
  const isFolded = (namespace: string): boolean => open !== undefined && !open.has(namespace);
  // Unit IDs contain no spaces, so this cannot collide with one.
  const boxOf = (unit: string): string => (isFolded(namespaceOf(unit)) ? `in ${namespaceOf(unit)}` : unit);
  const members = Map.groupBy(
    record.units.map(({ id }) => id),
    boxOf,
  );
  const boxNeeds = needsBetween(record.edges, (unit) => (members.has(boxOf(unit)) ? boxOf(unit) : undefined));
  const together = [...Map.groupBy(members.keys(), neighboursIn(boxNeeds)).values()]
    .flatMap((alike) => (alike.length < MIN_GROUP_SIZE ? alike.map((one) => [one]) : [alike]))
    .map((boxes) => ({ id: boxes[0] ?? '', boxes }));
  const groups = new Map(together.flatMap(({ id, boxes }) => boxes.map((box) => [box, id] as const)));
  const groupOf = (unit: string): string | undefined => groups.get(boxOf(unit));
  const needs = withoutImplied(
    together.map(({ id }) => id),
    needsBetween(record.edges, groupOf),
  );
  const path = record.longestPath.map(groupOf);
  const steps = new Set(path.slice(1).map((to, i) => `${path[i]} ${to}`));
  const onPath = new Set(record.longestPath);
  return {
    groups: together.map(({ id, boxes }) => ({
      id,
      boxes: boxes.map((box) => boxWith(members.get(box) ?? [], isFolded, onPath)),
    })),
    lines: [...needs].flatMap(([to, all]) =>
      all.map((from) => ({ from, to, isOnLongestPath: steps.has(`${from} ${to}`) })),
    ),
  };
}

function boxWith(
  units: readonly string[],
  isFolded: (namespace: string) => boolean,
  path: ReadonlySet<string>,
): Box {
  const [first = ''] = units;
  const namespace = namespaceOf(first);
  const { kind, name } = partsOf(first);
  return {
    ...(isFolded(namespace)
      ? { title: namespaceText(namespace), about: count(units.length, 'unit'), folded: namespace }
      : { title: name, about: kind, folded: undefined }),
    units,
    isOnLongestPath: units.some((unit) => path.has(unit)),
  };
}

/** Returns a key that is equal for boxes with the same neighbours. */
function neighboursIn(needs: Needs): (box: string) => string {
  const neededBy = indexBy(needs.keys(), (box) => needs.get(box) ?? []);
  return (box) => {
    const above = needs.get(box) ?? [];
    const below = neededBy.get(box) ?? [];
    return `${above.toSorted().join(' ')} | ${below.toSorted().join(' ')}`;
  };
}

/**
 * Computes the transitive reduction of a graph, so that the diagram omits implied edges.
 * Removes the dependencies that are reachable through another one. Reachability does not change.
 */
export function withoutImplied(nodes: readonly string[], needs: Needs): Needs {
  // Collapsed namespaces may depend on each other, so order the strongly connected components.
  const order = stronglyConnectedComponents(nodes, needs);
  const at = new Map(order.flatMap((members, i) => members.map((node) => [node, i] as const)));
  const placeOf = (node: string): number => at.get(node) ?? 0;
  const bits = order.map((_, i) => 1n << BigInt(i));
  /** For each component, a bit set of the components reachable from it, including itself. */
  const reached: bigint[] = [];
  for (const [i, members] of order.entries())
    reached.push(
      members
        .flatMap((node) => needs.get(node) ?? [])
        .reduce((all, need) => all | (reached[placeOf(need)] ?? 0n), bits[i] ?? 0n),
    );
  const leadsTo = (via: number, to: number): boolean => ((reached[via] ?? 0n) & (bits[to] ?? 0n)) !== 0n;
  return new Map(
    [...needs].map(([node, direct]) => {
      const places = new Set(direct.map(placeOf));
      places.delete(placeOf(node));
      const isImplied = (need: string): boolean => {
        const to = placeOf(need);
        return to !== placeOf(node) && [...places].some((via) => via !== to && leadsTo(via, to));
      };
      return [node, direct.filter((need) => !isImplied(need))];
    }),
  );
}
