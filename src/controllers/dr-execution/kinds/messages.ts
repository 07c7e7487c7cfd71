/** The status messages of each kind of execution. Pure. */

import { truncate } from '../../../api/truncate.ts';
import type { DRExecutionSpec, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { counted, firstFew } from '../../../domain/base/first-few.ts';
import { formatDuration, millis, seconds } from '../../../domain/base/time.ts';
import { coverageGaps, describeCoverage } from '../../../domain/data/databases/test-coverage.ts';
import { copyKeptUntil, describeKeptCopy } from '../../../domain/executions/dr-test/timing.ts';
import {
  describeInterruption,
  describePvcRestore,
  restoresPvcData,
} from '../../../domain/executions/pvc-restore.ts';
import type { ExecutionReport } from '../../../domain/executions/report/report.ts';
import { isKnownToRunPods } from '../../../domain/executions/report/running-pods.ts';
import { type ExecutionPlan, kindOf, type PlanKind } from '../../../domain/records/journal/plan-kind.ts';
import { hasBegun, hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { removalCommand } from '../../../recovery/fencing/policy.ts';
import { MAX_STATUS_MESSAGE } from '../running/running-status.ts';

interface End {
  readonly execution: { readonly namespace: string; readonly name: string; readonly spec: DRExecutionSpec };
  readonly plan: ExecutionPlan;
  readonly steps: readonly StepStatus[];
  readonly report: ExecutionReport;
}

interface Messages {
  /** @param subject names the recovery point and the region */
  readonly activity: (subject: string, plan: ExecutionPlan) => string;
  readonly success: (end: End) => [DRExecutionReason, string];
  /** Follows the cause of a failure. */
  readonly advice: (end: End) => string;
  /** The state after a cancellation, after the scenario's deletion, and after a move has started. */
  readonly cancelled: (end: End) => string;
  readonly orphaned: (steps: readonly StepStatus[]) => string;
  readonly overtaken: (steps: readonly StepStatus[], plan: ExecutionPlan) => string;
}

export const SUCCESS_REASONS: Readonly<Record<DRExecutionSpec['kind'], DRExecutionReason>> = {
  Failover: 'Recovered',
  Switchover: 'Moved',
  Failback: 'Moved',
  Restore: 'Restored',
  Test: 'Proven',
  Capture: 'Captured',
  Inspect: 'Inspected',
};

const OBJECTS_KEPT = 'Restored objects are kept.';
const RESUME_ADVICE = `${OBJECTS_KEPT} Fix the cause, then create another DRExecution to resume from the current state.`;

const KEEPS_OBJECTS: Pick<Messages, 'cancelled' | 'orphaned' | 'overtaken'> = {
  cancelled: () => 'restored objects are kept',
  orphaned: (steps) =>
    `restored objects are kept${hasBegun(steps, 'SelfFence') ? ', and the source may have fenced itself' : ''}`,
  overtaken: (_, { recoveryRegion }) =>
    `no further objects are restored in ${recoveryRegion}, and those already restored are kept`,
};

const summaryOf = ({ took, outage = took, warnings }: ExecutionReport, wait = ''): string =>
  `took ${took}${wait}${outage === took ? '' : `; the whole outage lasted ${outage}`}; ${counted(warnings.length, 'warning')} in the report`;

/** The recovery time counts from the verdict, but a prediction only from the first step. */
function waitOf({ plan, steps }: End): string {
  const wait = millis(Date.parse(steps[0]?.startedAt ?? '') - Date.parse(plan.verdictAt ?? ''));
  return wait >= seconds(1) ? `, including ${formatDuration(wait)} of waiting to start` : '';
}

function stillFenced({ execution, plan: { sourceRegion }, steps }: End): readonly string[] {
  const command = `kubectl dr open ${execution.spec.scenario} ${sourceRegion} -n ${execution.namespace}`;
  if (hasSucceeded(steps, 'Close'))
    return [`${sourceRegion} stays fenced. To run the application there again: ${command}`];
  const removal = removalCommand({ namespace: execution.namespace, name: execution.spec.scenario });
  return hasBegun(steps, 'SelfFence')
    ? [
        `${sourceRegion} may have fenced itself. To run the application there again while Antipode cannot reach it, run there: ${removal}`,
      ]
    : [];
}

const MESSAGES: Readonly<Record<PlanKind, Messages>> = {
  Failover: {
    ...KEEPS_OBJECTS,
    activity: (subject) => `restoring ${subject}`,
    success: (end) => [
      'Recovered',
      `recovered in ${end.plan.recoveryRegion}: lost ${end.report.lost}, ${summaryOf(end.report, waitOf(end))}`,
    ],
    // A region's failover gives its advice once, for all scenarios.
    advice: (end) =>
      [end.execution.spec.partOf === undefined ? RESUME_ADVICE : OBJECTS_KEPT, ...stillFenced(end)].join(' '),
    cancelled: (end) => ['restored objects are kept', ...stillFenced(end)].join('. '),
  },
  PlannedMove: {
    ...KEEPS_OBJECTS,
    activity: (_, plan) => `moving from ${plan.sourceRegion} to ${plan.recoveryRegion}`,
    success: ({ plan, report }) => [
      'Moved',
      `moved to ${plan.recoveryRegion}: lost ${report.lost}, ${summaryOf(report)}`,
    ],
    advice: ({ plan }) =>
      `The application stays in ${plan.recoveryRegion}, which already receives traffic. Fix the remaining problems there.`,
  },
  Restore: {
    ...KEEPS_OBJECTS,
    activity: (subject) => `restoring objects from ${subject}`,
    success: ({ plan, report }) => [
      'Restored',
      `restored objects in ${plan.recoveryRegion} to their state ${report.lost} earlier: ${summaryOf(report)}. To restore more of that state, use --point ${plan.recoveryPoint}`,
    ],
    advice: () => RESUME_ADVICE,
  },
  Test: {
    activity: (subject) => `testing ${subject}`,
    success: (end) => {
      const [reason, result] = describeTest(end);
      return [reason, [result, ...keptCopy(end)].join('. ')];
    },
    advice: (end) =>
      keptCopy(end)[0] ??
      `The DR test of ${end.plan.recoveryPoint} failed. Production was not affected. Fix the cause, then create another DRExecution.`,
    cancelled: ({ execution }) =>
      `the DR test's resources are removed${execution.spec.partOf === undefined ? '' : ' with the joint test'}`,
    orphaned: () => "the DR test's resources are being removed",
    overtaken: (_, { recoveryRegion }) =>
      `the DR test is aborted, and its resources in ${recoveryRegion} are being removed`,
  },
};

const pvcState = ({ execution, plan, steps }: End): string => describePvcRestore(execution, plan, steps);

const PVC_RESTORE: Messages = {
  activity: MESSAGES.Restore.activity,
  success: (end) => ['Restored', pvcState(end)],
  advice: (end) => `Result: ${pvcState(end)}`,
  cancelled: pvcState,
  orphaned: describeInterruption,
  overtaken: describeInterruption,
};

export const messagesOf = (plan: ExecutionPlan, spec: DRExecutionSpec): Messages =>
  restoresPvcData(spec) ? PVC_RESTORE : MESSAGES[kindOf(plan)];

function keptCopy({ execution, plan, steps }: End): readonly string[] {
  const until = copyKeptUntil(execution.spec, steps);
  return until === undefined ? [] : [describeKeptCopy(plan, until)];
}

const NOTHING_RAN =
  'nothing shows that a Pod of the application ran, so this is not a passed DR test. If an operator creates the Pods, list its kinds in verification.customResources and add a check to verification.checks';

function describeTest({ plan, steps, report: { took } }: End): [DRExecutionReason, string] {
  const { recoveryPoint, recoveryRegion, drill: drTest } = plan;
  if (drTest?.database !== undefined)
    return [
      'Restored',
      `the database runs as it was in ${recoveryPoint}, with the passwords of that time. Connect in ${recoveryRegion} with ${drTest.database.connect}`,
    ];
  if (drTest?.hasOnlyOperators === true && !isKnownToRunPods(plan, steps))
    return [
      'NothingRan',
      `${recoveryPoint} was restored in ${recoveryRegion}, but has only operators or their resources, which a DR test does not run${drTest.data === undefined ? '' : ', so its data was not read'}. A switchover does`,
    ];
  if (drTest === undefined || !isKnownToRunPods(plan, steps))
    return ['NothingRan', `${recoveryPoint} was restored in ${recoveryRegion}, but ${NOTHING_RAN}`];
  const gaps = coverageGaps(drTest, steps);
  if (gaps.length === 0)
    return [
      'Proven',
      `${recoveryPoint} can be recovered in ${recoveryRegion}: ${describeCoverage(drTest)} (took ${took})`,
    ];
  const message = `${recoveryPoint} was restored in ${recoveryRegion}, but this is not a passed DR test: ${firstFew(gaps, 3, '; ')}`;
  return ['DataNotVerified', truncate(message, MAX_STATUS_MESSAGE)];
}
