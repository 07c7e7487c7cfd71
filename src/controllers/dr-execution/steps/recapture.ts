/**
 * The capture at the end of a Restore, without which a failover would bring the bad state back. The scenario does the
 * capture, so the point is judged like any other. If there is none, the Restore still succeeds, with a warning.
 */

import { between, fromRfc3339, seconds } from '../../../domain/base/time.ts';
import { captureProgress, pointSince } from '../../../domain/executions/protection/requested-capture.ts';
import { stepTimeoutOf } from '../../../domain/records/journal/pacing.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { NOT_RECAPTURED } from '../../../domain/records/journal/restore-frame.ts';
import { stepState } from '../cache.ts';
import { progressOf } from './capture.ts';
import type { StepActions, StepContext } from './step.ts';

/** How long the scenario gets to repeat a capture that has failed. */
const RETRY_TIME = seconds(30);
/** The part of the step's timeout after which it stops waiting, because the timeout would fail the Restore. */
const WAITING_SHARE = 0.8;

export const recapture: StepActions = { act: (context) => Promise.resolve(observeCapture(context)) };

const withoutPoint = (cause: string): Observation => ({
  kind: 'done',
  message: 'nothing was captured',
  notes: [`${NOT_RECAPTURED}: ${cause}`],
});

function observeCapture({ step, world: { execution, plan }, cache, deps, age }: StepContext): Observation {
  const [status, now] = [cache.scenario?.status ?? {}, deps.clock.now()];
  const requestedAt = fromRfc3339(step.startedAt) ?? now;
  const point = pointSince(requestedAt, status, now);
  if (point !== undefined) return { kind: 'done', message: `${point.name} is verified` };
  if (status.phase === 'Suspended' || status.phase === 'FailedOver')
    return withoutPoint(`the scenario is ${status.phase}. See kubectl dr status`);
  const progress = captureProgress(requestedAt, status, now);
  if (progress.kind === 'failed') {
    const since = (stepState(cache, step).failingSince ??= deps.clock.tick());
    if (between(since, deps.clock.tick()) >= RETRY_TIME) return withoutPoint(progress.message);
  }
  return age < WAITING_SHARE * stepTimeoutOf(plan)
    ? progressOf(deps.transfers.of({ namespace: execution.namespace, name: execution.spec.scenario }))
    : withoutPoint('the capture has not finished yet. Follow it with kubectl dr status');
}
