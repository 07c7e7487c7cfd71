/**
 * Assesses a scenario for the CLI and the console: one state, its cause and the next action. The first rule that
 * matches wins, so `RULES` is ordered by what the user needs to know first. Pure.
 */

import type { FencingStateName } from '../../api/v1alpha1/placement.ts';
import { firstFew } from '../base/first-few.ts';
import { elapsed, formatDuration, fromRfc3339, millis, minutes } from '../base/time.ts';
import { fencingStateOf } from '../fencing/state.ts';
import { type Gap } from '../protection/verdict.ts';
import { directionOf, isLost, isReversed, type ScenarioFacts, specOf } from '../scenario/facts.ts';
import { describeSince, OWNERSHIP_STATES } from '../scenario/ownership-states.ts';
import { type Assessment, conditionOf, hasReason, type Rule } from './assessment.ts';
import { ATTENTION, type Attention, assessmentOf, CONFIRMATION_REQUIRED, conditionFor } from './attention.ts';
import {
  activeRegionUnclear,
  fencingAdvice,
  moved,
  moveRolledBack,
  moving,
  plannedMoveFailed,
} from './moves.ts';
import { outageOf, type RegionRole, roleBehind } from './outage.ts';
import { assessRunningExecution, failingOver, regionDown, sourceUnavailable } from './outage-rules.ts';
import { describeReturn } from './returned-region.ts';
import { gapsOf } from './scenario-verdict.ts';

const MAX_LISTED_POINTS = 5;
export const MAX_DR_TEST_AGE = minutes(30 * 24 * 60);

const reported =
  (attention: Attention): Rule =>
  ({ scenario }) => {
    const condition = conditionFor(attention, scenario.status.conditions);
    return condition && { ...assessmentOf(attention), why: condition.message };
  };

/** Attributes a rule's result to the outage of the region with that role. Default: of the one that stops captures. */
const inOutage =
  (rule: Rule, role?: RegionRole): Rule =>
  (facts) => {
    const assessment = rule(facts);
    const outage = assessment && outageOf(facts, role ?? roleBehind(conditionOf(facts, 'Replicated')));
    return assessment && outage !== undefined ? { ...assessment, outage } : assessment;
  };

/** The message already ends with the remedy, so `next` is not set. */
const restoreIncomplete: Rule = ({ scenario }) => {
  const why = scenario.status.unsettledRestore?.obstacle;
  return why === undefined ? undefined : { ...assessmentOf(ATTENTION.restoreIncomplete), why };
};

const pointsMissing: Rule = ({ scenario: { namespace, status } }) => {
  const names = (status.missingPoints ?? []).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return {
    ...CONFIRMATION_REQUIRED,
    why: `recovery points are missing from the store: ${firstFew(names, MAX_LISTED_POINTS)}`,
    next: `restore their files. If they are permanently lost, delete their remaining data with: kubectl -n ${namespace} delete recoverypoint ${names.slice(0, MAX_LISTED_POINTS).join(' ')}`,
  };
};

/** It precedes the rules for an outage, which would advise a failover. */
const notOwner: Rule = (facts) => {
  const { active, scenario } = facts;
  const { ownership } = scenario.status;
  // A scenario that lacks a current point is a duplicate for that reason, which a later rule explains.
  const isBehind = !isLost(active) && conditionOf(facts, 'Protected')?.status !== 'True';
  if (ownership === undefined || (ownership.state === 'Duplicate' && isBehind)) return undefined;
  const { label, remedy } = OWNERSHIP_STATES[ownership.state];
  const isUndecided = ownership.state === 'Blocked' || ownership.state === 'NamespaceDeleted';
  const urgency = isLost(active) ? 'Act' : 'Broken';
  return {
    urgency: isUndecided ? urgency : 'Look',
    state: label,
    why: describeSince(ownership),
    next: remedy,
  };
};

/**
 * If the scenario has a recovery point, a failed region takes precedence over the suspension. A later rule explains a
 * rejected edit of `spec.suspend`.
 */
const suspended: Rule = ({ active, scenario }) =>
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

