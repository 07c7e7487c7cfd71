/** Creates a DRExecution so that one failed request or lost response neither fails the command nor starts it twice. */
import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../api/object.ts';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { storedExecution } from '../../api/v1alpha1/stored.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { EXECUTIONS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';

/** @throws KubeError */
export async function createExecution(
  objective: Cluster,
  execution: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  const first = await outcomeOf(objective.create(execution, signal), signal);
  if (first.kind === 'done') return;
  if (first.kind !== 'unknown') throw first.error;
  const found = await objective.get(EXECUTIONS, execution.metadata, signal);
  if (found === undefined || !isSameRun(found, execution)) await objective.create(execution, signal);
}

const specOf = (execution: KubeObject) => drExecutionSpec.safeParse(execution['spec']).data;

/** An execution that has ended may be an earlier one with this name, whose result must not pass for the new one's. */
const isSameRun = (found: KubeObject, wanted: KubeObject): boolean =>
  isDeepStrictEqual(specOf(found), specOf(wanted)) && !isEndPhase(storedExecution(found).status?.phase);
