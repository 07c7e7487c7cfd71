/** Turns a region's plan, or the executions that carried it out, into the rows of a timeline. Pure. */

import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import { type Instant, type Millis, millis } from '../../../src/domain/base/time.ts';
import type { Loss } from '../../../src/domain/executions/protection/loss.ts';
import { reportedLoss } from '../../../src/domain/executions/report/report-loss.ts';
import { isOpen } from '../../../src/domain/records/journal/control.ts';
import { hasEnded, inconclusiveReason } from '../../../src/domain/records/journal/ended.ts';
import { subjectOf } from '../../../src/domain/records/journal/step-kinds.ts';
import {
  type ExecutionObject,
  type OverviewFacts,
  scenarioKeyOf,
} from '../../../src/domain/records/scenario/facts.ts';
import { orderScenarios } from '../../../src/domain/records/scenario/order.ts';
import { OUTCOMES } from '../../../src/domain/views/overview/prediction.ts';
import { isQueuedMember, SLOT_TIME } from '../../../src/domain/views/region/group.ts';
import type { PlannedScenario } from '../../../src/domain/views/region/plan.ts';
import { type Mark, OUTCOME_MARKS } from '../../parts/state.tsx';
import { executionHref } from '../../route.ts';

/** Since the start of the operation. */
export interface Interval {
  readonly from: Millis;
  readonly to: Millis;
}

export interface Note {
  readonly mark: Mark;
  readonly text: string;
}

export interface RecoveryRow {
  readonly key: string;
  readonly href: string;
  readonly mark: Mark;
  readonly state: string;
  /** The keys of the rows that it waits for. */
  readonly after: readonly string[];
  readonly predicted?: Interval | undefined;
  readonly actual?: Interval | undefined;
  readonly loss?: Loss | undefined;
  readonly notes: readonly Note[];
}

export const describeState = ({ state, after }: RecoveryRow): string =>
  after.length === 0 ? state : `${state}, after ${firstFew(after, 3)}`;

export function plannedRow(planned: PlannedScenario): RecoveryRow {
  const { key, after, outcome, basis, blocker, data, warnings, loss } = planned;
  const mark = OUTCOME_MARKS[outcome];
  const doubts = [
    ...(blocker === undefined && (data === 'Doubtful' || data === 'Incomplete')
      ? [`its data is ${data.toLowerCase()}`]
      : []),
    ...warnings.filter((text) => text !== basis),
  ];
  return {
    key,
    href: `#/scenario/${key}`,
    mark: doubts.length > 0 && (mark === 'ok' || mark === 'none') ? 'warn' : mark,
    state: OUTCOMES[outcome],
    after,
    predicted: blocker === undefined ? { from: planned.startMillis, to: planned.readyMillis } : undefined,
    loss,
    notes: [
      ...(outcome === 'Tested' ? [] : [{ mark, text: basis }]),
      ...doubts.map((text): Note => ({ mark: 'warn', text })),
    ],
  };
}

/** The prediction is the one recorded at the start: by now, the scenarios' forecasts include this very execution. */
export function groupRows(
  { status: { steps = [], startedAt = '' } }: ExecutionObject,
  { executions, now }: Pick<OverviewFacts, 'executions' | 'now'>,
): readonly RecoveryRow[] {
  const members = new Map(executions.map((one) => [scenarioKeyOf(one), one]));
  const scenarios = steps.filter(({ kind }) => kind === 'Scenario');
  const keys = new Map(scenarios.map((step) => [step.id, subjectOf(step)]));
  return scenarios.map((step) => {
    const { needs = [], predicted, appliedAt, finishedAt, token } = step;
    const key = subjectOf(step);
    const member = members.get(`${key.split('/')[0]}/${token}`);
    // A scenario that another execution had already moved was never started.
    const began = appliedAt ?? (step.phase === 'Succeeded' ? finishedAt : undefined);
    return {
      key,
      href: member === undefined ? `#/scenario/${key}` : executionHref(member),
      after: [...needs.flatMap((id) => keys.get(id) ?? []), ...(predicted?.alsoAfter ?? [])],
      predicted: predicted && { from: millis(predicted.startMillis), to: millis(predicted.readyMillis) },
      actual: intervalOf(startedAt, began, finishedAt, now),
      loss: member?.status.report && reportedLoss(member.status.report),
      // A group counts some failed members as done, so that their dependents follow. While the two watches
      // disagree on whether a member has ended, the group's journal counts, as it does in the group's message.
      ...(member?.status.startedAt !== undefined &&
      step.phase !== 'Skipped' &&
      isOpen(step) !== hasEnded(member)
        ? stateOfMember(member, now)
        : stateOf(step, now)),
    };
  });
}

