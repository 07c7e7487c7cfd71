/** Runs after the previous region is fenced: records unreplicated changes, adopts objects and reverses replication. */
import { isOurs, SCENARIO_LABEL } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type DivergenceStatus, MAX_LISTED_CHANGES } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { MAX_MEMBERS, type Placement, type Side } from '../../../api/v1alpha1/placement.ts';
import { reversedSpec } from '../../../domain/fencing/reverse-replication.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compiled.ts';
import { fromRfc3339 } from '../../../domain/time.ts';
import {
  changesSince,
  describeChange,
  divergenceFile,
  removeExpired,
} from '../../../fencing/divergence/divergence.ts';
import { keptUntil, releaseVolumes } from '../../../fencing/divergence/kept-volumes.ts';
import { adopt, isPvcKey, keysIn, liveObjects } from '../../../fencing/divergence/leftover-objects.ts';
import type { FenceTarget } from '../../../fencing/fence.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import { describeError } from '../../../kube/log.ts';
import type { Engine, OpenPoint } from '../../../replication/engine.ts';
import { renamedBy, wantedPoint } from '../../../replication/points/wanted-point.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { openDeparture } from '../../departure-point.ts';
import { refusedCapture } from '../capture/capture-with-spec.ts';
import { type FencingDeps, type ObservedFence, readFences } from './read-fences.ts';
import type { FencingRequest } from './request.ts';

interface Settling {
  readonly request: FencingRequest;
  readonly placement: Placement;
  readonly deps: FencingDeps;
}

