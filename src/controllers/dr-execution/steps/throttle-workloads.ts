/** Applies a unit in its turn, if it has a workload. See workload-throttle.ts. */

import { numberAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { between, tick } from '../../../domain/base/time.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { onAbort } from '../../../system/runtime/deadline.ts';
import { stepState } from '../cache.ts';
import type { BacklogEntry } from '../running/workload-throttle.ts';
import type { RestoreContext } from './in-region.ts';

/** These kinds report when their controller has observed them. */
const isWorkload = (object: KubeObject | undefined): boolean =>
  object !== undefined && groupOf(object.apiVersion) === 'apps' && object.kind !== 'ControllerRevision';

const isObserved = (workload: KubeObject): boolean =>
  (numberAt(workload, 'status', 'observedGeneration') ?? 0) >= (workload.metadata.generation ?? 0);

/** @returns undefined if the unit has to wait for failovers with a higher priority. @throws the errors of `apply` */
export async function applyInTurn(
  keys: readonly string[],
  apply: () => Promise<readonly ApplyOutcome[]>,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<readonly ApplyOutcome[] | undefined> {
  const { step, world, point, cache, deps } = context;
  const isRetry = step.attempts !== undefined;
  if (isRetry || !keys.some((key) => isWorkload(point.object(key)))) return apply();

  const askedAt = deps.clock.tick();
  const entry = await deps.workloadThrottle.admit(keyText(world.execution), signal);
  // Waiting for a turn does not count against the step's timeout.
  const state = stepState(cache, step);
  state.triedSince = tick((state.triedSince ?? askedAt) + between(askedAt, deps.clock.tick()));
  if (entry === undefined) return undefined;

  const outcomes = await apply();
  await removeOnceObserved(entry, outcomes, context, signal);
  return outcomes;
}

/** The unit stays in the region's backlog until the controller of its last workload has seen that. */
async function removeOnceObserved(
  entry: BacklogEntry,
  outcomes: readonly ApplyOutcome[],
  { target, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  const seen = outcomes
    .flatMap((outcome) => (outcome.kind === 'applied' ? [outcome.object] : []))
    .findLast((object) => isWorkload(object) && !isObserved(object));
  const type = seen && (await target.typeFor(seen, signal));
  if (seen === undefined || type === undefined) return entry.remove();
  if (entry.removed.aborted) return;
  const request = { cluster: target, type, seen, isSettled: isObserved, onSettled: entry.remove };
  const subscription = deps.readinessWatches?.watch(request);
  onAbort(entry.removed, () => subscription?.end());
}
