/**
 * Restores a point's objects concurrently. object.ts checks ownership and writes each object, objects/object-order.ts
 * orders them, and cluster-limits.ts limits the requests per cluster.
 */

import { type KubeObject, objectKey } from '../../api/object.ts';
import { isOurs } from '../../api/ownership.ts';
import { memoize } from '../../domain/base/memoize.ts';
import {
  isIdentityPending,
  needsNoMark,
  requiresIdentity,
  restoredStatus,
  resumingAnnotations,
} from '../../domain/data/operators/status-identity.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf } from '../../system/kube/requests.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { type ApplyOutcome, withNote } from '../apply-outcome.ts';
import { writePrerequisites } from '../objects/object-order.ts';
import { applyStatus } from './apply-status.ts';
import { blockerFromError, describeDeniedPermission, notServed, OBJECT_REFUSALS } from './blockers.ts';
import { resumeIdleAutoscaler } from './idle-autoscaler.ts';
import { startIfManual } from './kubevirt.ts';
import { restoreObject } from './object.ts';
import { skipFirstBackup } from './run-once.ts';
import type { RestoreContext } from './sessions.ts';
import { transferEarly } from './transfer-fields.ts';

/** Objects in progress per call: enough to saturate any cluster limit, and few enough to stop quickly. */
const MAX_IN_PROGRESS = 64;

const unitsIn = memoize(
  ({ manifest }: RestoreContext['point']) =>
    new Map(manifest.units.flatMap(({ id, objects }) => objects.map((key) => [key, id]))),
);

/** See Engine.restore. Errors from the target are returned as outcomes, not thrown. */
export async function restoreObjects(
  replay: RestoreContext,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly ApplyOutcome[]> {
  const waits = writePrerequisites(keys, replay.point, (key) => unitsIn(replay.point).get(key));
  const started = new Map<string, Promise<ApplyOutcome | undefined>>();
  let isStopped = false;
  const restore = async (key: string): Promise<ApplyOutcome | undefined> => {
    const before = await Promise.all((waits.get(key) ?? []).flatMap((other) => started.get(other) ?? []));
    signal.throwIfAborted();
    if (isStopped || before.some((outcome) => outcome?.kind !== 'applied')) return undefined;
    const result = await orError(restoreOne(replay, key, signal), KubeError, signal);
    if (!(result instanceof KubeError)) return result;
    isStopped ||= !OBJECT_REFUSALS.has(result.code);
    // Only a move continues without a permission in kube-system. A standby or a Restore reports the denial.
    const note = replay.scenario.adoption && describeDeniedPermission(key, replay.point, result);
    const object = replay.point.object(key);
    return object === undefined || note === undefined
      ? blockerFromError(key, result)
      : { kind: 'applied', object, note };
  };
  // Prerequisites come earlier in `keys` and start first, so waiting for them cannot deadlock.
  const outcomes = await inParallel(keys, MAX_IN_PROGRESS, (key) => {
    const outcome = restore(key);
    started.set(key, outcome);
    return outcome;
  });
  return outcomes.filter((outcome) => outcome !== undefined);
}

/** @throws KubeError */
async function restoreOne(replay: RestoreContext, key: string, signal: AbortSignal): Promise<ApplyOutcome> {
  const captured = replay.point.object(key);
  if (captured === undefined)
    return { kind: 'refused', key, message: `${key} is not part of ${replay.point.manifest.name}` };
  const written = await restoreObject(replay, key, captured, signal);
  const outcome = await restoreIdentity(replay, captured, written, signal);
  if (outcome.kind !== 'applied') return outcome;
  await transferEarly({ found: outcome.object, captured }, replay, signal);
  await skipFirstBackup(replay.target.cluster, replay.point, { found: outcome.object, captured }, signal);
  await resumeIdleAutoscaler(replay, captured, outcome.object, signal);
  replay.operatorTimers?.(key);
  const object = await startIfManual(replay, key, outcome.object, signal);
  return adoptEarlier(replay, key, { ...outcome, object }, signal);
}

/** Adds owner references to the objects that had to be restored before this owner. @throws KubeError */
async function adoptEarlier(
  replay: RestoreContext,
  key: string,
  owner: ApplyOutcome,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  for (const owned of replay.target.owners.ownedBefore(key)) {
    // It may have been deleted along with a recreated owner, perhaps just before the operator was killed, and nothing
    // else would recreate it. A foreign dependent has already been reported.
    const captured = replay.point.object(owned);
    const outcome = captured && (await restoreObject(replay, owned, captured, signal));
    // Attribute the outcome to the owner, which is not complete yet. The message names the dependent.
    if (outcome && outcome.kind !== 'applied' && outcome.kind !== 'foreign') return { ...outcome, key };
  }
  return owner;
}

/**
 * Writes the identity that an operator keeps in the status of a restored resource, and resumes the operator.
 * See domain/data/operators/status-identity.ts. Idempotent.
 * @throws KubeError, and leaves the resource paused, if an identity that the operator requires cannot be written
 */
async function restoreIdentity(
  { target: { cluster }, scenario, point }: RestoreContext,
  captured: KubeObject,
  outcome: ApplyOutcome,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  if (outcome.kind !== 'applied') return outcome;
  const live = outcome.object;
  const restored = { key: objectKey(captured), captured, existing: live, point };
  const isDue = isIdentityPending(live) || needsNoMark(restored, scenario.adoption !== undefined);
  if (!isDue || !isOurs(live, scenario)) return outcome;
  const type = await cluster.typeFor(live, signal);
  if (type === undefined) return notServed(objectKey(live), live.apiVersion, cluster.name);
  const { namespace } = live.metadata;
  const pvcs = namespace === undefined ? [] : await listOf(cluster, PVCS, { namespace }, signal);
  const status = restoredStatus(captured, live, point, pvcs);
  const written =
    status === undefined
      ? live
      : await applyStatus(cluster, live, status, signal).catch<KubeObject | string>((error: unknown) => {
          if (!(error instanceof KubeError)) throw error;
          // Without the subresource, the status is an ordinary field.
          if (error.code === 'NotFound') return cluster.mergePatch(type, live.metadata, { status }, signal);
          if (requiresIdentity(live) || (error.code !== 'Invalid' && error.code !== 'Forbidden')) throw error;
          return `its identity could not be written to its status: ${error.message}`;
        });
  const isRefused = typeof written === 'string';
  // If the operator has replaced the status meanwhile, this conflicts, and the next attempt writes it again.
  const unchanged = !isRefused &&
    requiresIdentity(live) && { resourceVersion: written.metadata.resourceVersion };
  const metadata = { uid: live.metadata.uid, ...unchanged, annotations: resumingAnnotations(live) };
  const object = await cluster.mergePatch(type, live.metadata, { metadata }, signal);
  return withNote({ ...outcome, object }, isRefused ? written : undefined);
}
