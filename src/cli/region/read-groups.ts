/** Reads the executions of whole regions that the scenarios' own executions are part of. */
import { alike } from '../../domain/base/alike.ts';
import type { ExecutionObject } from '../../domain/records/scenario/facts.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { EXECUTIONS, executionOf, type Read } from '../connection/read-overview.ts';

export async function readGroups(
  objective: Cluster,
  members: readonly ExecutionObject[],
  signal: AbortSignal,
): Promise<Read<readonly ExecutionObject[]>> {
  const keys = alike(
    members.flatMap(({ spec }) => spec.partOf ?? []),
    ({ uid }) => [uid],
  );
  try {
    const objects = await Promise.all(keys.map(([key]) => objective.get(EXECUTIONS, key, signal)));
    return { value: objects.flatMap((object) => (object && executionOf(object)) ?? []), notes: [] };
  } catch (error) {
    // A team may not read the execution that moves all teams.
    if (!(error instanceof KubeError)) throw error;
    return { value: [], notes: [`the region's execution is not shown: ${error.message}`] };
  }
}
