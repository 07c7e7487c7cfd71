/**
 * Compares the graphs before and after a change to a scenario: which objects gain or lose protection, which
 * dependencies are added or removed, which units start earlier or later, and how the predicted recovery time
 * changes. Pure: the caller supplies both graphs.
 */

import { compareText } from '../../base/sorting.ts';
import type { Millis } from '../../base/time.ts';
import { type Evidence, type GraphRecord, wavesOf } from '../render/record.ts';

/** The parts of a graph that are compared. */
export type ComparedGraph = Pick<
  GraphRecord,
  'objects' | 'units' | 'edges' | 'longestPath' | 'leftOut' | 'dangling'
>;

/** Predicts the recovery time for a graph. Returns undefined if no prediction is possible. */
export type GraphForecast = (
  units: ComparedGraph['units'],
  edges: ComparedGraph['edges'],
) => Prediction | undefined;

export interface Prediction {
  readonly p50: Millis;
  readonly p95: Millis;
  /** Whether the prediction is based on measurements, default estimates or both. */
  readonly basis: 'measured' | 'prior' | 'mixed';
}

export interface AddedObject {
  readonly key: string;
  readonly bytes: number;
  /** The unit that the object would belong to. */
  readonly unit: string | undefined;
  /** References to the object from other units. References within its own unit are not listed. */
  readonly because: readonly Evidence[];
}

export interface DroppedObject {
  readonly key: string;
  readonly bytes: number;
  /** Why the object is excluded. Undefined if it is no longer selected or no longer exists in the source. */
  readonly leftOut: string | undefined;
  /** References to the object that would be left dangling. */
  readonly missedBy: readonly Evidence[];
}

export interface PlanDiff {
  /** Sorted by key, like every list in the diff. */
  readonly added: readonly AddedObject[];
  readonly dropped: readonly DroppedObject[];
  /** Edges between units. `because` is taken from the graph that contains the edge. */
  readonly addedEdges: ComparedGraph['edges'];
  readonly droppedEdges: ComparedGraph['edges'];
  /** Units that are in both graphs but in different waves. */
  readonly reordered: readonly (Change & { readonly unit: string })[];
  readonly longestPath: Change<readonly string[]>;
  readonly objects: Change;
  readonly bytes: Change;
  readonly forecast: Change<Prediction | undefined>;
}

export interface Change<Value = number> {
  readonly before: Value;
  readonly after: Value;
}

/**
 * @param before the current graph, or {@link EMPTY_GRAPH} if there is none
 * @param forecasts one per graph, because the DNS records to switch and the recovery region may differ too
 */
export function planDiff(
  before: ComparedGraph,
  after: ComparedGraph,
  forecasts: Change<GraphForecast>,
): PlanDiff {
  const bytesOf = ({ objects }: ComparedGraph) => objects.reduce((sum, { bytes }) => sum + bytes, 0);
  return {
    added: addedObjects(before, after),
    dropped: droppedObjects(before, after),
    addedEdges: edgesOnlyIn(after, before),
    droppedEdges: edgesOnlyIn(before, after),
    reordered: reorderedUnits(before, after),
    longestPath: { before: before.longestPath, after: after.longestPath },
    objects: { before: before.objects.length, after: after.objects.length },
    bytes: { before: bytesOf(before), after: bytesOf(after) },
    forecast: {
      before: forecasts.before(before.units, before.edges),
      after: forecasts.after(after.units, after.edges),
    },
  };
}

/** The graph of a scenario that protects nothing yet. */
export const EMPTY_GRAPH: ComparedGraph = {
  objects: [],
  units: [],
  edges: [],
  longestPath: [],
  leftOut: [],
  dangling: [],
};

/** Whether the objects, the dependencies and their order are all unchanged. */
export function isEmptyDiff(diff: PlanDiff): boolean {
  return [diff.added, diff.dropped, diff.addedEdges, diff.droppedEdges, diff.reordered].every(
    (list) => list.length === 0,
  );
}

const keysOf = ({ objects }: ComparedGraph): ReadonlySet<string> => new Set(objects.map(({ key }) => key));

function addedObjects(before: ComparedGraph, after: ComparedGraph): readonly AddedObject[] {
  const known = keysOf(before);
  const needed = referrers(after.edges.flatMap(({ because }) => because));
  const unitOf = new Map(after.units.flatMap(({ id, objects }) => objects.map((key) => [key, id] as const)));
  return after.objects
    .filter(({ key }) => !known.has(key))
    .map(({ key, bytes }) => ({ key, bytes, unit: unitOf.get(key), because: needed.get(key) ?? [] }))
    .toSorted((a, b) => compareText(a.key, b.key));
}

function droppedObjects(before: ComparedGraph, after: ComparedGraph): readonly DroppedObject[] {
  const known = keysOf(after);
  const reasons = new Map(after.leftOut.map(({ key, reason }) => [key, reason]));
  const missing = referrers(after.dangling);
  return before.objects
    .filter(({ key }) => !known.has(key))
    .map(({ key, bytes }) => ({ key, bytes, leftOut: reasons.get(key), missedBy: missing.get(key) ?? [] }))
    .toSorted((a, b) => compareText(a.key, b.key));
}

const referrers = (evidence: readonly Evidence[]) => Map.groupBy(evidence, ({ to }) => to);

function edgesOnlyIn(graph: ComparedGraph, other: ComparedGraph): ComparedGraph['edges'] {
  const known = new Set(other.edges.map(({ from, to }) => `${from} ${to}`));
  return graph.edges
    .filter(({ from, to }) => !known.has(`${from} ${to}`))
    .toSorted((a, b) => compareText(a.from, b.from) || compareText(a.to, b.to));
}

function reorderedUnits(before: ComparedGraph, after: ComparedGraph): PlanDiff['reordered'] {
  const previousWaves = wavesOf(before);
  return [...wavesOf(after)]
    .flatMap(([unit, wave]) => {
      const earlier = previousWaves.get(unit);
      return earlier === undefined || earlier === wave ? [] : [{ unit, before: earlier, after: wave }];
    })
    .toSorted((a, b) => compareText(a.unit, b.unit));
}
