/**
 * Computes the status of an execution when it is refused, waits, starts or completes a pass. All decisions are made
 * here or in the reducer. Pure.
 */

import { truncate } from '../../api/truncate.ts';
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { type ConditionUpdate, withConditions } from '../../domain/base/conditions.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import {
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  minutes,
  parseDuration,
  toRfc3339,
} from '../../domain/base/time.ts';
import type { Refusal } from '../../domain/executions/admission/admit.ts';
import { checkTimeout } from '../../domain/executions/dr-test/timing.ts';
import {
  type ExecutionReport,
  reportOf,
  restoreWarnings,
  rollbackReport,
} from '../../domain/executions/report/report.ts';
import type { ReportFacts } from '../../domain/executions/report/report-facts.ts';
import { isKnownToRunPods } from '../../domain/executions/report/running-pods.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { stepTimeoutOf } from '../../domain/records/journal/pacing.ts';
import { passedFencesOf } from '../../domain/records/journal/passed-fences.ts';
import { type ExecutionPlan, isMove } from '../../domain/records/journal/plan-kind.ts';
import { type Limits, outcomeOf } from '../../domain/records/journal/reducer.ts';
import { describeRollback, returnsToSource } from '../../domain/records/journal/rollback.ts';
import { describeWrites, rolledBackWrites } from '../../domain/records/journal/rollback-writes.ts';
import { describeServing, servingOf } from '../../domain/records/journal/serving.ts';
import type { Abandoned, Execution, RunningWorld } from './gather.ts';
import { messagesOf } from './kinds/messages.ts';
import { condition, isPaused, MAX_STATUS_MESSAGE, unfinishedStatus } from './running/running-status.ts';

export function refusedStatus(
  { generation, status }: Execution,
  { rule, message }: Refusal,
  now: Instant,
): DRExecutionStatus {
  const updates = [condition('Admitted', 'False', rule, message)];
  return {
    observedGeneration: generation,
    phase: 'Refused',
    message: `refused (${rule}): ${message}`,
    finishedAt: toRfc3339(now),
    conditions: withConditions(status.conditions ?? [], updates, generation, now),
  };
}

/** The reason why an execution is neither admitted nor refused yet. */
export interface Waiting {
  readonly kind: 'waiting';
  readonly reason: DRExecutionReason;
  readonly message: string;
  /** The delay before the next check. */
  readonly retryAfter: Millis;
  readonly waitsFor?: string;
}

/** @param dnsProblems why DNS records cannot be switched; reported up front, but the workloads are still restored */
export function startedStatus(
  { generation, spec, status }: Execution,
  plan: ExecutionPlan,
  steps: readonly StepStatus[],
  now: Instant,
  dnsProblems: readonly string[] = [],
): DRExecutionStatus {
  const unverifiedNote = plan.pointUnproven === undefined ? '' : ' (not verified against the source)';
  const subject = `recovery point ${plan.recoveryPoint}${unverifiedNote} in ${plan.recoveryRegion}`;
  const activity = messagesOf(plan, spec).activity(subject, plan);
  const message =
    dnsProblems.length === 0
      ? activity
      : `${activity}; warning: some DNS records cannot be switched: ${firstFew(dnsProblems, 3, '; ')}`;
  const updates = [
    condition('Admitted', 'True', 'SafetyRulesHold', message),
    condition('Complete', 'Unknown', 'StepsRunning', activity),
  ];
  return {
    observedGeneration: generation,
    phase: 'Running',
    message,
    startedAt: toRfc3339(now),
    plan,
    steps: [...steps],
    progress: progressOf(steps),
    conditions: withConditions(status.conditions ?? [], updates, generation, now),
  };
}

export type Observed = Pick<
  ReportFacts,
  'claims' | 'dataNotes' | 'isRehearsal' | 'mayLackWrites' | 'network' | 'notes' | 'source'
>;

/**
 * @param manifest needed only at the end; undefined if the point can no longer be read
 * @param observed additional input for the report, needed only at the end
 */
