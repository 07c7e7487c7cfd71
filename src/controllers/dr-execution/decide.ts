/**
 * The statuses an execution goes through, as values: refused, started, and one
 * pass further. Everything that is decided is decided here or in the reducer;
 * nothing here reads or writes.
 */
import { cut } from '../../api/fitted.ts';
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { type ConditionUpdate, withConditions } from '../../domain/conditions.ts';
import { counted } from '../../domain/counted.ts';
import { checkTimeout } from '../../domain/dr-test/check-timeout.ts';
import type { Refusal } from '../../domain/execution/admit.ts';
import { type ExecutionPlan, isMove, isPutBack } from '../../domain/execution/plan-kind.ts';
import { type Limits, type Outcome, outcomeOf } from '../../domain/execution/reducer.ts';
import { type ExecutionReport, type ReportFacts, reportOf } from '../../domain/execution/report.ts';
import { describeRollback, isCommitted } from '../../domain/execution/rollback.ts';
import { describeServing, servingOf } from '../../domain/execution/serving.ts';
import { firstFew } from '../../domain/first-few.ts';
import type { PointManifest } from '../../domain/protection/point.ts';
import {
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  minutes,
  parseDuration,
  toRfc3339,
} from '../../domain/time.ts';
import type { Abandoned, Execution, RunningWorld } from './gather.ts';
import { condition, isHeld, LONGEST_MESSAGE, unfinishedStatus } from './unfinished.ts';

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

/** What an execution waits for before it is admitted or refused. */
export interface Waiting {
  readonly kind: 'waiting';
  readonly reason: DRExecutionReason;
  readonly message: string;
  /** When to look again. */
  readonly again: Millis;
}

/** The point is being read, or something may pass that is in the way; the execution waits for it rather than giving up. */
export function waitingStatus(
  { generation, status }: Execution,
  { reason, message }: Waiting,
  now: Instant,
): DRExecutionStatus {
  const updates = [condition('Admitted', 'Unknown', reason, message)];
  return {
    observedGeneration: generation,
    phase: 'Pending',
    message,
    conditions: withConditions(status.conditions ?? [], updates, generation, now),
  };
}

