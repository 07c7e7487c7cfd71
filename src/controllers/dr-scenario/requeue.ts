/** Decides when a scenario is reconciled again if no event triggers it earlier. Pure. */
import { type Millis, millis, seconds } from '../../domain/time.ts';
import type { Decision } from './decide.ts';

/** The interval when no capture is due. */
const IDLE_INTERVAL = seconds(10);
/**
 * A scenario that is failing over or has failed over has no periodic work, and events trigger it. When a region fails
 * this applies to all scenarios, so the interval grows with their number to leave capacity for the failovers.
 */
const FAILED_OVER_INTERVAL = { forEach: millis(500), longest: seconds(60) };

/** @param scenarios the number of scenarios in the installation */
export function requeueDelay(
  { effectiveSpec, capture }: Pick<Decision, 'effectiveSpec' | 'capture'>,
  hasCaptureEnded: boolean,
  scenarios: number,
): Millis {
  if (effectiveSpec === undefined) return IDLE_INTERVAL;
  if (hasCaptureEnded) return millis(200);
  if (capture.kind === 'wait') return millis(Math.min(capture.delay, IDLE_INTERVAL));
  const isDormant = capture.kind === 'held' && ['ExecutionRunning', 'FailedOver'].includes(capture.reason);
  return isDormant
    ? millis(
        Math.max(
          IDLE_INTERVAL,
          Math.min(scenarios * FAILED_OVER_INTERVAL.forEach, FAILED_OVER_INTERVAL.longest),
        ),
      )
    : IDLE_INTERVAL;
}
