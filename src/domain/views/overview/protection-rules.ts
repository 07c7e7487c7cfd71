/** Assessment rules for a scenario whose application runs, but may not be recoverable. Pure. */

import type { FencingStateName } from '../../../api/v1alpha1/placement.ts';
import { firstFew } from '../../base/first-few.ts';
import { elapsed, formatDuration, fromRfc3339, millis, minutes } from '../../base/time.ts';
import { fencingStateOf } from '../../executions/fencing/state.ts';
import type { Gap } from '../../executions/protection/verdict.ts';
import { directionOf, isLost, isReversed, type ScenarioFacts, specOf } from '../../records/scenario/facts.ts';
import { describeSince, OWNERSHIP_STATES } from '../../records/scenario/ownership-states.ts';
import { isPointUsable } from '../../records/scenario/summary-conditions.ts';
import { CONFIRMATION_REQUIRED, conditionOf, type Finding, hasReason, type Rule } from './assessment.ts';
import { fencingAdvice } from './moves.ts';
import { describeReturn } from './outage.ts';
import { assessRunningExecution } from './outage-rules.ts';

const MAX_LISTED_POINTS = 5;
export const MAX_DR_TEST_AGE = minutes(30 * 24 * 60);

export const pointsMissing: Rule = ({ scenario: { namespace, status } }) => {
  const names = (status.missingPoints ?? []).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return {
    ...CONFIRMATION_REQUIRED,
    why: `recovery points are missing from the store: ${firstFew(names, MAX_LISTED_POINTS)}`,
    next: `restore their files. If they are permanently lost, delete their remaining data with: kubectl -n ${namespace} delete recoverypoint ${names.slice(0, MAX_LISTED_POINTS).join(' ')}`,
  };
};

/** It precedes the rules for an outage, which would advise a failover. */
export const notOwner: Rule = (facts) => {
  const { active, scenario } = facts;
  const { ownership } = scenario.status;
  // A scenario that lacks a current point is a duplicate for that reason, which a later rule explains.
  const isBehind = !isLost(active) && !isPointUsable(conditionOf(facts, 'Protected'));
  if (ownership === undefined || (ownership.state === 'Duplicate' && isBehind)) return undefined;
  const { label, remedy } = OWNERSHIP_STATES[ownership.state];
  const isUndecided = ownership.state === 'Blocked' || ownership.state === 'NamespaceDeleted';
  const urgency = isLost(active) ? 'Act' : 'Broken';
  return {
    urgency: isUndecided ? urgency : 'Look',
    state: label,
    cause: ownership.state,
    why: describeSince(ownership),
    next: remedy,
  };
};

/**
 * If the scenario has a recovery point, a failed region takes precedence over the suspension. A later rule explains a
 * rejected edit of `spec.suspend`.
 */
export const suspended: Rule = ({ active, scenario }) =>
  scenario.spec.suspend &&
  specOf(scenario).suspend &&
  !(isLost(active) && scenario.status.recoveryPoint !== undefined)
    ? {
        urgency: 'Look',
        state: 'Suspended',
        why: 'replication is paused because spec.suspend is true',
        next: 'set spec.suspend to false to resume protection',
      }
    : undefined;

export function recoveryLost(facts: ScenarioFacts, gaps: readonly Gap[]): Finding | undefined {
  const { recovery, scenario } = facts;
  // A region without probes is never marked Failed, and stays Unreachable.
  const gap = gaps.find(({ kind }) => kind === 'RecoveryRegionLost');
  if (!isLost(recovery) && gap === undefined) return undefined;
  const awaitsRestore = hasReason(conditionOf(facts, 'VolumeDataProtected'), 'RestoreNotVerified');
  const state = {
    explains: awaitsRestore ? ['VolumeDataProtected'] : [],
    urgency: 'Look',
    state: 'Running, not protected',
  } as const;
  const returned = describeReturn(recovery, facts.now);
  if (returned !== undefined)
    return {
      ...state,
      why: `recovery region ${returned}`,
      next: 'wait; no automatic failover to it starts until then',
    };
  const { from, to } = directionOf(scenario);
  const replication =
    isPointUsable(conditionOf(facts, 'Protected')) && !gaps.some(({ kind }) => kind === 'Expired')
      ? 'the newest recovery point meets the RPO, but there is no region to fail over to'
      : 'there is no current recovery point, and no region to fail over to';
  const fencing =
    fencingStateOf(scenario.status)?.kind === 'PreviousUnreachable' ? `${fencingAdvice(scenario)}; ` : '';
  const edit = isReversed(scenario)
    ? `: set source.region to ${from} and recovery.region to the new one`
    : '';
  // Captures into the bucket continue during the outage, so their failure has a cause of its own.
  const replicated = conditionOf(facts, 'Replicated');
  const failure = hasReason(replicated, 'CaptureFailed') ? `; captures fail: ${replicated?.message}` : '';
  if (!isLost(recovery)) return { ...state, why: `${gap?.message}; ${replication}` };
  return {
    ...state,
    why: `recovery region ${to} is down; ${replication}${failure}`,
    next: `${fencing}if the outage lasts, choose another recovery region${edit}`,
  };
}

