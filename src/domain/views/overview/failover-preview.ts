/** Predicts the effect of a failover, for the confirmation that precedes it. Pure. */

import { firstLines } from '../../base/first-few.ts';
import { pointFor } from '../../executions/admission/admit.ts';
import { copiesIn } from '../../executions/protection/copies.ts';
import type { Loss } from '../../executions/protection/loss.ts';
import { UNSWITCHED_HOSTS } from '../../graph/dns/unswitched-hosts.ts';
import { activeRegionOf, directionOf, type ScenarioFacts } from '../../records/scenario/facts.ts';
import { expectedRefusal, visibleFacts } from './admission-preview.ts';
import { conditionOf } from './assessment.ts';
import { lossWith } from './figures.ts';
import { isDown } from './returned-region.ts';
import { gapWarnings, liveCopyWarnings } from './scenario-verdict.ts';

export interface FailoverPreview {
  readonly from: string;
  readonly to: string;
  /** The recovery point that would be restored. Absent if none is eligible. */
  readonly point?: string;
  /** Why no recovery point is eligible, and what to do. */
  readonly noPoint?: string;
  /** Absent without a recovery point. */
  readonly loss?: Loss;
  /**
   * The state of the source region. `Serves`: new writes are lost too, and two instances would run. `Lost`: it is
   * marked Failed. `Unknown`: it may still serve. `Left`: the application already runs in the recovery region.
   */
  readonly source: 'Serves' | 'Lost' | 'Unknown' | 'Left';
  /** Set if Antipode has the permission to fence the source region. Otherwise the fence waits for it. */
  readonly closes?: true;
}

/** @param recoveryPoint the name of a recovery point, or `latest` */
export function previewFailover(facts: ScenarioFacts, recoveryPoint: string): FailoverPreview {
  const { scenario } = facts;
  const { from, to } = directionOf(scenario);
  const request = { kind: 'Failover', from, recoveryPoint } as const;
  const choice = pointFor(visibleFacts(facts, request));
  const closes = conditionOf(facts, 'Closable')?.status === 'True';
  const common = { from, to, source: sourceOf(facts), ...(closes && { closes }) };
  if (choice.kind === 'none') return { ...common, noPoint: choice.message };
  const refusal = expectedRefusal(facts, request);
  if (refusal?.rule === 'MuchVanished') return { ...common, noPoint: refusal.message };
  const point = scenario.status.recoveryPoints?.find(({ name }) => name === choice.point.name);
  return { ...common, point: choice.point.name, loss: lossWith(copiesIn(point, scenario), facts) };
}

/** What may keep the application from returning whole, apart from the data loss of the preview. */
export function failoverWarnings(facts: ScenarioFacts, { point }: FailoverPreview): readonly string[] {
  if (point === undefined) return [];
  const { recoveryPoint, recoveryPoints } = facts.scenario.status;
  const feasible = conditionOf(facts, 'Feasible');
  const preflight = feasible?.status === 'False' ? [feasible.message] : [];
  const common = [...liveCopyWarnings(facts), ...preflight];
  if (point === recoveryPoint?.name)
    return [...gapWarnings(facts, 'VolumeDataNotCopied', 'PreflightFailed'), ...common];
  const { unmetNeeds, damage } = recoveryPoints?.find(({ name }) => name === point) ?? {};
  return [unmetNeeds ?? [], damage ?? [], gapWarnings(facts, ...OF_NEWEST_POINT), common].flat();
}

/** What would be missing or different in the recovery region, as the last preflight check found it. */
export const failoverNotes = ({ scenario }: ScenarioFacts): readonly string[] =>
  firstLines(
    (scenario.status.feasibility?.notes ?? []).map(({ object, message }) => `${object}: ${message}`),
    MAX_NOTES,
    ', see status.feasibility.notes',
  );

const MAX_NOTES = 10;

/** The one kind of note that a preview of many scenarios has room for. */
export const unswitchedHostsOf = ({ status }: ScenarioFacts['scenario']): readonly string[] =>
  (status.feasibility?.notes ?? []).flatMap(({ object, message }) =>
    object === UNSWITCHED_HOSTS ? message : [],
  );

export const OF_NEWEST_POINT = [
  'PreflightFailed',
  'UnmetNeeds',
  'DeletionUnconfirmed',
  'PointIncomplete',
  'VolumeDataNotCopied',
  'DataNotCopied',
  'VolumeDataDamaged',
  'VolumeDataStale',
] as const;

function sourceOf({ active, scenario, now }: ScenarioFacts): FailoverPreview['source'] {
  if (activeRegionOf(scenario) === directionOf(scenario).to) return 'Left';
  const verdict = active?.status.verdict;
  if (verdict === 'Failed') return isDown(active, now) ? 'Lost' : 'Serves';
  return verdict === 'Healthy' || verdict === 'Degraded' ? 'Serves' : 'Unknown';
}
