/** Keeps what only all scenarios together determine: their order, their dependents, and who fits into each region. */

import { at } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { drExecutionKind } from '../api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../api/v1alpha1/dr-scenario.ts';
import { isDraft } from '../api/v1alpha1/draft-name.ts';
import { parseResource } from '../api/v1alpha1/parse.ts';
import { regionHealthSpec } from '../api/v1alpha1/region-health.ts';
import { between, type Millis, minutes, seconds } from '../domain/base/time.ts';
import { type NodeCapacity, nodeCapacities } from '../domain/executions/feasibility/capacity.ts';
import type { Demand } from '../domain/executions/feasibility/capacity-demand.ts';
import {
  type Providers,
  providerFinder,
} from '../domain/executions/feasibility/missing-dependencies/other-scenarios.ts';
import {
  activeRegionOf,
  currentNamespaces,
  directionOf,
  isMoved,
  isProvided,
  type ScenarioObject,
  specOf,
} from '../domain/records/scenario/facts.ts';
import type { Finding } from '../domain/records/scenario/feasibility-finding.ts';
import { describeDependents, type Ordered, orderScenarios } from '../domain/records/scenario/order.ts';
import { regionShortages } from '../domain/views/region/capacity.ts';
import { isStartingAlone, isStartingOthers } from '../domain/views/region/group.ts';
import { listDrTestNamespaces } from '../recovery/dr-test/remove.ts';
import type { ClusterAccess, Clusters } from '../system/kube/cluster.ts';
import { after, done, type Key, keyText, type Next } from '../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../system/kube/controller/work-queue.ts';
import { KubeError } from '../system/kube/errors.ts';
import { NODES, PODS } from '../system/kube/resource-types.ts';
import type { Deps } from './deps.ts';

export interface Standing {
  readonly isProtected: (namespace: string) => boolean;
  readonly providersOf: Providers;
  /** The other scenarios that protect a namespace between the same regions. */
  readonly arriving: (namespace: string) => readonly ScenarioObject[];
  readonly neededBy: string | undefined;
  /** Undefined until this process has compared the scenarios with the region. */
  readonly shortages: readonly Finding[] | undefined;
}

export type RegionOrder = ReturnType<typeof createRegionOrder>;

interface RegionOrderDeps extends Deps<'watched' | 'clock'> {
  readonly clusters: Clusters;
  readonly queue: Pick<WorkQueue, 'addAfter'>;
}

export const parsedScenarios = (objects: readonly KubeObject[]): readonly ScenarioObject[] =>
  objects
    .filter(({ metadata }) => !isDraft(metadata) && metadata.deletionTimestamp === undefined)
    .flatMap((object) => {
      const parsed = parseResource(object, drScenarioKind);
      const { namespace = '', name, uid, labels } = object.metadata;
      const spec = parsed.kind === 'valid' ? parsed.spec : parsed.status.acceptedSpec;
      return spec === undefined ? [] : { namespace, name, uid, labels, spec, status: parsed.status };
    });