const UNFENCED: readonly FencingStateName[] = [
  'PreviousUnreachable',
  'Unfenceable',
  'FormerRegionUnfenced',
  'NodesUnconfirmed',
  'PodsIsolated',
  'StandbyPending',
];

export const splitBrainRisk: Rule = (facts) => {
  const fenced = fencingStateOf(facts.scenario.status);
  const { left, closedAt } = facts.scenario.status.placement ?? {};
  // Replication may have been reversed during the outage, before that region could be fenced.
  const isStopping = fenced?.kind === 'InProgress' && left !== undefined && closedAt === undefined;
  if (fenced === undefined || !(isStopping || UNFENCED.includes(fenced.kind))) return undefined;
  const needsUser = fenced.kind === 'PreviousUnreachable' || fenced.kind === 'Unfenceable';
  return {
    urgency: 'Look',
    severity: isStopping || fenced.kind === 'NodesUnconfirmed' ? 'Notice' : 'Error',
    state: 'Split-brain risk',
    why: fenced.message,
    ...(needsUser && { next: fencingAdvice(facts.scenario) }),
    notifies: !['InProgress', 'PreviousUnreachable', 'StandbyPending'].includes(fenced.kind),
  };
};

/** The previous region was fenced once, but a later check has failed or has more to do. */
export const fencingIncomplete: Rule = ({ scenario: { status } }) => {
  const fenced = fencingStateOf(status);
  return fenced?.kind === 'InProgress' && status.placement?.left !== undefined
    ? { urgency: 'Look', state: 'Fencing incomplete', why: fenced.message }
    : undefined;
};

/** A failed source has its own notification, and the other pauses are intended. */
const areCapturesHeld = (facts: ScenarioFacts): boolean =>
  hasReason(conditionOf(facts, 'Replicated'), 'SourceFailed', 'ExecutionRunning', 'Suspended');

export const noPointYet: Rule = (facts) => {
  const { recoveryPoint, replication } = facts.scenario.status;
  if (recoveryPoint !== undefined) return undefined;
  const replicated = conditionOf(facts, 'Replicated');
  // While the next capture is held, the condition reports only that, which would hide the earlier failures.
  const hasFailed = replicated?.status === 'False' || (replication?.consecutiveFailures ?? 0) > 0;
  const notifies = !areCapturesHeld(facts);
  return hasFailed
    ? {
        urgency: 'Broken',
        state: 'No recovery point',
        cause: replicated?.reason,
        why: replicated?.message ?? 'no capture has succeeded',
        next: 'fix the cause; captures are retried automatically',
        notifies,
      }
    : {
        urgency: 'Busy',
        state: 'Initializing',
        cause: replicated?.reason,
        notifies,
        why:
          replicated?.status === 'Unknown'
            ? `the first recovery point is pending: ${replicated.message}`
            : 'the first recovery point is being created',
      };
};

export const rpoExceeded: Rule = (facts) => {
  const protection = conditionOf(facts, 'Protected');
  if (protection?.status !== 'False' || isPointUsable(protection)) return undefined;
  const replicated = conditionOf(facts, 'Replicated');
  const why =
    replicated === undefined || replicated.status === 'True' ? protection.message : replicated.message;
  const tooShort = facts.scenario.status.feasibility?.findings.find(({ reason }) => reason === 'RPOTooShort');
  return {
    urgency: 'Broken',
    state: 'RPO exceeded',
    cause: replicated?.status === 'True' ? undefined : replicated?.reason,
    why,
    notifies: !areCapturesHeld(facts),
    next:
      replicated?.status === 'True' && tooShort !== undefined
        ? `captures succeed, but too rarely for this RPO: ${tooShort.remedy}`
        : 'fix the problem that blocks replication',
  };
};

export function notFeasible(facts: ScenarioFacts): Partial<Finding> | undefined {
  const feasible = conditionOf(facts, 'Feasible');
  const next = facts.scenario.status.feasibility?.findings[0]?.remedy ?? 'see status.feasibility';
  return feasible?.status === 'False' ? { why: feasible.message, next } : undefined;
}

export const testOrRestoreRunning: Rule = ({ running }) =>
  running &&
  assessRunningExecution(running, running.spec.kind === 'Test' ? 'Being tested' : 'Being restored');

export const notTested: Rule = (facts) => {
  const { proven } = facts.scenario.status;
  const next = { next: 'run a DR test', remedy: 'Test' } as const;
  const condition = conditionOf(facts, 'Proven');
  const never = { urgency: 'Look', state: 'Never tested', ...next } as const;
  if (proven !== undefined && hasReason(condition, 'NeverProven'))
    return { ...never, why: condition?.message ?? '' };
  const at = fromRfc3339(proven?.at);
  if (at === undefined) return { ...never, why: 'no DR test has succeeded yet' };
  const age = elapsed(at, facts.now);
  if (age <= MAX_DR_TEST_AGE && !hasReason(condition, 'TestTooOld')) return undefined;
  return {
    urgency: 'Look',
    state: 'Test overdue',
    ...(hasReason(condition, 'TestTooOld') && { severity: 'Warning' }),
    why: `the last successful DR test was ${formatAge(age)} ago`,
    ...next,
  };
};

const formatAge = (age: number): string =>
  age < 86_400_000 ? formatDuration(millis(age)) : `${Math.floor(age / 86_400_000)}d`;
