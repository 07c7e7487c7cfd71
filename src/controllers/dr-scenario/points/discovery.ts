/**
 * Searches the store for recovery points that a scenario does not list. After the scenario or the objective cluster is
 * recreated or restored from a backup, only the store knows them, and no capture finds them while the source is down.
 * Runs in the background because the store may be slow or unreachable, and backs off while it finds nothing.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Millis, millis, minutes, seconds } from '../../../domain/base/time.ts';
import { isVerified, pointStoreUpdater } from '../../../domain/data/points/point-data.ts';
import type { KeptPoint, NewerPoint, NewerPointsQuery } from '../../../replication/kept-points.ts';
import { newerThan } from '../../../replication/points/newer-points.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import type { Points } from '../../../replication/services.ts';
import type { Principal } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { StoreError } from '../../../system/store/store.ts';
import { storeSpecKey } from '../../../system/store/stores.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { ReadTimeoutError, readWithDeadline } from '../../background-read.ts';
import type { Deps } from '../../deps.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

export interface DiscoveryRequest {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  /** Absent while the scenario lists no point. */
  readonly newer?: NewerPointsQuery;
  /** While captures run, an unverified point is probably being verified. */
  readonly isSourceFailed?: boolean;
  /** The points that are being removed. A search may find them, so its result ends with their objects. */
  readonly deleted?: readonly string[];
}

/** The result of the last search. */
export interface Discovered {
  /** Newest first. */
  readonly points: readonly (KeptPoint & NewerPoint)[];
  /** Why the store could not be listed. */
  readonly problem: string | undefined;
  /** Identifies the store, and what it was searched for. */
  readonly place: string;
  /** The highest sequence number that the scenario listed. */
  readonly after?: number | undefined;
  /** The delay before the next search. */
  readonly delay: Millis;
}

export interface DiscoveryDeps extends JobQueues, Deps<'clock' | 'log'> {
  readonly points: (spec: DRScenarioSpec, principal: Principal) => Pick<Points, 'list' | 'newerPoints'>;
}

const INITIAL_DELAY = seconds(30);
const MAX_DELAY = minutes(10);

/** @returns undefined if there is nothing to search for */
export function discoveryRequestOf(
  inputs: ScenarioInputs,
  effectiveSpec: DRScenarioSpec | undefined,
): DiscoveryRequest | undefined {
  const { offered, missing, objects = [] } = inputs.points;
  if (effectiveSpec === undefined) return undefined;
  const deleted = [...objects].flatMap(([name, { isDeleted }]) => (isDeleted ? name : [])).toSorted();
  const request = { scenario: identityOf(inputs), spec: effectiveSpec, deleted };
  if (offered.length + missing.length === 0) return request;
  const { region } = effectiveSpec.source;
  const placed = pointStoreUpdater(inputs.parsed.status.acceptedSpec, effectiveSpec);
  const newer = newerThan([...offered, ...missing].map(placed), region);
  const isSourceFailed = inputs.regions.get(region)?.verdict === 'Failed';
  // Otherwise only the next capture lists the final point of a planned move, and a failed region takes none.
  const arrivedWith = isSourceFailed ? inputs.parsed.status.placement?.departure?.recoveryPoint : undefined;
  return newer && { ...request, newer: { ...newer, arrivedWith }, isSourceFailed };
}

const searchKey = ({ spec, newer, isSourceFailed, deleted }: DiscoveryRequest): string =>
  JSON.stringify([
    storeSpecKey(spec.replication.store),
    newer?.after,
    newer?.sourceRegion,
    isSourceFailed,
    deleted,
  ]);

export function createDiscovery(deps: DiscoveryDeps): BackgroundJobs<DiscoveryRequest, Discovered> {
  const jobs = createBackgroundJobs<DiscoveryRequest, Discovered>(deps, {
    // The points of an earlier search may have been deleted since.
    cache: {
      clock: deps.clock,
      inputKey: searchKey,
      refreshAfter: ({ delay }) => delay,
      hidesOutdated: true,
    },
    staggered: { clock: deps.clock, canWait: ({ isSourceFailed }) => isSourceFailed === false },
    isNews: (before, result) => result?.points.length !== 0 || result.problem !== before?.problem,
    work: (request, before, signal) => searchStore(request, before, deps, signal),
  });
  return {
    ...jobs,
    start: (key, request) => (request === undefined ? void jobs.cancel(key) : jobs.start(key, request)),
  };
}

async function searchStore(
  request: DiscoveryRequest,
  before: Discovered | undefined,
  deps: DiscoveryDeps,
  signal: AbortSignal,
): Promise<Discovered> {
  const { clock } = deps;
  const { scenario, spec, newer, isSourceFailed = false } = request;
  const place = searchKey(request);
  const isSame = before?.place === place;
  const delay = isSame ? millis(Math.min(2 * before.delay, MAX_DELAY)) : INITIAL_DELAY;
  const name = keyText(scenario);
  const after = newer?.after;
  const { after: earlier = Number.POSITIVE_INFINITY } = before ?? {};
  const wasEmpty = before?.points.length === 0 && before.problem === undefined;
  // Only a capture can have raised the number, and its prune has listed the store.
  if (
    newer !== undefined &&
    wasEmpty &&
    before.place === searchKey({ ...request, newer: { ...newer, after: earlier } }) &&
    newer.after > earlier &&
    !isSourceFailed
  )
    return { ...before, place, after, delay: MAX_DELAY };
  const read = async (bounded: AbortSignal): Promise<Discovered['points']> => {
    const stored = deps.points(spec, scenario);
    if (newer === undefined) return stored.list(scenario, bounded);
    const { points } = await stored.newerPoints(scenario, newer, bounded);
    return isSourceFailed ? points : points.filter(isVerified);
  };
  try {
    const points = await readWithDeadline(`the list of recovery points of ${name}`, read, clock, signal);
    if (points.length > 0)
      deps.log.info({ scenario: name, points: points.length }, 'found recovery points that were not listed');
    return { points, problem: undefined, place, after, delay };
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof ReadTimeoutError) || signal.aborted) throw error;
    deps.log.warn(
      { scenario: name, problem: error.message },
      'cannot list the recovery points in the store, will retry',
    );
    return { points: [], problem: error.message, place, delay };
  }
}