export function createRegionOrder({ watched, clusters, clock, queue }: RegionOrderDeps) {
  const demands = new Map<string, readonly Demand[] | undefined>();
  const shortages = new Map<string, readonly Finding[]>();
  const startedAt = clock.tick();
  const compute = () => {
    const order = orderScenarios(parsedScenarios(watched.scenarios()));
    const namespaces = new Set(
      order.flatMap(({ scenario }) => [
        ...scenario.spec.resources.namespaces,
        ...currentNamespaces(scenario),
      ]),
    );
    return {
      at: clock.tick(),
      order: new Map(order.map((one) => [one.key, one])),
      findProviders: providerFinder(order.map(({ scenario }) => scenario)),
      dependents: describeDependents(order),
      namespaces,
    };
  };
  let known = compute();
  const current = (maxAge: Millis) => (known = between(known.at, clock.tick()) < maxAge ? known : compute());
  const providersFor = (key: string): Providers => {
    const { order, findProviders } = current(seconds(5));
    return findProviders(order.get(key)?.scenario);
  };
  return {
    /** @param key `namespace/name` of the scenario that has the dependencies */
    providersFor,
    /** By `namespace/name`, in order. At most a second old. */
    order: (): ReadonlyMap<string, Ordered> => current(seconds(1)).order,
    isGroupBusy: (scenario: Key): boolean =>
      watched
        .executions()
        .some((object) =>
          at(object, 'spec', 'group') === undefined
            ? at(object, 'spec', 'partOf') === undefined && isStartingAlone(object, clock.now())
            : isStartingOthers(keyText(scenario), parseResource(object, drExecutionKind).status, clock.now()),
        ),
    /** @param own the demands of the scenario's newest checked point, in the current direction */
    standingOf: (scenario: Key, own: readonly Demand[] | undefined): Standing => {
      const key = keyText(scenario);
      const { order, dependents, namespaces } = current(seconds(known.order.has(key) ? 5 : 1));
      const found = order.get(key);
      if (found !== undefined && demands.get(key) !== own) {
        demands.set(key, own);
        queue.addAfter(directionOf(found.scenario).to, seconds(15));
      }
      return {
        isProtected: (name) => namespaces.has(name),
        providersOf: providersFor(key),
        arriving: (providedBy) =>
          providersFor(key)({ object: '', providedBy }).flatMap((other) => order.get(other)?.scenario ?? []),
        neededBy: dependents.get(key),
        shortages: shortages.get(key),
      };
    },
    /** Its keys are recovery regions. */
    reconcile: async ({ name: region }: Key, signal: AbortSignal): Promise<Next> => {
      const { order } = current(seconds(1));
      for (const map of [demands, shortages])
        for (const key of map.keys()) if (!order.has(key)) map.delete(key);
      const coming = [...order.values()].filter(
        ({ scenario }) =>
          directionOf(scenario).to === region &&
          !isMoved(scenario) &&
          !isProvided(scenario) &&
          !specOf(scenario).suspend &&
          scenario.status.recoveryPoint !== undefined,
      );
      // Only one source region is assumed to fail.
      for (const members of Map.groupBy(coming, ({ scenario }) => activeRegionOf(scenario)).values()) {
        const wanted = members.map(({ key }) => demands.get(key));
        const applications = wanted.map((one) => one ?? []);
        const nodes =
          members.length < 2 ? [] : await freeNodes(clusters.region(region), applications.flat(), signal);
        if (nodes === undefined) continue;
        const health = watched.regions().find(({ metadata }) => metadata.name === region);
        const autoscaling = regionHealthSpec.safeParse(health?.['spec']).data?.autoscaling;
        // After a restart, the scenarios that have not been checked yet must not appear to free their capacity.
        const isPartial = wanted.includes(undefined) && between(startedAt, clock.tick()) < minutes(10);
        for (const [index, found] of regionShortages(applications, { region, nodes, autoscaling }).entries())
          if (found.length > 0 || !isPartial) shortages.set(members[index]?.key ?? '', found);
      }
      return coming.length === 0 ? done : after(minutes(1));
    },
  };
}

/** @returns undefined if the region cannot be read, which each scenario's own check reports */
async function freeNodes(
  access: ClusterAccess,
  demands: readonly Demand[],
  signal: AbortSignal,
): Promise<readonly NodeCapacity[] | undefined> {
  if (access.kind === 'unavailable') return undefined;
  const { cluster } = access;
  try {
    // A failover ends the DR tests.
    const tests = new Set(
      (await listDrTestNamespaces(cluster, undefined, signal)).map(({ metadata }) => metadata.name),
    );
    const pods = await cluster.list(
      PODS,
      { keep: ({ metadata }) => !tests.has(metadata.namespace ?? '') },
      signal,
    );
    return nodeCapacities((await cluster.list(NODES, {}, signal)).items, pods.items, demands);
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return undefined;
  }
}
