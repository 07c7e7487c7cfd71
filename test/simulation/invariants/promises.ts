/** What status, coverage and the preview promise for the applications of a region, as a user reads them. */
import type { RegionPlan } from '../../../src/domain/views/region/plan.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { workloadsOf } from '../world/applications.ts';
import { query, readStatus } from '../world/cli.ts';
import { ADMIN_NAMESPACE } from '../world/installation.ts';
import { conditionOf, keyOf, movesOf, policies, type Scenario, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** A policy reads its region every 20 s. */
export const COVERAGE_LAG_SECONDS = 25;
const LEASE_SECONDS = 20;

export interface Promised {
  readonly application: Application;
  readonly by: 'status' | 'the preview' | 'coverage';
  readonly lossMillis: number;
}

/** @returns the strongest promise for each application that has one */
export async function readPromises(world: World, region: ModelCluster): Promise<Promised[]> {
  const rows = await readStatus(world);
  const preview = (await query(world, `region status ${region.name} -A`)) as RegionPlan | undefined;
  return world.applications().flatMap((application): Promised[] => {
    const other = world.otherRegion(region);
    if (movesOf(world, application).length > 0 || world.runningIn(application).includes(other)) return [];
    if (workloadsOf(region, application).length === 0) return [];
    const own = scenariosOf(world, application).filter((scenario) => !isBeingSuspended(world, scenario));
    const green = own.filter(({ status }) => status?.phase === 'Protected').map(keyOf);
    const row = rows.find(
      ({ namespace, name, urgency, state, region: active }) =>
        green.includes(`${namespace}/${name}`) &&
        active === region.name &&
        (urgency === 'Fine' || state === 'Never tested'),
    );
    const planned = preview?.scenarios.find(
      ({ key, blocker, warnings }) =>
        own.map(keyOf).includes(key) && blocker === undefined && warnings.length === 0,
    );
    const covered = isCovered(world, region, application)
      ? (world.rpoSeconds + COVERAGE_LAG_SECONDS) * 1000
      : undefined;
    const losses = [
      ['status', row?.lossMillis],
      ['the preview', planned?.lossMillis],
      ['coverage', covered],
    ] as const;
    return losses
      .flatMap(([by, lossMillis]) => (lossMillis === undefined ? [] : { application, by, lossMillis }))
      .toSorted((a, b) => Math.round((a.lossMillis - b.lossMillis) / 5000))
      .slice(0, 1);
  });
}

/** The user has given its protection up, which status cannot show before a dead operator's Lease has expired. */
const isBeingSuspended = ({ operators, now }: World, { metadata, spec, status }: Scenario): boolean =>
  spec?.suspend === true &&
  status?.observedGeneration !== metadata.generation &&
  operators.some(({ isStopped, killedAt }) => isStopped && now - killedAt <= LEASE_SECONDS * 1000);

/** Coverage counts only if its policy has been able to look at the last change. */
function isCovered(world: World, region: ModelCluster, application: Application): boolean {
  const isCurrent =
    world.now - Math.max(world.lastActionAt, world.arrivedAt.get(application) ?? 0) >
      COVERAGE_LAG_SECONDS * 1000 &&
    world.faults.quietSeconds(/shard|finalizer|store|Capacity/) > COVERAGE_LAG_SECONDS + LEASE_SECONDS;
  return (
    isCurrent &&
    world.homeOf(application) === region &&
    policies(world).some(
      (policy) =>
        policy.metadata.namespace === ADMIN_NAMESPACE &&
        policy.spec.source.region === region.name &&
        conditionOf(policy, 'Covered') !== 'Unknown' &&
        // Until the policy has seen a failback, it reports the application's gaps under the other region.
        policy.status?.coverage?.entries
          .concat(
            policy.status.recoveryCoverage?.entries.filter(({ state }) => state === 'Unprotected') ?? [],
          )
          .every(
            ({ name, state }) =>
              name !== application && (state === 'Ignored' || !name.startsWith(`${application}/`)),
          ),
    )
  );
}
