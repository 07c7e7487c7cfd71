/**
 * Publishes an execution's status, and records Events and metrics for what changed. Only the journal survives a
 * crash, so it is written with the resourceVersion at which it was read. A process that has lost the lease without
 * noticing therefore cannot overwrite its successor's journal.
 */

import { isDeepStrictEqual } from 'node:util';
import { truncateToSchema } from '../../api/truncate.ts';
import {
  type DRExecutionStatus,
  drExecutionKind,
  drExecutionStatus,
  type StepStatus,
} from '../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { withConditions } from '../../domain/base/conditions.ts';
import { elapsed, type Millis, millis, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { spanOf } from '../../domain/executions/report/critical-path.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import { withinSize } from '../../domain/records/journal/journal-size.ts';
import { executionSummary, withSummary } from '../../domain/records/scenario/summary-conditions.ts';
import { after, done, type Next } from '../../system/kube/controller/reconciler.ts';
import { publishStatus } from '../resources.ts';
import type { ExecutionDeps } from './deps.ts';
import type { Execution } from './gather.ts';
import { SUCCESS_REASONS } from './kinds/messages.ts';
import { condition } from './running/running-status.ts';

/**
 * Writes the status if it has changed, then records Events and metrics.
 * @throws KubeError with code 'Conflict' if the execution was modified after it was read
 */
export async function publish(
  execution: Execution,
  desired: DRExecutionStatus,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<void> {
  const { generation } = execution;
  const summary = executionSummary(desired);
  const conditions = withSummary(desired.conditions ?? [], summary, generation, deps.clock.now());
  const summarised = { ...desired, observedGeneration: generation, conditions };
  const status = writable(isEndPhase(desired.phase) ? withPendingReport(summarised) : summarised);
  if (isDeepStrictEqual(execution.status, status)) return;
  // No step may start from a journal that has not seen the user's latest pause or cancellation.
  await publishStatus(deps.objective, drExecutionKind, execution.object, status, signal, {
    needsSameVersion: true,
  });
  recordChanges(execution, status, deps);
}

const COMPLETE = { Running: 'Unknown', Succeeded: 'True', Failed: 'False' } as const;

/** Publishes the state of a request that has no steps, and polls the request until it has ended. */
export async function publishRequest(
  execution: Execution,
  [phase, reason, message]: readonly [keyof typeof COMPLETE, DRExecutionReason, string],
  fields: DRExecutionStatus,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const now = deps.clock.now();
  const complete = condition('Complete', COMPLETE[phase], reason, message);
  const conditions = withConditions(execution.status.conditions ?? [], [complete], execution.generation, now);
  const end = phase !== 'Running' && { finishedAt: toRfc3339(now) };
  await publish(execution, { phase, message, ...fields, ...end, conditions }, deps, signal);
  return phase === 'Running' ? after(seconds(1)) : done;
}

export const writable = (status: DRExecutionStatus): DRExecutionStatus =>
  withinSize(truncateToSchema(drExecutionStatus, status));

/**
 * Marks the signed report as pending in the same write that ends the execution. After a restart, this tells a pending
 * report from an execution that ended under a release without reports.
 */
const withPendingReport = ({ findings: _reported, ...status }: DRExecutionStatus): DRExecutionStatus => ({
  ...status,
  evidence: { state: 'Waiting', message: 'being written' },
});

function recordChanges(execution: Execution, status: DRExecutionStatus, deps: ExecutionDeps): void {
  const { object, namespace, name, spec } = execution;
  const scenario = `${namespace}/${spec.scenario}`;
  const record = (type: 'Normal' | 'Warning', reason: DRExecutionReason, message: string) => {
    deps.events.record(object, type, reason, message);
    const fields = { scenario, execution: name, reason };
    if (type === 'Normal') deps.log.info(fields, message);
    else deps.log.warn(fields, message);
  };
  const finishedBefore = new Set(execution.status.steps?.filter(isFinished).map(({ id }) => id));
  for (const step of status.steps ?? []) {
    if (!isFinished(step) || finishedBefore.has(step.id)) continue;
    deps.observer.executionStep(scenario, step.kind, RESULTS[step.phase], timeTaken(step));
    if (step.phase === 'Failed')
      record('Warning', 'StepFailed', `${step.id}: ${step.message ?? 'no message'}`);
  }
  if (status.phase === undefined || status.phase === execution.status.phase) return;
  const message = status.message ?? '';
  if (status.phase === 'Running') record('Normal', 'ExecutionStarted', message);
  if (status.phase === 'Refused') record('Warning', 'ExecutionRefused', message);
  if (status.phase === 'Succeeded') record('Normal', SUCCESS_REASONS[spec.kind], message);
  if (status.phase === 'Failed') record('Warning', 'StepsFailed', message);
  if (status.phase !== 'Running' && status.phase !== 'Pending')
    deps.observer.execution(scenario, spec.kind, status.phase);
}

type Finished = StepStatus & { readonly phase: keyof typeof RESULTS };
const RESULTS = { Succeeded: 'succeeded', Failed: 'failed', Skipped: 'skipped' } as const;

const isFinished = (step: StepStatus): step is Finished => step.phase in RESULTS;

function timeTaken(step: StepStatus): Millis {
  const span = spanOf(step);
  return millis(span === undefined ? 0 : Math.max(0, elapsed(span.from, span.to)));
}
