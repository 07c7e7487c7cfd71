/**
 * The one answer to "what is wrong with this scenario, and what do I do?". The phase, `status`, `doctor`, policies,
 * notifications, Events and the console filter this list. Pure.
 */

import { definedFields } from '../../../api/fields.ts';
import type { Condition } from '../../../api/v1alpha1/common.ts';
import { findCondition } from '../../base/conditions.ts';
import { regionFactsOf } from '../../executions/admission/admission-facts.ts';
import { type Gap, protectionGaps } from '../../executions/protection/verdict.ts';
import { executionCause } from '../../records/journal/ended.ts';
import { orientedSpecOf, type ScenarioFacts } from '../../records/scenario/facts.ts';
import { isFormerCondition } from '../../records/scenario/observed-problems.ts';
import { isPointUsable, isSummaryCondition } from '../../records/scenario/summary-conditions.ts';
import type { Assessment, Finding, Problem, Severity, Urgency } from './assessment.ts';
import { outageOf, roleBehind } from './outage.ts';
import { PROBLEMS, type Row } from './problem-table.ts';

const ROWS = Object.entries(PROBLEMS);

const SEVERITIES: Readonly<Record<Urgency, Severity>> = {
  Act: 'Error',
  Broken: 'Error',
  Moved: 'Error',
  Look: 'Warning',
  Busy: 'Info',
  Fine: 'Info',
};

const BEING_DELETED: Gap = {
  kind: 'Suspended',
  message: 'it is being deleted: create another scenario to protect the application',
};

/** A reader can know less than the operator, for example without access to regions, so it never improves on the phase. */
export function gapsOf({ scenario, active, recovery, now }: ScenarioFacts): readonly Gap[] {
  const { status, isBeingDeleted } = scenario;
  const accepted = orientedSpecOf(scenario);
  const gaps = protectionGaps({
    spec: accepted,
    status,
    source: active?.name === accepted.source.region ? regionFactsOf(active.status, undefined) : undefined,
    recovery: recovery && regionFactsOf(recovery.status, undefined),
    now,
  });
  if (isBeingDeleted === true) return [BEING_DELETED, ...gaps];
  const isExplained = status.conditions?.some(({ reason }) => reason === 'RecoveryInDoubt') === true;
  return gaps.every(({ kind }) => kind === 'NoStandby') && status.phase === 'AtRisk' && !isExplained
    ? [{ kind: 'NoUsablePoint', message: 'the operator reports the phase AtRisk: see the Ready condition' }]
    : gaps;
}

type Found = Partial<Finding> & Pick<Problem, 'subject' | 'condition'>;

/**
 * Every gap, and every condition that is not True, is explained by one of the problems.
 * @returns the problems, the most important first
 */
export function problemsOf(facts: ScenarioFacts, gaps: readonly Gap[] = gapsOf(facts)): readonly Problem[] {
  const { conditions = [] } = facts.scenario.status;
  const explained = new Set<string>();
  const listed = ROWS.flatMap(([reason, row]) => {
    const own = gaps.filter(
      ({ kind }) => (kind in PROBLEMS ? kind : 'Unconfirmed') === reason && !explained.has(kind),
    );
    const found = find(reason, row, facts, { gaps, own, explained });
    if (found.length === 0) return [];
    const explains = [
      ...own.map(({ kind }) => kind),
      ...(row.explains ?? []),
      ...(found[0]?.explains ?? []),
      found[0]?.condition?.type ?? [],
    ]
      .flat()
      .filter((name) => !explained.has(name));
    const hasGap = gaps.some(({ kind }) => explains.includes(kind));
    for (const name of explains) explained.add(name);
    return row.isIntended
      ? []
      : found.map((one) => complete(reason, row, { ...one, explains }, hasGap, facts));
  });
  const others = conditions
    .filter((one) => one.status !== 'True' && !explained.has(one.type))
    .filter(
      (one) =>
        !isSummaryCondition(one) &&
        !isFormerCondition(one) &&
        !(one.type === 'Protected' && isPointUsable(one)),
    )
    .map((condition) => {
      const row: Row = { severity: condition.status === 'False' ? 'Warning' : 'Info' };
      const found = { why: condition.message, condition, explains: [condition.type] };
      return complete(condition.reason, row, found, false, facts);
    });
  return [...listed, ...others];
}

