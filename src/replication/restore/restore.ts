/**
 * Restores a point's objects concurrently. object.ts checks ownership and writes each object, objects/object-order.ts
 * orders them, and cluster-limits.ts limits the requests per cluster.
 */

import { KubeError } from '../../system/kube/errors.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { writePrerequisites } from '../objects/object-order.ts';
import { blockerFromError, type RestoreBlocker } from './blockers.ts';
import type { RestoreContext } from './context.ts';
import { describeDeniedPermission } from './denied-bindings.ts';
import { restoreIdentity } from './identity.ts';
import { startIfManual } from './kubevirt.ts';
import { OBJECT_REFUSALS, restoreObject } from './object.ts';
import { transferEarly } from './transfer-fields.ts';

/** Objects in progress per call: enough to saturate any cluster limit, and few enough to stop quickly. */
const MAX_IN_PROGRESS = 64;

/** See Engine.restore. Errors from the target are returned as outcomes, not thrown. */
export async function restoreObjects(
  replay: RestoreContext,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly ApplyOutcome[]> {
  const waits = writePrerequisites(keys, replay.point, (key) => replay.target.unitOf(key));
  const started = new Map<string, Promise<ApplyOutcome | undefined>>();
  let isStopped = false;
  const restore = async (key: string): Promise<ApplyOutcome | undefined> => {
    const before = await Promise.all((waits.get(key) ?? []).flatMap((other) => started.get(other) ?? []));
    signal.throwIfAborted();
    if (isStopped || before.some((outcome) => outcome?.kind !== 'applied')) return undefined;
    try {
      return await restoreOne(replay, key, signal);
    } catch (error) {
      // An abort comes from the caller, so it is not an outcome.
      if (signal.aborted || !(error instanceof KubeError)) throw error;
      isStopped ||= !OBJECT_REFUSALS.has(error.code);
      return withoutPermission(replay, key, error) ?? blockerFromError(key, error);
    }
  };
  // Prerequisites come earlier in `keys` and start first, so waiting for them cannot deadlock.
  const outcomes = await inParallel(keys, MAX_IN_PROGRESS, (key) => {
    const outcome = restore(key);
    started.set(key, outcome);
    return outcome;
  });
  return outcomes.filter((outcome) => outcome !== undefined);
}

/** Only a move continues without a permission in kube-system. A standby or a Restore reports the denial. */
function withoutPermission(
  { point, scenario }: RestoreContext,
  key: string,
  error: KubeError,
): ApplyOutcome | undefined {
  const object = point.object(key);
  const note = scenario.adoption && describeDeniedPermission(key, point, error);
  return object === undefined || note === undefined ? undefined : { kind: 'applied', object, note };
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
  replay.operatorTimers?.begin(key);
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
    const blocker = await adopt(replay, owned, signal);
    // Attribute the outcome to the owner, which is not complete yet. The message names the dependent.
    if (blocker !== undefined) return { ...blocker, key };
  }
  return owner;
}

/**
 * Restores an already processed dependent again. It may have been deleted along with a recreated owner, perhaps just
 * before the operator was killed, and nothing else would recreate it. A foreign dependent has already been reported.
 * @throws KubeError
 */
async function adopt(
  replay: RestoreContext,
  key: string,
  signal: AbortSignal,
): Promise<RestoreBlocker | undefined> {
  const captured = replay.point.object(key);
  if (captured === undefined) return undefined;
  const outcome = await restoreObject(replay, key, captured, signal);
  return outcome.kind === 'applied' || outcome.kind === 'foreign' ? undefined : outcome;
}
