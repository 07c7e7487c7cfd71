/** Computes the status and the report of a group. Pure. */

import { truncate } from '../../../api/truncate.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { alike, uniqueBy } from '../../../domain/base/alike.ts';
import { type ConditionUpdate, withConditions } from '../../../domain/base/conditions.ts';
import { counted, firstFew, firstLines } from '../../../domain/base/first-few.ts';
import {
  formatDuration,
  fromRfc3339,
  type Instant,
  millis,
  seconds,
  toRfc3339,
} from '../../../domain/base/time.ts';
import { drTestId } from '../../../domain/data/transforms/test-namespaces.ts';
import { helperNamespace } from '../../../domain/executions/dr-test/isolation-helper.ts';
import { hadNothingToRun, hasPassed } from '../../../domain/executions/dr-test/results.ts';
import { copyKeptUntil } from '../../../domain/executions/dr-test/timing.ts';
import { totalOf, UNKNOWN } from '../../../domain/executions/protection/loss.ts';
import { type ExecutionReport, outageFields } from '../../../domain/executions/report/report.ts';
import { lossFields, reportedLoss } from '../../../domain/executions/report/report-loss.ts';
import { isLossGrowing } from '../../../domain/objects/point-format/stored-text.ts';
import { isWaived } from '../../../domain/records/journal/control.ts';
import { executionCause, isEndPhase } from '../../../domain/records/journal/ended.ts';
import { hasTrait, isPlannedMove, moves } from '../../../domain/records/journal/plan-kind.ts';
import { outcomeOf } from '../../../domain/records/journal/reducer.ts';
import { rolledBackWrites } from '../../../domain/records/journal/rollback-writes.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { describeSeparated } from '../../../domain/views/region/connected.ts';
import type { Execution } from '../gather.ts';
import { SUCCESS_REASONS } from '../kinds/messages.ts';
import { condition, isPaused } from '../running/running-status.ts';
import type { GroupPass, Member } from './members.ts';

/** The report goes to the store of the first scenario. It names all teams, so another team's store does not get it. */
export const reportSpecOf = (ofGroup: string, ofScenario: string, spec: DRScenarioSpec): DRScenarioSpec =>
  ofGroup === ofScenario ? spec : { ...spec, replication: { ...spec.replication, store: {} } };

/** Only its report keeps a deleted group from running again from Git. A store that is down must not block the deletion. */
export const awaitsReport = ({ spec, status }: Execution, now: Instant): boolean =>
  spec.group !== undefined &&
  status.evidence?.state === 'Waiting' &&
  Math.abs(now - (fromRfc3339(status.finishedAt) ?? 0)) < seconds(30);

const ADMITTED = condition(
  'Admitted',
  'True',
  'SafetyRulesHold',
  'each scenario is admitted under its own rules',
);

type Journal = Pick<GroupPass, 'execution' | 'steps' | 'order'>;

