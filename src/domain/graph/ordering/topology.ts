/**
 * Graph algorithms on string nodes: topological order, cycles and longest chains. They run in linear time and
 * without recursion, because a chain may be as long as the input.
 */

/** The dependencies of each node. A node without an entry has none. */
export type Needs = ReadonlyMap<string, readonly string[]>;

/** `from` waits for `to`. */
export type Edge = { readonly from: string; readonly to: string };

/** Adjacent edges between the same two nodes count once, so sorted edges yield no duplicates. */
export function needsOf(edges: readonly Edge[]): Needs {
  const needs = new Map<string, string[]>();
  for (const { from, to } of edges) if (needs.get(from)?.at(-1) !== to) needs.getOrInsert(from, []).push(to);
  return needs;
}

/** Returns the other groups, such as units, that each group of nodes depends on, without duplicates. */
export function needsBetween(edges: readonly Edge[], groupOf: (node: string) => string | undefined): Needs {
  const needs = new Map<string, Set<string>>();
  for (const edge of edges) {
    const [from, to] = [groupOf(edge.from), groupOf(edge.to)];
    if (from === undefined || to === undefined || from === to) continue;
    needs.getOrInsert(from, new Set()).add(to);
  }
  return new Map([...needs].map(([group, targets]) => [group, [...targets]]));
}

/**
 * Returns the strongly connected components, each after its dependencies (Tarjan 1972, with an explicit stack). A
 * single node without a self-edge is not a cycle. Nodes come as early as the input order and their dependencies
 * allow, so the result is as stable as the order of `nodes` and of each dependency list.
 */
export function stronglyConnectedComponents(
  nodes: readonly string[],
  needs: Needs,
): readonly (readonly string[])[] {
  const index = new Map<string, number>();
  const low = new Map<string, number>();
  const open: string[] = [];
  const isOpen = new Set<string>();
  const result: string[][] = [];
  const lower = (node: string, to: number | undefined) => {
    low.set(node, Math.min(low.get(node) ?? Infinity, to ?? Infinity));
  };
  const enter = (node: string): Visit => {
    index.set(node, index.size);
    low.set(node, index.size - 1);
    open.push(node);
    isOpen.add(node);
    return { node, next: 0 };
  };
  const close = (node: string) => {
    if (low.get(node) !== index.get(node)) return;
    const members = open.splice(open.lastIndexOf(node));
    for (const member of members) isOpen.delete(member);
    result.push(members);
  };
  for (const start of nodes) {
    const visits = index.has(start) ? [] : [enter(start)];
    for (let visit = visits.at(-1); visit !== undefined; visit = visits.at(-1)) {
      const need = needs.get(visit.node)?.[visit.next];
      visit.next += 1;
      if (need === undefined) {
        close(visit.node);
        visits.pop();
        lower(visits.at(-1)?.node ?? visit.node, low.get(visit.node));
      } else if (!index.has(need)) visits.push(enter(need));
      else if (isOpen.has(need)) lower(visit.node, index.get(need));
    }
  }
  return result;
}

interface Visit {
  readonly node: string;
  /** The index of the next dependency to visit. */
  next: number;
}

export const isCycle = (component: readonly string[], needs: Needs): boolean =>
  component.length > 1 || component.some((node) => needs.get(node)?.includes(node) ?? false);

/** The components that are cycles. */
export const cyclesAmong = (nodes: readonly string[], needs: Needs): readonly (readonly string[])[] =>
  stronglyConnectedComponents(nodes, needs).filter((component) => isCycle(component, needs));

/**
 * Returns a shortest cycle through the alphabetically first node of a cyclic component, starting and ending with
 * that node. A short cycle is easier to read in a message.
 */
export function cycleIn(component: readonly string[], needs: Needs): readonly string[] {
  const members = new Set(component);
  const [start = ''] = component.toSorted();
  return pathBetween(start, start, needs, (node) => members.has(node));
}

/**
 * Returns a shortest dependency path of at least one step between two nodes, including both ends. The result is
 * empty if there is no path.
 * @param through the nodes that the path may use
 */
export function pathBetween(
  start: string,
  end: string,
  needs: Needs,
  through: (node: string) => boolean,
): readonly string[] {
  const reachedFrom = new Map<string, string>();
  const queue = [start];
  for (const node of queue) {
    for (const need of needs.get(node) ?? []) {
      if (need === end) return [...pathTo(node, reachedFrom), end];
      if (!through(need) || need === start || reachedFrom.has(need)) continue;
      reachedFrom.set(need, node);
      queue.push(need);
    }
  }
  return [];
}

function pathTo(node: string, reachedFrom: ReadonlyMap<string, string>): readonly string[] {
  const path = [node];
  for (let at = reachedFrom.get(node); at !== undefined; at = reachedFrom.get(at)) path.push(at);
  return path.toReversed();
}

/**
 * Returns the longest chain, in which each node is a dependency of the next.
 * @param order every node after its dependencies; the earlier node wins a tie
 * @param lengths the length of each node; 1 by default
 */
export function longestChain(
  order: readonly string[],
  needs: Needs,
  lengths?: ReadonlyMap<string, number>,
): readonly string[] {
  const depth = new Map<string, number>();
  const before = new Map<string, string>();
  let deepest: string | undefined;
  for (const node of order) {
    let longest = 0;
    for (const need of needs.get(node) ?? []) {
      const length = depth.get(need) ?? 0;
      if (length <= longest) continue;
      longest = length;
      before.set(node, need);
    }
    const end = longest + (lengths?.get(node) ?? 1);
    depth.set(node, end);
    if (deepest === undefined || end > (depth.get(deepest) ?? 0)) deepest = node;
  }
  return deepest === undefined ? [] : pathTo(deepest, before);
}

/** Returns the starts and everything that `next` leads to from them, nearest first. */
export function reachable<T>(starts: Iterable<T>, next: (node: T) => Iterable<T> | undefined): Set<T> {
  const found = new Set(starts);
  // Iteration also visits the nodes that the loop adds.
  for (const node of found) for (const other of next(node) ?? []) found.add(other);
  return found;
}
