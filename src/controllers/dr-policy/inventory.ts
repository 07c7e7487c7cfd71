/**
 * Keeps a policy's inventory of its source region. Listing every kind is slow, so that runs in the background every few
 * minutes. The published graphs show which of the objects are in a recovery point.
 */

import { textAt } from '../../api/fields.ts';
import { type KubeObject, objectKey, parseRefKey } from '../../api/object.ts';
import { GRAPH_KEY, graphConfigMapName } from '../../api/v1alpha1/graph-config-map.ts';
import { between, minutes, seconds, type Tick } from '../../domain/base/time.ts';
import { isInstalled } from '../../domain/data/platform/needs.ts';
import { isActive } from '../../domain/executions/ownership/owners.ts';
import { unpack } from '../../domain/graph/render/record.ts';
import { isClusterLevel, isClusterPlugin } from '../../domain/graph/selection/cluster-components.ts';
import { isSystemNamespace } from '../../domain/graph/selection/cluster-supplied.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import { isTenant } from '../../domain/records/access/grant.ts';
import {
  activeRegionOf,
  isProvided,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../domain/records/scenario/facts.ts';
import { type SourceNamespace, scenariosByNamespace } from '../../domain/views/policy/generate.ts';
import {
  addedObjects,
  namespacesWithContent,
  type RegionInventory,
} from '../../domain/views/policy/object-coverage.ts';
import type { PolicyObject } from '../../domain/views/region/plan.ts';
import { hasOtherContent, listInventory } from '../../replication/source/inventory.ts';
import { discoverKinds } from '../../replication/source/reader.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { CONFIG_MAPS } from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { type BackgroundRead, cancelRead, ReadTimeoutError, readInBackground } from '../background-read.ts';
import type { Deps } from '../deps.ts';

type InventoryDeps = Deps<'clusters' | 'clock' | 'lifetime'>;

interface Taken {
  readonly at: Tick;
  /** Any change to the policy, or to what it may read, requests a new inventory. */
  readonly id: string;
  readonly empty: ReadonlySet<string>;
  readonly inventory: RegionInventory;
}

export interface InventoryCache {
  readonly read: BackgroundRead<Taken>;
  last?: Taken;
  failure?: { readonly at: Tick; readonly message: string } | undefined;
  /** By scenario, in the order of reading: the cluster-level keys of a recovery point. */
  readonly graphs: Map<string, { readonly point: string | undefined; readonly keys: readonly string[] }>;
}

const INTERVAL = minutes(5);
const MIN_INTERVAL = minutes(1);
const LIFETIME = minutes(15);

/** @returns undefined if there is no recent inventory. `cache.failure` then has the cause, unless the first read is running. */
export async function currentInventory(
  cache: InventoryCache,
  policy: PolicyObject,
  namespaces: readonly SourceNamespace[],
  scenarios: readonly ScenarioObject[],
  deps: InventoryDeps,
  signal: AbortSignal,
): Promise<RegionInventory | undefined> {
  const naming = scenariosByNamespace(policy.spec.source.region, scenarios);
  const system = namespaces.map(({ name }) => name).filter(isSystemNamespace);
  // A namespace that is prepared for an application from another region has quotas and bindings.
  const empty = new Set(
    namespaces.flatMap(({ name, isEmpty }) => (isEmpty && naming(name).length === 0 ? name : [])),
  );
  const id = JSON.stringify([policy.spec, system]);
  const ageOf = (event: { readonly at: Tick } | undefined) =>
    event === undefined ? Infinity : between(event.at, deps.clock.tick());
  const isComplete = [...empty].every((name) => cache.last?.empty.has(name));
  const isDue = cache.last?.id !== id || ageOf(cache.last) >= (isComplete ? INTERVAL : MIN_INTERVAL);
  if (cache.read.underWay !== undefined || (isDue && ageOf(cache.failure) >= MIN_INTERVAL)) {
    const read = async (bounded: AbortSignal): Promise<Taken> => ({
      at: deps.clock.tick(),
      id,
      empty,
      inventory: await takeInventory(policy, system, empty, deps, bounded),
    });
    try {
      const request = { id, what: 'the inventory', read, limit: INTERVAL, wait: seconds(2) };
      const progress = await readInBackground(cache.read, request, deps, signal);
      if (progress.kind === 'read') {
        cache.last = progress.value;
        cache.failure = undefined;
        cancelRead(cache.read);
      }
    } catch (error) {
      if (!(error instanceof KubeError || error instanceof ReadTimeoutError)) throw error;
      const message = error instanceof KubeError ? error.message : 'listing them timed out';
      cache.failure = { at: deps.clock.tick(), message };
      cancelRead(cache.read);
    }
  }
  return ageOf(cache.last) < LIFETIME ? cache.last?.inventory : undefined;
}

/** A tenant learns nothing about objects outside its namespaces. @throws KubeError */
async function takeInventory(
  { namespace, name, spec }: PolicyObject,
  system: readonly string[],
  empty: ReadonlySet<string>,
  { clusters }: InventoryDeps,
  signal: AbortSignal,
): Promise<RegionInventory> {
  const clusterOf = (region: string): Cluster => {
    const access = clusters.region(region, { namespace, name });
    if (access.kind === 'unavailable')
      throw new KubeError('Unavailable', access.message, { cluster: region });
    return access.cluster;
  };
  const source = clusterOf(spec.source.region);
  const isConfined = isTenant(grantOf(source));
  const keep = (object: KubeObject): boolean =>
    isClusterLevel(object) || empty.has(object.metadata.namespace ?? '') || isClusterPlugin(object);
  const { all, lookup } = await discoverKinds(source, signal);
  const scope = { namespaces: isConfined ? [...system, ...empty] : system, isConfined, keep };
  const { objects, unread } = await listInventory(source, all, scope, signal);
  const added = addedObjects(objects);
  const keys = new Set(added.map(({ key }) => key));
  const there =
    keys.size === 0
      ? new Map<string, KubeObject>()
      : await presentIn(clusterOf(spec.recovery.region), keys, system, signal);
  const different = objects.filter((object) => {
    const other = there.get(objectKey(object));
    return other !== undefined && isInstalled(other) && hasOtherContent(object, other);
  });
  return {
    added,
    present: new Set(there.keys()),
    different: new Set(different.map(objectKey)),
    unread,
    lookup,
    inUse: namespacesWithContent(objects),
  };
}

/** An object of a kind that cannot be listed counts as absent. @throws KubeError */
async function presentIn(
  cluster: Cluster,
  keys: ReadonlySet<string>,
  namespaces: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  const kinds = new Set([...keys].map((key) => key.split('/')[0]));
  const types = (await discoverKinds(cluster, signal)).all.filter(({ group, kind }) =>
    kinds.has(kindName(group, kind)),
  );
  const keep = (object: KubeObject): boolean =>
    keys.has(objectKey(object)) && object.metadata.deletionTimestamp === undefined;
  const { objects } = await listInventory(cluster, types, { namespaces, isConfined: false, keep }, signal);
  return new Map(objects.map((object) => [objectKey(object), object]));
}

/** Bounds the work of one reconcile. A graph seldom changes with its point. */
const MAX_REREAD_GRAPHS = 20;

/** Returns the cluster-level keys in the newest points of a region's scenarios. @throws KubeError */
export async function heldKeys(
  { graphs }: InventoryCache,
  region: string,
  scenarios: readonly ScenarioObject[],
  objective: Cluster,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const holders = new Map(
    scenarios
      .filter((one) => isActive(one) && !isProvided(one) && one.status.recoveryPoint !== undefined)
      .filter((one) => [specOf(one).source.region, activeRegionOf(one)].includes(region))
      .map((one) => [scenarioKeyOf(one), one]),
  );
  for (const key of graphs.keys()) if (!holders.has(key)) graphs.delete(key);
  const outdated = [...graphs].filter(
    ([key, { point }]) => holders.get(key)?.status.recoveryPoint?.name !== point,
  );
  for (const [key] of outdated.slice(0, MAX_REREAD_GRAPHS)) graphs.delete(key);
  await inParallel(
    [...holders].filter(([key]) => !graphs.has(key)),
    4,
    async ([key, { namespace, name, status }]) => {
      const id = { namespace, name: graphConfigMapName(name) };
      const configMap = await objective.get(CONFIG_MAPS, id, signal);
      const graph = configMap && (await unpack(textAt(configMap, 'data', GRAPH_KEY) ?? ''));
      // Without a graph, its objects are gaps until a later read finds one.
      const objects = graph?.kind === 'record' ? graph.record.objects : undefined;
      const keys = (objects ?? []).map((object) => object.key).filter(isClusterLevelKey);
      graphs.set(key, { point: objects && status.recoveryPoint?.name, keys });
    },
  );
  return new Set([...graphs.values()].flatMap(({ keys }) => keys));
}

function isClusterLevelKey(key: string): boolean {
  const namespace = parseRefKey(key)?.namespace;
  return namespace === undefined || isSystemNamespace(namespace);
}