/** @param members set once the group has ended */
export function groupStatus(
  pass: Journal,
  members: readonly Member[] | undefined,
  now: Instant,
): DRExecutionStatus {
  const { execution, steps } = pass;
  const { spec, status, generation } = execution;
  const { startedAt = toRfc3339(now), conditions = [] } = status;
  const scenarios = steps.filter(({ kind }) => kind === 'Scenario');
  const count = (phase: StepStatus['phase']): number =>
    scenarios.filter((step) => step.phase === phase).length;
  const failed = steps.filter(({ kind, phase }) => kind !== 'Check' && phase === 'Failed').map(subjectOf);
  const tally = [
    `${count('Succeeded')} of ${counted(scenarios.length, 'scenario')} succeeded`,
    ...(failed.length === 0 ? [] : [`${firstFew(failed, 5)} failed`]),
    ...(count('Skipped') === 0 ? [] : [`${count('Skipped')} skipped`]),
  ].join('; ');
  const result = (phase: DRExecutionStatus['phase'], complete: ConditionUpdate): DRExecutionStatus => ({
    phase,
    message: complete.message,
    startedAt,
    steps: [...steps],
    progress: `${count('Succeeded')}/${scenarios.length}`,
    conditions: withConditions(conditions, [ADMITTED, complete], generation, now),
  });
  if (members === undefined) {
    if (isPaused(spec.control))
      return result('Running', condition('Complete', 'Unknown', 'Paused', `paused on request: ${tally}`));
    const message = spec.control?.cancelled === true ? `cancelling: ${tally}` : tally;
    return result('Running', condition('Complete', 'Unknown', 'StepsRunning', message));
  }
  const canRollBack = hasTrait(spec, 'canRollBack');
  const isLossUnknown = canRollBack && members.some(mayHaveLeftWrites);
  // Like a single move that is rolled back without a warning, it has no data loss or recovery time to report.
  const isUnchanged =
    canRollBack &&
    count('Succeeded') === 0 &&
    !isLossUnknown &&
    members.every((member) => member.status?.report === undefined);
  const complete = completion(pass, members, tally);
  return {
    ...result(complete.status === 'True' ? 'Succeeded' : 'Failed', complete),
    finishedAt: toRfc3339(now),
    ...(!isUnchanged && { report: groupReport(members, Date.parse(startedAt), isLossUnknown) }),
  };
}

/** A member that was deleted has rolled back, and taken its evidence with it. */
const mayHaveLeftWrites = ({ step, status, earlier = [] }: Member): boolean =>
  (status === undefined && step.appliedAt !== undefined && step.phase !== 'Succeeded') ||
  [status, ...earlier].some((attempt) => rolledBackWrites(attempt?.steps) !== undefined);

/** Prefixes a text with the first few scenarios that it applies to. */
function attributed(text: string | undefined, scenarios: readonly { key: string }[], limit: number): string {
  const keys = scenarios.map(({ key }) => key);
  return `${firstFew(keys, limit)}: ${text}`;
}

const MAX_CAUSE = 800;

function completion(
  { execution: { spec, object }, steps, order }: Journal,
  members: readonly Member[],
  tally: string,
): ConditionUpdate {
  const until = copyKeptUntil(spec, steps);
  const failedMembers = members.filter(
    ({ step, status }) => !isWaived(step) && (step.phase === 'Failed' || status?.phase === 'Failed'),
  );
  const causes = [
    ...steps.flatMap(({ kind, phase, message = '' }) =>
      kind === 'Check' && phase === 'Failed' ? message : [],
    ),
    ...alike(
      failedMembers.map(({ step, status }) => ({
        key: subjectOf(step),
        text: status?.message ?? step.message,
        cause: executionCause(status),
      })),
      ({ cause }) => [cause],
    ).map((same) => attributed(same[0].text, same, 1)),
  ].map((text) => truncate(text, MAX_CAUSE).replace(/\.$/, ''));
  // Skipping a step does not cancel its execution.
  const running = members
    .filter(({ step, status }) => isWaived(step) && status !== undefined && !isEndPhase(status.phase))
    .map(({ step }) => `DRExecution ${step.token} of ${subjectOf(step)}`);
  const summary = [
    tally,
    running.length > 0 &&
      `Skipped, but still running when this group ended: ${firstFew(running, 3)}. Check the result, or run kubectl dr cancel`,
    isPlannedMove(spec.kind) && describeSeparated(steps, order),
    firstFew(causes, 2, '. '),
    until !== undefined &&
      `The namespaces ${helperNamespace(drTestId(object.metadata.uid ?? ''))}-* stay until ${toRfc3339(until)}`,
  ]
    .filter(Boolean)
    .join('. ');
  const { kind } = outcomeOf(steps);
  if (kind === 'cancelled') return condition('Complete', 'False', 'Cancelled', `cancelled: ${summary}`);
  if (kind === 'failed') {
    const continues = moves(spec.kind) ? ', which continues with the remaining scenarios' : '';
    const message = `${summary}. Fix the cause and repeat the request${continues}. To leave a scenario out, use --except`;
    return condition('Complete', 'False', 'StepsFailed', message);
  }
  if (failedMembers.length > 0)
    return condition('Complete', 'False', 'StepsFailed', `moved, but with failed steps: ${summary}`);
  if (moves(spec.kind)) return condition('Complete', 'True', SUCCESS_REASONS[spec.kind], summary);
  const namesOf = (some: readonly Member[]): string[] => some.map(({ step }) => subjectOf(step));
  const others = members.filter(({ status }) => status === undefined || !hasPassed(status));
  // Otherwise no region with an operator could pass. These scenarios stay unproven.
  const idle = others.filter(({ status }) => status !== undefined && hadNothingToRun(status));
  const unproven = namesOf(others.filter((one) => !idle.includes(one)));
  const omitted = `. Not proven, because a DR test runs no operators: ${firstFew(namesOf(idle), 8)}`;
  const reason = idle.length > 0 && idle.length === members.length ? 'NothingRan' : 'Proven';
  if (unproven.length === 0)
    return condition('Complete', 'True', reason, idle.length === 0 ? summary : `${summary}${omitted}`);
  const message = `${summary}, but the test does not count as passed for ${firstFew(unproven, 5)}`;
  return condition('Complete', 'True', 'DataNotVerified', message);
}

