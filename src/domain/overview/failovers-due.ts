/**
 * Lists the scenarios whose region has failed and that need a manual failover, for the bulk failover dialog. Each
 * entry has the expected data loss and any reason to review the scenario first. Pure.
 */
import { findCondition } from '../conditions.ts';
import { lossAllowed } from '../protection/loss-allowed.ts';
import { formatDuration } from '../time.ts';
import { conditionOf, hasReason } from './assessment.ts';
import { heldBy } from './down.ts';
import { directionOf, isLost, isMoved, type OverviewFacts, type Surveyed, survey } from './facts.ts';
import { type FailoverPreview, previewFailover } from './failover-preview.ts';
import { type Judged, type ScenarioLine } from './overview.ts';

export interface FailoverDue extends Judged {
  /** The preview for the newest verified recovery point. */
  readonly preview: FailoverPreview;
  /** Why the scenario should be reviewed before its failover. Undefined if there is no concern. */
  readonly against: string | undefined;
}

/** Keeps the order of `all`, which must have been assessed from the same `facts`. */
export const failoversDue = (all: readonly Judged[], facts: OverviewFacts): readonly FailoverDue[] =>
  all.flatMap((judged) => {
    const surveyed = survey(judged.scenario, facts);
    if (!isDue(surveyed, judged.line)) return [];
    const preview = previewFailover(surveyed, 'latest');
    return [{ ...judged, preview, against: findConcern(surveyed, judged.line, preview) }];
  });

const isDue = ({ active, scenario, running }: Surveyed, { urgency }: ScenarioLine): boolean =>
  urgency === 'Act' && isLost(active) && !isMoved(scenario) && running?.spec.kind !== 'Failover';

/** Problems that would prevent recovery take precedence over those that would only miss an objective. */
function findConcern(facts: Surveyed, line: ScenarioLine, preview: FailoverPreview): string | undefined {
  const sourceIntact = conditionOf(facts, 'SourceIntact');
  return (
    preview.noPoint ??
    unhealthyRecoveryRegion(facts) ??
    conflictingExecution(facts) ??
    // The line names an execution only if a failover failed during this outage.
    (line.execution === undefined ? undefined : line.why) ??
    heldBy(facts) ??
    (hasReason(sourceIntact, 'MuchVanished') ? sourceIntact?.message : undefined) ??
    excessiveDataLoss(facts, preview)
  );
}

/** A running DR test does not count, because a failover preempts it. */
const conflictingExecution = ({ running }: Surveyed): string | undefined =>
  running === undefined || running.spec.kind === 'Test' ? undefined : `${running.name} is still running`;

function unhealthyRecoveryRegion({ recovery, scenario }: Surveyed): string | undefined {
  const { verdict = 'Unknown', message = 'no health data', conditions = [] } = recovery?.status ?? {};
  // No probe can pass in a region where nothing runs yet, so that alone is no concern.
  const hasNoProbeYet = findCondition(conditions, 'Healthy')?.reason === 'NoProbePassedYet';
  if (verdict === 'Healthy' || verdict === 'Degraded' || hasNoProbeYet) return undefined;
  return `recovery region ${directionOf(scenario).to} is ${verdict}: ${message}`;
}

function excessiveDataLoss(
  { scenario: { spec } }: Surveyed,
  { lossMillis }: FailoverPreview,
): string | undefined {
  const allowed = lossAllowed(spec);
  if (lossMillis === undefined)
    return 'the data loss is unknown: the recovery point has a timestamp in the future (clock skew)';
  return lossMillis > allowed
    ? `${formatDuration(lossMillis)} of data would be lost, which exceeds failover.maxDataLoss (${formatDuration(allowed)})`
    : undefined;
}
