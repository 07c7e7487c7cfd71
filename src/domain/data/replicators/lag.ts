/** The lag of replicators, and what it means for the scenario's RPO. An unknown lag never counts as zero. Pure. */
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import {
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  seconds,
} from '../../base/time.ts';
import { isAhead } from '../points/point-age.ts';

type Dated = Pick<ReplicatorStatus, 'name' | 'safeAsOf'>;

/** The data that is lost if writes end at `until`. Undefined if it is unknown. */
function replicatorLoss({ safeAsOf }: Dated, until: Instant, now: Instant = until): Millis | undefined {
  const safe = fromRfc3339(safeAsOf ?? '');
  if (safe === undefined || isAhead(elapsed(safe, now))) return undefined;
  return millis(Math.max(0, elapsed(safe, until)));
}

/** The status is published less often than the lag is measured, so a recent measurement stands for the present. */
const MEASUREMENT_LIFETIME = seconds(30);

/** Undefined if it is unknown. */
export function lagOf(status: ReplicatorStatus, now: Instant): Millis | undefined {
  const observed = fromRfc3339(status.observedAt ?? '');
  const isRecent =
    status.state === 'Replicating' && observed !== undefined && elapsed(observed, now) < MEASUREMENT_LIFETIME;
  return replicatorLoss(status, isRecent ? observed : now, now);
}

export function describeLag(status: ReplicatorStatus, now: Instant): string {
  const lag = lagOf(status, now);
  return lag === undefined ? 'unknown' : `${status.estimated === true ? 'about ' : ''}${formatDuration(lag)}`;
}

/** Names the replicators that would lose more than `limit`, or an unknown amount. Undefined if there are none. */
export function describeLagging(
  replicators: readonly Dated[] | undefined,
  limit: Millis,
  until: Instant,
  now: Instant = until,
): string | undefined {
  const texts = (replicators ?? []).flatMap((replicator) => {
    const loss = replicatorLoss(replicator, until, now);
    if (loss === undefined) return [`the lag of replicator ${replicator.name} is unknown`];
    return loss > limit ? [`replicator ${replicator.name} lags by more than ${formatDuration(limit)}`] : [];
  });
  return texts.length === 0 ? undefined : texts.join('; ');
}
