/** Collects the inputs of the automatic failover decision, and starts the failover. */

import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339, type Instant } from '../../../domain/base/time.ts';
import { protectionFactsOf } from '../../../domain/executions/admission/admission-facts.ts';
import { AUTOMATIC_LABEL, RESUMES_ANNOTATION } from '../../../domain/executions/admission/admit.ts';
import type {
  FailoverDecision,
  FailoverFacts,
} from '../../../domain/executions/failover-queue/automatic-failover.ts';
import { fencingStateOf } from '../../../domain/executions/fencing/state.ts';
import { accessProblem } from '../../../domain/records/access/spec.ts';
import { isProvided } from '../../../domain/records/scenario/facts.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import { isFailingOver } from '../../executions.ts';
import { accessContextOf, identityOf, type ScenarioInputs } from '../inputs.ts';

export function failoverFacts(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  activeRegion: string | undefined,
  now: Instant,
): FailoverFacts {
  const { status } = inputs.parsed;
  const { placement, attemptedPlacement } = status;
  const fenced = fencingStateOf(status);
  const hiddenMove = inputs.doubt?.isUnreadable === true ? inputs.doubt.message : undefined;
  // A failover replaces nothing in the region that an unconfirmed move has left, so it need not wait for the answer.
  const mayRunInRecovery =
    placement?.left?.region === spec.recovery.region &&
    fenced?.kind === 'Undecided' &&
    (placement.unconfirmed !== true || attemptedPlacement !== undefined);
  return {
    ...protectionFactsOf({ uid: inputs.object.metadata.uid, status }, inputs.executions, spec),
    isProvided: isProvided(inputs.parsed),
    undecided: mayRunInRecovery ? fenced.message : hiddenMove,
    arrivedAt: placement?.active.region === spec.source.region ? fromRfc3339(placement.startedAt) : undefined,
    namespace: inputs.object.metadata.namespace,
    scenarioName: inputs.object.metadata.name,
    spec,
    activeRegion,
    source: inputs.regions.get(spec.source.region) ?? unknownRegion,
    recovery: inputs.regions.get(spec.recovery.region) ?? unknownRegion,
    points: inputs.points.offered,
    checkAccess: (used, regions) => accessProblem(used, { ...accessContextOf(inputs), ...regions }),
    isChosenManually:
      placement !== undefined && placement.execution === undefined && attemptedPlacement === undefined,
    running: inputs.executions.filter(isFailingOver).map(({ name }) => name),
    existing: new Map(inputs.executions.map((one) => [one.name, one.status])),
    now,
  };
}

const unknownRegion = {
  verdict: 'Unknown',
  since: undefined,
  message: 'no RegionHealth with this name exists',
} as const;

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
