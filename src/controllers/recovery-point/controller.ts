/** Reconciles a RecoveryPoint: applies `spec.keep` in the store, and removes the point when its object is deleted. */

import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { POINT_FINALIZER, recoveryPointKind } from '../../api/v1alpha1/recovery-point.ts';
import { minutes } from '../../domain/base/time.ts';
import { keptPoints } from '../../domain/data/points/last-good-data.ts';
import { inStoreOf, isVerified } from '../../domain/data/points/point-data.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { after, done, type Key, type Next, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import { StoreError } from '../../system/store/store.ts';
import { departurePoint } from '../departure-point.ts';
import type { Deps } from '../deps.ts';
import { resourceOf } from '../resources.ts';
import { publishPointStatus } from './publish-points.ts';
import { type Point, type RemovalDeps, removePoint, type ScenarioView } from './remove-point.ts';

const RETRY_LATER = after(minutes(1));

const isSettled = (object: KubeObject): boolean =>
  object.metadata.deletionTimestamp === undefined &&
  at(object, 'spec', 'keep') === at(object, 'status', 'kept');

export function recoveryPointReconciler(deps: RemovalDeps & Deps<'cachedObjective'>): Reconcile {
  return async (key, signal) => {
    // A restart queues every point. Those with work to do are read again, because a removal must not use stale data.
    const cached = await deps.cachedObjective.get(resourceOf(recoveryPointKind), key, signal);
    if (cached !== undefined && isSettled(cached)) return done;
    const object = await deps.objective.get(resourceOf(recoveryPointKind), key, signal);
    if (object === undefined) return done;
    const parsed = parseResource(object, recoveryPointKind);
    if (parsed.kind === 'invalid') return done;
    const { spec, status } = parsed;
    const owner = await scenarioOf(key, spec.scenario, deps.objective, signal);
    const point = { object, status, keep: spec.keep, ...owner };
    if (object.metadata.deletionTimestamp === undefined) return hold(point, deps, signal);
    const isOurs = object.metadata.finalizers?.includes(POINT_FINALIZER) === true;
    return isOurs ? removePoint(point, deps, signal) : done;
  };
}

async function scenarioOf(
  { namespace = '' }: Key,
  name: string,
  objective: Cluster,
  signal: AbortSignal,
): Promise<Pick<Point, 'scenarioKey' | 'scenario'>> {
  const scenarioKey = { namespace, name };
  const object = await objective.get(resourceOf(drScenarioKind), scenarioKey, signal);
  if (object === undefined || object.metadata.deletionTimestamp !== undefined)
    return { scenarioKey, scenario: undefined };
  const { status } = parseResource(object, drScenarioKind);
  const points = [...(status.recoveryPoints ?? []), ...(status.missingPoints ?? [])];
  const scenario: ScenarioView = {
    uid: object.metadata.uid ?? '',
    spec: status.acceptedSpec,
    departure: departurePoint(status),
    kept: keptPoints(status),
    listed: new Set(points.map((point) => point.name)),
    verified: new Set((status.recoveryPoints ?? []).filter(isVerified).map((point) => point.name)),
  };
  return { scenarioKey, scenario };
}

/** Writes the hold to the store only when `spec.keep` has changed. */
async function hold(
  { object, status, scenario, scenarioKey, keep: reason }: Point,
  { points, objective, log }: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  if (reason === status.kept || scenario?.spec === undefined || status.store === undefined) return done;
  const { name, namespace = '' } = object.metadata;
  try {
    await points(inStoreOf(scenario.spec, status.store), scenarioKey).hold(name, reason, signal);
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    log.warn(
      { point: `${namespace}/${name}`, error: error.message },
      'cannot apply spec.keep in the store, will retry',
    );
    return RETRY_LATER;
  }
  await publishPointStatus({ ...status, kept: reason }, object, objective, signal);
  return done;
}
