/**
 * Starts the workloads of a restored custom resource that the clear step or a warm standby has stopped. Their own
 * steps wait until the resource is ready, which it never becomes if its operator does not scale them up again.
 */
import { isOurs } from '../../../api/ownership.ts';
import { workloadsOwnedBy } from '../../../domain/data/operators/operator-managed.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import { liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';
import type { RestoreContext } from './in-region.ts';

/** Idempotent. @param unit has been applied, and is not ready. @throws KubeError */
export async function startOwnedWorkloads(
  unit: string,
  { engine, point, identity, target, options }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly ApplyOutcome[]> {
  const owned = workloadsOwnedBy(unit, point);
  if (owned.length === 0) return [];
  const stopped = (await liveObjects(target, owned, signal))
    .filter(({ object }) => isStandby(object) && isOurs(object, identity))
    .map(({ key }) => key);
  return stopped.length === 0 ? [] : engine.restore(point, stopped, identity, target, options, signal);
}
