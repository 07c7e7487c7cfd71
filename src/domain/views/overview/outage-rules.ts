/** Assessment rules for a scenario whose region has failed or whose failover is in progress. Pure. */

import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { findCondition } from '../../base/conditions.ts';
import { firstFew } from '../../base/first-few.ts';
import { elapsed, formatDuration, fromRfc3339 } from '../../base/time.ts';
import { failoverPointUpTo, intactPointUpTo } from '../../data/points/last-good-data.ts';
import { describeOlderPoint } from '../../data/replicators/status.ts';
import { isFailoverBlocked } from '../../executions/admission/admit.ts';
import { lastResortPoint } from '../../executions/protection/verified-points.ts';
import { awaitsCutover } from '../../records/journal/plan-kind.ts';
import {
  activeRegionOf,
  directionOf,
  type ExecutionObject,
  isLost,
  isMoved,
  type ScenarioFacts,
  specOf,
} from '../../records/scenario/facts.ts';
import { observedProblem, SOURCE_LOST } from '../../records/scenario/observed-problems.ts';
import { type Assessment, conditionOf, hasReason, type Rule } from './assessment.ts';
import { timeToDecide } from './figures.ts';
import { describeReturn } from './outage.ts';

export const failingOver: Rule = ({ running }) =>
  running?.spec.kind === 'Failover' ? assessRunningMove(running, 'Failing over') : undefined;

/**
 * Assesses a move that has not ended, and that may be blocked until the user acts.
 * @param state the label to show once the move has started
 */
export function assessRunningMove(running: ExecutionObject, state: string): Assessment {
  const { status, name } = running;
  const admitted = findCondition(status.conditions, 'Admitted');
  const waitsFor = (reason: DRExecutionReason): boolean => admitted?.reason === reason;
  const blocked = { urgency: 'Act', why: status.message ?? name, execution: name } as const;
  if (status.phase !== 'Running' && waitsFor('WaitsForApproval'))
    return {
      ...blocked,
      state: 'Approval required',
      next: `approve ${name}`,
    };
  if (waitsFor('FailoversPerHour'))
    return {
      ...blocked,
      state: 'Down, hourly failover limit reached',
      next: `cancel ${name} and fail over manually, or wait until the limit allows it to start`,
    };
  if (running.spec.kind === 'Failover' && isFailoverBlocked(admitted))
    return {
      ...blocked,
      state: 'Down, failover blocked',
      next: waitsFor('StoreUnavailable')
        ? 'restore access to the store, unless the message offers a recovery point that does not need it'
        : 'fix the cause, or fail over manually to a recovery point of your choice',
    };
  const failed = (status.steps ?? []).filter(({ phase }) => phase === 'Failed').map(({ id }) => id);
  // DNS does not wait for a unit that is aside, such as a long Job.
  const steps = status.steps?.filter(({ aside }) => !aside);
  if (
    awaitsCutover({ ...status, steps }, running.spec.control) &&
    status.steps?.some(({ kind, phase }) => kind === 'DNS' && phase === 'Pending')
  )
    return {
      ...assessRunningExecution(running, state),
      ...(failed.length > 0 ? { state: `${state}, with failed steps` } : { state: 'DNS cutover required' }),
      urgency: 'Act',
      awaitsDns: true,
      why: `${name} waits for you to switch DNS${failed.length === 0 ? '' : `; failed: ${firstFew(failed, 3)}`}`,
      next: `check the application, then run: kubectl dr switch-dns ${name} -n ${running.namespace}`,
    };
  return failed.length === 0
    ? assessRunningExecution(running, state)
    : {
        urgency: 'Act',
        state: `${state}, with failed steps`,
        why: `failed: ${firstFew(failed, 3)}`,
        next: `check the errors in DRExecution ${name}; the other steps continue`,
        execution: name,
      };
}

/** @param state the label to show once the execution has started */
export function assessRunningExecution({ name, spec, status }: ExecutionObject, state: string): Assessment {
  const { phase = 'Pending', progress, message = 'queued' } = status;
  return {
    urgency: 'Busy',
    state: phase === 'Pending' ? `${spec.kind} pending` : state,
    why: progress === undefined ? `${name}: ${message}` : `${name}: ${progress} steps`,
    execution: name,
  };
}

export const regionDown: Rule = (facts) => {
  const { active, scenario } = facts;
  if (!isLost(active)) return undefined;
  const returned = describeReturn(active, facts.now);
  if (returned !== undefined)
    return (
      failoverFailed(facts) ?? {
        urgency: 'Look',
        state: 'Region recovering',
        why: returned,
        next: 'check the application there; a failover would lose its new writes',
      }
    );
  const region = activeRegionOf(scenario);
  if (isMoved(scenario))
    return {
      urgency: 'Act',
      state: 'Down after failover',
      why: `${region} is down, and the application was not protected after it moved there`,
      next: `bring ${region} back, or recover from the data that remains in ${directionOf(scenario).from}`,
    };
  if (scenario.status.recoveryPoint === undefined) {
    const [advice, failed] = [withoutCurrentPoint(facts), failedFailoverOf(facts)];
    return failed === undefined
      ? advice
      : { ...advice, why: `${advice.why}; failover ${describeFailure(failed)}`, execution: failed.name };
  }
  return failoverFailed(facts) ?? automaticFailoverStarting(facts) ?? manualFailoverRequired(facts);
};

