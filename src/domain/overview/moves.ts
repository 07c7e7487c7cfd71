/** Rules for a scenario that is moved on purpose, and for what any move leaves to be settled. Pure. */
import { findCondition } from '../conditions.ts';
import { isPlannedMove } from '../execution/move-kinds.ts';
import { isGoingBack, wasGivenUp, wentBack } from '../execution/went-back.ts';
import { conditionOf, hasReason, type Rule } from './assessment.ts';
import { onItsWay, underWay } from './down.ts';
import { activeRegionOf, isLost, isMoved, type ScenarioObject } from './facts.ts';

export const moving: Rule = ({ running, active }) => {
  if (running === undefined || !isPlannedMove(running.spec.kind)) return undefined;
  // It will be refused, and must not hide that a failover is needed.
  if (running.status.phase !== 'Running' && isLost(active)) return undefined;
  if (isGoingBack(running.status)) return underWay(running, `${running.spec.kind} goes back`);
  return onItsWay(running, running.spec.kind === 'Failback' ? 'Failing back' : 'Switching over');
};

export const placeInDoubt: Rule = (facts) => {
  const { scenario, active } = facts;
  const fenced = conditionOf(facts, 'Fenced');
  if (fenced === undefined || !hasReason(fenced, 'PersonDecides', 'GateClosed')) return undefined;
  // A failover brings its data along, which opening the other region does not.
  if (isLost(active) && !isMoved(scenario)) return undefined;
  return {
    urgency: 'Act',
    state: hasReason(fenced, 'GateClosed') ? 'Down, its region is closed' : 'Waits for your decision',
    why: fenced.message,
    next: towardsFence(scenario),
  };
};

export const movedInPart: Rule = ({ failed }) =>
  failed?.status.phase === 'Failed' && isPlannedMove(failed.spec.kind) && !wasGivenUp(failed.status)
    ? {
        urgency: 'Act',
        state: `${failed.spec.kind} failed`,
        why: `${failed.name}: ${failed.status.message ?? 'it failed'}`,
        next: `mend what its failed steps name, then delete DRExecution ${failed.name}`,
        execution: failed.name,
      }
    : undefined;

export const moved: Rule = ({ scenario }) =>
  isMoved(scenario)
    ? {
        urgency: 'Moved',
        state: scenario.status.placement?.departure?.lossless === true ? 'Moved' : 'Failed over',
        why: `runs in ${activeRegionOf(scenario)} and is not protected there`,
        next: towardsProtection(scenario),
      }
    : undefined;

/** Nothing is wrong with it, but somebody believes it elsewhere. */
export const stayed: Rule = ({ failed }) =>
  failed !== undefined && wentBack(failed.status)
    ? {
        urgency: 'Fine',
        state: 'Protected',
        why: `${failed.spec.kind} ${failed.name} was given up: it runs where it was`,
        execution: failed.name,
      }
    : undefined;

/** What a person does about a condition Fenced that is False. */
export function towardsFence({ namespace, name, status }: ScenarioObject): string {
  const fenced = findCondition(status.conditions ?? [], 'Fenced');
  const open = `say where it is to run: kubectl dr open ${name} REGION -n ${namespace}`;
  if (hasReason(fenced, 'PersonDecides')) return open;
  if (hasReason(fenced, 'GateClosed')) return `remove what keeps it closed, or ${open}`;
  const left = status.placement?.left?.region ?? 'the region that it left';
  return hasReason(fenced, 'RegionSilent')
    ? `bring ${left} back, and keep users away from it until it is closed`
    : `wait until ${left} is closed`;
}

/** What a person does about a scenario that is not protected where it has moved to. */
export function towardsProtection(scenario: ScenarioObject): string {
  const { conditions = [] } = scenario.status;
  const [closable, fenced] = ['Closable', 'Fenced'].map((type) => findCondition(conditions, type));
  if (fenced === undefined || closable?.status === 'False' || hasReason(fenced, 'NotFenced'))
    return 'protect it there: swap source and recovery in its spec';
  if (scenario.spec.failover.reprotect === 'Manual')
    return 'protect it there: set failover.reprotect to Automatic';
  return fenced.status === 'True'
    ? 'finish its failover, if not all came up; then copying turns round by itself'
    : `${towardsFence(scenario)}; then copying turns round by itself`;
}