const MAX_WARNINGS = 63;

function groupReport(members: readonly Member[], startedAt: number, isLossUnknown: boolean): ExecutionReport {
  // The warnings are truncated, so those of a rollback come first.
  const urgency = (member: Member): number => Number(isLossUnknown && mayHaveLeftWrites(member));
  const reports = members
    .toSorted((a, b) => urgency(b) - urgency(a))
    .flatMap(({ step, status, earlier = [] }) =>
      [...earlier, status].flatMap((one) =>
        one?.report === undefined ? [] : { ...one.report, key: subjectOf(step) },
      ),
    );
  // The last attempt of each scenario has its result.
  const results = uniqueBy(reports, ({ key }) => key);
  const loss = totalOf([
    ...results.map(reportedLoss),
    ...(isLossUnknown || results.length === 0 ? [UNKNOWN] : []),
  ]);
  const endedAt = Math.max(startedAt, ...members.flatMap(({ step }) => fromRfc3339(step.finishedAt) ?? []));
  // Like its members, a failover counts from the verdict.
  const since = (field: 'verdictAt' | 'lastServedAt'): number =>
    endedAt -
    Math.min(startedAt, ...members.flatMap(({ status }) => fromRfc3339(status?.plan?.[field]) ?? []));
  const took = millis(Math.max(since('verdictAt'), ...results.map((one) => one.achievedRtoMillis)));
  const outages = results.flatMap(({ outageMillis }) => outageMillis ?? []);
  const outage = millis(Math.max(took, since('lastServedAt'), ...outages));
  const merged = (field: 'warnings' | 'notes'): readonly string[] => {
    const all = reports.flatMap((report) => (report[field] ?? []).map((text) => ({ key: report.key, text })));
    return [...Map.groupBy(all, ({ text }) => text)].map(([text, same]) => attributed(text, same, 3));
  };
  const notes = [...firstLines(merged('notes'), MAX_WARNINGS)];
  const unreported = members
    .filter(({ status }) => status?.report === undefined)
    .map(({ step }) => subjectOf(step));
  const caveat = `The data loss does not include ${firstFew(unreported, 10)}: see their steps.`;
  const warnings = [...(unreported.length === 0 ? [] : [caveat]), ...merged('warnings')];
  return {
    ...lossFields(loss),
    lossIsGrowing: results.some(isLossGrowing),
    achievedRtoMillis: took,
    took: formatDuration(took),
    ...outageFields(outages.length === members.length ? outage : undefined),
    objectsRestored: reports.reduce((sum, { objectsRestored }) => sum + objectsRestored, 0),
    ...(notes.length > 0 && { notes }),
    warnings: [...firstLines(warnings, MAX_WARNINGS)],
  };
}
