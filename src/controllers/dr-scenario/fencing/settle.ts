/** Once the region that was left is closed: what it had of its own is kept, its objects become the scenario's, and copying turns round. */
import { isOurs, SCENARIO_LABEL } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type DivergenceStatus, LISTED_CHANGES } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { MAX_MEMBERS, type Placement, type Side } from '../../../api/v1alpha1/placement.ts';
import { reversedSpec } from '../../../domain/fencing/reverse.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compiled.ts';
import { fromRfc3339 } from '../../../domain/time.ts';
import {
  changesSince,
  describeChange,
  divergenceFile,
  removeExpired,
} from '../../../fencing/divergence/divergence.ts';
import { keptUntil, releaseVolumes } from '../../../fencing/divergence/kept-volumes.ts';
import { adopt, isClaim, keysIn, liveObjects } from '../../../fencing/divergence/objects.ts';
import type { GatePlace } from '../../../fencing/fence.ts';
import { describeError } from '../../../kube/log.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { wantedPoint } from '../../../replication/points/wanted-point.ts';
import { openDeparture } from '../../departure.ts';
import { refusedCapture } from '../capture/capture-by.ts';
import { keysToAdopt } from './adoption.ts';
import { type KeeperDeps, lookAtGates, type Seen } from './look-at-gates.ts';
import type { GateRequest } from './request.ts';

interface Settling {
  readonly request: GateRequest;
  readonly placement: Placement;
  readonly deps: KeeperDeps;
}

/** Does what is not done yet, once both regions answer. @throws KubeError, StoreError, PointDamagedError */
export async function settle(
  request: GateRequest,
  placement: Placement,
  sights: ReadonlyMap<string, Seen>,
  deps: KeeperDeps,
  signal: AbortSignal,
): Promise<{ readonly placement: Placement; readonly divergence?: DivergenceStatus | undefined }> {
  const { spec } = request;
  const { active, left, departure } = placement;
  const [here, there] = [sights.get(active.region), left && sights.get(left.region)];
  const isAway = active.region === spec.recovery.region && left?.region === spec.source.region;
  const turns =
    isAway &&
    placement.state === 'Whole' &&
    placement.reversed === undefined &&
    spec.failover.reprotect !== 'Manual';
  if (
    left === undefined ||
    there === undefined ||
    here === undefined ||
    (placement.settled === true && !turns)
  )
    return { placement };
  const settling = { request, placement, deps };
  const point = departure && (await openDeparture(departure, spec, deps.engine, signal));
  const leftovers = placement.settled === true ? undefined : point;
  const divergence =
    leftovers && departure?.lossless !== true
      ? await keepDivergence(settling, leftovers, there.place, left, signal)
      : undefined;
  if (leftovers !== undefined) {
    const adoption = {
      scenario: request.scenario,
      placement,
      engine: deps.engine(spec),
      left: there.place.cluster,
      active: here.place.cluster,
    };
    await adopt(there.place, await keysToAdopt(leftovers, adoption, signal), signal);
  }
  const strangers = turns ? await strangersAt(settling, point, here.place, signal) : undefined;
  const direction = strangers && { reversed: { home: left.region, away: active.region, strangers } };
  return { placement: { ...placement, settled: true, ...direction }, divergence };
}

async function keepDivergence(
  settling: Settling,
  point: OpenPoint,
  place: GatePlace,
  { region, namespaces }: Side,
  signal: AbortSignal,
): Promise<DivergenceStatus> {
  const {
    request: { scenario, spec },
    placement,
    deps,
  } = settling;
  const { cluster } = place;
  const claims = keysIn(point.manifest.objects, namespaces).filter(isClaim);
  const { capturedAt: since } = point.manifest;
  const isHome = spec.resources.namespaces.every((name) => namespaces.includes(name));
  const now = await surveyOf(settling, isHome ? spec : reversedSpec(spec, []), place, signal);
  const changes = await changesSince(point, now, { cluster, namespaces }, signal);
  const [from = 0, to = 0] = [placement.startedAt, placement.closedAt ?? ''].map(fromRfc3339);
  const until = keptUntil(spec, deps.clock.now());
  const file = divergenceFile(scenario, placement.epoch, until);
  const found = { region, since, overlapMillis: Math.max(0, to - from), keptUntil: until };
  await deps
    .store(spec)
    .put(file, Buffer.from(JSON.stringify({ ...found, claims, changes }, undefined, 2)), signal);
  return {
    ...found,
    file,
    objects: changes.length,
    changes: changes.slice(0, LISTED_CHANGES).map(describeChange),
    claims: claims.slice(0, LISTED_CHANGES),
  };
}

/** What others had in the namespaces of the recovery region before the application came. */
async function strangersAt(
  settling: Settling,
  point: OpenPoint | undefined,
  place: GatePlace,
  signal: AbortSignal,
): Promise<string[]> {
  const {
    request: { scenario, spec },
    placement: { active, departure, startedAt },
  } = settling;
  const restored = point && wantedPoint(point, departure ?? {}, departure?.transforms ?? []);
  const { objects } = await surveyOf(settling, reversedSpec(spec, []), place, signal);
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
    `more than ${MAX_MEMBERS} objects of others are in its namespaces in ${active.region}: tell its own by spec.resources.labelSelector`,
  );
}

/** What a capture would have. Without the user's order, which may name what is gone. */
async function surveyOf(
  { request, deps }: Settling,
  spec: DRScenarioSpec,
  { cluster }: GatePlace,
  signal: AbortSignal,
) {
  const unordered = { ...spec, dependencies: { ...spec.dependencies, edges: [] } };
  const seen = await deps
    .engine(spec)
    .survey(request.scenario, unordered, { source: cluster, recovery: undefined }, signal);
  if (seen.kind === 'unorderable')
    throw new InvalidRulesError(`in ${cluster.name}: ${refusedCapture(seen).message}`);
  return seen.kind === 'seen' ? seen.draft : { objects: [], leftOut: [] };
}

/** What was kept for `failover.keepDivergence`. What fails is logged, and found again an hour later. */
export async function removeExpiredLeftovers(
  request: GateRequest,
  deps: KeeperDeps,
  signal: AbortSignal,
): Promise<void> {
  const { scenario, spec } = request;
  try {
    for (const { place, denied } of (await lookAtGates(request, deps, signal)).values())
      if (denied === undefined) await releaseVolumes(place, deps.clock.now(), signal);
    await removeExpired(deps.store(spec), scenario, deps.clock.now(), signal);
  } catch (error) {
    signal.throwIfAborted();
    deps.log.warn(
      { scenario: `${scenario.namespace}/${scenario.name}`, error: describeError(error) },
      'what has expired is not removed',
    );
  }
}
