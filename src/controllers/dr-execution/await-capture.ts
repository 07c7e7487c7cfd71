/** Reconciles a DRExecution of kind Capture: starts it, which makes its scenario capture, and waits for the point. */

import { recoveryPointSpec } from '../../api/v1alpha1/recovery-point.ts';
import { storedPoint } from '../../api/v1alpha1/stored.ts';
import { fromRfc3339, toRfc3339 } from '../../domain/base/time.ts';
import { refuse, scenarioNotFound } from '../../domain/executions/admission/admit.ts';
import { captureProgress } from '../../domain/executions/protection/requested-capture.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { Next } from '../../system/kube/controller/reconciler.ts';
import { RECOVERY_POINTS } from '../../system/kube/resource-types.ts';
import { refuseExecution } from './admission/begin.ts';
import type { ExecutionDeps } from './deps.ts';
import { type Execution, scenarioOf } from './gather.ts';
import { publishRequest } from './status.ts';

const CANCELLED = refuse('Cancelled', 'the request was cancelled; a capture that has started continues');

/** @throws KubeError */
export async function awaitCapture(
  execution: Execution,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { spec, status } = execution;
  const scenario = await scenarioOf(execution, deps.objective, signal);
  const now = deps.clock.now();
  const requestedAt = fromRfc3339(status.startedAt) ?? now;
  if (spec.control?.cancelled === true) return refuseExecution(execution, CANCELLED, deps, signal);
  if (scenario === undefined)
    return refuseExecution(execution, scenarioNotFound(spec.scenario), deps, signal);
  let progress = captureProgress(requestedAt, scenario.status, now);
  if (
    progress.kind === 'captured' &&
    spec.keep === true &&
    !(await keep(progress.point, execution, deps.objective, signal))
  )
    progress = { kind: 'waiting', message: `waiting for the RecoveryPoint ${progress.point} to be listed` };
  const fields = {
    startedAt: toRfc3339(requestedAt),
    ...(progress.kind === 'captured' && { capturedPoint: progress.point }),
  };
  const message =
    progress.kind === 'captured'
      ? `recovery point ${progress.point} is current and verified${spec.keep === true ? ', and exempt from retention' : ''}`
      : progress.message;
  return publishRequest(execution, [...RESULTS[progress.kind], message], fields, deps, signal);
}

/** @returns false if the point has no object yet */
async function keep(
  point: string,
  { namespace, name }: Execution,
  objective: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  const key = { namespace, name: point };
  const object = await objective.get(RECOVERY_POINTS, key, signal);
  if (object === undefined) return false;
  const reasons = storedPoint(object).spec?.keep?.split('; ') ?? [];
  // The marker of a mass deletion must stay last.
  const spec = { keep: [name, ...reasons].join('; ') };
  const { resourceVersion } = object.metadata;
  // An unchanged source gives every request the same point. It stays kept if there is no room for another name.
  if (!reasons.includes(name) && recoveryPointSpec.shape.keep.safeParse(spec.keep).success)
    await objective.mergePatch(RECOVERY_POINTS, key, { metadata: { resourceVersion }, spec }, signal);
  return true;
}

const RESULTS = {
  waiting: ['Running', 'StepsRunning'],
  failed: ['Failed', 'NotCaptured'],
  captured: ['Succeeded', 'Captured'],
} as const;
