/**
 * Prepares a region that the application has left for its return: records the unreplicated changes there, and labels
 * the application's objects as the scenario's own.
 */

import { objectKey } from '../api/object.ts';
import { isOurs } from '../api/ownership.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { type DivergenceStatus, MAX_LISTED_CHANGES } from '../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement, Side } from '../api/v1alpha1/placement.ts';
import {
  fromRfc3339,
  type Instant,
  laterBy,
  minutes,
  parseDuration,
  toRfc3339,
} from '../domain/base/time.ts';
import { isDuplicate } from '../domain/executions/deletion/may-delete.ts';
import { belongsTo } from '../domain/executions/fencing/pod-membership.ts';
import { fencedKeys, ownableMatcher, scenarioKeys } from '../domain/executions/ownership/scenario-objects.ts';
import { InvalidRulesError } from '../domain/graph/user-rules/compile.ts';
import type { PointManifest } from '../domain/objects/point-format/point.ts';
import { reversedSpec } from '../domain/records/scenario/reverse-replication.ts';
import { changesSince, describeChange, divergenceFile } from '../recovery/fencing/divergence/divergence.ts';
import { adopt, isPvcKey, liveObjects } from '../recovery/fencing/divergence/leftover-objects.ts';
import type { FenceTarget } from '../recovery/fencing/fence.ts';
import type { Engine, OpenPoint, Regions } from '../replication/engine.ts';
import { renamedBy } from '../replication/points/wanted-point.ts';
import type { ScenarioIdentity } from '../replication/scenario.ts';
import { keepShared, retainPvc } from '../replication/volumes/kept-volumes.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { KubeError } from '../system/kube/errors.ts';
import { listIn, MAX_PARALLEL_REQUESTS } from '../system/kube/requests.ts';
import { PVCS } from '../system/kube/resource-types.ts';
import { inParallel } from '../system/runtime/parallel.ts';
import { openDeparture } from './departure-point.ts';
import type { Deps } from './deps.ts';
import { refusedCapture } from './dr-scenario/capture/capture-with-spec.ts';

export interface LeftRegion {
  readonly scenario: ScenarioIdentity;
  /** The spec in either direction of replication. */
  readonly spec: DRScenarioSpec;
  readonly placement: Pick<Placement, 'epoch' | 'startedAt' | 'closedAt' | 'departure'>;
  readonly left: Side;
  readonly place: FenceTarget;
  /** The cluster of the active region. Undefined if it is down. */
  readonly active: Cluster | undefined;
  /** Whether the scenario with this label is deleted or taken over. */
  readonly isReleased: (label: string) => Promise<boolean>;
}

type SettleDeps = Deps<'engine' | 'points' | 'store' | 'clock'>;

/** Idempotent. @returns undefined if no changes can have been lost. @throws KubeError, StoreError, PointDamagedError */
export async function settleLeftRegion(
  region: LeftRegion,
  deps: SettleDeps,
  signal: AbortSignal,
): Promise<DivergenceStatus | undefined> {
  const { scenario, spec } = region;
  const { departure } = region.placement;
  const point =
    departure && (await openDeparture(departure, spec, (inStore) => deps.points(inStore, scenario), signal));
  if (point === undefined) return undefined;
  await retainVolumes(region, point.manifest, deps.clock.now(), signal);
  const divergence =
    departure?.lossless === true ? undefined : await recordDivergence(region, point, deps, signal);
  const keys = await keysToAdopt(region, point, deps.engine(spec, scenario), signal);
  // An earlier scenario's restore has labelled objects, but left no fence with which they would be inherited.
  await adopt(region.place, keys, signal, region.isReleased);
  return divergence;
}

const DEFAULT_RETENTION = minutes(30 * 24 * 60);

/** Retains the region's volumes. Only duplicates get an expiry. @throws KubeError */
export async function retainVolumes(
  { spec, placement: { departure }, left, place }: Pick<LeftRegion, 'spec' | 'placement' | 'left' | 'place'>,
  { volumes = [] }: Pick<PointManifest, 'volumes'>,
  now: Instant,
  signal: AbortSignal,
): Promise<void> {
  const until = toRfc3339(
    laterBy(now, parseDuration(spec.failover.keepDivergence ?? '') ?? DEFAULT_RETENTION),
  );
  const pvcs = (await listIn(place.cluster, PVCS, left, signal)).filter(belongsTo(left));
  await inParallel(pvcs, MAX_PARALLEL_REQUESTS, (pvc) =>
    volumes.some(({ claim, strategy }) => strategy === 'Shared' && claim === objectKey(pvc))
      ? keepShared(pvc, place.cluster, signal)
      : retainPvc(place, pvc, signal, isDuplicate(pvc, volumes, departure) ? until : undefined),
  );
}