/** Runs the outstanding stages once both regions are reachable. @throws KubeError, StoreError, PointDamagedError */
export async function settlePlacement(
  request: FencingRequest,
  placement: Placement,
  observations: ReadonlyMap<string, ObservedFence>,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<{ readonly placement: Placement; readonly divergence?: DivergenceStatus | undefined }> {
  const { spec } = request;
  const { active, left, departure } = placement;
  const [inActive, inPrevious] = [observations.get(active.region), left && observations.get(left.region)];
  const isInRecoveryRegion = active.region === spec.recovery.region && left?.region === spec.source.region;
  const shouldReverse =
    isInRecoveryRegion &&
    placement.state === 'Whole' &&
    placement.reversed === undefined &&
    spec.failover.reprotect !== 'Manual';
  if (
    left === undefined ||
    inPrevious === undefined ||
    inActive === undefined ||
    (placement.settled === true && !shouldReverse)
  )
    return { placement };
  const settling = { request, placement, deps };
  const point = departure && (await openDeparture(departure, spec, deps.engine, signal));
  const leftovers = placement.settled === true ? undefined : point;
  const divergence =
    leftovers && departure?.lossless !== true
      ? await recordDivergence(settling, leftovers, inPrevious.place, left, signal)
      : undefined;
  if (leftovers !== undefined) {
    const adoption = {
      scenario: request.scenario,
      placement,
      engine: deps.engine(spec),
      left: inPrevious.place.cluster,
      active: inActive.place.cluster,
    };
    await adopt(inPrevious.place, await keysToAdopt(leftovers, adoption, signal), signal);
  }
  const strangers = shouldReverse
    ? await preexistingObjects(settling, point, inActive.place, signal)
    : undefined;
  const direction = strangers && { reversed: { home: left.region, away: active.region, strangers } };
  return { placement: { ...placement, settled: true, ...direction }, divergence };
}

async function recordDivergence(
  settling: Settling,
  point: OpenPoint,
  place: FenceTarget,
  { region, namespaces }: Side,
  signal: AbortSignal,
): Promise<DivergenceStatus> {
  const {
    request: { scenario, spec },
    placement,
    deps,
  } = settling;
  const { cluster } = place;
  const claims = keysIn(point.manifest.objects, namespaces).filter(isPvcKey);
  const { capturedAt: since } = point.manifest;
  const isPrimary = spec.resources.namespaces.every((name) => namespaces.includes(name));
  const current = await surveyRegion(settling, isPrimary ? spec : reversedSpec(spec, []), place, signal);
  const changes = await changesSince(point, current, { cluster, namespaces }, signal);
  const [from = 0, to = 0] = [placement.startedAt, placement.closedAt ?? ''].map(fromRfc3339);
  const until = keptUntil(spec, deps.clock.now());
  const file = divergenceFile(scenario, placement.epoch, until);
  const summary = { region, since, overlapMillis: Math.max(0, to - from), keptUntil: until };
  await deps
    .store(spec)
    .put(file, Buffer.from(JSON.stringify({ ...summary, claims, changes }, undefined, 2)), signal);
  return {
    ...summary,
    file,
    objects: changes.length,
    changes: changes.slice(0, MAX_LISTED_CHANGES).map(describeChange),
    claims: claims.slice(0, MAX_LISTED_CHANGES),
  };
}

/** Objects of other owners that were in the recovery region's namespaces before the application arrived. */
async function preexistingObjects(
  settling: Settling,
  point: OpenPoint | undefined,
  place: FenceTarget,
  signal: AbortSignal,
): Promise<string[]> {
  const {
    request: { scenario, spec },
    placement: { active, departure, startedAt },
  } = settling;
  const restored = point && wantedPoint(point, departure ?? {}, departure?.transforms ?? []);
  const { objects } = await surveyRegion(settling, reversedSpec(spec, []), place, signal);
  const others = keysIn(objects, active.namespaces).filter((key) => restored?.object(key) === undefined);
  const isOlder = (time = '') => (fromRfc3339(time) ?? 0) < (fromRfc3339(startedAt) ?? 0);
  const strangers = (await liveObjects(place.cluster, others, signal))
    .filter(({ object }) => !isOurs(object, scenario))
    .filter(
      ({ object: { metadata } }) =>
        metadata.labels?.[SCENARIO_LABEL] !== undefined || isOlder(metadata.creationTimestamp),
    )
    .map(({ key }) => key);
  if (strangers.length <= MAX_MEMBERS) return strangers;
  throw new InvalidRulesError(
    `the scenario's namespaces in ${active.region} contain more than ${MAX_MEMBERS} objects that do not belong to it. Select its own objects with spec.resources.labelSelector`,
  );
}

/** Lists what a capture would contain. Ignores the user's dependency edges, which may refer to deleted objects. */
async function surveyRegion(
  { request, deps }: Settling,
  spec: DRScenarioSpec,
  { cluster }: FenceTarget,
  signal: AbortSignal,
) {
  const unordered = { ...spec, dependencies: { ...spec.dependencies, edges: [] } };
  const survey = await deps
    .engine(spec)
    .preview(request.scenario, unordered, { source: cluster, recovery: undefined }, signal);
  if (survey.kind === 'unorderable')
    throw new InvalidRulesError(`in ${cluster.name}: ${refusedCapture(survey).message}`);
  return survey.kind === 'seen' ? survey.draft : { objects: [], leftOut: [] };
}

/** Removes the data kept for `failover.keepDivergence` once it expires. A failure is logged and retried in an hour. */
export async function removeExpiredLeftovers(
  request: FencingRequest,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<void> {
  const { scenario, spec } = request;
  try {
    for (const { place, denied } of (await readFences(request, deps, signal)).values())
      if (denied === undefined) await releaseVolumes(place, deps.clock.now(), signal);
    await removeExpired(deps.store(spec), scenario, deps.clock.now(), signal);
  } catch (error) {
    signal.throwIfAborted();
    deps.log.warn(
      { scenario: `${scenario.namespace}/${scenario.name}`, error: describeError(error) },
      'cannot remove expired divergence data',
    );
  }
}

interface Adoption {
  readonly scenario: ScenarioIdentity;
  readonly placement: Placement;
  readonly engine: Pick<Engine, 'preflight'>;
  readonly left: Cluster;
  readonly active: Cluster;
}

/**
 * Selects PVCs, objects that were restored from that region, and objects that would conflict with a failback.
 * @param point the departure point
 * @throws KubeError
 */
async function keysToAdopt(
  point: OpenPoint,
  { scenario, placement, engine, left, active }: Adoption,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const keys = keysIn(point.manifest.objects, placement.left?.namespaces ?? []);
  const conflicts = await engine.preflight(point, scenario, left, signal);
  const unreadable = conflicts.find(
    (conflict) => conflict.kind === 'blocked' && conflict.isUnreadable === true,
  );
  if (unreadable?.kind === 'blocked')
    throw new KubeError('Unavailable', unreadable.message, { cluster: left.name });
  const conflictingKeys = new Set(
    conflicts.flatMap((conflict) => (conflict.kind === 'foreign' ? [conflict.key] : [])),
  );
  // The preflight check takes these for platform objects. That is a heuristic, which a later point may contradict.
  const platformKeys = keys.filter((key) => !conflictingKeys.has(key));
  const renamed = renamedBy(placement.departure?.transforms ?? []);
  const copies = await liveObjects(active, platformKeys.map(renamed), signal);
  const restored = new Set(copies.filter(({ object }) => isOurs(object, scenario)).map(({ key }) => key));
  return keys.filter((key) => isPvcKey(key) || conflictingKeys.has(key) || restored.has(renamed(key)));
}
