/** Rules for a scenario whose region is lost, and for one that is failed over, which may be why nobody has to act. Pure. */
import { findCondition } from '../conditions.ts';
import { firstFew } from '../first-few.ts';
import { elapsed, formatDuration, fromRfc3339 } from '../time.ts';
import { type Assessment, conditionOf, hasReason, type Rule } from './assessment.ts';
import { activeRegionOf, directionOf, isLost, isMoved, type Surveyed } from './facts.ts';
import { timeToDecide } from './figures.ts';

export const failingOver: Rule = ({ running }) =>
  running?.spec.kind === 'Failover' ? onItsWay(running, 'Failing over') : undefined;

/** Of a move, which may need a person. @param state once it has begun */
export function onItsWay(running: NonNullable<Surveyed['running']>, state: string): Assessment {
  const { status, name } = running;
  if (
    status.phase !== 'Running' &&
    findCondition(status.conditions ?? [], 'Admitted')?.reason === 'WaitsForApproval'
  )
    return {
      urgency: 'Act',
      state: 'Waits for your approval',
      why: status.message ?? name,
      next: `approve ${name}`,
      execution: name,
    };
  if (findCondition(status.conditions ?? [], 'Admitted')?.reason === 'FailoversPerHour')
    return {
      urgency: 'Act',
      state: 'Down, held by the limit of the hour',
      why: status.message ?? name,
      next: `cancel ${name} and fail over by hand, or wait for its turn`,
      execution: name,
    };
  const failed = (status.steps ?? []).filter(({ phase }) => phase === 'Failed').map(({ id }) => id);
  return failed.length === 0
    ? underWay(running, state)
    : {
        urgency: 'Act',
        state: `${state}, with failed steps`,
        why: `failed: ${firstFew(failed, 3)}`,
        next: `see why in DRExecution ${name}; the other steps go on`,
        execution: name,
      };
}

/** @param state once it has begun */
export function underWay(
  { name, spec, status }: NonNullable<Surveyed['running']>,
  state: string,
): Assessment {
  const { phase = 'Pending', progress, message = 'waits for its turn' } = status;
  return {
    urgency: 'Busy',
    state: phase === 'Pending' ? `${spec.kind} is next` : state,
    why: progress === undefined ? `${name}: ${message}` : `${name}: ${progress} steps`,
    execution: name,
  };
}

export const down: Rule = (facts) => {
  const { active, scenario } = facts;
  if (!isLost(active)) return undefined;
  const region = activeRegionOf(scenario);
  if (isMoved(scenario))
    return {
      urgency: 'Act',
      state: 'Down again',
      why: `${region}, where it was failed over to, is lost, and it was not protected there`,
      next: `bring ${region} back, or what is left in ${directionOf(scenario).from}`,
    };
  if (scenario.status.recoveryPoint === undefined)
    return {
      urgency: 'Act',
      state: 'Down, nothing to recover from',
      why: `${region} is lost, and there is no verified recovery point`,
      next: `bring ${region} back, or fail over to a point that was not verified, by its name`,
    };
  return failedToo(facts) ?? beginsByItself(facts) ?? waits(facts);
};

/** Before the condition, which says of a failover that it was started, whatever came of it. */
const failedToo: Rule = (facts) => {
  const { active, failed } = facts;
  const [lost, started] = [active?.status.failingSince, failed?.status.startedAt].map((time = '') =>
    fromRfc3339(time),
  );
  // One that failed before has nothing to do with it.
  if (
    failed?.spec.kind !== 'Failover' ||
    lost === undefined ||
    started === undefined ||
    elapsed(lost, started) < 0
  )
    return undefined;
  return {
    urgency: 'Act',
    state: 'Down, its failover failed',
    why: `${failed.name}: ${failed.status.message ?? 'it failed'}`,
    next: `remove the cause, and ${failOver(facts)}`,
    remedy: 'Failover',
    execution: failed.name,
  };
};

const beginsByItself: Rule = (facts) => {
  const automatic = conditionOf(facts, 'AutomaticFailover');
  return hasReason(automatic, 'Armed', 'FailoverStarted')
    ? { urgency: 'Busy', state: 'Down, failover begins', why: automatic?.message ?? '' }
    : undefined;
};

function waits(facts: Surveyed): Assessment {
  const held = heldBy(facts);
  return {
    urgency: 'Act',
    state: held === undefined ? 'Down, waits for you' : 'Down, held by a rule',
    why: held ?? `${activeRegionOf(facts.scenario)} is lost, and failover is by hand`,
    next: failOver(facts),
    remedy: 'Failover',
  };
}

/** Of a scenario whose region is lost: why its failover does not start by itself, though it was to. */
export function heldBy(facts: Surveyed): string | undefined {
  const automatic = conditionOf(facts, 'AutomaticFailover');
  return hasReason(automatic, 'ManualMode', 'Armed', 'FailoverStarted') ? undefined : automatic?.message;
}

function failOver(facts: Surveyed): string {
  const left = timeToDecide(facts);
  const inTime =
    left > 0 ? `within ${formatDuration(left)} to keep the RTO` : 'now: the RTO can no longer be kept';
  return `fail over to ${directionOf(facts.scenario).to} ${inTime}`;
}