async function recordDivergence(
  { scenario, spec, placement, left: { region, namespaces }, place: { cluster }, active }: LeftRegion,
  point: OpenPoint,
  deps: SettleDeps,
  signal: AbortSignal,
): Promise<DivergenceStatus> {
  const claims = scenarioKeys(point.manifest, namespaces).filter(isPvcKey);
  const { capturedAt: since } = point.manifest;
  const hasOwnNames = spec.resources.namespaces.every((name) => namespaces.includes(name));
  const current = await surveyRegion(
    scenario,
    hasOwnNames ? spec : reversedSpec(spec, []),
    { source: cluster, notBefore: active && fromRfc3339(placement.closedAt ?? '') },
    deps,
    signal,
  );
  const changes = await changesSince(point, current, { cluster, namespaces }, signal);
  const [from = 0, to = 0] = [placement.startedAt, placement.closedAt ?? ''].map(fromRfc3339);
  const summary = { region, since, overlapMillis: Math.max(0, to - from) };
  const [store, content] = [deps.store(spec, scenario), { ...summary, claims, changes }];
  const { file, body } = await divergenceFile(store, { scenario, epoch: placement.epoch }, content, signal);
  await store.put(file, body, signal);
  return {
    ...summary,
    file,
    objects: changes.length,
    changes: changes.slice(0, MAX_LISTED_CHANGES).map(describeChange),
    claims: claims.slice(0, MAX_LISTED_CHANGES),
  };
}

/** Lists what a capture would contain. Ignores the user's dependency edges, which may refer to deleted objects. */
export async function surveyRegion(
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  region: Pick<Regions, 'source' | 'notBefore'>,
  deps: Pick<SettleDeps, 'points'>,
  signal: AbortSignal,
): Promise<Pick<PointManifest, 'objects' | 'leftOut' | 'include'>> {
  const unordered = { ...spec, dependencies: { ...spec.dependencies, edges: [] } };
  const survey = await deps
    .points(spec, scenario)
    .preview(scenario, unordered, { ...region, recovery: undefined }, signal);
  if (survey.kind === 'unorderable')
    throw new InvalidRulesError(`in ${region.source.name}: ${refusedCapture(survey).message}`);
  return survey.kind === 'seen' ? survey.draft : { objects: [], leftOut: [] };
}

/**
 * Selects PVCs, objects that were restored from that region, and objects that would conflict with a failback. A
 * cluster-scoped object is selected only if it was restored, or a failback would replace it with the other cluster's own.
 * @param point the departure point
 * @throws KubeError
 */
async function keysToAdopt(
  { scenario, placement, left, place: { cluster }, active }: LeftRegion,
  point: OpenPoint,
  engine: Pick<Engine, 'preflight'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const fenced = fencedKeys(point.manifest, left.namespaces);
  const included = scenarioKeys(point.manifest, []).filter(ownableMatcher(point.manifest));
  const conflicts = await engine.preflight(point, scenario, cluster, signal);
  for (const conflict of conflicts)
    if (conflict.kind === 'blocked' && conflict.isUnreadable === true)
      throw new KubeError('Unavailable', conflict.message, { cluster: cluster.name });
  const conflictingKeys = new Set(
    conflicts.flatMap((conflict) => (conflict.kind === 'foreign' ? [conflict.key] : [])),
  );
  // The preflight check takes these for platform objects. That is a heuristic, which a later point may contradict.
  const platformKeys = fenced.filter((key) => !conflictingKeys.has(key));
  const renamed = renamedBy(placement.departure?.transforms ?? []);
  const copies =
    active === undefined
      ? []
      : await liveObjects(active, [...platformKeys.map(renamed), ...included], signal);
  const restored = new Set(copies.filter(({ object }) => isOurs(object, scenario)).map(({ key }) => key));
  return [
    ...fenced.filter((key) => isPvcKey(key) || conflictingKeys.has(key) || restored.has(renamed(key))),
    ...included.filter((key) => restored.has(key)),
  ];
}
