/**
 * Compares the points that a scenario lists with its store before an admission. The store may have newer ones, because
 * the objective cluster was restored from a backup. Or it may be down, which leaves the copies in the recovery region.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, millis, seconds, type Tick } from '../../../domain/base/time.ts';
import type { StoreFacts } from '../../../domain/executions/admission/available-points.ts';
import type { NewerPointsQuery } from '../../../replication/kept-points.ts';
import { newerThan } from '../../../replication/points/newer-points.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import { storeSpecKey } from '../../../system/store/stores.ts';
import { cancelRead, ReadTimeoutError, readInBackground } from '../../background-read.ts';
import { knownPoints, readPointObjects } from '../../recovery-point/known-points.ts';
import type { AdmissionState } from '../cache.ts';
import type { ExecutionDeps } from '../deps.ts';
import { scenarioIdentity } from '../gather.ts';
import type { AdmissionPass } from './gather-admission.ts';

/** The admission waits only for the first check. Later ones are more patient, to tell a slow store from a lost one. */
const TIMEOUT = { first: seconds(3), later: seconds(10) };
/** For reading the newer points from a store that has responded. */
const READ_LIMIT = seconds(30);
/** An execution that is queued or awaits approval is admitted again in every pass. */
const LIFETIME = { listed: seconds(30), failed: seconds(5) };

/** @returns undefined while the first check is in progress. @throws KubeError */
export async function checkStore(
  { world, execution, cache: { admission: state }, deps }: AdmissionPass,
  signal: AbortSignal,
): Promise<StoreFacts | undefined> {
  const scenario = scenarioIdentity(execution, world);
  const { acceptedSpec: spec, points = [] } = world.facts.scenario ?? {};
  const query = spec && newerThan(points, spec.source.region);
  if (spec === undefined || query === undefined) return { newer: [] };
  const id = JSON.stringify([scenario.uid, storeSpecKey(deps.storePlace(spec)), spec.source.region]);
  const last = state.storeFacts?.id === id ? state.storeFacts : undefined;
  if (last !== undefined && isRecent(last, deps.clock.tick())) return last;
  const read = (bounded: AbortSignal) => readStore({ scenario, spec, query, last }, deps, bounded);
  const what = 'the list of recovery points';
  const request = { id, what, read, limit: READ_LIMIT, wait: last && millis(0) };
  const reading = await readInBackground(state.storeCheck, request, deps, signal).catch((error: unknown) => {
    if (!(error instanceof ReadTimeoutError)) throw error;
    return { kind: 'read', value: { newer: last?.newer ?? [], problem: error.message } } as const;
  });
  if (reading.kind === 'reading') return last;
  cancelRead(state.storeCheck);
  state.storeFacts = { ...reading.value, id, at: deps.clock.tick() };
  return reading.value;
}

const isRecent = ({ problem, at }: NonNullable<AdmissionState['storeFacts']>, now: Tick): boolean =>
  between(at, now) < (problem === undefined ? LIFETIME.listed : LIFETIME.failed);

interface Check {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly query: NewerPointsQuery;
  readonly last: StoreFacts | undefined;
}

async function readStore(check: Check, deps: ExecutionDeps, signal: AbortSignal): Promise<StoreFacts> {
  const { scenario, spec, query, last } = check;
  try {
    const timeout = last === undefined ? TIMEOUT.first : TIMEOUT.later;
    const { points, locked } = await deps.points(spec).newerPoints(scenario, { ...query, timeout }, signal);
    // A point is also unlisted if a user has deleted it, or if it has lost its data.
    const listed = points.length === 0 ? [] : await readPointObjects(deps.objective, scenario, signal);
    const { objects } = knownPoints(listed, {}, undefined);
    const isWithdrawn = (name: string): boolean =>
      objects?.get(name)?.isDeleted === true || objects?.get(name)?.status.missing === true;
    return { newer: points.filter(({ name }) => !isWithdrawn(name)), locked };
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    const inRegion = last?.problem === undefined ? undefined : await completeCopies(check, deps, signal);
    return { newer: last?.newer ?? [], problem: error.message, inRegion };
  }
}

async function completeCopies(
  { scenario, spec }: Check,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const access = deps.clusters.region(spec.recovery.region);
  if (access.kind === 'unavailable') return [];
  try {
    const copies = await deps.engine(spec).regionalCopies?.(scenario, access.cluster).complete(signal);
    return copies?.map(({ digest }) => digest) ?? [];
  } catch (error) {
    if (!(error instanceof KubeError || error instanceof StoreError) || signal.aborted) throw error;
    deps.log.warn({ cluster: spec.recovery.region, error: error.message }, 'cannot read the regional copies');
    return [];
  }
}
