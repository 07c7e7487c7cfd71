/** What a loss of its region would cost a scenario now, beside what was agreed. */
import { currentAsOf, type DatedPoint, isAhead } from '../protection/point-age.ts';
import { elapsed, fromRfc3339, type Instant, type Millis, millis, parseDuration } from '../time.ts';
import { isLost, isMoved, type Surveyed } from './facts.ts';

export interface Figures {
  /**
   * What would be lost now; of a region that is lost already, what is; after a failover, what that lost. Absent
   * without a recovery point, and where the clock that dated it was ahead.
   */
  readonly lossMillis?: Millis;
  readonly rpoMillis: Millis;
  /**
   * What 19 of 20 failovers would not exceed, or the one that runs has taken already; after one, what it took.
   * Absent while nothing is known.
   */
  readonly recoveryMillis?: Millis;
  readonly rtoMillis: Millis;
}

export function figuresOf(facts: Surveyed): Figures {
  const { spec, status } = facts.scenario;
  const { loss, recovery } = isMoved(facts.scenario)
    ? achieved(facts)
    : { loss: status.recoveryPoint && lossWith(status.recoveryPoint, facts), recovery: recoveryOf(facts) };
  return {
    ...(loss === undefined ? {} : { lossMillis: millis(loss) }),
    rpoMillis: parseDuration(spec.objectives.rpo) ?? millis(0),
    ...(recovery === undefined ? {} : { recoveryMillis: millis(recovery) }),
    rtoMillis: parseDuration(spec.objectives.rto) ?? millis(0),
  };
}

/** The figures of the status are those of the last failover, which a planned move leaves as they are. */
const achieved = ({ scenario: { status } }: Surveyed) =>
  status.placement?.departure?.lossless === true
    ? { loss: 0, recovery: undefined }
    : { loss: status.rpo?.achievedMillis, recovery: status.rto?.achievedMillis };

function recoveryOf({ now, scenario, running }: Surveyed): number | undefined {
  const predicted = scenario.status.rto?.predictedP95Millis;
  if (running?.spec.kind !== 'Failover') return predicted;
  const { plan, startedAt = '' } = running.status;
  const began = fromRfc3339(plan?.verdictAt ?? startedAt) ?? now;
  return Math.max(predicted ?? 0, elapsed(began, now));
}

/** @returns undefined where the clock that dated the point was ahead */
export function lossWith(point: DatedPoint, facts: Surveyed): Millis | undefined {
  const current = currentAsOf(point);
  if (current === undefined || isAhead(elapsed(current, facts.now))) return undefined;
  return millis(Math.max(0, elapsed(current, lossEnds(facts))));
}

/** Until when what is written is lost: a region that is lost takes nothing any more. */
export function lossEnds({ now, active }: Surveyed): Instant {
  const { failingSince, verdictSince = '' } = active?.status ?? {};
  return (isLost(active) ? fromRfc3339(failingSince ?? verdictSince) : undefined) ?? now;
}

/** How long a person may still think before the RTO is out of reach; negative when it is. */
export function timeToDecide({ now, active, scenario: { spec, status } }: Surveyed): Millis {
  const rto = parseDuration(spec.objectives.rto) ?? 0;
  const since = fromRfc3339(active?.status.verdictSince ?? '') ?? now;
  return millis(since + rto - (status.rto?.predictedP95Millis ?? 0) - now);
}
