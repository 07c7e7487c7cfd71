/** Decides when a scenario is reconciled again if no event triggers it earlier. Pure. */

import { type Millis, millis, seconds, type Tick } from '../../domain/base/time.ts';
import { replicatorsOf } from '../../domain/records/scenario/replicator-subjects.ts';
import type { Decision } from './decide.ts';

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