/** The failovers that began one by one in the region's last outage, as automatic ones do. */
export function separateFailovers(
  region: string,
  { executions, scenarios, now }: OverviewFacts,
): { readonly since: string; readonly rows: readonly RecoveryRow[] } | undefined {
  const failovers = executions
    .filter(({ spec, status }) => spec.kind === 'Failover' && status.plan?.sourceRegion === region)
    .toSorted((a, b) => (a.status.startedAt ?? '').localeCompare(b.status.startedAt ?? ''));
  const since = failovers.at(-1)?.status.plan?.verdictAt;
  const ofOutage = failovers.filter(({ status }) => status.plan?.verdictAt === since);
  if (since === undefined || ofOutage.every(({ spec }) => spec.partOf !== undefined)) return undefined;
  const latest = new Map(ofOutage.map((one) => [`${one.namespace}/${one.spec.scenario}`, one]));
  const order = orderScenarios(scenarios.filter((one) => latest.has(scenarioKeyOf(one))));
  const after = new Map(order.map((one) => [one.key, one.after]));
  const rows = [...latest].map(([key, execution]) => ({
    key,
    href: executionHref(execution),
    after: after.get(key) ?? [],
    actual: intervalOf(since, execution.status.startedAt, execution.status.finishedAt, now),
    loss: execution.status.report && reportedLoss(execution.status.report),
    ...stateOfMember(execution, now),
  }));
  return { since, rows };
}

function intervalOf(
  origin: string,
  from: string | undefined,
  to: string | undefined,
  now: Instant,
): Interval | undefined {
  if (from === undefined) return undefined;
  const start = Math.max(0, Date.parse(from) - Date.parse(origin));
  const end = (to === undefined ? now : Date.parse(to)) - Date.parse(origin);
  return { from: millis(start), to: millis(Math.max(start, end)) };
}

type RowState = Pick<RecoveryRow, 'mark' | 'state' | 'notes'>;

const DONE: RowState = { mark: 'ok', state: 'done', notes: [] };
const explained = (mark: Mark, state: string, text: string | undefined): RowState => ({
  mark,
  state,
  notes: text === undefined ? [] : [{ mark, text }],
});

/** Only a slow scenario shows what it is waiting for. */
const running = (since: string | undefined, message: string | undefined, now: Instant): RowState =>
  explained('busy', 'running', now - Date.parse(since ?? '') > SLOT_TIME ? message : undefined);

function stateOfMember({ status }: ExecutionObject, now: Instant): RowState {
  if (!hasEnded({ status })) return running(status.startedAt, status.message, now);
  if (status.phase !== 'Succeeded') return explained('fail', 'failed', status.message);
  if (inconclusiveReason(findCondition(status.conditions, 'Complete')?.reason) !== undefined)
    return explained('warn', 'not verified', status.message);
  return (status.report?.emptyVolumes ?? 0) > 0
    ? { ...DONE, mark: 'warn', state: 'has empty volumes' }
    : DONE;
}

function stateOf(step: StepStatus, now: Instant): RowState {
  switch (step.phase) {
    case 'Pending':
      return { mark: 'wait', state: 'waiting', notes: [] };
    case 'Running':
      return isQueuedMember(step)
        ? { mark: 'wait', state: 'queued', notes: [] }
        : running(step.appliedAt, step.message, now);
    case 'Succeeded':
      return DONE;
    case 'Failed':
      return explained('fail', 'failed', step.message);
    case 'Skipped':
      return explained('skip', 'skipped', step.message);
  }
}
