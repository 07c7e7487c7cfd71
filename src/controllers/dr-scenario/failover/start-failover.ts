/** Starts an automatic failover. */

import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import { AUTOMATIC_LABEL, RESUMES_ANNOTATION } from '../../../domain/executions/admission/admit.ts';
import type { FailoverDecision } from '../../../domain/executions/failover-queue/automatic-failover.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

/** Creates the DRExecution. Its name is derived from the region failure, so repeating the call is safe. */
export async function startFailover(
  inputs: ScenarioInputs,
  start: Extract<FailoverDecision, { kind: 'start' }>,
  objective: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const execution = {
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: {
      name: start.name,
      namespace: identityOf(inputs).namespace,
      labels: { [AUTOMATIC_LABEL]: 'true' },
      ...(start.resumes !== undefined && { annotations: { [RESUMES_ANNOTATION]: start.resumes } }),
    },
    spec: start.spec,
  };
  await createIfAbsent(execution, objective, signal);
}
