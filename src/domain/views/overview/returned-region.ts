/** Tells a region that is down from one that is back, and stays Failed only until `failure.recoverAfter` has passed. Pure. */
import {
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  type Millis,
  minutes,
  seconds,
} from '../../base/time.ts';
import { isLost, type RegionObject } from '../../records/scenario/facts.ts';

/** A verdict that outlasts its announced end by more than this is no longer being updated. */
const MAX_OVERDUE = minutes(1);

function remainingOf(region: RegionObject | undefined, now: Instant): Millis | undefined {
  const end = isLost(region) ? fromRfc3339(region?.status.recoversAt ?? '') : undefined;
  return end === undefined || elapsed(end, now) > MAX_OVERDUE ? undefined : elapsed(now, end);
}

export const isDown = (region: RegionObject | undefined, now: Instant): boolean =>
  isLost(region) && remainingOf(region, now) === undefined;

/** @returns undefined unless the region is back and still marked Failed */
export function describeReturn(region: RegionObject | undefined, now: Instant): string | undefined {
  const remaining = remainingOf(region, now);
  if (remaining === undefined) return undefined;
  const time = formatDuration(seconds(Math.max(1, Math.ceil(remaining / 1000))));
  return `${region?.name} is back, and stays marked Failed for another ${time} (failure.recoverAfter)`;
}
