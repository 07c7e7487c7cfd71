/**
 * Determines which units must be ready before each DNS record is switched. A Service, Ingress or Gateway depends on the workloads
 * behind it. An address target, or the Service of a shared ingress controller, depends on the backends of the routes
 * for that hostname. If the backends are unknown, the record waits for all long-running units. Pure.
 */

import { type KubeObject, refKey } from '../../api/object.ts';
import type { DnsRecordSpec, DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { buildInventory } from '../objects/inventory.ts';
import { kindOf } from '../objects/kinds.ts';
import { podTemplatesOf } from '../objects/pod-template.ts';
import type { PointObject, PointView } from '../objects/point-format/point.ts';
import { hostnamesRoutedBy, routesOf } from '../objects/routed-hostnames.ts';
import { frontendKey, frontendOf } from './dns/desired.ts';
import { runOnceKinds } from './operators/run-once.ts';
import { needsOf, reachable } from './ordering/topology.ts';

/** The recovery point, transformed for the recovery region. */
export type PlannedPoint = PointView<'units' | 'edges'> & {
  readonly manifest: { readonly objects?: readonly Pick<PointObject, 'key' | 'backend'>[] };
};

export interface DnsDependencies {
  /** The unit IDs by hostname. A hostname without an entry waits for all units except those in `aside`. */
  readonly units: ReadonlyMap<string, readonly string[]>;
  /** Units that run to completion, such as Jobs. Only their dependants wait for them. */
  readonly aside: ReadonlySet<string>;
}

export function dnsDependenciesOf(
  records: readonly DnsRecordSpec[],
  point: PlannedPoint,
  moment: DRScenarioSpec['dns']['moment'] = 'AfterReady',
): DnsDependencies {
  const { units } = point.manifest;
  const index = indexPoint(point);
  const found = records.flatMap(
    ({ hostname, recovery }): readonly (readonly [string, readonly string[]])[] => {
      const frontend = frontendOf(recovery);
      if (moment === 'BeforeRestore' && frontend === undefined) return [[hostname, []]];
      const target = frontend === undefined ? [] : [frontendKey(frontend)];
      const entryPoints = [...target, ...routesTo(hostname, point, index)];
      const behind = unitsBehind(entryPoints, index);
      return behind === undefined ? [] : [[hostname, behind]];
    },
  );
  const aside = units.filter(({ id }) => runsToCompletion(point.object(id)));
  return { units: new Map(found), aside: new Set(aside.map(({ id }) => id)) };
}

const RUN_ONCE: ReadonlySet<string> = new Set(runOnceKinds.flatMap(({ kinds }) => kinds));

/** A bare Pod can complete, but is usually meant to keep running. */
export const runsToCompletion = (object: KubeObject | undefined): boolean =>
  object !== undefined && object.kind !== 'Pod' && RUN_ONCE.has(kindOf(object));

interface PointIndex {
  readonly objects: ReadonlyMap<string, KubeObject>;
  /** Unit ids by the keys of their objects. */
  readonly unitOf: ReadonlyMap<string, string>;
  /** The units that run Pods. */
  readonly running: ReadonlySet<string | undefined>;
  readonly needs: ReadonlyMap<string, readonly string[]>;
  /** Returns the workload units behind a unit's Services. The graph has no edges from a Service to them. */
  readonly behind: (unit: string) => readonly string[];
}

function indexPoint(point: PlannedPoint): PointIndex {
  const { units, edges } = point.manifest;
  const members = new Map(units.map(({ id, objects }) => [id, objects]));
  const unitOf = new Map(units.flatMap(({ id, objects }) => objects.map((key) => [key, id] as const)));
  const objects = new Map(
    [...unitOf.keys()].flatMap((key) => {
      const object = point.object(key);
      return object === undefined ? [] : [[key, object] as const];
    }),
  );
  const world = buildInventory([...objects.values()]);
  const workloads = [...objects].filter(([, object]) => podTemplatesOf(object).length > 0);
  const running = new Set(workloads.map(([key]) => unitOf.get(key)));
  const needs = needsOf(edges);
  // An operator's Pods match no template, so only the source shows whose Pods are behind such a Service.
  const observed = new Map(
    point.manifest.objects?.flatMap(({ key, backend }) =>
      backend ? [[key, refKey({ ...backend, namespace: objects.get(key)?.metadata.namespace ?? '' })]] : [],
    ),
  );
  const behind = (unit: string) =>
    (members.get(unit) ?? [])
      .flatMap((key) => world.workloadsBehind(key).concat(observed.get(key) ?? []))
      .flatMap((key) => unitOf.get(key) ?? []);
  return { objects, unitOf, running, needs, behind };
}

/** Includes routes without a hostname that attach to a Gateway with this one, because they inherit it. */
function routesTo(hostname: string, { manifest }: PlannedPoint, { objects }: PointIndex): readonly string[] {
  const namesOf = (key: string): readonly string[] => {
    const object = objects.get(key);
    return object === undefined ? [] : hostnamesRoutedBy(object);
  };
  const matchesHostname = (name: string) =>
    name === hostname || (name.startsWith('*.') && hostname.endsWith(name.slice(1)));
  const routes = new Set(
    routesOf(hostname, objects.values()).filter((key) => namesOf(key).some(matchesHostname)),
  );
  const attached = manifest.edges.flatMap(({ because }) =>
    because.flatMap(({ from, to }) => (routes.has(to) && namesOf(from).includes('*') ? [from] : [])),
  );
  return [...routes, ...attached];
}

/**
 * Returns the backend units. Units that another of them depends on are omitted to keep the journal small.
 * @returns undefined if none of them runs Pods, which means that the backend is unknown
 */
function unitsBehind(
  entryPoints: readonly string[],
  { unitOf, running, needs, behind }: PointIndex,
): readonly string[] | undefined {
  const starts = entryPoints.flatMap((key) => unitOf.get(key) ?? []);
  const found = [...reachable(starts, (unit) => [...(needs.get(unit) ?? []), ...behind(unit)])];
  const needed = new Set(found.flatMap((unit) => needs.get(unit) ?? []));
  return found.some((unit) => running.has(unit)) ? found.filter((unit) => !needed.has(unit)) : undefined;
}
