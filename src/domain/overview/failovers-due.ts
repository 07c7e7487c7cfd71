/**
 * Lists the scenarios whose region has failed and that need a manual failover, for the bulk failover dialog. Each
 * entry has the expected data loss and any reason to review the scenario first. Pure.
 */

import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { violationsOf } from '../execution/admit.ts';
import { visibleFacts } from './admission-preview.ts';
import { gatherScenarioFacts, isLost, isMoved, type OverviewFacts, type ScenarioFacts } from './facts.ts';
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

/** The dialog lists empty PVCs separately, and the other rules only keep a failover from starting unasked. */
const NO_CONCERN: readonly DRExecutionReason[] = ['VolumeDataMissing', 'ManualMode', 'WaitPeriod'];

/** Failovers that are started together get little review, so the rules of an automatic one serve as warnings. */
function findConcern(facts: ScenarioFacts, line: ScenarioLine, preview: FailoverPreview): string | undefined {
  const violation = violationsOf({ ...visibleFacts(facts, { kind: 'Failover' }), automatic: true }).find(
    ({ rule }) => !NO_CONCERN.includes(rule),
  );
  return (
    preview.noPoint ??
    // The line names an execution only if a failover failed during this outage.
    (line.execution === undefined ? undefined : line.why) ??
    automaticFailoverBlocker(facts) ??
    violation?.summary ??
    violation?.message
  );
}
