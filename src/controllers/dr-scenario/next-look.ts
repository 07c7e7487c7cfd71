/** When a scenario is looked at again, if nothing wakes it before. Pure. */
import { type Millis, millis, seconds } from '../../domain/time.ts';
import type { Decision } from './decide.ts';

/** Without a capture due or a change seen. */
const IDLE = seconds(10);
/**
 * One that is being moved or was moved has nothing due, and its executions, regions and gates wake it. When
 * a region dies that is all of them, so the more there are the longer each rests, and the failovers have the time.
 */
const REST = { forEach: millis(500), longest: seconds(60) };

/** @param scenarios how many the installation has */
export function nextLook(
  { inForce, capture }: Pick<Decision, 'inForce' | 'capture'>,
  hasCaptureEnded: boolean,
  scenarios: number,
): Millis {
  if (inForce === undefined) return IDLE;
  if (hasCaptureEnded) return millis(200);
  if (capture.kind === 'wait') return millis(Math.min(capture.delay, IDLE));
  const rests = capture.kind === 'held' && ['ExecutionRunning', 'FailedOver'].includes(capture.reason);
  return rests ? millis(Math.max(IDLE, Math.min(scenarios * REST.forEach, REST.longest))) : IDLE;
}
