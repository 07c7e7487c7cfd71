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

type Objects = ReadonlyMap<string, KubeObject>;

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
  const objects = new Map(
    units
      .flatMap((unit) => unit.objects)
      .flatMap((key) => {
        const object = point.object(key);
        return object === undefined ? [] : [[key, object] as const];
      }),
  );
  const unitsBehind = backendFinder(point, objects);
  const found = records.flatMap(
    ({ hostname, recovery }): readonly (readonly [string, readonly string[]])[] => {
      const frontend = frontendOf(recovery);
      if (moment === 'BeforeRestore' && frontend === undefined) return [[hostname, []]];
      const target = frontend === undefined ? [] : [frontendKey(frontend)];
      const behind = unitsBehind([...target, ...routesTo(hostname, point, objects)]);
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

/** Includes routes without a hostname that attach to a Gateway with this one, because they inherit it. */
function routesTo(hostname: string, { manifest }: PlannedPoint, objects: Objects): readonly string[] {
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
 * The finder returns the units behind some entry points, or undefined if none of them runs Pods, which means that the
 * backend is unknown. Units that another of them depends on are omitted to keep the journal small.
 */
function backendFinder({ manifest }: PlannedPoint, objects: Objects) {
  const members = new Map(manifest.units.map((unit) => [unit.id, unit.objects]));
  const unitOf = new Map([...members].flatMap(([id, keys]) => keys.map((key) => [key, id] as const)));
  const world = buildInventory([...objects.values()]);
  const workloads = [...objects].filter(([, object]) => podTemplatesOf(object).length > 0);
  const running = new Set(workloads.map(([key]) => unitOf.get(key)));
  const needs = needsOf(manifest.edges);
  // An operator's Pods match no template, so only the source shows whose Pods are behind such a Service.
  const observed = new Map(
    manifest.objects?.flatMap(({ key, backend }) =>
      backend ? [[key, refKey({ ...backend, namespace: objects.get(key)?.metadata.namespace ?? '' })]] : [],
    ),
  );
  // The graph has no edges from a Service to its workloads.
  const behind = (unit: string) =>
    (members.get(unit) ?? [])
      .flatMap((key) => world.workloadsBehind(key).concat(observed.get(key) ?? []))
      .flatMap((key) => unitOf.get(key) ?? []);
  return (entryPoints: readonly string[]): readonly string[] | undefined => {
    const starts = entryPoints.flatMap((key) => unitOf.get(key) ?? []);
    const found = [...reachable(starts, (unit) => [...(needs.get(unit) ?? []), ...behind(unit)])];
    const needed = new Set(found.flatMap((unit) => needs.get(unit) ?? []));
    return found.some((unit) => running.has(unit)) ? found.filter((unit) => !needed.has(unit)) : undefined;
  };
}
