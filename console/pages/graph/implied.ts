/** Computes the transitive reduction of a graph, so that the diagram omits implied edges. Pure. */
import { type Needs, stronglyConnectedComponents } from '../../../src/domain/graph/ordering/topology.ts';

/** Removes the dependencies that are reachable through another one. Reachability does not change. */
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
