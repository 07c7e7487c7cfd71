/** The preflight check that keeps a planned move from destroying or abandoning data outside PVCs. */

import { describeOnlyCopies, describeUncopied } from '../../../domain/data/volumes/uncopied-data.ts';
import { onlyCopiesIn, uncopiedDataOf } from '../../../domain/executions/protection/inventory.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { describeIsolated, isolatedPods } from '../../../recovery/fencing/isolate-pods.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import type { RestoreContext } from '../../dr-execution/steps/in-region.ts';

/** Admission has covered the data that the last capture found. @throws KubeError */
export async function checkUncopiedData(
  { world: { plan, execution, acceptedSpec }, point, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  if (plan.move === undefined || execution.spec.kind === 'Failover') return undefined;
  const access = deps.clusters.region(plan.move.from.region);
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  const isolated = await isolatedPods(access.cluster, plan.move.from, signal);
  if (isolated.length > 0)
    return { kind: 'failed', message: describeIsolated(isolated, plan.move.from.region) };
  const pods = await livePods(access.cluster, plan.move.from, signal);
  const staying = new Set(point.captured.leftOut.map(({ key }) => key));
  const abandoned = uncopiedDataOf(pods, acceptedSpec.replication).filter(
    ({ workload }) => !staying.has(workload),
  );
  const message =
    describeOnlyCopies(onlyCopiesIn(pods, acceptedSpec.replication)) ?? describeUncopied(abandoned);
  return message === undefined ? undefined : { kind: 'failed', message };
}
