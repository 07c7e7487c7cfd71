/**
 * The recovery point as an execution restores it. Plans, dry runs and steps all use this view, so they see the same
 * objects. A warm standby and pre-filled volumes start no Pods, and use the narrower `wantedPoint`.
 *
 *   stored ─► running templates, VM identity, CRDs first ─► access rules ─► exclusions ─► transforms ─► a DR test's isolation
 */
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import type { RestoreExclusions } from '../../domain/executions/exclusions.ts';
import { crdEdges } from '../../domain/graph/infer/access.ts';
import { needsOf, stronglyConnectedComponents } from '../../domain/graph/ordering/topology.ts';
import { buildInventory } from '../../domain/objects/inventory.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { type DrTestPointOptions, drTestPoint } from './dr-test-point.ts';
import { withRunningTemplates } from './running-templates.ts';
import { chosenPoint, wantedPoint } from './wanted-point.ts';

/** @throws InvalidTransformsError */
export function pointToRestore(
  stored: OpenPoint,
  leavingOut: RestoreExclusions,
  transforms: readonly TransformSpec[],
  drTest?: DrTestPointOptions,
): TransformedPoint {
  const point = withCrdsFirst(withRunningTemplates(stored));
  const view =
    drTest === undefined
      ? wantedPoint(point, leavingOut, transforms)
      : drTestPoint(chosenPoint(point, leavingOut, transforms), drTest, transforms);
  return { ...view, read: stored.read };
}

/** In the points of earlier releases, operators do not wait for their CRDs. An edge that closes a cycle is not added. */
function withCrdsFirst(point: OpenPoint): OpenPoint {
  const { objects, units, edges } = point.manifest;
  const read = objects.flatMap(({ key }) =>
    /^(CustomResourceDefinition|(Cluster)?Role(Binding)?)\./.test(key) ? (point.object(key) ?? []) : [],
  );
  const found = crdEdges(buildInventory(read));
  if (found.length === 0) return point;
  const unitOf = new Map(units.flatMap((unit) => unit.objects.map((key) => [key, unit.id])));
  const known = new Set(edges.map(({ from, to }) => `${from} ${to}`));
  const missing = found.flatMap((edge) => {
    const [from, to] = [unitOf.get(edge.from), unitOf.get(edge.to)];
    if (from === undefined || to === undefined || known.has(`${from} ${to}`)) return [];
    known.add(`${from} ${to}`);
    return { from, to, because: [edge] };
  });
  if (missing.length === 0) return point;
  const byId = new Map(units.map((unit) => [unit.id, unit]));
  const partsOf = (all: typeof edges) => stronglyConnectedComponents([...byId.keys()], needsOf(all));
  const cycles = partsOf([...edges, ...missing]).filter(({ length }) => length > 1);
  const all = [
    ...edges,
    ...missing.filter(({ from, to }) => !cycles.some((part) => part.includes(from) && part.includes(to))),
  ];
  const ordered = partsOf(all).flatMap(([id = '']) => byId.get(id) ?? []);
  return { ...point, manifest: { ...point.manifest, units: ordered, edges: all } };
}
