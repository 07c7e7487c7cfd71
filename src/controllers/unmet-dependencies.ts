/** Checks a recovery point's missing dependencies against the recovery region, which may already provide them. */

import { parseRefKey } from '../api/object.ts';
import type { TransformSpec } from '../api/v1alpha1/dr-scenario-transforms.ts';
import { objectsIn } from '../domain/data/platform/needs.ts';
import {
  missingHosts,
  type RegionNames,
} from '../domain/executions/feasibility/missing-dependencies/hosts.ts';
import { missingControllerTargets } from '../domain/executions/feasibility/missing-dependencies/unprotected-references.ts';
import {
  type AddressUse,
  addressesOf,
  describeAddressUses,
  remainingUses,
} from '../domain/executions/feasibility/source-region/addresses.ts';
import { resolveServiceName } from '../domain/graph/infer/host-names.ts';
import type { MissingDependency } from '../domain/records/scenario/feasibility-finding.ts';
import type { OpenPoint } from '../replication/engine.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { sharedClient } from '../system/kube/confined-cluster.ts';
import { unlessForbidden } from '../system/kube/requests.ts';
import { SERVICES } from '../system/kube/resource-types.ts';
import { readIfAllowed } from './optional-read.ts';

interface Places extends RegionNames {
  readonly transforms?: readonly TransformSpec[];
  /** Removes the uses of the source's addresses that the caller reports in another way. */
  readonly unreported?: (uses: readonly AddressUse[]) => readonly AddressUse[];
}

/**
 * Lists the dependencies that would still be missing after the point is restored.
 * @param cluster the recovery cluster; if it is unavailable (undefined), all dependencies count as missing
 */
export async function unmetDependencies(
  point: OpenPoint,
  places: Places,
  cluster: Cluster | undefined,
  signal: AbortSignal,
): Promise<readonly MissingDependency[]> {
  const { lacks = [], addresses } = point.manifest;
  const restored = objectsIn(point);
  const source = addresses === undefined ? addressesOf(restored) : new Map(Object.entries(addresses));
  const uses = await notInRecovery(remainingUses(restored, source, places.transforms ?? []), cluster, signal);
  const recorded = new Set(lacks.map(({ object }) => object));
  const remaining = describeAddressUses(places.unreported?.(uses) ?? uses, places);
  // An observed address needs no guess about its host.
  const known = new Set([...recorded, ...source.keys()]);
  const others = [...missingControllerTargets(restored, places.recovery), ...missingHosts(restored, places)];
  const missing: MissingDependency[] = [];
  for (const dependency of [...lacks, ...others.filter(({ object }) => !known.has(object))])
    if (!(await exists(dependency, cluster, signal))) missing.push(dependency);
  return [...missing, ...remaining.filter(({ object }) => !recorded.has(object))];
}

/** Clusters often share some cluster IPs, such as that of their DNS server, and a restore keeps a chosen one. */
async function notInRecovery(
  uses: readonly AddressUse[],
  cluster: Cluster | undefined,
  signal: AbortSignal,
): Promise<readonly AddressUse[]> {
  if (cluster === undefined || !uses.some(({ role }) => role === 'service')) return uses;
  const { items } = await unlessForbidden(sharedClient(cluster).list(SERVICES, {}, signal), { items: [] });
  const there = addressesOf(items);
  return uses.filter(({ address, role }) => role !== 'service' || there.get(address) !== role);
}

async function exists(
  { object, providedBy }: MissingDependency,
  cluster: Cluster | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const ref =
    parseRefKey(object) ??
    (providedBy === undefined
      ? undefined
      : resolveServiceName(object, providedBy, { hasNamespace: () => true }));
  if (cluster === undefined || ref === undefined) return false;
  // Report an unreadable dependency as missing: a needless warning costs less than a missed one.
  return (await readIfAllowed(ref, cluster, signal)) !== undefined;
}
