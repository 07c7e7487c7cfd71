/** Reconciles a DRExecution of kind Inspect: offers its result for download, and records whether it was delivered. */

import { drExecutionKind } from '../../api/v1alpha1/dr-execution.ts';
import type { InspectRequest } from '../../api/v1alpha1/dr-execution-control.ts';
import { withConditions } from '../../domain/base/conditions.ts';
import { elapsed, fromRfc3339, millis, minutes, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { refuse } from '../../domain/executions/admission/admit.ts';
import { after, done, type Key, keyText, type Next } from '../../system/kube/controller/reconciler.ts';
import { resourceOf } from '../resources.ts';
import { refuseExecution } from './admission/begin.ts';
import type { ExecutionDeps } from './deps.ts';
import type { Execution } from './gather.ts';
import { inspectionOffer } from './inspection-result.ts';
import { condition } from './running/running-status.ts';
import { scenarioOf } from './scenario-of.ts';
import { publish } from './status.ts';

const OFFER_TIMEOUT = minutes(2);
/** Browsing creates many executions. Their signed reports stay in the store. */
const LIFETIME = minutes(60);

/** @throws KubeError */
export async function offerInspection(
  execution: Execution,
  request: InspectRequest,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { spec, status, object, generation } = execution;
  const { inspection, clock } = deps;
  if (inspection === undefined) throw new Error('only the operator can run an Inspect');
  if (spec.control?.cancelled === true)
    return refuseExecution(execution, refuse('Cancelled', 'the request was cancelled'), deps, signal);
  let delivery = inspection.downloads.get(keyText(execution));
  if (delivery === undefined || delivery.uid !== object.metadata.uid) {
    const offer = inspectionOffer(execution, request, await scenarioOf(execution, deps.objective, signal), {
      ...deps,
      inspection,
    });
    if ('rule' in offer) return refuseExecution(execution, offer, deps, signal);
    delivery = inspection.downloads.offer(keyText(execution), offer);
  }
  const now = clock.now();
  const startedAt = fromRfc3339(status.startedAt ?? '') ?? now;
  const { what, problem = 'no client fetched it' } = delivery;
  const state =
    delivery.state === 'offered' && elapsed(startedAt, now) > OFFER_TIMEOUT ? 'failed' : delivery.state;
  const [phase, complete] = (
    {
      offered: ['Running', condition('Complete', 'Unknown', 'StepsRunning', `delivering ${what}`)],
      sent: ['Succeeded', condition('Complete', 'True', 'Inspected', `delivered ${what}`)],
      failed: [
        'Failed',
        condition('Complete', 'False', 'NotInspected', `cannot deliver ${what}: ${problem}`),
      ],
    } as const
  )[state === 'sending' ? 'offered' : state];
  const next = {
    phase,
    message: complete.message,
    startedAt: toRfc3339(startedAt),
    ...(phase === 'Running' ? { download: inspection.downloads.address } : { finishedAt: toRfc3339(now) }),
    conditions: withConditions(status.conditions ?? [], [complete], generation, now),
  };
  await publish(execution, next, deps, signal);
  return phase === 'Running' ? after(seconds(1)) : done;
}

/** @throws KubeError */
export async function expireInspection(
  key: Key,
  finishedAt: string,
  { clock, objective }: Pick<ExecutionDeps, 'clock' | 'objective'>,
  signal: AbortSignal,
): Promise<Next> {
  const remaining = LIFETIME - elapsed(fromRfc3339(finishedAt) ?? clock.now(), clock.now());
  if (remaining > 0) return after(millis(remaining));
  await objective.remove(resourceOf(drExecutionKind), key, signal);
  return done;
}