export interface Risk extends Pick<Gap, 'message' | 'pvcs'> {
  /** A label value of the metric `antipode_protection_gap`. */
  readonly kind: string;
}

/** What rules out the phase Protected, for readers that need each gap: a problem may stand for several. */
export const risksIn = (gaps: readonly Gap[], problems: readonly Problem[]): readonly Risk[] => [
  ...gaps,
  ...problems
    .filter(({ isRisk, explains }) => isRisk && !gaps.some(({ kind }) => explains.includes(kind)))
    .map(({ reason, why = '' }) => ({ kind: reason, message: why })),
];

export function risksOf(facts: ScenarioFacts): readonly Risk[] {
  const gaps = gapsOf(facts);
  return risksIn(gaps, problemsOf(facts, gaps));
}

interface Progress {
  readonly gaps: readonly Gap[];
  /** The row's gaps that no earlier row has explained. */
  readonly own: readonly Gap[];
  readonly explained: ReadonlySet<string>;
}

function find(
  reason: string,
  row: Row,
  facts: ScenarioFacts,
  { gaps, own, explained }: Progress,
): readonly Found[] {
  const { conditions, observedProblems = [] } = facts.scenario.status;
  const [type = row.about, value] = row.when ?? [];
  const condition = type && findCondition(conditions, type);
  const isMatch = value !== undefined && (condition?.reason === value || condition?.status === value);
  if (row.about === undefined || !explained.has(row.about)) {
    const found = row.rule?.(facts, gaps) ?? (isMatch ? { why: condition?.message ?? '' } : undefined);
    if (found !== undefined) return [{ ...found, condition: row.when && !isMatch ? undefined : condition }];
  }
  if (own.length > 0)
    return own.map(({ kind, message, pvcs }) => ({ cause: kind, why: message, subject: pvcs }));
  return observedProblems.filter((one) => one.reason === reason).map(({ message }) => ({ why: message }));
}

function complete(
  reason: string,
  { rule: _rule, when: _when, about: _about, isIntended: _isIntended, role, ...row }: Row,
  found: Found & Pick<Problem, 'explains'>,
  hasGap: boolean,
  facts: ScenarioFacts,
): Problem {
  const { urgency = 'Fine', state = 'Protected', severity, ...rest } = { ...row, ...found };
  const execution = [facts.running, facts.failed].find((one) => one?.name === found.execution);
  const cause = found.cause ?? (execution && executionCause(execution.status)) ?? found.condition?.reason;
  const outage = outageOf(facts, role ?? roleBehind(cause));
  return {
    ...rest,
    ...(outage !== undefined && { outage }),
    reason,
    urgency,
    state,
    cause,
    severity: severity ?? (hasGap && urgency === 'Look' ? 'Error' : SEVERITIES[urgency]),
    isRisk: hasGap || row.isRisk === true,
  };
}

/** The state that the CLI and the console show: that of the first problem. */
export function assess(facts: ScenarioFacts, problems: readonly Problem[] = problemsOf(facts)): Assessment {
  const first = problems.find(({ urgency, execution }) => urgency !== 'Fine' || execution !== undefined);
  if (first === undefined) return { urgency: 'Fine', state: 'Protected' };
  const { urgency, state, why, next, remedy, execution, awaitsDns, outage, reason, cause } = first;
  const details = definedFields({ why, next, remedy, execution, awaitsDns, outage });
  return { ...details, reason, urgency, state, cause };
}

/** Whether a condition reports one of the problems. */
export const needsAttention = ({ type, status }: Condition, problems: readonly Problem[]): boolean =>
  status !== 'True' && problems.some(({ explains }) => explains.includes(type));
