/** Starts an automatic failover. */
import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { type DRExecutionSpec, drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import { AUTOMATIC_LABEL } from '../../../domain/execution/admit.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { createIfAbsent } from '../../../kube/create-if-absent.ts';
import type { ScenarioInputs } from '../inputs.ts';

/** Creates the DRExecution. Its name is derived from the region failure, so repeating the call is safe. */
export async function startFailover(
  inputs: ScenarioInputs,
  start: { readonly name: string; readonly spec: DRExecutionSpec },
  objective: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { namespace } = inputs.object.metadata;
  const inNamespace = namespace === undefined ? {} : { namespace };
  const execution = {
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: { name: start.name, ...inNamespace, labels: { [AUTOMATIC_LABEL]: 'true' } },
    spec: start.spec,
  };
  await createIfAbsent(execution, objective, signal);
}
