/** Subscribes a restore step to the objects that it waits for. */

import { WEBHOOK_KINDS } from '../../../domain/graph/infer/extension.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import { readinessBatchTime } from '../../../domain/records/journal/pacing.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { stepState } from '../cache.ts';

import type { WatchRequest } from '../running/readiness-watches.ts';
import type { RestoreContext } from './in-region.ts';

export type Awaited = Pick<WatchRequest, 'seen' | 'isSettled'>;

/** A webhook is ready when its Service is, without any change to its own configuration. */
const isWatchable = (awaited: Awaited | undefined): awaited is Awaited =>
  awaited !== undefined && !WEBHOOK_KINDS.includes(kindOf(awaited.seen));

/**
 * The subscriptions last until the step's next run. The step is polled instead if it waits for anything that cannot
 * be watched.
 * @param unready at least one; undefined for each object that is missing, or whose data is not ready
 * @throws KubeError
 */
export async function watchUnready(
  unready: readonly (Awaited | undefined)[],
  { step, world, cache, deps, target }: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  const { readinessWatches, executions } = deps;
  if (readinessWatches === undefined || !unready.every(isWatchable)) return;
  const requests = await Promise.all(
    unready.map(async (awaited) => {
      const type = await target.typeFor(awaited.seen, signal);
      return type?.verbs.includes('watch') === true ? { ...awaited, type, cluster: target } : undefined;
    }),
  );
  if (!requests.every((request) => request !== undefined)) return;
  const onSettled = (): void =>
    executions?.addAfter(keyText(world.execution), readinessBatchTime(world.steps.length));
  stepState(cache, step).watches = requests.map((request) =>
    readinessWatches.watch({ ...request, onSettled }),
  );
}
