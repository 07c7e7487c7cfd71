/** Decides when a scenario is reconciled: after a restart, when it is new, and when no event triggers it. */
import {
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  minutes,
  seconds,
  type Tick,
} from '../../domain/base/time.ts';
import { replicatorsOf } from '../../domain/records/scenario/replicator-subjects.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { Decision } from './decide.ts';
import type { ScenarioInputs } from './inputs.ts';

/** The interval when no capture is due. */
const IDLE_INTERVAL = seconds(10);
/** With hundreds of scenarios, reconciles that change nothing would take the capacity that their captures need. */
const ROUTINE_INTERVAL = { forEach: millis(60), longest: seconds(120) };
/**
 * A scenario that is failing over or has failed over has no periodic work, and events trigger it. When a region fails
 * this applies to all scenarios, so the interval grows with their number to leave capacity for the failovers.
 */
const FAILED_OVER_INTERVAL = { forEach: millis(500), longest: seconds(60) };

export const scaled = (
  { forEach, longest }: typeof ROUTINE_INTERVAL,
  scenarios: number,
  shortest = IDLE_INTERVAL,
): Millis => millis(Math.max(shortest, Math.min(scenarios * forEach, longest)));

export const routineInterval = (scenarios: number, shortest?: Millis): Millis =>
  scaled(ROUTINE_INTERVAL, scenarios, shortest);

/** @param scenarios the number of scenarios in the installation */
export function requeueDelay(
  { effectiveSpec, capture }: Pick<Decision, 'effectiveSpec' | 'capture'>,
  hasCaptureEnded: boolean,
  scenarios: number,
  now: Tick,
): Millis {
  if (effectiveSpec === undefined) return IDLE_INTERVAL;
  if (hasCaptureEnded) return millis(200);
  // A replicator's lag reaches the status only with a reconcile.
  const routine = replicatorsOf(effectiveSpec).length > 0 ? IDLE_INTERVAL : routineInterval(scenarios);
  if (capture.kind === 'wait') return millis(Math.min(capture.delay, routine));
  // A point that expires in the queue must not stay Protected.
  if (capture.kind === 'now')
    return capture.deadline < now ? routine : millis(Math.min(routine, capture.deadline - now + seconds(1)));
  const isDormant = capture.kind === 'held' && ['ExecutionRunning', 'FailedOver'].includes(capture.reason);
  return isDormant ? scaled(FAILED_OVER_INTERVAL, scenarios) : IDLE_INTERVAL;
}

// Paces the reconciles of new scenarios. A policy can create thousands at once, and their status writes would queue
// ahead of those that renew a recovery point. One that must wait occupies no worker and no connection.

const AT_ONCE = 8;

export const isNewScenario = ({ parsed: { status }, executions }: ScenarioInputs): boolean =>
  (status.recoveryPoint ?? status.placement ?? status.replication?.lastFinishedAt) === undefined &&
  executions.length === 0;

export type Pacing = ReturnType<typeof createPacing>;

export function createPacing(queue: Pick<WorkQueue, 'add'>) {
  const [admitted, waiting] = [new Set<string>(), new Set<string>()];
  return {
    /** @returns false if the scenario must wait. It is queued again when there is room. */
    admit(key: string): boolean {
      (admitted.has(key) || admitted.size < AT_ONCE ? admitted : waiting).add(key);
      return admitted.has(key);
    },
    /** Call after every reconcile, because a scenario that was queued again may be gone or no longer new. */
    finish(key: string): void {
      const [next] = waiting;
      if (!admitted.delete(key) || next === undefined) return;
      waiting.delete(next);
      admitted.add(next);
      queue.add(next);
    },
  };
}

// After a restart, reading the fences and records of thousands of scenarios would delay every capture by a minute.
// Scenarios that have nothing to do therefore begin in the order in which their captures are due.

const START_AT_ONCE = 50;
const MAX_DELAY = minutes(2);
const DELAY_FOR_EACH = millis(240);

/** @param position the number of scenarios that this process has seen before */
export function startDelay({ parsed: { status } }: ScenarioInputs, position: number, now: Instant): Millis {
  const dueIn = (fromRfc3339(status.replication?.nextAt ?? '') ?? now) - now;
  if (position < START_AT_ONCE || dueIn <= 0) return millis(0);
  return millis(dueIn / 2 < MAX_DELAY ? dueIn / 2 : (position * DELAY_FOR_EACH) % MAX_DELAY);
}

/** Asked on every event, so that an outage, an edit or an execution ends the delay. */
export function isQuiet({ object, parsed, regions, executions }: ScenarioInputs): boolean {
  const { status, generation } = parsed;
  const { acceptedSpec: spec } = status;
  return (
    spec !== undefined &&
    (status.phase === 'Protected' || status.phase === 'BackedUp') &&
    status.acceptedGeneration === generation &&
    status.placement === undefined &&
    object.metadata.deletionTimestamp === undefined &&
    replicatorsOf(spec).length === 0 &&
    [spec.source, spec.recovery].every(({ region }) => regions.get(region)?.verdict === 'Healthy') &&
    executions.every((execution) => execution.status.finishedAt !== undefined)
  );
}
