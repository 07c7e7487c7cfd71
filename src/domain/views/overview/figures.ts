/**
 * The figures of a scenario: the data loss and recovery time if its region failed now, their objectives, and its
 * history. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { sumOf } from '../../base/quantity.ts';
import { elapsed, fromRfc3339, type Instant, type Millis, millis, parseDuration } from '../../base/time.ts';
import { isIntact } from '../../data/points/point-data.ts';
import { newestFirst } from '../../data/points/point-order.ts';
import { regionFactsOf } from '../../executions/admission/admission-facts.ts';
import { writesEndOf } from '../../executions/health/observed-outage.ts';
import { currentCopies } from '../../executions/protection/copies.ts';
import { type Copies, type Loss, lossOf, millisOf } from '../../executions/protection/loss.ts';
import { reportedLoss } from '../../executions/report/report-loss.ts';
import { isMoved, type ScenarioFacts, specOf } from '../../records/scenario/facts.ts';
import { isDown } from './outage.ts';

export interface Figures {
  /** What would be lost now, or was lost if the region has already failed. With `unreplicated`, since the move. */
  readonly loss: Loss;
  /** For the JSON output: `loss`, if it is limited to a known time. */
  readonly lossMillis?: Millis | undefined;
  readonly rpoMillis: Millis;
  /**
   * The predicted 95th percentile of the recovery time, or the elapsed time of a running failover if that is longer.
   * Absent without a prediction, and if no failover is possible: with `unreplicated`, or while the recovery region is down.
   */
  readonly recoveryMillis?: Millis;
  readonly rtoMillis: Millis;
  /** Set if the application has moved and nothing is replicated from the region where it now runs. */
  readonly unreplicated?: true;
  /** With `unreplicated`, the measured results of the failover that moved the application. */
  readonly lastFailover?: FailoverResult;
}

export interface FailoverResult {
  readonly loss: Loss;
  /** For the JSON output. */
  readonly lossMillis: Millis | undefined;
  readonly recoveryMillis: Millis;
}

export function figuresOf(facts: ScenarioFacts): Figures {
  const { rpo, rto } = specOf(facts.scenario).objectives;
  const loss = lossWith(currentCopies(facts.scenario), facts);
  const figures = {
    loss,
    lossMillis: millisOf(loss),
    rpoMillis: parseDuration(rpo) ?? millis(0),
    rtoMillis: parseDuration(rto) ?? millis(0),
  };
  if (isMoved(facts.scenario)) {
    const lastFailover = lastFailoverResult(facts);
    return { ...figures, unreplicated: true, ...(lastFailover && { lastFailover }) };
  }
  const recovery = recoveryOf(facts);
  return { ...figures, ...(recovery === undefined ? {} : { recoveryMillis: millis(recovery) }) };
}

export const wasMovePlanned = ({ placement }: DRScenarioStatus): boolean =>
  placement?.departure?.lossless === true && placement.departure.failoverCapture !== true;

/** Undefined after a planned move, which leaves the results of an earlier failover in the status. */
export function lastFailoverResult({ scenario: { status } }: ScenarioFacts): FailoverResult | undefined {
  const [loss, recovery] = [lastFailoverLoss(status), status.rto?.achievedMillis];
  if (wasMovePlanned(status) || loss === undefined || recovery === undefined) return undefined;
  return { loss, lossMillis: millisOf(loss), recoveryMillis: millis(recovery) };
}

export const lastFailoverLoss = ({ rpo }: DRScenarioStatus): Loss | undefined =>
  rpo && reportedLoss({ achievedRpoMillis: rpo.achievedMillis, emptyVolumes: rpo.emptyVolumes });

function recoveryOf({ now, scenario, running, recovery }: ScenarioFacts): number | undefined {
  const predicted = scenario.status.rto?.predictedP95Millis;
  if (running?.spec.kind !== 'Failover') return isDown(recovery, now) ? undefined : predicted;
  const { plan, startedAt = '' } = running.status;
  const began = fromRfc3339(plan?.verdictAt ?? startedAt) ?? now;
  return Math.max(predicted ?? 0, elapsed(began, now));
}

export const lossWith = (copies: Copies, facts: ScenarioFacts): Loss =>
  lossOf(copies, { endedAt: lossEnds(facts), now: facts.now });

/** The end of the data loss window. */
export const lossEnds = ({ now, active }: ScenarioFacts): Instant =>
  writesEndOf(regionFactsOf(active?.status ?? {}, undefined), now) ?? now;

/** The time left to start a failover that still meets the RTO. Negative once it is too late. */
export function timeToDecide({ now, active, scenario }: ScenarioFacts): Millis {
  const rto = parseDuration(specOf(scenario).objectives.rto) ?? 0;
  const since = fromRfc3339(active?.status.verdictSince) ?? now;
  return millis(since + rto - (scenario.status.rto?.predictedP95Millis ?? 0) - now);
}

export interface History {
  readonly points: number;
  /** The time of the oldest usable point. */
  readonly since: string;
  /** Approximate, because a repository is measured only when it is pruned. Storage snapshots are not included. */
  readonly bytes: number;
}

/** How far back a scenario can be restored, and the space that this takes in its store. */
export function historyOf({ recoveryPoints = [], volumes = [] }: DRScenarioStatus): History | undefined {
  const usable = newestFirst(recoveryPoints.filter(isIntact));
  const oldest = usable.at(-1);
  const bytes =
    sumOf(recoveryPoints, (point) => point.bytes) +
    sumOf(volumes, (one) => one.repositoryBytes ?? one.bytes ?? 0);
  return oldest && { points: usable.length, since: oldest.capturedAt, bytes };
}
