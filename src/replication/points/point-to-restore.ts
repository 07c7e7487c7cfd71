/**
 * The recovery point as an execution restores it. Plans, dry runs and steps all use this view, so they see the same
 * objects. A warm standby and pre-filled volumes start no Pods, and use the narrower `wantedPoint`.
 *
 *   stored ─► running templates, VM identity, CRDs first ─► access rules ─► exclusions ─► transforms ─► a DR test's isolation
 */

import { fieldsAt } from '../../api/fields.ts';
import { type KubeObject, withMetadata } from '../../api/object.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import type { VolumesSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { RunningTemplate } from '../../domain/data/readiness-baseline/running-template.ts';
import { type LostData, volumesLackingData } from '../../domain/executions/admission/empty-volumes.ts';
import type { RestoreExclusions } from '../../domain/executions/exclusions.ts';
import { crdEdges } from '../../domain/graph/infer/access.ts';
import { withInstanceState } from '../../domain/graph/kubevirt/instance-state.ts';
import { whyDiscardsData } from '../../domain/graph/operators/run-once.ts';
import { needsOf, stronglyConnectedComponents } from '../../domain/graph/ordering/topology.ts';
import { buildInventory } from '../../domain/objects/inventory.ts';
import { siblingKey, VM, VMI } from '../../domain/objects/kubevirt/kinds.ts';
import { RESERVED_LABELS } from '../../domain/objects/kubevirt/labels.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { withoutKeys } from '../objects/editing.ts';
import { type DrTestPointOptions, drTestPoint } from './dr-test-point.ts';
import { chosenPoint, renamedBy, wantedPoint } from './wanted-point.ts';

/** @throws InvalidTransformsError */
export function pointToRestore(
  stored: OpenPoint,
  leavingOut: RestoreExclusions,
  transforms: readonly TransformSpec[],
  drTest?: DrTestPointOptions,
): TransformedPoint {
  const point = withCrdsFirst(withRunningTemplates(stored));
  const objects = drTest?.database?.objects;
  const view =
    drTest === undefined
      ? wantedPoint(point, leavingOut, transforms)
      : drTestPoint(chosenPoint(point, { ...leavingOut, objects }, transforms), drTest, transforms);
  return { ...view, read: stored.read };
}

/** @returns the names in the source. @throws InvalidTransformsError */
export function dataLostWith(
  stored: OpenPoint,
  leavingOut: RestoreExclusions,
  { transforms, volumes }: { readonly transforms: readonly TransformSpec[]; readonly volumes: VolumesSpec },
): LostData {
  const { manifest } = chosenPoint(stored, leavingOut, transforms);
  // A transform may turn the setting on or off.
  const [restored, renamed] = [pointToRestore(stored, leavingOut, transforms), renamedBy(transforms)];
  const overwritten = manifest.objects.flatMap(({ key }) => {
    const object = restored.object(renamed(key));
    return object && whyDiscardsData(object) ? key.slice(key.indexOf('/') + 1) : [];
  });
  return { lacking: volumesLackingData(manifest, volumes), overwritten };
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

/**
 * A view of a recovery point in which workloads use the Pod template that was actually running in the source. It
 * applies where the captured spec would start a different template or, if paused, none. The stored point is unchanged.
 * Also gives VMs the identity of the instance that was running.
 */
export function withRunningTemplates(stored: OpenPoint): OpenPoint {
  const point = withInstanceStates(stored);
  const started = new Map(
    point.manifest.objects.flatMap(({ key, ran, restart }) => {
      const object = (ran ?? restart) && point.object(key);
      if (object === undefined) return [];
      const resumed = { ...object, spec: { ...fieldsAt(object, 'spec'), ...restart } };
      return [[key, ran === undefined ? resumed : running(resumed, ran)] as const];
    }),
  );
  return started.size === 0 ? point : { ...point, object: (key) => started.get(key) ?? point.object(key) };
}

function running(object: KubeObject, { template, replicas }: RunningTemplate): KubeObject {
  const { paused: _, ...spec } = fieldsAt(object, 'spec') ?? {};
  const started = { ...spec, template, ...(replicas === undefined ? {} : { replicas }) };
  return { ...object, spec: started };
}

/**
 * A view of a recovery point in which each VM has the identity and run state of its instance in the source.
 */
function withInstanceStates(point: OpenPoint): OpenPoint {
  const pinned = new Map(
    point.manifest.objects.flatMap(({ key, instance = {} }) => {
      const bare = key.startsWith(`${VMI}/`) ? point.object(key) : undefined;
      if (bare !== undefined) return [[key, withoutReservedLabels(bare)] as const];
      const vm = key.startsWith(`${VM}/`) ? point.object(key) : undefined;
      if (vm === undefined) return [];
      const isRestored = ({ name }: { readonly name: string }) =>
        point.object(siblingKey(vm, 'ControllerRevision.apps', name)) !== undefined;
      return [[key, withInstanceState(vm, instance, isRestored)] as const];
    }),
  );
  return pinned.size === 0 ? point : { ...point, object: (key) => pinned.get(key) ?? point.object(key) };
}

const withoutReservedLabels = (instance: KubeObject): KubeObject =>
  withMetadata(instance, { labels: withoutKeys(instance.metadata.labels, RESERVED_LABELS) ?? {} });