/** Without a Failed verdict nothing starts automatically, and only the user can tell whether the application is down. */
export const sourceUnavailable: Rule = (facts) => {
  const { scenario } = facts;
  const available = observedProblem(scenario.status, ...SOURCE_LOST);
  if (available === undefined || scenario.status.recoveryPoint === undefined) return undefined;
  if (available.reason === 'SourceRejects')
    return { urgency: 'Broken', state: 'Source rejects the operator', why: available.message };
  return {
    urgency: 'Act',
    state: 'Source unreachable',
    why: available.message,
    next: `check whether ${activeRegionOf(scenario)} still serves users. If not, start the application in ${directionOf(scenario).to}: kubectl dr failover ${scenario.name} -n ${scenario.namespace}`,
    remedy: 'Failover',
  };
};

function withoutCurrentPoint({ scenario }: ScenarioFacts): Assessment {
  const [region, { to }] = [activeRegionOf(scenario), directionOf(scenario)];
  const history = lastResortPoint(scenario.status.recoveryPoints ?? [], to);
  return {
    urgency: 'Act',
    state: 'Down, no recovery point',
    ...(history === undefined
      ? {
          why: `${region} is down, and there is no verified recovery point`,
          next: `bring ${region} back, or name an unverified recovery point with --point. To list them: kubectl dr points ${scenario.name} -n ${scenario.namespace}`,
        }
      : {
          why: `${region} is down, and the only verified recovery points are from before a move or a change of store`,
          next: `bring ${region} back, or give up all writes since ${history.capturedAt}: kubectl dr failover ${scenario.name} -n ${scenario.namespace} --point ${history.name}`,
        }),
  };
}

/** A failover that started before this outage is unrelated to it. */
function failedFailoverOf({ active, failed }: ScenarioFacts): ScenarioFacts['failed'] {
  const lost = fromRfc3339(active?.status.failingSince);
  const started = fromRfc3339(failed?.status.startedAt);
  const isRelated = lost !== undefined && started !== undefined && elapsed(lost, started) >= 0;
  return failed?.spec.kind === 'Failover' && isRelated ? failed : undefined;
}

const describeFailure = ({ name, status }: ExecutionObject): string =>
  `${name}: ${status.message ?? 'failed'}`;

/** Checked before the AutomaticFailover condition, which reports FailoverStarted even if that failover failed. */
const failoverFailed: Rule = (facts) => {
  const failed = failedFailoverOf(facts);
  if (failed === undefined) return undefined;
  return {
    urgency: 'Act',
    state: 'Down, failover failed',
    why: describeFailure(failed),
    next: `fix the cause, then ${failoverAdvice(facts)}`,
    remedy: 'Failover',
    execution: failed.name,
  };
};

const automaticFailoverStarting: Rule = (facts) => {
  const automatic = conditionOf(facts, 'AutomaticFailover');
  return hasReason(automatic, 'Armed', 'FailoverStarted')
    ? {
        urgency: 'Busy',
        state: 'Down, failover starting',
        why: automatic?.message ?? '',
      }
    : undefined;
};

function manualFailoverRequired(facts: ScenarioFacts): Assessment {
  const blocker = automaticFailoverBlocker(facts);
  return {
    urgency: 'Act',
    state: blocker === undefined ? 'Down, failover required' : 'Down, automatic failover blocked',
    cause: facts.scenario.status.failoverDeniedBy,
    why: blocker ?? `${activeRegionOf(facts.scenario)} is down, and failover is manual`,
    next: failoverAdvice(facts),
    remedy: 'Failover',
  };
}

/** Why automatic failover is configured but has not started, for a scenario whose region has failed. */
export function automaticFailoverBlocker(facts: ScenarioFacts): string | undefined {
  const automatic = conditionOf(facts, 'AutomaticFailover');
  return hasReason(automatic, 'ManualMode', 'Armed', 'FailoverStarted') ? undefined : automatic?.message;
}

function failoverAdvice(facts: ScenarioFacts): string {
  const left = timeToDecide(facts);
  const inTime =
    left > 0 ? `within ${formatDuration(left)} to meet the RTO` : 'now: the RTO can no longer be met';
  return `fail over to ${directionOf(facts.scenario).to} ${inTime}${pointAdvice(facts)}`;
}

function pointAdvice({ scenario }: ScenarioFacts): string {
  const { status } = scenario;
  const { vanished, recoveryPoint, recoveryPoints = [] } = status;
  if (vanished?.point === undefined) return '';
  const before = failoverPointUpTo(vanished.point, recoveryPoints, status, directionOf(scenario).to);
  const besideReplicas = (name: string): string => {
    const point = recoveryPoints.find((one) => one.name === name);
    return point && describeOlderPoint(point, recoveryPoints, specOf(scenario), status.replicators)
      ? ' (replicators still get their newest data: accept that with --skip-preflight)'
      : '';
  };
  if (before !== undefined)
    return `; name a recovery point, because only ${before} has the deleted objects${besideReplicas(before)}`;
  const newest = recoveryPoint && intactPointUpTo(recoveryPoint.name, recoveryPoints);
  return newest === undefined
    ? `; name a recovery point: all are damaged in the store, but the pre-filled volumes may have ${recoveryPoint?.name ?? vanished.point}`
    : `; name a recovery point: those from before the deletion are damaged, and the newest intact one is ${newest}${besideReplicas(newest)}`;
}
