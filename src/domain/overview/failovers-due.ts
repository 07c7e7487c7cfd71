/**
 * Scenarios whose region is lost and that wait for a person to fail them over, for whoever starts
 * many at once: what each would lose, and why one should be looked at before it goes along. Pure.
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
  /** Of its newest verified point. */
  readonly preview: FailoverPreview;
  /** Why it is not to be failed over without a look at it; undefined when nothing speaks against it. */
  readonly against: string | undefined;
}

/** In the order of `all`, which are judged by the same facts. */
export const failoversDue = (all: readonly Judged[], facts: OverviewFacts): readonly FailoverDue[] =>
  all.flatMap((judged) => {
    const surveyed = survey(judged.scenario, facts);
    if (!isDue(surveyed, judged.line)) return [];
    const preview = previewFailover(surveyed, 'latest');
    return [{ ...judged, preview, against: whyAgainst(surveyed, judged.line, preview) }];
  });

const isDue = ({ active, scenario, running }: Surveyed, { urgency }: ScenarioLine): boolean =>
  urgency === 'Act' && isLost(active) && !isMoved(scenario) && running?.spec.kind !== 'Failover';

/** What would keep it from coming back is said before what would only cost more than was agreed. */
function whyAgainst(facts: Surveyed, line: ScenarioLine, preview: FailoverPreview): string | undefined {
  const vanished = conditionOf(facts, 'SourceIntact');
  return (
    preview.noPoint ??
    unwellRecovery(facts) ??
    busyWith(facts) ??
    // Of a failover that failed after the region was lost.
    (line.execution === undefined ? undefined : line.why) ??
    heldBy(facts) ??
    (hasReason(vanished, 'MuchVanished') ? vanished?.message : undefined) ??
    tooMuchLost(facts, preview)
  );
}

/** A test gives way. */
const busyWith = ({ running }: Surveyed): string | undefined =>
  running === undefined || running.spec.kind === 'Test' ? undefined : `${running.name} is not over`;

function unwellRecovery({ recovery, scenario }: Surveyed): string | undefined {
  const { verdict = 'Unknown', message = 'nothing is known of it', conditions = [] } = recovery?.status ?? {};
  // Where nothing runs yet, no probe can have passed: that alone speaks against nothing.
  const isUnproven = findCondition(conditions, 'Healthy')?.reason === 'NoProbePassedYet';
  if (verdict === 'Healthy' || verdict === 'Degraded' || isUnproven) return undefined;
  return `its recovery region ${directionOf(scenario).to} is ${verdict}: ${message}`;
}

function tooMuchLost({ scenario: { spec } }: Surveyed, { lossMillis }: FailoverPreview): string | undefined {
  const allowed = lossAllowed(spec);
  if (lossMillis === undefined)
    return 'what it would lose is not known: the clock that dated its point was ahead';
  return lossMillis > allowed
    ? `${formatDuration(lossMillis)} would be lost, more than the ${formatDuration(allowed)} of failover.maxDataLoss`
    : undefined;
}
