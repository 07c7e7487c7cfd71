/** A planned move and its scenario stay until the application is open somewhere: deleting either cancels the move. */
import { drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../../../api/v1alpha1/dr-scenario.ts';
import { placementBy } from '../../../domain/fencing/placement.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { setFinalizer } from '../../fencing-finalizer.ts';
import { type Execution } from '../gather.ts';
import { scenarioOf } from '../scenario-of.ts';

/** @throws KubeError */
export async function hold(execution: Execution, objective: Cluster, signal: AbortSignal): Promise<void> {
  const scenario = await scenarioOf(execution, objective, signal);
  if (scenario !== undefined) await setFinalizer(objective, drScenarioKind, scenario.object, true, signal);
  await setFinalizer(objective, drExecutionKind, execution.object, true, signal);
}

/** Of one that has ended. @returns false while its scenario has yet to note where it runs now. @throws KubeError */
export async function release(
  execution: Execution,
  objective: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  const scenario = await scenarioOf(execution, objective, signal);
  const isOwn = scenario !== undefined && scenario.uid === execution.status.plan?.scenarioUid;
  if (isOwn && (scenario.status.placement?.epoch ?? 0) < (placementBy(execution)?.epoch ?? 0)) return false;
  await setFinalizer(objective, drExecutionKind, execution.object, false, signal);
  return true;
}