/** @param stuck why names cannot be moved: no reason not to bring the workload up, and better known before it is */
export function startedStatus(
  { generation, status }: Execution,
  plan: ExecutionPlan,
  steps: readonly StepStatus[],
  now: Instant,
  stuck: readonly string[] = [],
): DRExecutionStatus {
  const unproven = plan.pointUnproven === undefined ? '' : ', which was not compared with the source';
  const what = isPutBack(plan)
    ? 'putting back objects of'
    : plan.drill === undefined
      ? 'restoring'
      : 'testing';
  const doing = plan.move?.planned
    ? `moving from ${plan.sourceRegion} to ${plan.recoveryRegion}`
    : `${what} recovery point ${plan.recoveryPoint}${unproven} in ${plan.recoveryRegion}`;
  const message =
    stuck.length === 0
      ? doing
      : `${doing}; warning: not every name can be moved: ${firstFew(stuck, 3, '; ')}`;
  const updates = [
    condition('Admitted', 'True', 'SafetyRulesHold', message),
    condition('Complete', 'Unknown', 'StepsRunning', doing),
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

/**
 * @param manifest undefined when the point could not be read any more; needed only at the end
 * @param seen what the report needs besides, at the end
 */
export function nextStatus(
  { execution, plan, scenario }: RunningWorld,
  steps: readonly StepStatus[],
  manifest: PointManifest | undefined,
  now: Instant,
  seen: Pick<ReportFacts, 'claims' | 'dataNotes' | 'network' | 'source'> = {},
): DRExecutionStatus {
  const { generation } = execution;
  const outcome = outcomeOf(steps);
  const serving = isMove(plan)
    ? servingCondition(steps, plan.recoveryRegion, outcome.kind !== 'unfinished')
    : undefined;
  const told = execution.status.conditions ?? [];
  const status = {
    ...execution.status,
    ...(serving === undefined ? {} : { conditions: withConditions(told, [serving], generation, now) }),
  };
  const running = { ...status, steps: [...steps], progress: progressOf(steps) };
  const { control } = execution.spec;
  if (outcome.kind === 'unfinished' || isHeld(control))
    return unfinishedStatus(running, steps, control, generation, now);
  const ended = { ...running, finishedAt: toRfc3339(now) };
  const conditions = (update: ConditionUpdate) =>
    withConditions(status.conditions ?? [], [update], generation, now);
  if (plan.move?.planned === true && !isCommitted(steps)) {
    const why = outcome.kind === 'failed' ? outcome.message : 'It was cancelled';
    const message = cut(`${describeRollback(steps, plan.sourceRegion)}. ${why}`, LONGEST_MESSAGE);
    return {
      ...ended,
      phase: 'Failed',
      message,
      conditions: conditions(condition('Complete', 'False', 'RolledBack', message)),
    };
  }
  const startedAt = fromRfc3339(status.startedAt ?? '') ?? now;
  const volumes = scenario.kind === 'accepted' ? scenario.spec.replication.volumes : undefined;
  const report = reportOf({ plan, manifest, steps, startedAt, now, volumes, ...seen });
  if (outcome.kind === 'cancelled') {
    const message = `cancelled on request: ${plan.drill === undefined ? 'what was restored stays' : 'what the test made is removed'}`;
    const update = condition('Complete', 'False', 'Cancelled', message);
    return { ...ended, phase: 'Failed', message, report, conditions: conditions(update) };
  }
  if (outcome.kind === 'failed') {
    const served = serving?.status === 'True' ? `${serving.message}; not all of the rest came up: ` : '';
    const message = cut(`${served}${outcome.message}. ${adviceAfter(plan)}`, LONGEST_MESSAGE);
    const update = condition('Complete', 'False', 'StepsFailed', message);
    return { ...ended, phase: 'Failed', message, report, conditions: conditions(update) };
  }
  const update = condition('Complete', 'True', ...achieved(plan, report));
  const { message } = update;
  return { ...ended, phase: 'Succeeded', message, report, conditions: conditions(update) };
}

const GO_ON =
  'What was restored stays. Remove the cause, then create another DRExecution: it goes on from what is there.';
const TEST_AGAIN = 'What is at work was not touched. Remove the cause, then create another DRExecution.';

function adviceAfter({ move, drill, recoveryPoint, recoveryRegion }: ExecutionPlan): string {
  if (move?.planned === true)
    return `The application stays in ${recoveryRegion}, where users are sent already: mend the rest there.`;
  return drill === undefined ? GO_ON : `${recoveryPoint} is not proven. ${TEST_AGAIN}`;
}

function achieved(
  plan: ExecutionPlan,
  { lost, took, warnings }: ExecutionReport,
): [DRExecutionReason, string] {
  const told = `took ${took}; ${counted(warnings.length, 'warning')} in the report`;
  if (plan.drill !== undefined) return ['Proven', provenBy(plan, plan.drill.checks.length, took)];
  if (plan.move?.planned === true) return ['Moved', `moved to ${plan.recoveryRegion}: lost ${lost}, ${told}`];
  if (isMove(plan)) return ['Recovered', `recovered in ${plan.recoveryRegion}: lost ${lost}, ${told}`];
  return ['Restored', `put back in ${plan.recoveryRegion}, as it was ${lost} before: ${told}`];
}

/** Without checks of the user, no more is claimed than what was seen. */
function provenBy({ recoveryPoint, recoveryRegion }: ExecutionPlan, checks: number, took: string): string {
  const seen =
    checks === 0
      ? 'all of it became ready'
      : `all of it became ready, and ${counted(checks, 'check')} passed`;
  return `${recoveryPoint} can be recovered in ${recoveryRegion}: ${seen}, in ${took}; what was made for it is removed`;
}

/** Undefined while it is not decided. */
function servingCondition(
  steps: readonly StepStatus[],
  region: string,
  isOver: boolean,
): ConditionUpdate | undefined {
  const serving = servingOf(steps);
  if (serving !== undefined)
    return condition('Serving', 'True', 'ApplicationServes', describeServing(serving, region));
  const message = `nothing that users ask for is known to be served from ${region}`;
  return isOver ? condition('Serving', 'False', 'NothingServes', message) : undefined;
}

export function abandonedStatus(
  { execution, steps }: RunningWorld,
  { reason, message }: Abandoned,
  now: Instant,
): DRExecutionStatus {
  const moment = toRfc3339(now);
  const closed = steps.map((step): StepStatus => {
    if (step.phase === 'Running') return { ...step, phase: 'Failed', finishedAt: moment, message };
    return step.phase === 'Pending' ? { ...step, phase: 'Skipped', finishedAt: moment, message } : step;
  });
  const update = condition('Complete', 'False', reason, message);
  return {
    ...execution.status,
    phase: 'Failed',
    message,
    finishedAt: moment,
    steps: closed,
    progress: progressOf(closed),
    conditions: withConditions(execution.status.conditions ?? [], [update], execution.generation, now),
  };
}

export const isOver = (steps: readonly StepStatus[]): boolean =>
  (outcomeOf(steps) satisfies Outcome).kind !== 'unfinished';

const progressOf = (steps: readonly StepStatus[]): string =>
  `${steps.filter((step) => step.phase === 'Succeeded').length}/${steps.length}`;

/** A check ends by itself, with what was answered last. */
const GRACE = minutes(2);

export function limitsOf(plan: ExecutionPlan): Limits {
  return {
    step: parseDuration(plan.stepTimeout) ?? minutes(5),
    dns: parseDuration(plan.dnsTimeout) ?? minutes(2),
    check: millis(Math.max(0, ...(plan.drill?.checks ?? []).map(checkTimeout)) + GRACE),
  };
}
