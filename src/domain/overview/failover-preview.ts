/** What a failover would do now, for whoever is about to start one. Pure. */
import { choosePoint } from '../execution/choose-point.ts';
import { oriented } from '../fencing/reverse.ts';
import { claimsOf } from '../protection/data-at-risk.ts';
import type { Millis } from '../time.ts';
import { conditionOf } from './assessment.ts';
import { activeRegionOf, directionOf, type Surveyed } from './facts.ts';
import { lossWith } from './figures.ts';

export interface FailoverPreview {
  readonly from: string;
  readonly to: string;
  /** The recovery point that it would take; absent when none is known that may be taken. */
  readonly point?: string;
  /** Why that is so, and what to do. */
  readonly noPoint?: string;
  /** Absent without a point, and where its clock was ahead. */
  readonly lossMillis?: Millis;
  /** Volume claims that would come back empty: so many, and those whose names are known. */
  readonly emptyClaims: number;
  readonly emptyClaimNames: readonly string[];
  /**
   * `Serves`: what users change from now on is lost too, and two copies would run. `Lost`: it is judged failed.
   * `Unknown`: it may serve. `Left`: the application runs in the recovery region already.
   */
  readonly source: 'Serves' | 'Lost' | 'Unknown' | 'Left';
  /** Antipode closes the source afterwards, as soon as that answers. */
  readonly closes?: true;
}

/** @param recoveryPoint its name, or `latest` */
export function previewFailover(facts: Surveyed, recoveryPoint: string): FailoverPreview {
  const { scenario } = facts;
  const { recoveryPoints = [] } = scenario.status;
  const { from, to } = directionOf(scenario);
  const wanted = { scenario: scenario.name, recoveryPoint, sourceRegion: from, recoveryRegion: to };
  const choice = choosePoint(wanted, recoveryPoints, undefined);
  const closes = conditionOf(facts, 'Closable')?.status === 'True';
  const both = { from, to, source: sourceOf(facts), ...(closes && { closes }) };
  if (choice.kind === 'none')
    return { ...both, noPoint: choice.message, emptyClaims: 0, emptyClaimNames: [] };
  const { point } = choice;
  const loss = lossWith(point, facts);
  return {
    ...both,
    point: point.name,
    ...(loss === undefined ? {} : { lossMillis: loss }),
    ...emptyOf(point.name, facts),
  };
}

function sourceOf({ active, scenario }: Surveyed): FailoverPreview['source'] {
  if (activeRegionOf(scenario) === directionOf(scenario).to) return 'Left';
  const verdict = active?.status.verdict;
  if (verdict === 'Failed') return 'Lost';
  return verdict === 'Healthy' || verdict === 'Degraded' ? 'Serves' : 'Unknown';
}

/** The status names the claims of the newest point only; of others it has counts. */
function emptyOf(
  name: string,
  { scenario: { spec, status } }: Surveyed,
): Pick<FailoverPreview, 'emptyClaims' | 'emptyClaimNames'> {
  if (name === status.recoveryPoint?.name) {
    const { atRisk } = claimsOf(status, oriented(spec, status.placement));
    return { emptyClaims: atRisk.length, emptyClaimNames: atRisk };
  }
  const { claims = 0, claimsWithData = claims } =
    status.recoveryPoints?.find((point) => point.name === name) ?? {};
  return { emptyClaims: Math.max(0, claims - claimsWithData), emptyClaimNames: [] };
}
