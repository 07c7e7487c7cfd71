/**
 * Divides the regions among several operators. Each holds a Lease for every region that it works on, so that a changed
 * label never gives a region to two of them. One that loses a region exits, as a deposed leader does.
 */

import type { KubeObject } from '../api/object.ts';
import { storedPoint } from '../api/v1alpha1/stored.ts';
import {
  homeRegionOf,
  isAssigned,
  LEASE_NAME,
  leaseNameOf,
  type Sharding,
  scenarioToFollow,
} from '../domain/records/scenario/shards.ts';
import type { ResourceType } from '../system/kube/cluster.ts';
import {
  type ElectionDeps,
  type Leadership,
  runAsLeader,
} from '../system/kube/controller/leader-election.ts';
import { leaseLock } from '../system/kube/controller/lease-lock.ts';
import type { Key } from '../system/kube/controller/reconciler.ts';
import { EXECUTIONS, RECOVERY_POINTS, SCENARIOS } from '../system/kube/resource-types.ts';
import { onAbort } from '../system/runtime/deadline.ts';
import type { WriteGuard } from '../system/write-guard.ts';
import type { Deps } from './deps.ts';

/** Whether another process works on this key. @throws KubeError */
export type IsForeign = (key: Key, signal: AbortSignal) => Promise<boolean>;

export interface Shard {
  readonly isForeign: Readonly<Record<'region' | 'scenario' | 'execution' | 'point' | 'shared', IsForeign>>;
  /** Holds the Leases of the assigned regions until `work` has ended. `signal` must end that work. */
  holdRegions(work: Promise<unknown>, signal: AbortSignal): Promise<void>;
}

export interface ShardDeps extends Deps<'objective' | 'cachedObjective' | 'namespace'> {
  readonly election: Omit<ElectionDeps, 'lock'>;
  readonly guard: WriteGuard;
  readonly regions: () => readonly KubeObject[];
  readonly onGained: (region: string) => void;
  /** Stops the operator. */
  readonly quit: () => void;
}

export function createShard(sharding: Sharding, deps: ShardDeps): Shard {
  const { objective, cachedObjective, namespace, election, regions, quit } = deps;
  // A region stays here until the process exits. A foreign key leaves its queue, so a Lease that only seems overdue,
  // as after a clock step, must not make it foreign. The write guard checks the Lease.
  const held = new Set<string>();
  const isMain = sharding.own === undefined;
  const regionNamed = (name: string): KubeObject | undefined =>
    regions().find(({ metadata }) => metadata.name === name);
  const isForeignRegion = (name: string): boolean =>
    regionNamed(name) === undefined ? !isMain : !held.has(name);
  // An object that is too new for the cache must not fall to the main operator.
  const read = async (type: ResourceType, key: Key, signal: AbortSignal): Promise<KubeObject | undefined> =>
    (await cachedObjective.get(type, key, signal)) ?? objective.get(type, key, signal);
  const scenario: IsForeign = async (key, signal) => {
    const object = await read(SCENARIOS, key, signal);
    return object === undefined ? !isMain : isForeignRegion(homeRegionOf(object));
  };
  const byScenario =
    (type: ResourceType, scenarioOf: (object: KubeObject) => string | undefined): IsForeign =>
    async (key, signal) => {
      const object = await read(type, key, signal);
      const name = object && scenarioOf(object);
      return name ? scenario({ ...key, name }, signal) : object !== undefined && !isMain;
    };
  const hold = (region: string, work: Promise<unknown>, signal: AbortSignal): Promise<unknown> => {
    const lock = leaseLock(objective, { namespace, name: `${LEASE_NAME}-region-${region}` });
    const lead = async (leadership: Leadership): Promise<void> => {
      onAbort(leadership.signal, quit);
      deps.guard.dependOn(leadership);
      held.add(region);
      deps.onGained(region);
      await work;
    };
    const parent = { name: leaseNameOf(sharding.own), assertLeaseHeld: deps.guard.check };
    return runAsLeader({ ...election, lock, parent }, lead, signal);
  };
  return {
    isForeign: {
      region: async ({ name }) => isForeignRegion(name),
      scenario,
      execution: byScenario(EXECUTIONS, scenarioToFollow),
      point: byScenario(RECOVERY_POINTS, (point) => storedPoint(point).spec?.scenario),
      shared: async () => !isMain,
    },
    async holdRegions(work, signal) {
      const holding = new Map<string, Promise<unknown>>();
      while (!signal.aborted) {
        for (const region of regions().filter((one) => isAssigned(one, sharding))) {
          const { name } = region.metadata;
          if (!holding.has(name)) holding.set(name, hold(name, work, signal));
        }
        const lost = [...holding.keys()].find((name) => !isAssigned(regionNamed(name), sharding));
        if (lost !== undefined) {
          election.log.info({ region: lost }, 'exiting to hand a region over to another shard');
          quit();
        }
        // Rejects only when stopped, which ends the loop.
        await election.clock.sleep(election.timing.retryPeriod, signal).catch(() => undefined);
      }
      await Promise.all(holding.values());
    },
  };
}
