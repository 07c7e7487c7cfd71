/**
 * What tests have shown of a scenario: when it was last proven to be recoverable, whether
 * the last test found it so, and when the next one is due. Pure.
 */
import type { DRExecutionSpec, DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import type { ConditionUpdate } from '../conditions.ts';
import { findCondition } from '../conditions.ts';
import { hasEnded } from '../execution/ended.ts';
import {
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  parseDuration,
  toRfc3339,
} from '../time.ts';

export interface TestView {
  readonly name: string;
  /** Default: somebody has asked for it. */
  readonly isScheduled?: boolean;
  readonly spec: Pick<DRExecutionSpec, 'kind'>;
  readonly status: DRExecutionStatus;
}

export type Proven = NonNullable<DRScenarioStatus['proven']>;

/** Those of this very scenario that came so far as to have a plan, the latest first. */
function testsOf(executions: readonly TestView[], scenarioUid: string | undefined): readonly TestView[] {
  return executions
    .filter(({ spec, status }) => spec.kind === 'Test' && status.plan?.scenarioUid === scenarioUid)
    .toSorted((a, b) => (b.status.startedAt ?? '').localeCompare(a.status.startedAt ?? ''));
}

/** @param before what was known, as records of executions may be deleted */
export function newestProof(
  executions: readonly TestView[],
  scenarioUid: string | undefined,
  before: Proven | undefined,
): Proven | undefined {
  const proofs = testsOf(executions, scenarioUid).flatMap(({ name, status }): readonly Proven[] =>
    status.phase === 'Succeeded' && status.finishedAt !== undefined && status.plan !== undefined
      ? [{ at: status.finishedAt, execution: name, recoveryPoint: status.plan.recoveryPoint }]
      : [],
  );
  return [...proofs, ...(before === undefined ? [] : [before])]
    .toSorted((a, b) => a.at.localeCompare(b.at))
    .at(-1);
}

/** By the digest of a point, when it was last proven. */
export const provenPoints = (executions: readonly TestView[]): ReadonlyMap<string, string> =>
  new Map(
    executions
      .toSorted((a, b) => (a.status.finishedAt ?? '').localeCompare(b.status.finishedAt ?? ''))
      .flatMap(({ spec, status: { phase, plan, finishedAt } }): (readonly [string, string])[] =>
        spec.kind === 'Test' && phase === 'Succeeded' && plan !== undefined && finishedAt !== undefined
          ? [[plan.pointDigest, finishedAt]]
          : [],
      ),
  );

/** The last test that has come to an answer; one that gave way to a failover has none. */
function lastAnswer(tests: readonly TestView[]): TestView | undefined {
  return tests.find(({ status: { phase, conditions = [] } }) => {
    const why = findCondition(conditions, 'Complete')?.reason;
    return phase === 'Succeeded' || (phase === 'Failed' && why === 'StepsFailed');
  });
}

/** Undefined while nobody has asked for a proof. */
export function provenCondition(
  executions: readonly TestView[],
  scenarioUid: string | undefined,
  proven: Proven | undefined,
  every: Millis | undefined,
  now: Instant,
): ConditionUpdate | undefined {
  const last = lastAnswer(testsOf(executions, scenarioUid));
  const say = (status: ConditionUpdate['status'], reason: DRScenarioReason, message: string) => ({
    type: 'Proven',
    status,
    reason,
    message,
  });
  if (last?.status.phase === 'Failed')
    return say('False', 'ProofFailed', `DRExecution ${last.name}: ${last.status.message ?? 'it failed'}`);
  if (proven === undefined)
    return every === undefined ? undefined : say('Unknown', 'NeverProven', 'no test has succeeded yet');
  const age = elapsed(fromRfc3339(proven.at) ?? now, now);
  const what = `${proven.recoveryPoint} was restored and found at work by DRExecution ${proven.execution}`;
  return every !== undefined && age > 2 * every
    ? say('False', 'ProofTooOld', `${what}, more than twice ${formatDuration(every)} ago`)
    : say('True', 'ProofSucceeded', what);
}

export interface ScheduleFacts {
  readonly scenarioName: string;
  readonly spec: Pick<DRScenarioSpec, 'verification'>;
  readonly executions: readonly TestView[];
  readonly scenarioUid: string | undefined;
  /** Whether there is a verified point, and the source is at work. */
  readonly isReady: boolean;
  readonly now: Instant;
}

/** Default: none is asked for. */
export const intervalOf = ({ verification }: Pick<DRScenarioSpec, 'verification'>): Millis | undefined =>
  verification.every === undefined ? undefined : parseDuration(verification.every);

/** One that is due now. The same time has the same name, so to create it twice is harmless. */
export function dueTest({
  scenarioName,
  spec,
  executions,
  scenarioUid,
  isReady,
  now,
}: ScheduleFacts): { readonly name: string; readonly spec: DRExecutionSpec } | undefined {
  const every = intervalOf(spec);
  if (every === undefined || !isReady) return undefined;
  const isRunning = !executions.every(hasEnded);
  const last = fromRfc3339(testsOf(executions, scenarioUid)[0]?.status.startedAt ?? '');
  if (isRunning || (last !== undefined && elapsed(last, now) < every)) return undefined;
  const slot = Math.floor(now / every) * every;
  const name = `${scenarioName}-test-${toRfc3339(instant(slot)).replaceAll(/\D/g, '').slice(0, 10)}`;
  if (executions.some((one) => one.name === name)) return undefined;
  return {
    name,
    spec: {
      scenario: scenarioName,
      kind: 'Test',
      recoveryPoint: 'latest',
      reason: `verification.every is ${formatDuration(every)}`,
    },
  };
}

/** Records of tests by schedule that are kept, with what each found; older ones say nothing of today. */
const KEPT = 10;

/** Names of records that may go. */
export function outdatedTests(executions: readonly TestView[]): readonly string[] {
  const ended = executions
    .filter(({ isScheduled, status }) => isScheduled === true && status.finishedAt !== undefined)
    .toSorted((a, b) => (b.status.finishedAt ?? '').localeCompare(a.status.finishedAt ?? ''));
  return ended.slice(KEPT).map(({ name }) => name);
}
