/** Reconciles a RecoveryPoint: applies `spec.keep` in the store, and removes the point when its object is deleted. */

import { at } from '../../api/fields.ts';
import { isPresent, type KubeObject } from '../../api/object.ts';
import { drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { POINT_FINALIZER, recoveryPointKind } from '../../api/v1alpha1/recovery-point.ts';
import { minutes } from '../../domain/base/time.ts';
import { inStoreOf } from '../../domain/data/points/point-data.ts';
import { after, done, keyText, type Next, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import { RECOVERY_POINTS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { StoreError } from '../../system/store/store.ts';
import type { Deps } from '../deps.ts';
import { publishPointStatus } from './publish-points.ts';
import { type Point, type RemovalDeps, removePoint } from './remove-point.ts';

const RETRY_LATER = after(minutes(1));

const isSettled = (object: KubeObject): boolean =>
  object.metadata.deletionTimestamp === undefined &&
  at(object, 'spec', 'keep') === at(object, 'status', 'kept');

export function recoveryPointReconciler(deps: RemovalDeps & Deps<'cachedObjective'>): Reconcile {
  return async (key, signal) => {
    // A restart queues every point. Those with work to do are read again, because a removal must not use stale data.
    const cached = await deps.cachedObjective.get(RECOVERY_POINTS, key, signal);
    if (cached !== undefined && isSettled(cached)) return done;
    const object = await deps.objective.get(RECOVERY_POINTS, key, signal);
    if (object === undefined) return done;
    const parsed = parseResource(object, recoveryPointKind);
    if (parsed.kind === 'invalid') return done;
    const { spec, status } = parsed;
    const scenarioKey = { namespace: key.namespace ?? '', name: spec.scenario };
    const owner = await deps.objective.get(SCENARIOS, scenarioKey, signal);
    const scenario = owner && isPresent(owner) ? parseResource(owner, drScenarioKind) : undefined;
    const point = { object, status, keep: spec.keep, scenarioKey, scenario };
    if (object.metadata.deletionTimestamp === undefined) return hold(point, deps, signal);
    const isOurs = object.metadata.finalizers?.includes(POINT_FINALIZER) === true;
    return isOurs ? removePoint(point, deps, signal) : done;
  };
}

/** Writes the hold to the store only when `spec.keep` has changed. */
async function hold(
  { object, status, scenario, scenarioKey, keep: reason }: Point,
  { points, objective, log }: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  const spec = scenario?.status.acceptedSpec;
  if (reason === status.kept || spec === undefined || status.store === undefined) return done;
  const stored = points(inStoreOf(spec, status.store), scenarioKey);
  const held = await orError(stored.hold(object.metadata.name, reason, signal), StoreError, signal);
  if (held instanceof StoreError) {
    const fields = { point: keyText(object.metadata), error: held.message };
    log.warn(fields, 'cannot apply spec.keep in the store, will retry');
    return RETRY_LATER;
  }
  await publishPointStatus({ ...status, kept: reason }, object, objective, signal);
  return done;
}
