/** Decides which scenarios an execution with `group` covers, and when each starts. Pure. */

import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRExecutionSpec, DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { GroupSpec } from '../../../api/v1alpha1/dr-execution-group.ts';
import { firstFew } from '../../base/first-few.ts';
import { type Instant, type Millis, millis, minutes, seconds } from '../../base/time.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { predictDowntime } from '../../executions/admission/move-obstacle.ts';
import { duplicatesAmong } from '../../executions/ownership/owners.ts';
import { isSystemNamespace } from '../../graph/selection/cluster-supplied.ts';
import { matches } from '../../objects/labels.ts';
import { isOpen } from '../../records/journal/control.ts';
import { isPlannedMove } from '../../records/journal/plan-kind.ts';
import { PREPARE, pendingStep, subjectOf } from '../../records/journal/step-kinds.ts';
import {
  activeRegionOf,
  currentNamespaces,
  isProvided,
  isRetired,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import {
  lacksRoom,
  MAX_PLATFORM_WAIT,
  type Ordered,
  orderScenarios,
  requiredBefore,
} from '../../records/scenario/order.ts';
import {
  describeSince,
  type LeftOutScenario,
  type NotOwner,
} from '../../records/scenario/ownership-states.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';
import { isMovePhase } from '../../records/scenario/summary-conditions.ts';
import { asOf, whyTooNew } from './earlier-time.ts';

export interface GroupRequest extends Pick<DRExecutionSpec, 'kind' | 'skipPreflight' | 'acceptEmpty'> {
  /** Of the execution. */
  readonly namespace: string;
  readonly group: GroupSpec;
  /** A time, or by default `latest`. */
  readonly recoveryPoint?: string | undefined;
  /** For a preview, whose confirmation then names these scenarios. */
  readonly includeDeleted?: boolean | undefined;
}

export const DEFAULT_AT_ONCE = 10;
/** By then an execution mostly waits for its Pods, which must not delay the others. */
export const SLOT_TIME = seconds(30);
/** In a planned move, an application that waits still serves, and every further one prolongs the downtime of the others. */
const slotTimeOf = (kind: GroupRequest['kind']): number => (isPlannedMove(kind) ? Infinity : SLOT_TIME);

export const isNamedBy =
  (scenario: NamespacedName) =>
  (pattern: string): boolean =>
    matchesWildcard(pattern, pattern.includes('/') ? scenarioKeyOf(scenario) : scenario.name);

export const isInScope =
  ({ namespace, group }: GroupRequest) =>
  (scenario: { readonly namespace: string }): boolean =>
    group.allNamespaces === true || scenario.namespace === namespace;

/** A mistyped name would move an application that was meant to stay, or leave one behind. */
export function unknownPattern(
  request: GroupRequest,
  scenarios: readonly ScenarioObject[],
): string | undefined {
  const { only = [], except = [] } = request.group;
  const visible = scenarios.filter(isInScope(request));
  const unknown = [...only, ...except].find(
    (pattern) => !visible.some((scenario) => isNamedBy(scenario)(pattern)),
  );
  return unknown && `no scenario matches ${unknown}: correct it, or choose the namespace`;
}

/** Until its move ends, a named scenario can look as if it had already arrived, and the others would move without it. */
export function namedWhileMoving(
  request: GroupRequest,
  scenarios: readonly ScenarioObject[],
): string | undefined {
  const { only = [], except = [] } = request.group;
  const moving = scenarios
    .filter(isInScope(request))
    .filter((scenario) => only.some(isNamedBy(scenario)) && !except.some(isNamedBy(scenario)))
    .filter((scenario) => isMovePhase(scenario.status.phase) && !isDueFor(request, scenario));
  return isPlannedMove(request.kind) && moving.length > 0
    ? `another DRExecution is moving ${firstFew(moving.map(scenarioKeyOf), 5)}, so the other scenarios would move alone: wait for it to finish, or select only those`
    : undefined;
}

/** A pattern with a wildcard does not bring back a retired application. */
export const namedExactly = (only: readonly string[] | undefined) => {
  const names = new Set(only);
  return (scenario: NamespacedName): boolean =>
    names.has(scenarioKeyOf(scenario)) || names.has(scenario.name);
};

function whyAddOnIsLeftOut({ kind }: GroupRequest, scenario: ScenarioObject): string | undefined {
  if (kind !== 'Failback' && isProvided(scenario)) {
    const state = (scenario.status.feasibility?.notes ?? []).map(({ object }) => object);
    const warning =
      state.length === 0 ? '' : `. Copy what it needs of ${firstFew(state, 5)}: see status.feasibility.notes`;
    return `the recovery region has its own installation of this add-on, and keeps its settings${warning}`;
  }
  return kind === 'Test' &&
    (scenario.status.platform?.addOn !== undefined ||
      specOf(scenario).resources.namespaces.every(isSystemNamespace))
    ? 'it is an add-on, whose controllers cannot run in isolation'
    : undefined;
}

/** Divides the selected scenarios into one owner for each application, and the others. */
export function selectOwners(
  request: GroupRequest,
  scenarios: readonly ScenarioObject[],
): { readonly owners: readonly ScenarioObject[]; readonly leftOut: readonly LeftOutScenario[] } {
  const { only, except = [], matchLabels = {} } = request.group;
  const { recoveryPoint = 'latest' } = request;
  const isNamed = namedExactly(only);
  const selected = scenarios
    .filter(isInScope(request))
    .filter(
      (scenario) =>
        (only?.some(isNamedBy(scenario)) ?? (!specOf(scenario).suspend || isRetired(scenario))) &&
        !except.some(isNamedBy(scenario)) &&
        matches({ matchLabels }, scenario.labels ?? {}),
    );
  const retirementOf = (scenario: ScenarioObject): NotOwner | undefined => {
    const { ownership } = scenario.status;
    const wasRunning = Date.parse(ownership?.since ?? '') > Date.parse(recoveryPoint);
    const isWanted =
      isNamed(scenario) ||
      ((request.includeDeleted === true || wasRunning) && ownership?.state === 'NamespaceDeleted');
    return isRetired(scenario) && !isWanted ? ownership : undefined;
  };
  const duplicates = duplicatesAmong(selected.filter((scenario) => retirementOf(scenario) === undefined));
  const causeOf = (scenario: ScenarioObject): LeftOutScenario | undefined => {
    const cause = retirementOf(scenario) ?? duplicates.get(scenario);
    const key = scenarioKeyOf(scenario);
    if (cause !== undefined)
      return { key, message: describeSince(cause), isDeleted: cause.state === 'NamespaceDeleted' };
    if (isNamed(scenario)) return undefined;
    const addOn = whyAddOnIsLeftOut(request, scenario);
    if (addOn !== undefined) return { key, message: addOn, isDeleted: false };
    const message = whyTooNew(scenario, recoveryPoint);
    return message === undefined ? undefined : { key, message, isDeleted: false, isTooNew: true };
  };
  const due = selected.filter((scenario) => isDueFor(request, scenario));
  return {
    owners: due
      .filter((scenario) => causeOf(scenario) === undefined)
      .map((scenario) => asOf(scenario, recoveryPoint)),
    leftOut: due.flatMap((scenario) => causeOf(scenario) ?? []),
  };
}

/** Scenarios that have already arrived are left out, so repeating a request continues it. */
export const groupMembers = (
  request: GroupRequest,
  scenarios: readonly ScenarioObject[],
): readonly Ordered[] => orderScenarios(selectOwners(request, scenarios).owners);

export function isDueFor(
  { kind, group: { region } }: Pick<GroupRequest, 'kind' | 'group'>,
  scenario: ScenarioObject,
): boolean {
  const [active, primary] = [activeRegionOf(scenario), specOf(scenario).source.region];
  if (kind === 'Failback') return active !== primary && (region === active || region === primary);
  const { placement } = scenario.status;
  const isUnfinished =
    placement !== undefined && placement.state !== 'Whole' && placement.left?.region === region;
  return active === region || (kind === 'Failover' && isUnfinished);
}

export function groupSteps(kind: GroupRequest['kind'], members: readonly Ordered[]): readonly StepStatus[] {
  const byKey = new Map(members.map((member) => [member.key, member]));
  const required = (member: Ordered): readonly string[] =>
    isPlannedMove(kind) ? member.after : requiredBefore(member, (key) => byKey.get(key));
  return [
    pendingStep('Prepare'),
    ...members.map((member) => ({
      ...pendingStep('Scenario', member.key),
      needs: [PREPARE, ...required(member).map(stepIdOf)],
    })),
    ...(kind === 'Test' ? [pendingStep('Cleanup')] : []),
  ];
}

/** Its dependencies are ready, and it waits for a slot. */
export const isQueuedMember = ({ kind, phase, appliedAt }: StepStatus): boolean =>
  kind === 'Scenario' && phase === 'Running' && appliedAt === undefined;

/** @returns the keys of the scenarios whose executions are to be created now */
export function dueMembers(
  steps: readonly StepStatus[],
  order: ReadonlyMap<string, Ordered>,
  { kind, group: { atOnce = DEFAULT_AT_ONCE } }: Pick<GroupRequest, 'kind' | 'group'>,
  now: Instant,
): ReadonlySet<string> {
  const open = steps.filter((step) => step.kind === 'Scenario' && isOpen(step));
  const busy = open.filter(
    ({ appliedAt }) => appliedAt !== undefined && now - Date.parse(appliedAt) < slotTimeOf(kind),
  ).length;
  const due = new Set<string>();
  const fitting: string[] = [];
  const earlier = new Map<string, StepStatus>();
  for (const step of open) {
    const key = subjectOf(step);
    const { scenario, cycle = [key], after = [] } = order.get(key) ?? {};
    const fits = scenario === undefined || !lacksRoom(scenario);
    // One that does not fit would take the nodes of those before it.
    const mayStart = isQueuedMember(step) && (fits || fitting.every((other) => cycle.includes(other)));
    // The order may have changed since the plan, so only earlier steps are awaited.
    const awaitsPlatform =
      kind === 'Failover' && after.some((other) => isAwaited(earlier.get(other), step, now));
    earlier.set(key, step);
    if (mayStart && !awaitsPlatform && busy + due.size < atOnce) for (const member of cycle) due.add(member);
    if (fits) fitting.push(key);
  }
  return due;
}

const MAX_REPROTECTION_DELAY = minutes(10);

/**
 * Whether the group that has recovered a scenario is busy starting others. Protecting an application again takes
 * several times the requests of its failover, so it would keep those down for longer.
 */
export function isStartingOthers(
  key: string,
  { phase, startedAt = '', steps = [] }: DRExecutionStatus,
  now: Instant,
): boolean {
  return (
    phase === 'Running' &&
    now - Date.parse(startedAt) < MAX_REPROTECTION_DELAY &&
    steps.some((step) => subjectOf(step) === key) &&
    steps.some(({ appliedAt = '' }) => now - Date.parse(appliedAt) < 2 * SLOT_TIME)
  );
}

/** The same for failovers without a group, such as the automatic ones of a region, which wait for each other's slots. */
export const isStartingAlone = (execution: KubeObject, now: Instant): boolean =>
  at(execution, 'spec', 'kind') === 'Failover' &&
  at(execution, 'status', 'phase') === 'Running' &&
  now - Date.parse(execution.metadata.creationTimestamp ?? '') < MAX_REPROTECTION_DELAY &&
  now - Date.parse(textAt(execution, 'status', 'startedAt') ?? '') < 2 * SLOT_TIME;

/** An add-on that is still waiting for its own dependencies may never start, so that wait is limited too. */
function isAwaited(addOn: StepStatus | undefined, waiting: StepStatus, now: Instant): boolean {
  if (addOn === undefined) return false;
  const since = addOn.phase === 'Pending' ? waiting.startedAt : addOn.appliedAt;
  return since === undefined || now - Date.parse(since) < MAX_PLATFORM_WAIT;
}

/**
 * Returns the namespaces of a joint test that a member's execution may name: those of its own team, and those that the
 * application or its scenario already names. Its team can read that execution.
 */
export function knownNamespaces(member: ScenarioObject, tested: readonly ScenarioObject[]): string[] {
  const named = new Set([
    ...(member.status.calls ?? []).map(({ namespace }) => namespace),
    ...(specOf(member).verification.allowEgress ?? []).map(({ service }) => service?.split('/')[0]),
  ]);
  const known = tested.flatMap((other) =>
    currentNamespaces(other).filter((name) => other.namespace === member.namespace || named.has(name)),
  );
  return [...new Set(known)];
}

// Predicts when each scenario of a group starts and is ready, for previews and for the group's journal.

/** Since the start of the group. */
interface Times {
  readonly startMillis: Millis;
  readonly readyMillis: Millis;
}

/**
 * The operator's own work for one execution, as measured by `make bench NAME=cluster`: admission, fences, status and report.
 * It has one thread, so executions that start together delay each other.
 */
const OPERATOR_TIME = millis(500);

export function durationOf(
  scenario: ScenarioObject,
  kind: GroupRequest['kind'],
  figure: `predictedP${50 | 95}Millis` = 'predictedP50Millis',
): number {
  const downtime = isPlannedMove(kind) ? predictDowntime(scenario.status, specOf(scenario)) : undefined;
  return downtime === undefined ? (scenario.status.rto?.[figure] ?? 0) : downtime.capture + downtime.restore;
}

/** Simulates the group: each free slot goes to the first scenario whose dependencies are ready. */
export function predictSchedule(
  members: readonly Ordered[],
  { kind, group: { atOnce = DEFAULT_AT_ONCE } }: GroupRequest,
): ReadonlyMap<string, Times> {
  const schedule = new Map<string, Times>();
  const slots = Array.from({ length: atOnce }, () => 0);
  const waiting = [...members];
  const possibleAt = ({ after }: Ordered): number =>
    Math.max(0, ...after.map((key) => schedule.get(key)?.readyMillis ?? Infinity));
  while (waiting.length > 0) {
    const free = Math.min(...slots);
    const start = waiting.some((one) => possibleAt(one) <= free)
      ? free
      : Math.min(...waiting.map(possibleAt));
    const together =
      slots.filter((until) => until > start).length +
      waiting.filter((one) => possibleAt(one) <= start).length;
    const next = waiting.findIndex((one) => possibleAt(one) <= start);
    for (const { key, scenario } of waiting.splice(next, 1)) {
      const duration = Math.round(durationOf(scenario, kind)) + Math.min(together, atOnce) * OPERATOR_TIME;
      schedule.set(key, { startMillis: millis(start), readyMillis: millis(start + duration) });
      slots[slots.indexOf(free)] = start + Math.min(duration, slotTimeOf(kind));
    }
  }
  return schedule;
}

const stepIdOf = (key: string): string => pendingStep('Scenario', key).id;

/** Records the prediction, which cannot be computed afterwards: each execution changes the forecast of its scenario. */
export function withPredictions(
  steps: readonly StepStatus[],
  members: readonly Ordered[],
  request: GroupRequest,
): readonly StepStatus[] {
  const schedule = predictSchedule(members, request);
  const byStep = new Map(members.map((member) => [stepIdOf(member.key), member]));
  return steps.map((step) => {
    const member = byStep.get(step.id);
    const times = member && schedule.get(member.key);
    if (member === undefined || times === undefined) return step;
    const alsoAfter = member.after.filter((key) => step.needs?.includes(stepIdOf(key)) !== true);
    return { ...step, predicted: { ...times, ...(alsoAfter.length > 0 && { alsoAfter }) } };
  });
}
