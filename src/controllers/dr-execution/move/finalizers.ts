/**
 * Finalizers keep the scenario of a move, and a move that fences its source, until the move has ended.
 * Deleting either object ends the move.
 */

import { placementBy } from '../../../domain/executions/fencing/placement.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { EXECUTIONS, SCENARIOS } from '../../../system/kube/resource-types.ts';
import { setFinalizer } from '../../resources.ts';
import { type Execution, scenarioOf } from '../gather.ts';

/** Precedes the first step. Otherwise a deleted scenario could vanish without leaving a fence. @throws KubeError */
export async function addScenarioFinalizer(
  execution: Execution,
  objective: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const scenario = await scenarioOf(execution, objective, signal);
  if (scenario !== undefined) await setFinalizer(objective, SCENARIOS, scenario.object, true, signal);
}

/**
 * Removes the finalizer of an ended execution.
 * @returns false while the scenario has not recorded the new placement
 * @throws KubeError
 */
export async function removeMoveFinalizer(
  execution: Execution,
  objective: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  const scenario = execution.status.plan && (await scenarioOf(execution, objective, signal));
  const isOwn = scenario !== undefined && scenario.uid === execution.status.plan?.scenarioUid;
  if (isOwn && (scenario.status.placement?.epoch ?? 0) < (placementBy(execution)?.epoch ?? 0)) return false;
  await setFinalizer(objective, EXECUTIONS, execution.object, false, signal);
  return true;
}