export function nextStatus(
  { execution, plan, scenario }: RunningWorld,
  steps: readonly StepStatus[],
  manifest: PointManifest | undefined,
  now: Instant,
  { isJoining = false, ...observed }: Observed & { readonly isJoining?: boolean } = {},
): DRExecutionStatus {
  const { generation } = execution;
  const outcome = outcomeOf(steps);
  const serving = isMove(plan) ? servingCondition(steps, plan, outcome.kind !== 'unfinished') : undefined;
  const previous = execution.status.conditions ?? [];
  const status = {
    ...execution.status,
    ...(serving && { conditions: withConditions(previous, [serving], generation, now) }),
  };
  const running = { ...status, steps: [...steps], progress: progressOf(steps) };
  const { control } = execution.spec;
  if (outcome.kind === 'unfinished' || isPaused(control))
    return unfinishedStatus(running, control, generation, now);
  if (isJoining)
    return { ...running, message: 'joining the members of a database before admitting its clients' };
  const ended = (complete: ConditionUpdate, report: ExecutionReport | undefined): DRExecutionStatus => ({
    ...running,
    finishedAt: toRfc3339(now),
    phase: complete.status === 'True' ? 'Succeeded' : 'Failed',
    message: complete.message,
    ...(report && { report }),
    conditions: withConditions(status.conditions ?? [], [complete], generation, now),
  });
  const startedAt = fromRfc3339(status.startedAt) ?? now;
  const passedFences = passedFencesOf(execution.object);
  const { mayLackWrites } = status.findings ?? {};
  const facts = { plan, manifest, steps, startedAt, now, passedFences, mayLackWrites, ...observed };
  if (returnsToSource(plan, steps)) {
    const why = outcome.kind === 'failed' ? outcome.message : 'The execution was cancelled';
    const report = rollbackReport(facts);
    // A deleted execution leaves only an Event with the start of this message, so the warnings precede a long cause.
    const writes = rolledBackWrites(steps);
    const warnings = [
      ...(writes === undefined ? [] : [describeWrites(writes, plan.sourceRegion, plan.recoveryRegion)]),
      ...(observed.dataNotes ?? []).slice(-1),
    ];
    const result = [describeRollback(steps, plan.sourceRegion), ...warnings].join('. Warning: ');
    const message = truncate(`${result}. ${why}`, MAX_STATUS_MESSAGE);
    return ended(condition('Complete', 'False', 'RolledBack', message), report);
  }
  const volumes = scenario.kind === 'accepted' ? scenario.spec.replication.volumes : undefined;
  const report = reportOf({ ...facts, volumes });
  const messages = messagesOf(plan, execution.spec);
  const end = { execution, plan, steps, report };
  if (outcome.kind === 'cancelled') {
    const message = `cancelled on request: ${messages.cancelled(end)}`;
    return ended(condition('Complete', 'False', 'Cancelled', message), report);
  }
  if (outcome.kind === 'failed') {
    const served = serving?.status === 'True' ? `${serving.message}, but the recovery is incomplete: ` : '';
    const message = truncate(`${served}${outcome.message}. ${messages.advice(end)}`, MAX_STATUS_MESSAGE);
    return ended(condition('Complete', 'False', 'StepsFailed', message), report);
  }
  const [reason, result] = messages.success(end);
  const message = truncate([result, ...restoreWarnings(plan, steps)].join('. Warning: '), MAX_STATUS_MESSAGE);
  return ended(condition('Complete', 'True', reason, message), report);
}

/** Returns undefined while the outcome is still open. */
function servingCondition(
  steps: readonly StepStatus[],
  plan: ExecutionPlan,
  isOver: boolean,
): ConditionUpdate | undefined {
  const { recoveryRegion: region, recoveryPoint } = plan;
  const serving = servingOf(steps);
  if (serving?.evidence === 'Refuted')
    return condition('Serving', 'False', 'HealthCheckFailed', describeServing(serving, region));
  if (serving !== undefined && !isKnownToRunPods(plan, steps)) {
    const message = `${recoveryPoint} has no workload with replicas, so it is unknown whether anything serves users: check the Pods in ${region}`;
    return condition('Serving', 'Unknown', 'NoWorkloads', message);
  }
  if (serving !== undefined) {
    const reason = serving.evidence === 'Served' ? 'ApplicationServes' : 'PodsReady';
    return condition('Serving', 'True', reason, describeServing(serving, region));
  }
  const message = `the application is not known to be serving traffic from ${region}`;
  return isOver ? condition('Serving', 'False', 'NotServing', message) : undefined;
}

export function abandonedStatus(
  { execution, steps }: RunningWorld,
  { reason, message }: Abandoned,
  now: Instant,
): DRExecutionStatus {
  const moment = toRfc3339(now);
  const finished = steps.map((step): StepStatus => {
    if (step.phase === 'Running') return { ...step, phase: 'Failed', finishedAt: moment, message };
    return step.phase === 'Pending' ? { ...step, phase: 'Skipped', finishedAt: moment, message } : step;
  });
  const update = condition('Complete', 'False', reason, message);
  return {
    ...execution.status,
    phase: 'Failed',
    message,
    finishedAt: moment,
    steps: finished,
    progress: progressOf(finished),
    conditions: withConditions(execution.status.conditions ?? [], [update], execution.generation, now),
  };
}

export const isOver = (steps: readonly StepStatus[]): boolean => outcomeOf(steps).kind !== 'unfinished';

const progressOf = (steps: readonly StepStatus[]): string =>
  `${steps.filter((step) => step.phase === 'Succeeded' || step.reason === 'Omitted').length}/${steps.length}`;

/** Added to the check timeout, so that a check times out on its own first and reports its last response. */
const CHECK_GRACE_PERIOD = minutes(2);

export function limitsOf(plan: ExecutionPlan): Limits {
  const step = stepTimeoutOf(plan);
  const forDatabases = plan.drill?.data?.checks.length ? step : 0;
  const longest = Math.max(forDatabases, ...(plan.drill?.checks ?? plan.checks ?? []).map(checkTimeout));
  const dns = parseDuration(plan.dnsTimeout) ?? minutes(2);
  return { step, dns, check: millis(longest + CHECK_GRACE_PERIOD) };
}
