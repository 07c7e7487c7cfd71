/** Summarises a scenario's DR test results: when a test last passed, and whether the latest one failed. Pure. */
import type { Condition } from '../../../api/v1alpha1/common.ts';
import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../base/conditions.ts';
import { elapsed, formatDuration, fromRfc3339, type Instant, type Millis } from '../../base/time.ts';
import { describeCoverage } from '../../data/databases/test-coverage.ts';
import { hasFailedSteps, INCONCLUSIVE, inconclusiveReason } from '../../records/journal/ended.ts';
import { isDrTest } from '../../records/journal/plan-kind.ts';
import { neededOperator } from '../../records/journal/serving.ts';
import { provenAtIn } from './tested-region.ts';

export interface TestView {
  readonly name: string;
  /** Default: the test was started manually. */
  readonly isScheduled?: boolean;
  readonly spec: Pick<DRExecutionSpec, 'kind' | 'objects'>;
  readonly status: DRExecutionStatus;
}

export type DrTestResult = NonNullable<DRScenarioStatus['proven']>;

/** Returns this scenario's DR tests that were admitted, newest first. */
export function testsOf(executions: readonly TestView[], scenarioUid: string | undefined): TestView[] {
  return executions
    .filter(({ spec, status }) => isDrTest(spec) && status.plan?.scenarioUid === scenarioUid)
    .toSorted((a, b) => (b.status.startedAt ?? '').localeCompare(a.status.startedAt ?? ''));
}

export const hasPassed = ({ phase, conditions }: DRExecutionStatus): boolean =>
  phase === 'Succeeded' && inconclusiveReason(findCondition(conditions, 'Complete')?.reason) === undefined;

/** Such a test has done all that it can. It is no failure, but its scenario stays unproven. A group has no plan. */
export const hadNothingToRun = ({ phase, plan, conditions }: DRExecutionStatus): boolean =>
  phase === 'Succeeded' &&
  (plan === undefined || plan.drill?.hasOnlyOperators === true) &&
  findCondition(conditions, 'Complete')?.reason === 'NothingRan';

/** Whether a DR test has no failed step, and still has a gap that its user must close. */
export const isIncompleteTest = (status: DRExecutionStatus): boolean =>
  status.phase === 'Succeeded' && !hasPassed(status) && !hadNothingToRun(status);

/** @param before the previously recorded result, which is kept because executions can be deleted */
export function newestDrTestResult(
  executions: readonly TestView[],
  scenarioUid: string | undefined,
  before: DrTestResult | undefined,
): DrTestResult | undefined {
  const results = testsOf(executions, scenarioUid).flatMap(({ name, status }): DrTestResult | [] => {
    const { finishedAt, plan } = status;
    if (!hasPassed(status) || finishedAt === undefined || plan === undefined) return [];
    return {
      at: finishedAt,
      execution: name,
      recoveryPoint: plan.recoveryPoint,
      region: plan.recoveryRegion,
      ...(plan.drill && {
        covers: describeCoverage(plan.drill),
        objectsDigest: plan.drill.objectsDigest,
        transformsChecksum: plan.drill.transformsChecksum,
        omitted: plan.drill.omitted,
        withoutOperator: neededOperator(status.steps ?? []) ? undefined : plan.drill.withoutOperator,
      }),
    };
  });
  return [...results, ...(before === undefined ? [] : [before])]
    .toSorted((a, b) => a.at.localeCompare(b.at))
    .at(-1);
}

/** Returns when each recovery point last passed a DR test, by digest. */
export const testedPoints = (executions: readonly TestView[]): ReadonlyMap<string, string> =>
  new Map(
    executions
      .toSorted((a, b) => (a.status.finishedAt ?? '').localeCompare(b.status.finishedAt ?? ''))
      .filter(({ status }) => hasPassed(status))
      .flatMap(({ spec, status: { plan, finishedAt } }): (readonly [string, string])[] =>
        isDrTest(spec) && plan !== undefined && finishedAt !== undefined
          ? [[plan.pointDigest, finishedAt]]
          : [],
      ),
  );

const hasResult = ({ status }: TestView): boolean => status.phase === 'Succeeded' || hasFailedSteps(status);

/**
 * Returns undefined if the schedule is off and no DR test has a result.
 * @param untested the message while no test has passed
 */
export function drTestCondition(
  executions: readonly TestView[],
  scenarioUid: string | undefined,
  proven: DrTestResult | undefined,
  every: Millis | undefined,
  now: Instant,
  untested?: string,
): ConditionUpdate | undefined {
  const last = testsOf(executions, scenarioUid).find(hasResult);
  if (last !== undefined && !hasPassed(last.status)) {
    const { phase, conditions, message } = last.status;
    if (phase === 'Failed')
      return provenIs('False', 'ProofFailed', `DRExecution ${last.name}: ${message ?? 'it failed'}`);
    const reason = inconclusiveReason(findCondition(conditions, 'Complete')?.reason) ?? 'NothingRan';
    return provenIs('Unknown', reason, `DRExecution ${last.name}: ${message ?? 'no Pod ran'}`);
  }
  if (proven === undefined)
    return untested === undefined ? undefined : provenIs('Unknown', 'NeverProven', untested);
  const age = elapsed(fromRfc3339(proven.at) ?? now, now);
  const what = `${proven.recoveryPoint} passed a DR test in DRExecution ${proven.execution}`;
  return every !== undefined && age > 2 * every
    ? provenIs('False', 'TestTooOld', `${what}, more than twice ${formatDuration(every)} ago`)
    : provenIs('True', 'TestPassed', proven.covers === undefined ? what : `${what}: ${proven.covers}`);
}

/**
 * Withdraws a passed result that no longer applies: a later test did not pass and its execution was deleted, or the
 * recovery region has changed.
 * @param before the scenario's current `Proven` condition
 */
export function unlessSuperseded(
  condition: ConditionUpdate | undefined,
  proven: DrTestResult | undefined,
  before: Condition | undefined,
  recoveryRegion: string | undefined,
): ConditionUpdate | undefined {
  if (condition?.status !== 'True' || proven === undefined) return condition;
  const reason = (['ProofFailed', ...INCONCLUSIVE] as const).find((unproven) => unproven === before?.reason);
  if (before !== undefined && reason !== undefined && before.lastTransitionTime > proven.at)
    return provenIs(before.status, reason, before.message);
  if (provenAtIn(recoveryRegion, proven) !== undefined) return condition;
  const message = `no DR test has passed in ${recoveryRegion}; the last one ran in ${proven.region}`;
  return provenIs('Unknown', 'NeverProven', message);
}

function provenIs(status: Condition['status'], reason: DRScenarioReason, message: string): ConditionUpdate {
  return { type: 'Proven', status, reason, message };
}

/** The number of scheduled DR test executions to keep. Older results are no longer relevant. */
const MAX_KEPT_TESTS = 10;

/** Returns the names of the executions that can be deleted. */
export function outdatedTests(executions: readonly TestView[]): readonly string[] {
  const ended = executions
    .filter(({ isScheduled, status }) => isScheduled === true && status.finishedAt !== undefined)
    .toSorted((a, b) => (b.status.finishedAt ?? '').localeCompare(a.status.finishedAt ?? ''));
  return ended.slice(MAX_KEPT_TESTS).map(({ name }) => name);
}