const recoveryLost: Rule = (facts) => {
  const { recovery, scenario } = facts;
  // A region without probes is never marked Failed, and stays Unreachable.
  const gap = gapsOf(facts).find(({ kind }) => kind === 'RecoveryRegionLost');
  if (!isLost(recovery) && gap === undefined) return undefined;
  const state = {
    urgency: 'Look',
    state: 'Running, not protected',
    jsonState: 'Runs, not protected',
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
    conditionOf(facts, 'Protected')?.status === 'True' &&
    !gapsOf(facts).some(({ kind }) => kind === 'Expired')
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
};

const UNFENCED: readonly FencingStateName[] = [
  'PreviousUnreachable',
  'Unfenceable',
  'FormerRegionUnfenced',
  'NodesUnconfirmed',
  'PodsIsolated',
  'StandbyPending',
];

const splitBrainRisk: Rule = (facts) => {
  const fenced = fencingStateOf(facts.scenario.status);
  const { left, closedAt } = facts.scenario.status.placement ?? {};
  // Replication may have been reversed during the outage, before that region could be fenced.
  const isStopping = fenced?.kind === 'InProgress' && left !== undefined && closedAt === undefined;
  if (fenced === undefined || !(isStopping || UNFENCED.includes(fenced.kind))) return undefined;
  const outage = outageOf(facts, roleBehind(conditionOf(facts, 'Fenced')));
  return { ...assessmentOf(ATTENTION.splitBrainRisk), why: fenced.message, ...(outage && { outage }) };
};

/** The previous region was fenced once, but a later check has failed or has more to do. */
const fencingIncomplete: Rule = ({ scenario: { status } }) => {
  const fenced = fencingStateOf(status);
  return fenced?.kind === 'InProgress' && status.placement?.left !== undefined
    ? { urgency: 'Look', state: 'Fencing incomplete', why: fenced.message }
    : undefined;
};

const noPointYet: Rule = (facts) => {
  const { recoveryPoint, replication } = facts.scenario.status;
  if (recoveryPoint !== undefined) return undefined;
  const replicated = conditionOf(facts, 'Replicated');
  // While the next capture is held, the condition reports only that, which would hide the earlier failures.
  const hasFailed = replicated?.status === 'False' || (replication?.consecutiveFailures ?? 0) > 0;
  return hasFailed
    ? {
        urgency: 'Broken',
        state: 'No recovery point',
        why: replicated?.message ?? 'no capture has succeeded',
        next: 'fix the cause; captures are retried automatically',
      }
    : {
        urgency: 'Busy',
        state: 'Initializing',
        jsonState: 'Being set up',
        why:
          replicated?.status === 'Unknown'
            ? `the first recovery point is pending: ${replicated.message}`
            : 'the first recovery point is being created',
      };
};

const rpoExceeded: Rule = (facts) => {
  const protection = conditionOf(facts, 'Protected');
  if (protection?.status !== 'False') return undefined;
  const replicated = conditionOf(facts, 'Replicated');
  const why =
    replicated === undefined || replicated.status === 'True' ? protection.message : replicated.message;
  const tooShort = facts.scenario.status.feasibility?.findings.find(({ reason }) => reason === 'RPOTooShort');
  return {
    urgency: 'Broken',
    state: 'RPO exceeded',
    jsonState: 'RPO not held',
    why,
    next:
      replicated?.status === 'True' && tooShort !== undefined
        ? `captures succeed, but too rarely for this RPO: ${tooShort.remedy}`
        : 'fix the problem that blocks replication',
  };
};

const notFeasible: Rule = (facts) => {
  const feasible = conditionOf(facts, 'Feasible');
  if (feasible?.status !== 'False') return undefined;
  const remedy = facts.scenario.status.feasibility?.findings[0]?.remedy ?? 'see status.feasibility';
  return {
    urgency: 'Broken',
    state: 'Preflight checks failed',
    jsonState: 'Would not recover as agreed',
    why: feasible.message,
    next: remedy,
  };
};

const testOrRestoreRunning: Rule = ({ running }) =>
  running &&
  assessRunningExecution(running, running.spec.kind === 'Test' ? 'Being tested' : 'Being restored');

const NOT_VERIFIED = { urgency: 'Look', state: 'Data not verified' } as const;

/** The messages already end with the remedy. Other rules explain the gaps that are not listed. */
const GAP_STATES: Partial<Record<Gap['kind'], Assessment>> = {
  NoStandby: { urgency: 'Look', state: 'Backed up, no standby' },
  WrongCluster: { urgency: 'Broken', state: 'Wrong cluster' },
  PermissionMissing: { urgency: 'Broken', state: 'Permission missing' },
  StoreUnreachable: { urgency: 'Broken', state: 'Store unreachable' },
  Expired: { urgency: 'Broken', state: 'RPO exceeded', jsonState: 'RPO not held' },
  UnmetNeeds: {
    urgency: 'Broken',
    state: 'Recovery point incomplete',
    next: 'fix the cause, or list the object in spec.resources.exclude if the recovery region has its own',
  },
  DataNotCopied: { urgency: 'Broken', state: 'Data not copied' },
  RestoreUnsettled: { urgency: 'Look', state: 'Restore not captured' },
  PointIncomplete: NOT_VERIFIED,
  NoBucket: { urgency: 'Broken', state: 'No bucket' },
  KeyNotSaved: { urgency: 'Look', state: 'Recovery key not saved' },
  WeakerThanPolicy: { urgency: 'Look', state: 'Weaker than its policy' },
  RestoreFailed: { urgency: 'Broken', state: 'Data restore failed' },
  VolumeDataDamaged: assessmentOf(ATTENTION.dataDamaged),
  VolumeDataStale: { urgency: 'Broken', state: 'Data out of date' },
  RestoreNotVerified: NOT_VERIFIED,
  CheckOverdue: NOT_VERIFIED,
  LiveCopyNotAllowed: NOT_VERIFIED,
  DatabaseNotFlushed: NOT_VERIFIED,
  DatabaseNotPrepared: NOT_VERIFIED,
};

const assessGap = ({ kind, message }: Gap): Assessment => ({
  ...(GAP_STATES[kind] ?? { urgency: 'Look', state: 'Protection unconfirmed' }),
  why: message,
});

const withGap =
  (...kinds: readonly Gap['kind'][]): Rule =>
  (facts) => {
    const gap = gapsOf(facts).find(({ kind }) => kinds.includes(kind));
    return gap && assessGap(gap);
  };

/** No scenario gets past this rule with a gap, except that it has no standby. */
const notProtected: Rule = (facts) => {
  const gaps = gapsOf(facts).filter(({ kind }) => kind !== 'NoStandby');
  const gap = gaps.find(({ kind }) => GAP_STATES[kind]?.urgency === 'Broken') ?? gaps[0];
  const uncopied = reported(ATTENTION.volumeDataNotCopied)(facts);
  // Without a gap, the user has excluded those PVCs.
  if (gap === undefined)
    return uncopied && { ...uncopied, next: 'if you need their data, stop excluding these PVCs' };
  return (gap.kind === 'VolumeDataNotCopied' ? uncopied : undefined) ?? assessGap(gap);
};

const notTested: Rule = (facts) => {
  const { proven } = facts.scenario.status;
  const next = { next: 'run a DR test', remedy: 'Test' } as const;
  const condition = conditionOf(facts, 'Proven');
  if (proven !== undefined && hasReason(condition, 'NeverProven'))
    return { urgency: 'Look', state: 'Never tested', why: condition?.message ?? '', ...next };
  const at = fromRfc3339(proven?.at ?? '');
  if (at === undefined)
    return { urgency: 'Look', state: 'Never tested', why: 'no DR test has succeeded yet', ...next };
  const age = elapsed(at, facts.now);
  if (age <= MAX_DR_TEST_AGE && !hasReason(condition, 'ProofTooOld')) return undefined;
  return {
    urgency: 'Look',
    state: 'Test overdue',
    why: `the last successful DR test was ${formatAge(age)} ago`,
    ...next,
  };
};

const formatAge = (age: number): string =>
  age < 86_400_000 ? formatDuration(millis(age)) : `${Math.floor(age / 86_400_000)}d`;

const RULES: readonly Rule[] = [
  inOutage(failingOver, 'active'),
  moving,
  activeRegionUnclear,
  notOwner,
  suspended,
  inOutage(regionDown, 'active'),
  inOutage(sourceUnavailable, 'active'),
  plannedMoveFailed,
  inOutage(moved, 'previous'),
  reported(ATTENTION.databaseLocked),
  withGap('WrongCluster'),
  restoreIncomplete,
  reported(ATTENTION.confirmationRequired),
  reported(ATTENTION.notAccepted),
  inOutage(recoveryLost, 'recovery'),
  inOutage(noPointYet),
  reported(ATTENTION.keyMissing),
  inOutage(rpoExceeded),
  reported(ATTENTION.protectionUnknown),
  withGap('Expired', 'UnmetNeeds'),
  // Without a current recovery point, the remains of a missing one may be the last copy of the data.
  pointsMissing,
  notFeasible,
  reported(ATTENTION.dnsNotReady),
  // A running DR test takes precedence over a failed one, whose remedy is to test again.
  testOrRestoreRunning,
  reported(ATTENTION.databaseUnhealthy),
  reported(ATTENTION.testFailed),
  splitBrainRisk,
  notProtected,
  fencingIncomplete,
  reported(ATTENTION.retentionIgnored),
  reported(ATTENTION.moveRecordUnusable),
  reported(ATTENTION.testIncomplete),
  reported(ATTENTION.testRanNoPods),
  reported(ATTENTION.pruneFailed),
  withGap('NoStandby'),
  notTested,
  moveRolledBack,
];

export function assess(facts: ScenarioFacts): Assessment {
  for (const rule of RULES) {
    const assessment = rule(facts);
    if (assessment !== undefined) return assessment;
  }
  return { urgency: 'Fine', state: 'Protected' };
}
