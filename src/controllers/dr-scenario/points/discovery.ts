/**
 * Looks for points in the store of a scenario that lists none: when it, or its
 * whole objective cluster, was made anew, only the store knows of them, and while
 * the source is down no capture would tell. Beside the scenarios' own reconciles,
 * since a store may be slow or away, and ever less often while there is nothing.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Clock, type Millis, millis, minutes, seconds } from '../../../domain/time.ts';
import type { Log } from '../../../kube/log.ts';
import type { Engine } from '../../../replication/engine.ts';
import type { KeptPoint } from '../../../replication/kept-points.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { StoreError } from '../../../store/store.ts';
import { placeKey } from '../../../store/stores.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { ReadTimeoutError, readBounded } from '../../background-read.ts';
import { identityOf, type ScenarioWorld } from '../world.ts';

export interface DiscoveryRequest {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
}

/** The last look into the store. */
export interface Discovered {
  /** Newest first. */
  readonly points: readonly KeptPoint[];
  /** Why the store could not be looked through; undefined when it was. */
  readonly problem: string | undefined;
  /** Of the store that was looked into. */
  readonly place: string;
  /** No look before that time is over. */
  readonly rest: Millis;
}

export type Discovery = BackgroundJobs<DiscoveryRequest, Discovered>;

export interface DiscoveryDeps extends JobQueues {
  readonly engine: (spec: DRScenarioSpec) => Pick<Engine, 'points'>;
  readonly clock: Clock;
  readonly log: Log;
}

const FIRST_REST = seconds(30);
const LONGEST_REST = minutes(10);

/** @returns undefined when points are known: from then on captures tell of them */
export function discoveryRequestOf(
  world: ScenarioWorld,
  inForce: DRScenarioSpec | undefined,
): DiscoveryRequest | undefined {
  const { offered, missing } = world.points;
  if (inForce === undefined || offered.length + missing.length > 0) return undefined;
  return { scenario: identityOf(world), spec: inForce };
}

export function createDiscovery(deps: DiscoveryDeps): Discovery {
  const jobs = createBackgroundJobs<DiscoveryRequest, Discovered>({
    queue: deps.queue,
    callers: deps.callers,
    cache: {
      clock: deps.clock,
      inputKey: ({ spec }) => placeKey(spec.replication.store),
      refreshAfter: ({ rest }) => rest,
    },
    work: (request, before, signal) => look(request, before, deps, signal),
  });
  return {
    ...jobs,
    start: (key, request) => {
      if (request !== undefined) return jobs.start(key, request);
      // What was found then may be gone by the time that nothing is listed again.
      jobs.cancel(key);
      return undefined;
    },
  };
}

async function look(
  { scenario, spec }: DiscoveryRequest,
  before: Discovered | undefined,
  deps: DiscoveryDeps,
  signal: AbortSignal,
): Promise<Discovered> {
  const { clock } = deps;
  const place = placeKey(spec.replication.store);
  const isSame = before?.place === place;
  const rest = isSame ? millis(Math.min(2 * before.rest, LONGEST_REST)) : FIRST_REST;
  const name = `${scenario.namespace}/${scenario.name}`;
  const read = (bounded: AbortSignal) => deps.engine(spec).points(scenario, bounded);
  try {
    const points = await readBounded(`the list of recovery points of ${name}`, read, clock, signal);
    if (points.length > 0)
      deps.log.info({ scenario: name, points: points.length }, 'found recovery points that were not listed');
    return { points, problem: undefined, place, rest };
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof ReadTimeoutError) || signal.aborted) throw error;
    deps.log.warn({ scenario: name, problem: error.message }, 'the store is looked into again later');
    return { points: [], problem: error.message, place, rest };
  }
}
