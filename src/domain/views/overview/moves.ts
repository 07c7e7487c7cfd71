/** Assessment rules for a planned move in progress, and for the state that any move leaves behind. Pure. */

import { findCondition } from '../../base/conditions.ts';
import { formatDuration } from '../../base/time.ts';
import { fencingStateOf } from '../../executions/fencing/state.ts';
import { describeLoss } from '../../executions/protection/loss.ts';
import { isPlannedMove } from '../../records/journal/plan-kind.ts';
import { isRollingBack, wasAborted, wasRolledBack } from '../../records/journal/rollback.ts';
import {
  activeRegionOf,
  isLost,
  isMoved,
  type ScenarioObject,
  specOf,
} from '../../records/scenario/facts.ts';
import { conditionOf, type Rule } from './assessment.ts';
import { lastFailoverResult, wasMovePlanned } from './figures.ts';
import { assessRunningExecution, assessRunningMove } from './outage-rules.ts';

export const moving: Rule = ({ running, active }) => {
  if (running === undefined || !isPlannedMove(running.spec.kind)) return undefined;
  // The operator will refuse this move, and it must not hide that a failover is needed.
  if (running.status.phase !== 'Running' && isLost(active)) return undefined;
  if (isRollingBack(running.status))
    return assessRunningExecution(running, `${running.spec.kind} rolling back`);
  return assessRunningMove(running, running.spec.kind === 'Failback' ? 'Failing back' : 'Switching over');
};

export const activeRegionUnclear: Rule = (facts) => {
  const { scenario, active } = facts;
  const fenced = fencingStateOf(scenario.status);
  if (fenced?.kind !== 'Undecided' && fenced?.kind !== 'ActiveFenced') return undefined;
  // Recommend a failover instead: it restores the data, and activating the other region does not.
  if (isLost(active) && !isMoved(scenario)) return undefined;
  return {
    urgency: 'Act',
    state: fenced.kind === 'Undecided' ? 'Active region unclear' : 'Down, active region fenced',
    notifies: fenced.kind === 'Undecided',
    why: fenced.message,
    next: fencingAdvice(scenario),
  };
};

export const plannedMoveFailed: Rule = ({ failed }) =>
  failed?.status.phase === 'Failed' && isPlannedMove(failed.spec.kind) && !wasAborted(failed.status)
    ? {
        urgency: 'Act',
        state: `${failed.spec.kind} failed`,
        why: `${failed.name}: ${failed.status.message ?? 'failed'}`,
        next: `fix the errors in the failed steps, then delete DRExecution ${failed.name}`,
        execution: failed.name,
      }
    : undefined;

export const moved: Rule = (facts) => {
  const { scenario } = facts;
  if (!isMoved(scenario)) return undefined;
  const move = wasMovePlanned(scenario.status) ? 'Moved' : 'Failed over';
  const result = lastFailoverResult(facts);
  const lastFailover =
    result === undefined
      ? ''
      : ` (last failover: lost ${describeLoss(result.loss)}, ${formatDuration(result.recoveryMillis)} to recover)`;
  // The reversal waits for fencing, whose errors may need a person.
  const fenced = fencingStateOf(scenario.status);
  const fencing = fenced?.kind === 'InProgress' ? `. Fencing is not complete: ${fenced.message}` : '';
  const isPartial = scenario.status.placement?.state === 'Partial';
  const failed = isPartial && facts.failed?.status.steps?.find(({ phase }) => phase === 'Failed');
  const cause = failed ? `. The step ${failed.id} failed: ${failed.message}` : '';
  return {
    urgency: 'Moved',
    state: `${move}, not protected`,
    why: `nothing is replicated from ${activeRegionOf(scenario)}: if it fails, all changes made there are lost${lastFailover}${cause}${fencing}`,
    next: reprotectionAdvice(scenario),
    // Otherwise replication is reversed within seconds.
    notifies: specOf(scenario).failover.reprotect === 'Manual' || isPartial,
    cause: conditionOf(facts, 'Fenced')?.reason,
  };
};

/** The scenario is healthy, but the user who started the move may assume that it runs in the other region. */
export const moveRolledBack: Rule = ({ failed }) =>
  failed !== undefined && wasRolledBack(failed.status)
    ? {
        urgency: 'Fine',
        state: 'Protected',
        why: `${failed.spec.kind} ${failed.name} was rolled back: the application still runs in its original region${failed.status.report === undefined ? '' : `. ${failed.status.report.warnings[0]}`}`,
        execution: failed.name,
      }
    : undefined;

/** The next action when the Fenced condition is False. */
export function fencingAdvice({ namespace, name, status }: ScenarioObject): string {
  const fenced = fencingStateOf(status);
  const open = `choose the active region: kubectl dr open ${name} REGION -n ${namespace}`;
  if (fenced?.kind === 'Undecided') return open;
  if (fenced?.kind === 'ActiveFenced') return `fix the problem that keeps the region fenced, or ${open}`;
  const left = status.placement?.left?.region ?? 'the previous region';
  if (fenced?.kind === 'Unfenceable')
    return `apply the fix in the Fenced condition, and block traffic to ${left} until it is fenced`;
  return fenced?.kind === 'PreviousUnreachable'
    ? `bring ${left} back, and block traffic to it until it is fenced`
    : `wait until ${left} is fenced, and fix any error that delays it`;
}

/** The next action for a scenario that is not protected in the region it moved to. */
function reprotectionAdvice(scenario: ScenarioObject): string {
  const fenced = fencingStateOf(scenario.status);
  const accepted = findCondition(scenario.status.conditions, 'Accepted');
  const rejection = accepted?.status === 'False' ? `, and correct the spec: ${accepted.message}` : '';
  if (fenced === undefined)
    return `swap source and recovery in the spec to protect the application again${rejection}`;
  if (specOf(scenario).failover.reprotect === 'Manual')
    return `set failover.reprotect to Automatic to protect the application again${rejection}`;
  // Replication is reversed without waiting for a region that cannot be fenced yet.
  if (fenced.kind === 'PreviousUnreachable' || fenced.kind === 'Unfenceable') return fencingAdvice(scenario);
  return fenced.kind === 'Fenced' || fenced.kind === 'ChangesUnlisted'
    ? 'complete the failover if any workload did not start; replication is then reversed automatically'
    : `${fencingAdvice(scenario)}; replication is then reversed automatically`;
}
