/**
 * Lists the scenarios whose region has failed and that need a manual failover, for the bulk failover dialog. Each
 * entry has the expected data loss and any reason to review the scenario first. Pure.
 */

import { canTakeOver, isUnused } from '../health/takeover.ts';
import { allowedDataLoss } from '../protection/allowed-data-loss.ts';
import { formatDuration } from '../time.ts';
import { conditionOf, hasReason } from './assessment.ts';
import {
  directionOf,
  gatherScenarioFacts,
  isLost,
  isMoved,
  type OverviewFacts,
  type ScenarioFacts,
} from './facts.ts';
import { type FailoverPreview, previewFailover } from './failover-preview.ts';
import { automaticFailoverBlocker } from './outage-rules.ts';
import { type AssessedScenario, type ScenarioLine } from './overview.ts';

export interface FailoverDue extends AssessedScenario {
  /** The preview for the newest verified recovery point. */
  readonly preview: FailoverPreview;
  /** Why the scenario should be reviewed before its failover. Undefined if there is no concern. */
  readonly concern: string | undefined;
}

/** Keeps the order of `all`, which must have been assessed from the same `facts`. */
export const failoversDue = (
  all: readonly AssessedScenario[],
  facts: OverviewFacts,
): readonly FailoverDue[] =>
  all.flatMap((judged) => {
    const surveyed = gatherScenarioFacts(judged.scenario, facts);
    if (!isDue(surveyed, judged.line)) return [];
    const preview = previewFailover(surveyed, 'latest');
    return [{ ...judged, preview, concern: findConcern(surveyed, judged.line, preview) }];
  });

const isDue = ({ active, scenario, running }: ScenarioFacts, { urgency }: ScenarioLine): boolean =>
  urgency === 'Act' && isLost(active) && !isMoved(scenario) && running?.spec.kind !== 'Failover';

/** Problems that would prevent recovery take precedence over those that would only miss an objective. */
function findConcern(facts: ScenarioFacts, line: ScenarioLine, preview: FailoverPreview): string | undefined {
  const sourceIntact = conditionOf(facts, 'SourceIntact');
  return (
    preview.noPoint ??
    unhealthyRecoveryRegion(facts) ??
    conflictingExecution(facts) ??
    // The line names an execution only if a failover failed during this outage.
    (line.execution === undefined ? undefined : line.why) ??
    automaticFailoverBlocker(facts) ??
    (hasReason(sourceIntact, 'MuchVanished') ? sourceIntact?.message : undefined) ??
    excessiveDataLoss(facts, preview)
  );
}

/** A running DR test does not count, because a failover preempts it. */
const conflictingExecution = ({ running }: ScenarioFacts): string | undefined =>
  running === undefined || running.spec.kind === 'Test' ? undefined : `${running.name} is still running`;

function unhealthyRecoveryRegion({ recovery, scenario }: ScenarioFacts): string | undefined {
  const { status = {} } = recovery ?? {};
  const { verdict = 'Unknown', message = 'no health data' } = status;
  if (canTakeOver({ verdict, isUnproven: isUnused(status) })) return undefined;
  return `recovery region ${directionOf(scenario).to} is ${verdict}: ${message}`;
}

function excessiveDataLoss(
  { scenario: { spec } }: ScenarioFacts,
  { lossMillis }: FailoverPreview,
): string | undefined {
  const allowed = allowedDataLoss(spec);
  if (lossMillis === undefined)
    return 'the data loss is unknown: the recovery point has a timestamp in the future (clock skew)';
  return lossMillis > allowed
    ? `${formatDuration(lossMillis)} of data would be lost, which exceeds failover.maxDataLoss (${formatDuration(allowed)})`
    : undefined;
}
