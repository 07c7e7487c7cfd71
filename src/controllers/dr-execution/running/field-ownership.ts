/**
 * Returns ownership of the restored fields to the field managers that deploy the application. This also runs after
 * a partial failure, because the rest of the application is serving. Errors become warnings in the report and never
 * prevent the execution from ending.
 */

import { seconds } from '../../../domain/base/time.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { plannedSpec } from '../open-point.ts';
import type { Pass } from '../steps/step.ts';

/** Far longer than thousands of objects need, but short enough to fit into the final pass. */
const DEADLINE = seconds(30);

/** @returns warnings for the report. @throws the reason of `signal` */
export async function transferFieldOwnership(
  { world, cache, deps }: Pass,
  signal: AbortSignal,
): Promise<{ readonly warnings: readonly string[] }> {
  const point = cache.point.opened;
  const access = deps.clusters.region(world.plan.recoveryRegion);
  if (access.kind === 'unavailable' || point === undefined) return { warnings: [] };
  const restorer = deps.restorer(plannedSpec(world));
  const [first] = await withinDeadline(deps.clock, DEADLINE, signal, (bounded) =>
    restorer.transferFields(point, access.cluster, bounded),
  ).catch((error: unknown) => {
    signal.throwIfAborted();
    return [describeError(error)];
  });
  if (first === undefined) return { warnings: [] };
  const warning = `Some fields are still owned by the field manager antipode. If the next "kubectl apply --server-side" reports a conflict, add --force-conflicts once (${first}).`;
  return { warnings: [warning] };
}
