/** Ranks a due capture by when the current recovery point exceeds the RPO and by its expected duration. Pure. */

import { captureDeadline, type Length, lengthOf } from '../../../domain/protection/earliest-deadline.ts';
import type { PastCaptures } from '../../../domain/protection/past-captures.ts';
import { currentAsOf } from '../../../domain/protection/point-age.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  type Tick,
  tick,
} from '../../../domain/time.ts';
import type { ScenarioInputs } from '../inputs.ts';

export function captureRank(
  inputs: ScenarioInputs,
  history: PastCaptures,
  rpo: Millis,
  now: { readonly tick: Tick; readonly instant: Instant },
): { readonly deadline: Tick; readonly length: Length } {
  const expires = tick(now.tick + rpo - ageOfPoint(inputs, rpo, now.instant));
  return { deadline: captureDeadline(history, rpo, expires), length: expectedLength(inputs, history) };
}

/** Only used for ranking, so wall-clock time will do. Without a point, the RPO counts as missed since creation. */
function ageOfPoint({ object, parsed }: ScenarioInputs, rpo: Millis, now: Instant): Millis {
  const { recoveryPoint } = parsed.status;
  const current = recoveryPoint === undefined ? undefined : currentAsOf(recoveryPoint);
  // A point dated in the future must not delay the next capture, which will establish its real age.
  if (current !== undefined) return millis(Math.max(0, elapsed(current, now)));
  const created = fromRfc3339(object.metadata.creationTimestamp ?? '') ?? now;
  return millis(rpo + Math.max(0, elapsed(created, now)));
}

/** Until this process has attempted a capture, uses the durations that an earlier process wrote to the status. */
function expectedLength({ parsed }: ScenarioInputs, { last, durations }: PastCaptures): Length {
  if (last !== undefined) return lengthOf(last.took, durations);
  const { lastDurationMillis, lastCaptureMillis } = parsed.status.replication ?? {};
  const known = lastCaptureMillis === undefined ? [] : [millis(lastCaptureMillis)];
  return lengthOf(lastDurationMillis === undefined ? undefined : millis(lastDurationMillis), known);
}
