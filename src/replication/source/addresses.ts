/** Observes the addresses of a cluster, and selects those that a recovery point needs to record. */
import type { KubeObject } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { between, type Clock, minutes, seconds, type Tick } from '../../domain/base/time.ts';
import {
  type Addresses,
  addressesOf,
  addressUses,
  assignedAddresses,
  withRole,
} from '../../domain/executions/feasibility/source-region/addresses.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { NODES, SERVICES } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import { withinDeadline } from '../../system/runtime/deadline.ts';

interface SurveyDeps {
  readonly clock: Clock;
  readonly onProblem: (message: string) => void;
}

/** All scenarios of a region share one result, for longer the larger the region is. */
const LIFETIME = { shortest: seconds(30), forEachAddress: 50, longest: minutes(10) };
const DEADLINE = seconds(10);
const surveys = new WeakMap<Cluster, { readonly at: Tick; readonly addresses: Addresses }>();

/** A capture must not fail or wait for this, so the previous result stays if the cluster does not list them. */
async function addressesOfCluster(
  { clock, onProblem }: SurveyDeps,
  region: Cluster,
  signal: AbortSignal,
): Promise<Addresses> {
  const cluster = sharedClient(region);
  const { at, addresses: known = new Map<string, string>() } = surveys.get(cluster) ?? {};
  const lifetime = Math.min(LIFETIME.shortest + known.size * LIFETIME.forEachAddress, LIFETIME.longest);
  if (at !== undefined && between(at, clock.tick()) < lifetime) return known;
  const addresses = new Map<string, string>(withRole('server', [cluster.server]));
  for (const type of [SERVICES, NODES]) {
    const list = withinDeadline(clock, DEADLINE, signal, (limited) => cluster.list(type, {}, limited));
    const outcome = await outcomeOf(list, signal);
    if (outcome.kind !== 'done')
      onProblem(
        `the addresses of ${type.resource} in ${cluster.name} are not searched for: ${outcome.error.message}`,
      );
    const found = outcome.kind === 'done' ? outcome.value.items.flatMap(assignedAddresses) : known;
    for (const [address, role] of found) addresses.set(address, role);
  }
  surveys.set(cluster, { at: clock.tick(), addresses });
  return addresses;
}

/** Most objects are captured many times without changing. */
const candidates = new WeakMap<KubeObject, readonly string[]>();

/**
 * Returns the source's addresses that the objects contain. A point records no others, because they may be another
 * team's.
 * @param listed all objects of the scenario's namespaces
 */
export async function containedAddresses(
  deps: SurveyDeps,
  source: Cluster,
  { dns: { records } }: DRScenarioSpec,
  { included, listed }: Readonly<Record<'included' | 'listed', ReadonlyMap<string, { object: KubeObject }>>>,
  signal: AbortSignal,
): Promise<Record<string, string>> {
  const known = new Map([
    ...withRole(
      'dns',
      records.flatMap((record) => record.source.addresses ?? []),
    ),
    ...addressesOf([...listed.values()].map(({ object }) => object)),
    ...(await addressesOfCluster(deps, source, signal)),
  ]);
  // These lead to the recovery region after a failover.
  const moved = records.flatMap(({ hostname, recovery }) => [hostname, ...(recovery.addresses ?? [])]);
  for (const [address] of withRole('dns', moved)) known.delete(address);
  const uses = [...included.values()].flatMap(({ object }) => {
    const all = candidates.getOrInsertComputed(object, () => [
      ...new Set(addressUses(object, () => 'any').map(({ address }) => address)),
    ]);
    return all.some((address) => known.has(address)) ? addressUses(object, (one) => known.get(one)) : [];
  });
  return Object.fromEntries(uses.map(({ address, role }) => [address, role]));
}
