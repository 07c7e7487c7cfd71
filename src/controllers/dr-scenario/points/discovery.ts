/**
 * Searches the store for recovery points when a scenario lists none. After the scenario or the objective cluster is
 * recreated, only the store knows the points, and no capture finds them while the source is down. Runs in the
 * background because the store may be slow or unreachable, and backs off while it finds nothing.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Clock, type Millis, millis, minutes, seconds } from '../../../domain/time.ts';
import type { Principal } from '../../../kube/cluster.ts';
import type { Log } from '../../../kube/log.ts';
import type { Engine } from '../../../replication/engine.ts';
import type { KeptPoint } from '../../../replication/kept-points.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { StoreError } from '../../../store/store.ts';
import { storeSpecKey } from '../../../store/stores.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { ReadTimeoutError, readWithDeadline } from '../../background-read.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

export interface DiscoveryRequest {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
}

/** The result of the last search. */
export interface Discovered {
  /** Newest first. */
  readonly points: readonly KeptPoint[];
  /** Why the store could not be listed. */
  readonly problem: string | undefined;
  /** Identifies the store that was searched. */
  readonly place: string;
  /** The delay before the next search. */
  readonly delay: Millis;
}

export type Discovery = BackgroundJobs<DiscoveryRequest, Discovered>;

export interface DiscoveryDeps extends JobQueues {
  readonly engine: (spec: DRScenarioSpec, principal: Principal) => Pick<Engine, 'points'>;
  readonly clock: Clock;
  readonly log: Log;
}

const INITIAL_DELAY = seconds(30);
const MAX_DELAY = minutes(10);

/** @returns undefined once points are known, because captures keep the list current from then on */
export function discoveryRequestOf(
  inputs: ScenarioInputs,
  effectiveSpec: DRScenarioSpec | undefined,
): DiscoveryRequest | undefined {
  const { offered, missing } = inputs.points;
  if (effectiveSpec === undefined || offered.length + missing.length > 0) return undefined;
  return { scenario: identityOf(inputs), spec: effectiveSpec };
}

export function createDiscovery(deps: DiscoveryDeps): Discovery {
  const jobs = createBackgroundJobs<DiscoveryRequest, Discovered>({
    queue: deps.queue,
    callers: deps.callers,
    cache: {
      clock: deps.clock,
      inputKey: ({ spec }) => storeSpecKey(spec.replication.store),
      refreshAfter: ({ delay }) => delay,
    },
    work: (request, before, signal) => searchStore(request, before, deps, signal),
  });
  return {
    ...jobs,
    start: (key, request) => {
      if (request !== undefined) return jobs.start(key, request);
      // Discard the result: those points may be gone by the time the list is empty again.
      jobs.cancel(key);
      return undefined;
    },
  };
}

async function searchStore(
  { scenario, spec }: DiscoveryRequest,
  before: Discovered | undefined,
  deps: DiscoveryDeps,
  signal: AbortSignal,
): Promise<Discovered> {
  const { clock } = deps;
  const place = storeSpecKey(spec.replication.store);
  const isSame = before?.place === place;
  const delay = isSame ? millis(Math.min(2 * before.delay, MAX_DELAY)) : INITIAL_DELAY;
  const name = `${scenario.namespace}/${scenario.name}`;
  const read = (bounded: AbortSignal) => deps.engine(spec, scenario).points(scenario, bounded);
  try {
    const points = await readWithDeadline(`the list of recovery points of ${name}`, read, clock, signal);
    if (points.length > 0)
      deps.log.info({ scenario: name, points: points.length }, 'found recovery points that were not listed');
    return { points, problem: undefined, place, delay };
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof ReadTimeoutError) || signal.aborted) throw error;
    deps.log.warn(
      { scenario: name, problem: error.message },
      'cannot list the recovery points in the store, will retry',
    );
    return { points: [], problem: error.message, place, delay };
  }
}
